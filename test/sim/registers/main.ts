import { runCommand } from '../harness/command.ts'
import { REGISTER_MUTANTS } from './mutants.ts'
import { runRegisters } from './run-registers.ts'

process.exitCode = await runCommand('npm run sim -- registers', runRegisters, REGISTER_MUTANTS)
