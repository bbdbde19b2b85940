import { testDeterminism, testMutants, testSeeds } from '../harness/seed-tests.ts'
import { TRANSACTION_MUTANTS } from './mutants.ts'
import { runTransactions } from './run-transactions.ts'

testSeeds(runTransactions, 20)
testDeterminism(runTransactions, 1)
testMutants(runTransactions, TRANSACTION_MUTANTS, 100, 2)
