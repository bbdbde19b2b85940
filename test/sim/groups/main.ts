import { runCommand } from '../harness/command.ts'
import { GAP_MUTANTS } from './mutants/gap-mutants.ts'
import { HOST_MUTANTS } from './mutants/host-mutants.ts'
import { MACHINE_MUTANTS } from './mutants/machine-mutants.ts'
import { runGroups } from './run-groups.ts'

process.exitCode = await runCommand('npm run sim -- groups', runGroups, [
  ...HOST_MUTANTS,
  ...MACHINE_MUTANTS,
  ...GAP_MUTANTS,
])
