import { testDeterminism, testMutants, testSeeds } from '../harness/seed-tests.ts'
import { COPY_MUTANTS } from './mutants.ts'
import { runCopies } from './run-copies.ts'

testSeeds(runCopies, 200)
testDeterminism(runCopies, 1)
testMutants(runCopies, COPY_MUTANTS, 200)
