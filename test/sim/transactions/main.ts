import { runCommand } from '../harness/command.ts'
import { TRANSACTION_MUTANTS } from './mutants.ts'
import { runTransactions } from './run-transactions.ts'

process.exitCode = await runCommand('npm run sim -- transactions', runTransactions, TRANSACTION_MUTANTS)
