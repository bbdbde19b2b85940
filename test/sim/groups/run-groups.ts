import { crc32 } from 'node:zlib'
import { Random } from '../../support/random.ts'
import { NO_MUTANT, type SharedMutant } from '../harness/mutant.ts'
import type { RunOptions } from '../harness/runner.ts'
import { runBrokers } from '../brokers/world.ts'
import { drawGroupsSwarm, type GroupsSwarm } from './swarm.ts'
import { GroupsWorkload } from './workload.ts'

/** Runs one seed of whole brokers with consumer groups. */
export async function runGroups(
  seed: number,
  {
    mutant = NO_MUTANT,
    isTraced = false,
  }: RunOptions<SharedMutant & { readonly swarm?: Partial<GroupsSwarm> }> = {},
) {
  const random = new Random(crc32(`groups ${seed}`))
  const swarm = { ...drawGroupsSwarm(random.fork('swarm')), ...mutant.swarm }
  let workload!: GroupsWorkload
  const install = () => {
    const removals = [mutant.install?.(), workload.observer.install()]
    return () => removals.reverse().forEach((remove) => remove?.())
  }
  const report = await runBrokers(
    seed,
    { mutant: { ...mutant, swarm, install }, isTraced },
    (...parts) => (workload = new GroupsWorkload(...parts, random)),
  )
  const lines = isTraced ? [JSON.stringify(swarm), ...report.lines] : []
  return { ...report, lines, statistics: { ...report.statistics, ...workload.statistics } }
}
