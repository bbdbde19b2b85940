import { runCommand } from '../harness/command.ts'
import { KEY_MUTANTS } from './mutants.ts'
import { runKeys } from './run-keys.ts'

process.exitCode = await runCommand('npm run sim -- keys', runKeys, KEY_MUTANTS)
