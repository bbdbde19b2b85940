import { crc32 } from 'node:zlib'
import { Random } from '../../support/random.ts'
import type { BrokersMutant } from '../brokers/mutants/mutant.ts'
import { runBrokers } from '../brokers/world.ts'
import { crashInSteps } from '../compaction/run-compaction.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import type { RunOptions } from '../harness/runner.ts'
import { CopyWorkload } from './workload.ts'

/** The other clients do little, to keep a run cheap. */
const SWARM = {
  faultPhaseMs: 5_000,
  producerCount: 1,
  produceEveryMs: 500,
  consumerCount: 0,
  administratorCount: 0,
}

/** Runs one seed of whole brokers with a partition that is being restored. */
export async function runCopies(
  seed: number,
  { mutant = NO_MUTANT, isTraced = false }: RunOptions<BrokersMutant> = {},
) {
  const random = new Random(crc32(`copies ${seed}`))
  const { swarm } = mutant as BrokersMutant
  let workload!: CopyWorkload
  let endCrashes: (() => void) | undefined
  try {
    const report = await runBrokers(
      seed,
      { mutant: { ...mutant, swarm: { ...SWARM, ...swarm } }, isTraced },
      (clients, runner, injected) => {
        endCrashes = crashInSteps(clients.context, random.fork('crashes'), injected)
        return (workload = new CopyWorkload(clients, runner, random))
      },
    )
    return { ...report, statistics: { ...report.statistics, ...workload.statistics } }
  } finally {
    endCrashes?.()
  }
}
