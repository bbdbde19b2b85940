import { testDeterminism, testMutants, testSeeds } from '../harness/seed-tests.ts'
import { SCHEDULE_MUTANTS } from './mutants.ts'
import { runSchedules } from './run-schedules.ts'

testSeeds(runSchedules, 10)
testDeterminism(runSchedules, 1)
testMutants(runSchedules, SCHEDULE_MUTANTS, 100, 1)
