import type { GroupId } from '../../base/ids.ts'
import type { Metrics } from '../../base/observability/metrics.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import { SCHEDULES_TOPIC, type PartitionPlacement } from '../../base/topic.ts'
import { sameBallot } from '../../consensus/paxos/ballot.ts'
import { notLeader } from '../../replication/errors.ts'
import type { Node, RunningService } from '../../replication/node.ts'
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
/** A tombstone must outlast `endedMs`, because a new leader learns of recent ends from it. */
const CONFIG = { cleanup: 'compact', keyPlacement: 'free', tombstoneMs: 30 * 60_000 } as const
const REPORT_MS = 1_000
/** An election also makes schedules wait, and needs no warning. */
const PATIENCE_MS = 10_000

interface Uses {
  readonly log: PartitionLog
  readonly directory: TopicDirectory
  readonly transactions: Transactions
  readonly access: Owners
}

/** Appends records when they are due. Until the first schedule, it has neither a topic nor a timer. */
export function schedulesService(
  node: Node<Metadata>,
  { requireWritable }: { readonly requireWritable: () => void },
) {
  return (uses: Uses) => {
    const { directory, transactions } = uses
    const leaders = new Leaders(node, uses)
    const placements = () => node.metadata.topic(SCHEDULES_TOPIC)?.partitions
    const create = sharedRun(async () => {
      // The first record would otherwise be late by the elections of the coordinators.
      await transactions.coordinatorOf(SCHEDULES_TOPIC)
      return directory.internal(SHARDS, CONFIG)
    })
    const shards = {
      requireWritable,
      create: async () => placements() ?? (await create()).partitions,
      find: async () => placements() ?? (await directory.catchUp().then(placements)) ?? [],
    }
    const unwatch = directory.watch(SCHEDULES_TOPIC, ({ partitions }) => leaders.watch(partitions))
    return {
      ports: { schedules: scheduleRouter(node, shards, (group) => leaders.of(group)) },
      provides: {},
      stop() {
        unwatch()
        leaders.stop()
      },
      describeMetrics: (metrics) => leaders.describeMetrics(metrics),
    } satisfies RunningService
  }
}

/** Runs a `ShardLeader` for each shard while this broker leads it. */
class Leaders {
  readonly #node: Node<Metadata>
  readonly #uses: Uses
  readonly #owners: OwnerChecks
  readonly #running = new Map<GroupId, { readonly leader: ShardLeader; readonly isLeading: () => boolean }>()
  readonly #stopped = new AbortController()
  readonly #followed = new Set<GroupId>()
  #appendedCount = 0
  #lateness: { observe(seconds: number): void } | undefined

  constructor(node: Node<Metadata>, uses: Uses) {
    this.#node = node
    this.#uses = uses
    this.#owners = new OwnerChecks(uses.access, node.clock)
  }

  watch(shards: readonly PartitionPlacement[]): void {
    for (const { group } of shards) {
      if (this.#followed.has(group)) continue
      this.#followed.add(group)
      this.#follow(group).catch(this.#node.fatal)
    }
  }

  /** Errors: 'no-leader'. */
  of(group: GroupId): ShardLeader {
    this.#node.registry.leader(group)
    const leader = this.#update(group)
    if (leader === undefined) throw notLeader(undefined)
    return leader
  }

  stop(): void {
    this.#stopped.abort()
    for (const group of this.#running.keys()) this.#update(group)
  }

  /** Each broker reports the shards that it leads. */
  describeMetrics(metrics: Metrics): void {
    metrics.gauge('schedules_pending', 'Schedules whose record is still to be appended.', () =>
      this.#topics().reduce((sum, { table, topic }) => sum + table.pendingCount(topic), 0),
    )
    metrics.gauge('schedules_overdue_seconds', 'How long the oldest due schedule has been waiting.', () => {
      const { earliestMs } = this.#node.time.agreed()
      const overdueMs = this.#topics().map(({ table, topic }) => earliestMs - table.nextDueMs(topic))
      return overdueMs.reduce((most, ms) => Math.max(most, ms), 0) / 1_000
    })
    metrics.counter(
      'schedules_appended_total',
      'Scheduled records that were appended.',
      () => this.#appendedCount,
    )
    this.#lateness = metrics.histogram(
      'schedule_lateness_seconds',
      'The time from when a record was due until readers could get it.',
      [0.025, 0.1, 0.5, 2, 10, 60],
    )
  }

  #topics() {
    return [...this.#running.values()].flatMap(({ leader: { scheduler, parts } }) => {
      const { table } = parts.shard
      return [...table.topics()].map((topic) => ({ table, topic, scheduler }))
    })
  }

  async #follow(group: GroupId): Promise<void> {
    const { registry, clock } = this.#node
    const { signal } = this.#stopped
    // The metadata's event arrives before the replicas of a new topic are open.
    await Promise.resolve()
    while (!signal.aborted) {
      this.#update(group)
      this.#report()
      if (this.#node.metadata.groupStatus(group) === 'deleted') return
      await registry.leaderChanges.next(group, REPORT_MS, clock, signal)
    }
  }

  #report(): void {
    const { conditions, metadata } = this.#node
    const waiting = this.#topics().filter(({ scheduler, topic }) => scheduler.problemOf(topic) !== undefined)
    const [first] = waiting
    const others = waiting.length > 1 ? ` and of ${waiting.length - 1} more` : ''
    const message =
      first &&
      `Due schedules of topic '${metadata.partition(first.topic)?.topic.name}'${others} are waiting, because of ${first.scheduler.problemOf(first.topic)}`
    conditions.set('schedules-waiting', message, { holdMs: PATIENCE_MS })
  }

  #update(group: GroupId): ShardLeader | undefined {
    const current = this.#running.get(group)
    if (current?.isLeading() === true) return current.leader
    current?.leader.scheduler.stop()
    this.#running.delete(group)
    const node = this.#node
    const replica = node.registry.replica(group)
    const placed = node.metadata.partition(group)
    if (replica === undefined || placed === undefined) return undefined
    const { ballot } = replica.paxos
    const isLeading = () =>
      replica.isLeader &&
      !replica.isStopped &&
      sameBallot(replica.paxos.ballot, ballot) &&
      !this.#stopped.signal.aborted
    if (!isLeading()) return undefined
    const { log, transactions, directory } = this.#uses
    const { partition } = placed.placement
    const leader = new ShardLeader({
      node,
      group,
      log,
      transactions,
      owners: this.#owners,
      shard: new ShardLog({ log, clock: node.clock, topic: placed.topic, partition, isLeading }),
      holder: { group: SCHEDULES_TOPIC, caller: String(partition), isAdmin: false },
      catchUp: () => directory.catchUp(),
      appended: (latenessMs) => {
        this.#appendedCount++
        this.#lateness?.observe(latenessMs / 1_000)
      },
    })
    this.#running.set(group, { leader, isLeading })
    return leader
  }
}
