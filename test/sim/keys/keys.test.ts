import { testDeterminism, testMutants, testSeeds } from '../harness/seed-tests.ts'
import { KEY_MUTANTS } from './mutants.ts'
import { runKeys } from './run-keys.ts'

testSeeds(runKeys, 20)
testDeterminism(runKeys, 1)
testMutants(runKeys, KEY_MUTANTS, 200)
