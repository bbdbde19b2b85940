import { ignoreExpected } from '../../base/errors.ts'
import type { Metrics } from '../../base/observability/metrics.ts'
import { sleep, type Timers } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { InternalTopic } from '../../replication/hosting/group-kind.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import { Coordinators } from '../../replication/shards/coordinators.ts'
import { Shards } from '../../replication/shards/shards.ts'
import type { Owners } from '../access/owner.ts'
import type { ControllerCalls } from '../metadata/controller-calls.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { TopicDirectory } from '../metadata/topics.ts'
import {
  TRANSACTION_CALL_MS,
  TransactionCoordinator,
  TransactionShard,
  type CoordinatorParts,
} from './coordinator.ts'
import { describeHeldPartitions, reportHeldPartitions } from './held-back.ts'
import { StraySweeper } from './stray-sweeper.ts'
import { TransactionMachine } from './machine/transaction-machine.ts'
import { MarkerSender } from './marker-sender.ts'
import { Ownership } from './ownership.ts'
import { TRANSACTION_SHARDS, type Transactions } from './port/transactions.ts'
import { unconfirmedTransaction } from './refusals.ts'
import { TransactionRouter } from './transaction-router.ts'

const CALLS_PER_SHARD_MAX = 512
const SWEEP_MS = 5_000
/** The longest that revoking a credential waits for its transactions to abort. The periodic check retries aborts that fail. */
const ABORTS_WAIT_MS = 1_500

interface Given {
  readonly config: {
    readonly overrides?: { readonly checkpointEntries?: number; readonly transactionSweepMs?: number }
  }
  readonly requireWritable: () => void
}

interface Uses {
  readonly directory: TopicDirectory
  readonly controller: ControllerCalls
  readonly access: Owners
}

/** Coordinates transactions. Until the first one, it has neither a topic nor a timer. */
export function transactionsService(node: Node<Metadata>, { config, requireWritable }: Given) {
  const { clock, wallMs, registry, metadata } = node
  const options = { wallMs, checkpointEntries: config.overrides?.checkpointEntries }
  const topic: InternalTopic = {
    name: '_synod.transactions',
    partitions: TRANSACTION_SHARDS,
    open: (start) => new TransactionShard(start, new TransactionMachine(), options),
    replayMachine: () => new TransactionMachine(),
  }
  node.hosting.addKind(topic)

  return ({ directory, controller, access }: Uses) => {
    const catchUp = () => controller.catchUp()
    const outcomes = { committed: 0, aborted: 0, 'timed-out': 0 }
    const markers = new MarkerSender(node, catchUp)
    const ownership = new Ownership(access, metadata, sharedRun(catchUp))
    const tools = { clock, wallMs, outcomes, markers, ownership }
    const coordinators = new Coordinators(node, {
      topic: topic.name,
      start: (shard, signal) =>
        new TransactionCoordinator(registry.leading(shard, TransactionShard), tools, signal),
    })
    const shards = new Shards(node, {
      coordinators,
      createTopic: () => directory.internal(topic),
      catchUp,
      requireWritable,
      subject: 'transaction',
      timeoutMs: TRANSACTION_CALL_MS,
      runningMax: CALLS_PER_SHARD_MAX * TRANSACTION_SHARDS,
      reword: { 'outcome-unknown': unconfirmedTransaction },
    })
    const router = new TransactionRouter(node, shards)
    const straySweeper = new StraySweeper(node, (transactions) => router.findStrays(transactions))
    const unsubscribe = access.onChange(() => abortForbidden(coordinators.all(), clock))
    const sweepMs = config.overrides?.transactionSweepMs ?? SWEEP_MS
    const sweeps = node.tasks.add({
      subject: () => 'The search for stray transactions',
      async run() {
        for (const coordinator of coordinators.all()) coordinator.forgetIdleIds()
        void abortForbidden(coordinators.all(), clock)
        reportHeldPartitions(node)
        await straySweeper.sweep()
        sweeps.wake(sweepMs)
      },
    })
    directory.watch(topic.name, () => sweeps.wake(sweepMs))
    const transactions: Transactions = router
    return {
      ports: { transactions },
      provides: { transactions },
      stop() {
        unsubscribe()
        sweeps.stop()
        markers.stop()
        coordinators.stop()
      },
      pools: () => shards.pools,
      describeMetrics(metrics) {
        describeMetrics(metrics, coordinators, outcomes, straySweeper)
        describeHeldPartitions(metrics, node)
      },
    } satisfies RunningService
  }
}

/** Aborts the transactions whose owners have lost a right that they need. Returns a promise only if there are any. */
function abortForbidden(all: readonly TransactionCoordinator[], clock: Timers): Promise<void> | undefined {
  const aborts = all.flatMap((coordinator) => coordinator.abortForbidden()?.catch(ignoreExpected) ?? [])
  if (aborts.length === 0) return undefined
  return Promise.race([Promise.all(aborts), sleep(clock, ABORTS_WAIT_MS)]).then(() => {})
}

/** Each broker reports the shards that it leads. */
function describeMetrics(
  metrics: Metrics,
  coordinators: Coordinators<TransactionCoordinator>,
  outcomes: CoordinatorParts['outcomes'],
  straySweeper: StraySweeper,
): void {
  metrics.gauge('transactions_open', 'Transactions that are open, or whose markers are on their way.', () =>
    coordinators.all().reduce((sum, { machine }) => sum + machine.unfinished.size, 0),
  )
  metrics.labelled('transactions_total', 'Transactions, by how they ended.', ['outcome'], async () =>
    Object.entries(outcomes).map(([outcome, count]) => [[outcome], count]),
  )
  metrics.counter(
    'transaction_strays_total',
    'Late writes of ended transactions that blocked readers until an inquiry aborted them.',
    () => straySweeper.strayCount,
  )
}
