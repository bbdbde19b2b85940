import { runCommand } from '../harness/command.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { runBrokers } from './world.ts'

process.exitCode = await runCommand('npm run sim -- brokers', runBrokers, MUTANTS)
