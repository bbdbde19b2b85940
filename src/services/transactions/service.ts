import { ignoreExpected } from '../../base/errors.ts'
import type { Metrics } from '../../base/observability/metrics.ts'
import { sleep, type Timers } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { InternalTopic } from '../../replication/hosting/group-kind.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import type { Owners } from '../access/owner.ts'
import type { ControllerCalls } from '../metadata/controller-calls.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { TopicDirectory } from '../metadata/topics.ts'
import { TransactionCoordinator, type CoordinatorTools } from './coordinator.ts'
import { describeHeldPartitions, reportHeldPartitions } from './held-back.ts'
import { Inquiries } from './inquiries.ts'
import { TransactionMachine } from './machine/transaction-machine.ts'
import { MarkerSender } from './marker-sender.ts'
import { Ownership } from './ownership.ts'
import { TRANSACTION_SHARDS, type Transactions } from './port/transactions.ts'
import { TransactionShard } from './shard.ts'
import { TransactionRouter } from './transaction-router.ts'

const SWEEP_MS = 5_000
/** A broker confirms a revocation after its aborts, or after this time. The next sweep repeats those that have failed. */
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
  /** Set while the service runs. */
  let tools: CoordinatorTools | undefined
  const topic: InternalTopic = {
    name: '_synod.transactions',
    partitions: TRANSACTION_SHARDS,
    open: (start) =>
      new TransactionShard(start, options, (shard) => tools && new TransactionCoordinator(shard, tools)),
    replayMachine: () => new TransactionMachine(),
  }
  node.hosting.addKind(topic)
  const placements = () => metadata.topic(topic.name)?.partitions
  const ownShards = () =>
    (placements() ?? []).flatMap(({ group }) => registry.get(group, TransactionShard) ?? [])
  const setTools = (given: CoordinatorTools | undefined) => {
    tools = given
    for (const shard of ownShards()) shard.roleChanged()
  }

  return ({ directory, controller, access }: Uses) => {
    const catchUp = () => controller.catchUp()
    const create = sharedRun(() => directory.internal(topic))
    const router = new TransactionRouter(node, {
      requireWritable,
      create: async () => placements() ?? (await create()).partitions,
      find: async () => placements() ?? (await catchUp().then(placements)) ?? [],
    })
    const inquiries = new Inquiries(node, (transactions) => router.findStrays(transactions))
    const unsubscribe = access.onChange(() => abortForbidden(ownShards(), clock))
    const sweepMs = config.overrides?.transactionSweepMs ?? SWEEP_MS
    const sweeps = node.chores.add({
      subject: () => 'The search for stray transactions',
      async run() {
        for (const { leadership } of ownShards()) leadership?.forgetIdleIds()
        void abortForbidden(ownShards(), clock)
        reportHeldPartitions(node)
        await inquiries.sweep()
        sweeps.wake(sweepMs)
      },
    })
    directory.watch(topic.name, () => sweeps.wake(sweepMs))
    const outcomes = { committed: 0, aborted: 0, 'timed-out': 0 }
    const markers = new MarkerSender(node, catchUp)
    const ownership = new Ownership(access, metadata, sharedRun(catchUp))
    setTools({ clock, wallMs, outcomes, markers, ownership })
    const transactions: Transactions = router
    return {
      ports: { transactions },
      provides: { transactions },
      stop() {
        unsubscribe()
        sweeps.stop()
        markers.stop()
        setTools(undefined)
      },
      pools: () => (placements() === undefined ? [] : router.queues.map(({ places }) => places)),
      describeMetrics(metrics) {
        describeMetrics(metrics, ownShards, outcomes, inquiries)
        describeHeldPartitions(metrics, node)
      },
    } satisfies RunningService
  }
}

/** Returns a promise only if an owner has lost a right that its transaction needs. */
function abortForbidden(shards: readonly TransactionShard[], clock: Timers): Promise<void> | undefined {
  const aborts = shards.flatMap(({ leadership }) => leadership?.abortForbidden()?.catch(ignoreExpected) ?? [])
  if (aborts.length === 0) return undefined
  return Promise.race([Promise.all(aborts), sleep(clock, ABORTS_WAIT_MS)]).then(() => {})
}

/** Each broker reports the shards that it leads. */
function describeMetrics(
  metrics: Metrics,
  shards: () => readonly TransactionShard[],
  outcomes: CoordinatorTools['outcomes'],
  inquiries: Inquiries,
): void {
  metrics.gauge('transactions_open', 'Transactions that are open, or whose markers are on their way.', () =>
    shards().reduce((sum, { leadership }) => sum + (leadership?.machine.unfinished.size ?? 0), 0),
  )
  metrics.labelled('transactions_total', 'Transactions, by how they ended.', ['outcome'], async () =>
    Object.entries(outcomes).map(([outcome, count]) => [[outcome], count]),
  )
  metrics.counter(
    'transaction_strays_total',
    'Late writes of ended transactions that blocked readers until an inquiry aborted them.',
    () => inquiries.strayCount,
  )
}
