import { z } from 'zod'
import { groupId, type BrokerId, type GroupId } from '../../base/ids.ts'
import type { Clock } from '../../base/time/clock.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import { Throttle } from '../../base/time/throttle.ts'
import { PARTITIONS_PER_TOPIC_MAX, type PartitionPlacement } from '../../base/topic.ts'
import type { AnyReplica } from '../../replication/hosting/group-kind.ts'
import type { Node } from '../../replication/node.ts'
import { jsonCodec, type Call } from '../../replication/routing/call.ts'
import type { ArchiveStatus } from '../log/port/archive.ts'
import type { HeldBack } from '../log/port/transaction.ts'
import { Partition } from '../log/replica/partition.ts'
import { latestRate, intervalAt } from '../log/replica/rate-history.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'

/** The timeout for asking another broker. It is short, so that a stalled one that still counts as alive causes little delay. */
export const ASK_TIMEOUT_MS = 1_000
/** A `ClusterView` is cached for this long per replica in it: 10 ms for 50 replicas, and 4 s for 20,000. */
const CACHE_MS_PER_REPLICA = 0.2
const CACHE_MS_MAX = 5_000

/** What a broker reports about one replica. It is a tuple because there are thousands. */
export type ReplicaRow = readonly [
  group: GroupId,
  /** This list and the next two are empty unless the replica leads. */
  voters: readonly BrokerId[],
  inSync: readonly BrokerId[],
  lagging: readonly BrokerId[],
  ballotConfig: number,
  ballotRound: number,
  figures?: FiguresRow,
]

type FiguresRow = readonly [
  logStart: number,
  highWatermark: number,
  sizeBytes: number,
  recordsPerSecond: number,
  recentRecords: number,
  completeFromMs: number,
  hasGaps: boolean,
  rare?: RareFigures,
]

/** What most replicas have no need to report. */
interface RareFigures {
  readonly problem?: string | undefined
  readonly heldBack?: HeldBack | undefined
  /** Every replica knows the size of the files, but only the leader knows the rest. */
  readonly archivedBytes?: number | undefined
  readonly archive?: ArchiveStatus | undefined
}

/** A replica's statement that it leads. */
export interface LeaderClaim {
  readonly broker: BrokerId
  readonly voters: readonly BrokerId[]
  /** The voters that are in sync, including the leader. */
  readonly inSync: readonly BrokerId[]
  /** The voters that are alive, but have fallen behind by more than MaxLag. */
  readonly lagging: readonly BrokerId[]
  readonly config: number
  readonly round: number
}

/** What one replica knows about its partition's records. A replica that is still copying them reports none. */
export type ReplicaStats = ReturnType<typeof parseFigures>

/** The replicas of the cluster, as their brokers have reported them. */
export class ClusterView {
  readonly rowCount: number = 0
  readonly #claims = new Map<GroupId, LeaderClaim[]>()
  readonly #figures = new Map<GroupId, ReplicaStats[]>()
  readonly #silent = new Set<BrokerId>()
  readonly #presumedLeader: (group: GroupId) => BrokerId | undefined

