import { crc32 } from 'node:zlib'
import { ENDED_TRANSACTIONS } from '../../../src/services/log/port/participation.ts'
import { MarkerSender } from '../../../src/services/transactions/marker-sender.ts'
import { Random } from '../../support/random.ts'
import { FAST_IO, type BrokersMutant } from '../brokers/mutants/mutant.ts'
import { runBrokers } from '../brokers/world.ts'
import { wrapping } from '../harness/mutant.ts'
import { NO_MUTANT, replaced } from '../harness/mutant.ts'
import type { RunOptions } from '../harness/runner.ts'
import { TransactionStage } from './stage.ts'
import { drawTransactionsSwarm, type TransactionsSwarm } from './swarm.ts'
import { TransactionsWorkload } from './workload.ts'

export interface TransactionsMutant extends BrokersMutant {
  readonly transactions?: Partial<TransactionsSwarm>
}

const FEW_CLIENTS = { faultPhaseMs: 8_000, producerCount: 0, consumerCount: 0, administratorCount: 0 }

/** Runs one seed of whole brokers with clients of transactions. */
export async function runTransactions(
  seed: number,
  { mutant = NO_MUTANT, isTraced = false }: RunOptions<TransactionsMutant> = {},
) {
  const random = new Random(crc32(`transactions ${seed}`))
  const swarm = {
    ...drawTransactionsSwarm(random.fork('swarm')),
    ...(mutant as TransactionsMutant).transactions,
  }
  let stage: TransactionStage | undefined
  const restore = swarm.isForgetful
    ? replaced(ENDED_TRANSACTIONS, 'max', () => 1)
    : repeatMarkers(() => stage!)
  // A transaction takes a dozen steps. On a slow network, few would get through before the faults end.
  const brokers = { ...FEW_CLIENTS, ...(random.chance(0.8) && FAST_IO), ...mutant.swarm }
  const report = await runBrokers(
    seed,
    { mutant: { ...mutant, swarm: brokers }, isTraced },
    (clients, runner, injected) => {
      stage = new TransactionStage(clients, swarm, random)
      return new TransactionsWorkload(stage, runner, injected)
    },
  ).finally(restore)
  const { oracle } = stage!
  const outcomes = {
    committed: oracle.count('committed'),
    aborted: oracle.count('aborted'),
    unknown: oracle.count('unknown'),
  }
  return { ...report, statistics: { ...report.statistics, ...outcomes } }
}

/** Coordinators send some markers again much later, as a deposed one might. Returns the function that ends this. */
function repeatMarkers(stageOf: () => TransactionStage): () => void {
  return wrapping(MarkerSender, 'send', (send) => (participants, marker, isWanted, done) => {
    const stage = stageOf()
    if (stage.mishap(2 * stage.swarm.lateRate))
      stage.later(async () => send(participants, marker, isWanted, () => {}))
    send(participants, marker, isWanted, done)
  })()
}
