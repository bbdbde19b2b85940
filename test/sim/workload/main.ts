import { Meetings } from '../../workload/meetings.ts'
import { runCommand } from '../harness/command.ts'
import { MUTANTS } from './mutants/mutants.ts'
import { simulate } from './simulate.ts'

const meetings = new Meetings()
const simulateAndCount: typeof simulate = async (...given) => {
  const report = await simulate(...given)
  meetings.add(report.effects)
  return report
}
process.exitCode = await runCommand('npm run sim -- workload', simulateAndCount, MUTANTS)
if (meetings.count() > 1) console.log(meetings.toString())
