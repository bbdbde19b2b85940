import { testDeterminism, testMutants, testRegressionSeeds, testSeeds } from '../harness/seed-tests.ts'
import { KEY_MUTANTS } from './mutants.ts'
import { runKeys } from './run-keys.ts'

testSeeds(runKeys, 20)
testRegressionSeeds(runKeys, 'test/sim/keys/seeds.txt')
testDeterminism(runKeys, 1)
testMutants(runKeys, KEY_MUTANTS, 200)
