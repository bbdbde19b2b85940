import { crc32 } from 'node:zlib'
import { Replica } from '../../../src/replication/replica/replica.ts'
import { LatestOffsets } from '../../../src/services/log/compaction/latest-offsets.ts'
import { decodeStep, isCompactionStep } from '../../../src/services/log/records/compaction-steps.ts'
import { Random } from '../../support/random.ts'
import type { BrokersContext } from '../brokers/context.ts'
import type { BrokersMutant } from '../brokers/mutants/mutant.ts'
import { runBrokers } from '../brokers/world.ts'
import { NO_MUTANT, replaced } from '../harness/mutant.ts'
import type { RunOptions } from '../harness/runner.ts'
import { CompactionWorkload } from './workload.ts'

/** Long enough for several rounds. The other clients do little, to keep a run cheap. Queues have room for large records. */
const SWARM = {
  faultPhaseMs: 10_000,
  producerCount: 1,
  produceEveryMs: 500,
  consumerCount: 0,
  administratorCount: 0,
  appendQueueBytesMax: 1024 * 1024,
  tightLaneBytes: Infinity,
}

/** Runs one seed of whole brokers with a partition that is compacted and erased. */
export async function runCompaction(
  seed: number,
  { mutant = NO_MUTANT, isTraced = false }: RunOptions<BrokersMutant> = {},
) {
  const random = new Random(crc32(`compaction ${seed}`))
  const keysMax = random.pick([3, Infinity])
  const restores = [
    replaced(
      LatestOffsets.prototype,
      'isFull',
      () =>
        function (this: LatestOffsets) {
          return this.size >= keysMax
        },
    ),
  ]
  let workload!: CompactionWorkload
  const { swarm } = mutant as BrokersMutant
  try {
    const report = await runBrokers(
      seed,
      { mutant: { ...mutant, swarm: { ...SWARM, ...swarm } }, isTraced },
      (clients, runner, injected) => {
        restores.push(crashInSteps(clients.context, random.fork('crashes'), injected))
        return (workload = new CompactionWorkload(clients, runner, random))
      },
    )
    return { ...report, statistics: { ...report.statistics, ...workload.statistics } }
  } finally {
    for (const restore of restores) restore()
  }
}

/** Kills some leaders just after they have proposed a step of a round, or a segment. Returns a function that ends this. */
export function crashInSteps(context: BrokersContext, random: Random, injected: Set<string>): () => void {
  const rate = random.pick([0, 0.05, 0.2])
  return replaced(
    Replica.prototype,
    'propose',
    (propose) =>
      function (this: Replica<unknown>, value) {
        const leader = [...context.brokers.values()].find(
          ({ process }) => process?.composition.node.registry.replica(this.group) === this,
        )
        if (leader !== undefined && isCompactionStep(value.body) && random.chance(rate))
          context.queue.after(random.exponential(10), () => {
            if (context.isHealed) return
            injected.add(`crash in ${decodeStep(value.body).kind}`)
            leader.crash()
            context.queue.after(random.exponential(500), () => context.isHealed || leader.start())
          })
        return propose.call(this, value)
      },
  )
}
