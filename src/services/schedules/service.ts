import type { Metrics } from '../../base/observability/metrics.ts'
import { Ticker } from '../../base/time/ticker.ts'
import { SCHEDULES_TOPIC } from '../../base/topic.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import { Coordinators } from '../../replication/shards/coordinators.ts'
import type { Owners } from '../access/owner.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { TopicDirectory } from '../metadata/topics.ts'
import type { Transactions } from '../transactions/port/transactions.ts'
import { OwnerChecks } from './owner-checks.ts'
import { scheduleRouter } from './schedule-router.ts'
import { ShardLeader } from './shard-leader.ts'
import { ShardLog } from './shard-log.ts'

const SHARDS = { name: SCHEDULES_TOPIC, partitions: 3 } as const
/** The internal topic's settings. Tombstones must outlast `endedMs`, as a new leader learns of recently ended schedules from them. */
const CONFIG = { cleanup: 'compact', keyPlacement: 'free', tombstoneMs: 30 * 60_000 } as const
const CHECK_MS = 1_000
/** How long due schedules may wait before a warning. An ordinary election also delays them briefly. */
const REPORT_AFTER_MS = 10_000

interface Uses {
  readonly log: PartitionLog
  readonly directory: TopicDirectory
  readonly transactions: Transactions
  readonly access: Owners
}

interface Counts {
  appended: number
  lateness?: { observe(seconds: number): void }
}

/** Appends records when they are due. Until the first schedule, it has neither a topic nor a timer. */
export function schedulesService(
  node: Node<Metadata>,
  { requireWritable }: { readonly requireWritable: () => void },
) {
  return ({ log, directory, transactions, access }: Uses) => {
    const { clock, metadata } = node
    const catchUp = () => directory.catchUp()
    const counts: Counts = { appended: 0 }
    const appended = (latenessMs: number) => {
      counts.appended++
      counts.lateness?.observe(latenessMs / 1_000)
    }
    const shared = { node, log, transactions, owners: new OwnerChecks(access, clock), catchUp, appended }
    const coordinators = new Coordinators(node, {
      topic: SCHEDULES_TOPIC,
      start(group, signal) {
        const { topic, placement } = metadata.partition(group)!
        const shard = new ShardLog({ log, clock, topic, partition: placement.partition, signal })
        const holder = { group: SCHEDULES_TOPIC, caller: String(placement.partition), isAdmin: false }
        const leader = new ShardLeader({ ...shared, group, shard, holder })
        signal.addEventListener('abort', () => leader.scheduler.stop())
        return leader
      },
    })
    const createTopic = async () => {
      // Start the transaction coordinators now, or their elections would delay the first record.
      await transactions.coordinatorOf(SCHEDULES_TOPIC)
      return directory.internal(SHARDS, CONFIG)
    }
    const checks = new Ticker(clock, CHECK_MS, () => {
      for (const { scheduler } of coordinators.all()) scheduler.checkLog()
      reportWaiting(node, coordinators)
    })
    const unwatch = directory.watch(SCHEDULES_TOPIC, () => checks.start())
    return {
      ports: { schedules: scheduleRouter(node, { coordinators, createTopic, catchUp, requireWritable }) },
      provides: {},
      stop() {
        unwatch()
        checks.stop()
        coordinators.stop()
      },
      describeMetrics: (metrics) => describeMetrics(metrics, node, coordinators, counts),
    } satisfies RunningService
  }
}

/** Each broker reports the shards that it leads. */
function describeMetrics(
  metrics: Metrics,
  node: Node,
  coordinators: Coordinators<ShardLeader>,
  counts: Counts,
): void {
  metrics.gauge('schedules_pending', 'Schedules whose record is still to be appended.', () =>
    topicsOf(coordinators).reduce((sum, { table, topic }) => sum + table.pendingCount(topic), 0),
  )
  metrics.gauge('schedules_overdue_seconds', 'How long the oldest due schedule has been waiting.', () => {
    const { earliestMs } = node.time.agreed()
    const overdueMs = topicsOf(coordinators).map(({ table, topic }) => earliestMs - table.nextDueMs(topic))
    return overdueMs.reduce((most, ms) => Math.max(most, ms), 0) / 1_000
  })
  metrics.counter('schedules_appended_total', 'Scheduled records that were appended.', () => counts.appended)
  counts.lateness = metrics.histogram(
    'schedule_lateness_seconds',
    'The time from when a record was due until readers could get it.',
    [0.025, 0.1, 0.5, 2, 10, 60],
  )
}

function reportWaiting({ conditions, metadata }: Node, coordinators: Coordinators<ShardLeader>): void {
  const waiting = topicsOf(coordinators).filter(
    ({ scheduler, topic }) => scheduler.problemOf(topic) !== undefined,
  )
  const [first] = waiting
  const others = waiting.length > 1 ? ` and of ${waiting.length - 1} more` : ''
  const message =
    first &&
    `Due schedules of topic '${metadata.partition(first.topic)?.topic.name}'${others} are waiting, because of ${first.scheduler.problemOf(first.topic)}`
  conditions.set('schedules-waiting', message, { holdMs: REPORT_AFTER_MS })
}

function topicsOf(coordinators: Coordinators<ShardLeader>) {
  return coordinators.all().flatMap(({ scheduler, parts }) => {
    const { table } = parts.shard
    return [...table.topics()].map((topic) => ({ table, topic, scheduler }))
  })
}
