import { runCommand } from '../harness/command.ts'
import { SCHEDULE_MUTANTS } from './mutants.ts'
import { runSchedules } from './run-schedules.ts'

process.exitCode = await runCommand('npm run sim -- schedules', runSchedules, SCHEDULE_MUTANTS)
