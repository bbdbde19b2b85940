import { runCommand } from '../../support/simulation/command.ts'
import { runGroups } from './run-groups.ts'

process.exitCode = await runCommand('npm run sim:groups', runGroups, [])
