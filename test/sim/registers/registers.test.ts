import { testDeterminism, testMutants, testSeeds } from '../harness/seed-tests.ts'
import { REGISTER_MUTANTS } from './mutants.ts'
import { runRegisters } from './run-registers.ts'

testSeeds(runRegisters, 20)
testDeterminism(runRegisters, 1)
testMutants(runRegisters, REGISTER_MUTANTS, 200)
