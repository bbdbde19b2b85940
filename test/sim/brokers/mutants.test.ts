import { testMutants } from '../harness/seed-tests.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { runBrokers } from './world.ts'

testMutants(runBrokers, MUTANTS, 1_000)
