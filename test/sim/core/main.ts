import { runCommand } from '../harness/command.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { runSeed } from './world.ts'

process.exitCode = await runCommand('npm run sim', runSeed, MUTANTS)