  /** `reports` has all live brokers that were asked, with undefined for those that have not responded. */
  constructor(
    reports: Iterable<readonly [BrokerId, readonly ReplicaRow[] | undefined]>,
    presumedLeader: (group: GroupId) => BrokerId | undefined,
  ) {
    this.#presumedLeader = presumedLeader
    for (const [broker, rows] of reports) {
      if (rows === undefined) this.#silent.add(broker)
      for (const [group, voters, inSync, lagging, config, round, figures] of rows ?? []) {
        this.rowCount++
        if (voters.length > 0) append(this.#claims, group, { broker, voters, inSync, lagging, config, round })
        if (figures !== undefined) append(this.#figures, group, parseFigures(broker, figures))
      }
    }
    for (const claims of this.#claims.values())
      claims.sort((a, b) => b.config - a.config || b.round - a.round || b.broker - a.broker)
  }

  /** The groups that some replica claims to lead. */
  ledGroups(): Iterable<GroupId> {
    return this.#claims.keys()
  }

  /** The replicas that claim to lead, highest ballot first. The first is the leader; the others do not know yet that they are deposed. */
  claims(group: GroupId): readonly LeaderClaim[] {
    return this.#claims.get(group) ?? []
  }

  /** The broker that claims to lead the group. Without one, the last known leader, provided that it is alive but has not responded. */
  leader(group: GroupId): BrokerId | undefined {
    const [claim] = this.claims(group)
    if (claim !== undefined || this.#silent.size === 0) return claim?.broker
    const presumed = this.#presumedLeader(group)
    return presumed !== undefined && this.#silent.has(presumed) ? presumed : undefined
  }

  figures(group: GroupId): readonly ReplicaStats[] {
    return this.#figures.get(group) ?? []
  }

  /** The leader's figures, or else those of the longest log. */
  bestFigures(group: GroupId): ReplicaStats | undefined {
    const [all, leader] = [this.figures(group), this.leader(group)]
    return (
      all.find(({ broker }) => broker === leader) ??
      all.toSorted((a, b) => b.highWatermark - a.highWatermark)[0]
    )
  }
}

function append<Value>(lists: Map<GroupId, Value[]>, group: GroupId, value: Value): void {
  const list = lists.get(group)
  if (list === undefined) lists.set(group, [value])
  else list.push(value)
}

function parseFigures(broker: BrokerId, row: FiguresRow) {
  const [logStart, highWatermark, sizeBytes, recordsPerSecond, recentRecords, completeFromMs, hasGaps, rare] =
    row
  const rates = { recordsPerSecond, recentRecords, completeFromMs }
  return { broker, logStart, highWatermark, sizeBytes, hasGaps, ...rare, ...rates }
}

/** Which replicas a broker reports: all, or those in the listed Paxos groups. If omitted, only those that lead, without statistics. */
const scopeSchema = z
  .union([z.literal('all'), z.array(z.number().transform(groupId)).max(PARTITIONS_PER_TOPIC_MAX)])
  .optional()
type Scope = z.output<typeof scopeSchema>

/** Builds a `ClusterView` by asking each live broker about its replicas, and answers such calls. Nothing runs in the background. */
export class Survey {
  /** Throttles expensive jobs. Use it only for jobs that concurrent callers share, as one job per caller would make its queue long. */
  readonly throttle: Throttle
  /** Asks all brokers which groups they lead. The result is never older than the call. */
  readonly leaders = this.#shared(undefined)
  readonly #all = this.#shared('all')
  readonly #cache = new Map<Scope, { readonly view: ClusterView; readonly untilMs: number }>()
  readonly #node: Node<Metadata>
  readonly #call: Call<Scope, ReplicaRow[]>

  constructor(node: Node<Metadata>) {
    this.#node = node
    this.throttle = new Throttle(node.clock)
    this.#call = node.router.calls.define({
      name: 'replicas',
      request: jsonCodec(scopeSchema),
      effect: 'read-only',
      run: (scope) => this.ownRows(scope),
    })
  }

  /** A view that may be a few seconds old in a large cluster. It is only for display. */
  async recent(of: 'leaders' | 'all'): Promise<ClusterView> {
    const cached = this.#cache.get(of === 'all' ? of : undefined)
    if (cached !== undefined && this.#node.clock.nowMs() < cached.untilMs) return cached.view
    return of === 'all' ? this.#all() : this.leaders()
  }

  /** A new view of all replicas of these partitions. */
  partitions(placements: readonly PartitionPlacement[]): Promise<ClusterView> {
    const brokers = new Set<BrokerId>()
    for (const given of placements) {
      // Use the current placement, as the partition may have moved. Ask learners too: one may lead before the metadata promotes it.
      const { replicas, learners } = this.#node.metadata.partition(given.group)?.placement ?? given
      for (const broker of [...replicas, ...learners]) brokers.add(broker)
    }
    return this.#take(
      [...brokers],
      placements.map(({ group }) => group),
    )
  }

  ownRows(scope: Scope): ReplicaRow[] {
    const { registry, clock, wallMs } = this.#node
    const [moment, nowMs] = [clock.moment(), wallMs()]
    if (scope === undefined) return registry.led().map((replica) => leaderRow(replica, moment))
    const replicas =
      scope === 'all' ? registry.replicas() : scope.flatMap((group) => registry.replica(group) ?? [])
    return Array.from(replicas, (replica) => {
      const row = replica.isLeader ? leaderRow(replica, moment) : ([replica.group, [], [], [], 0, 0] as const)
      const figures = this.#figuresOf(replica.group, nowMs)
      return figures === undefined ? row : [...row, figures]
    })
  }

  #figuresOf(group: GroupId, nowMs: number): FiguresRow | undefined {
    const { registry, store } = this.#node
    const partition = registry.get(group, Partition)
    if (partition?.isCurrent !== true) return undefined
    const runs = partition.rates.runs(intervalAt(nowMs))
    const { problem, heldBack, archiveStatus: archive } = partition
    const archivedBytes = partition.archivedBlocks.bytes || undefined
    const isPlain = (problem ?? heldBack ?? archivedBytes ?? archive) === undefined
    return [
      partition.logStart,
      partition.highWatermark,
      store.groupBytes(group),
      latestRate(runs, nowMs),
      runs.reduce((sum, { counts }) => counts.reduce((a, b) => a + b, sum), 0),
      partition.rates.completeFromMs,
      partition.compactionSlot > 0 || partition.gapsBelow > partition.logStart,
      ...(isPlain ? ([] as const) : ([{ problem, heldBack, archivedBytes, archive }] as const)),
    ]
  }

  #shared(scope: 'all' | undefined): () => Promise<ClusterView> {
    return sharedRun(async () => {
      const { metadata, clock } = this.#node
      const view = await this.throttle.run(() =>
        this.#take(
          metadata.brokers().map(({ id }) => id),
          scope,
        ),
      )
      const cacheMs = Math.min(CACHE_MS_MAX, view.rowCount * CACHE_MS_PER_REPLICA)
      this.#cache.set(scope, { view, untilMs: clock.nowMs() + cacheMs })
      return view
    })
  }

  async #take(brokers: readonly BrokerId[], scope: Scope): Promise<ClusterView> {
    const { router } = this.#node
    const replies = await router.calls.askAll(brokers, this.#call, scope, { timeoutMs: ASK_TIMEOUT_MS })
    const live = brokers.filter((broker) => replies.has(broker) || router.calls.routes.reaches(broker))
    const reports = live.map((broker) => [broker, replies.get(broker)] as const)
    return new ClusterView(reports, (group) => router.leaderOf(group))
  }
}

function leaderRow({ group, paxos, history }: AnyReplica, moment: ReturnType<Clock['moment']>) {
  const voters = paxos.configuration.voters.map(({ broker }) => broker)
  const progress = paxos.progress(moment).filter(({ inSync, state }) => inSync && state !== 'learner')
  const inSync = progress.map(({ broker }) => broker)
  return [group, voters, inSync, history?.lagging ?? [], paxos.ballot.config, paxos.ballot.round] as const
}
