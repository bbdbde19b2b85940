import { crc32 } from 'node:zlib'
import { Random } from '../../support/random.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import type { RunOptions } from '../harness/runner.ts'
import type { BrokersMutant } from '../brokers/mutants/mutant.ts'
import { runBrokers } from '../brokers/world.ts'
import { KeysWorkload } from './workload.ts'

/** Runs one seed of whole brokers with keys that come and go. */
export async function runKeys(
  seed: number,
  { mutant = NO_MUTANT, isTraced = false }: RunOptions<BrokersMutant> = {},
) {
  let workload!: KeysWorkload
  const report = await runBrokers(
    seed,
    { mutant, isTraced },
    (clients, runner) => (workload = new KeysWorkload(clients, runner, new Random(crc32(`keys ${seed}`)))),
  )
  return { ...report, statistics: { ...report.statistics, ...workload.statistics } }
}
