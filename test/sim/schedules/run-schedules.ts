import { crc32 } from 'node:zlib'
import { PartitionLog } from '../../../src/services/log/partition-log.ts'
import { Random } from '../../support/random.ts'
import { FAST_IO, type BrokersMutant } from '../brokers/mutants/mutant.ts'
import { runBrokers } from '../brokers/world.ts'
import { wrapping } from '../harness/mutant.ts'
import { NO_MUTANT } from '../harness/mutant.ts'
import type { RunOptions } from '../harness/runner.ts'
import { SchedulesWorkload } from './workload.ts'

const FEW_CLIENTS = { faultPhaseMs: 8_000, producerCount: 0, consumerCount: 0, administratorCount: 0 }
/** The workload sets the clocks itself, and keeps a majority of them right. Retention would follow the wrong one. */
const OWN_CLOCKS = { clockJumpEveryMs: Infinity, clockDrift: 0, retentionMs: null }

/** Runs one seed of whole brokers with callers that schedule, replace, run and cancel records. */
export async function runSchedules(
  seed: number,
  { mutant = NO_MUTANT, isTraced = false }: RunOptions<BrokersMutant> = {},
) {
  const random = new Random(crc32(`schedules ${seed}`))
  let workload!: SchedulesWorkload
  // A firing takes half a dozen steps. On a slow network, few would get through before the faults end.
  const swarm = { ...FEW_CLIENTS, ...OWN_CLOCKS, ...(random.chance(0.8) && FAST_IO), ...mutant.swarm }
  // A reader would see an early record only some time after its append.
  const stopWatching = wrapping(PartitionLog, 'append', (append) => (request, callOf) => {
    workload.appending(request)
    return append(request, callOf)
  })()
  const report = await runBrokers(
    seed,
    { mutant: { ...mutant, swarm }, isTraced },
    (clients, runner, injected) => (workload = new SchedulesWorkload(clients, runner, injected, random)),
  ).finally(stopWatching)
  return { ...report, statistics: { ...report.statistics, ...workload.statistics } }
}
