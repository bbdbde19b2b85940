import { testDeterminism, testMutants, testSeeds } from '../harness/seed-tests.ts'
import { COMPACTION_MUTANTS } from './mutants.ts'
import { runCompaction } from './run-compaction.ts'

testSeeds(runCompaction, 200)
testDeterminism(runCompaction, 1)
testMutants(runCompaction, COMPACTION_MUTANTS, 200)
