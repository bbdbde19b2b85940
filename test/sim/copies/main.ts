import { runCommand } from '../harness/command.ts'
import { COPY_MUTANTS } from './mutants.ts'
import { runCopies } from './run-copies.ts'

process.exitCode = await runCommand('npm run sim -- copies', runCopies, COPY_MUTANTS)
