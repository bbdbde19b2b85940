import { Partition } from '../log/partition.ts'
import { intervalAt } from '../log/rate-history.ts'
import { json, type Call } from '../../replication/routing/call.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import type { Topic } from '../../base/topic.ts'
import { askAll } from './statistics/ask.ts'
import { currentRate } from './statistics/counts.ts'
import type { TopicStats } from './port/statistics.ts'
import type { Sources } from './statistics/sources.ts'

/** A survey is reused for this long per replica in it: 10 ms for 50 replicas, and 4 s for 20,000. */
const CACHE_MS_PER_REPLICA = 0.2
const CACHE_MS_MAX = 5_000

/** What a broker reports about one replica. It is a tuple because there are thousands. Add new elements at the end. */
type Row = readonly [
  group: GroupId,
  leader: BrokerId | null,
  logStart: number,
  highWatermark: number,
  sizeBytes: number,
  recordsPerSecond: number,
  recentRecords: number,
  completeFromMs: number,
  isBehind: 0 | 1,
]

export type ReplicaStats = ReturnType<typeof parseRow>

/** The replicas that responded, by group. */
export type Surveyed = ReadonlyMap<GroupId, readonly ReplicaStats[]>

/** Collects the figures of all replicas in the cluster, with one request to each broker. */
export class Survey {
  readonly #sources: Sources
  readonly #call: Call<undefined, Row[]>
  readonly #refresh = sharedRun(() => this.#collect())
  #last: { readonly surveyed: Surveyed; readonly untilMs: number } | undefined

  constructor(sources: Sources) {
    this.#sources = sources
    this.#call = sources.router.calls.define({
      name: 'replica-stats',
      request: json(),
      reply: json(),
      effect: () => 'read-only',
      run: () => this.#rows(),
    })
  }

  async take(): Promise<Surveyed> {
    const last = this.#last
    return last !== undefined && this.#sources.clock.nowMs() < last.untilMs ? last.surveyed : this.#refresh()
  }

  async #collect(): Promise<Surveyed> {
    const surveyed = new Map<GroupId, ReplicaStats[]>()
    let count = 0
    for (const [broker, rows] of await askAll(this.#sources, this.#call)) {
      count += rows.length
      for (const row of rows) surveyed.set(row[0], [...(surveyed.get(row[0]) ?? []), parseRow(broker, row)])
    }
    const cacheMs = Math.min(CACHE_MS_MAX, count * CACHE_MS_PER_REPLICA)
    this.#last = { surveyed, untilMs: this.#sources.clock.nowMs() + cacheMs }
    return surveyed
  }

  #rows(): Row[] {
    const { registry, router, store, wallMs } = this.#sources
    const nowMs = wallMs()
    const rows: Row[] = []
    for (const partition of registry.partitions()) {
      if (!(partition instanceof Partition)) continue
      const { group, rates } = partition
      const runs = rates.runs(intervalAt(nowMs))
      rows.push([
        group,
        router.reachesLeader(group) ? router.leaderOf(group)! : null,
        partition.logStart,
        partition.highWatermark,
        store.groupBytes(group),
        currentRate(runs, nowMs),
        runs.reduce((sum, { counts }) => counts.reduce((a, b) => a + b, sum), 0),
        rates.completeFromMs,
        partition.isCurrent ? 0 : 1,
      ])
    }
    return rows
  }
}

function parseRow(broker: BrokerId, row: Row) {
  return {
    broker,
    leader: row[1] ?? undefined,
    logStart: row[2],
    highWatermark: row[3],
    sizeBytes: row[4],
    recordsPerSecond: row[5],
    recentRecords: row[6],
    completeFromMs: row[7],
    isBehind: row[8] === 1,
  }
}

export function topicStats(surveyed: Surveyed, topic: Topic): TopicStats {
  const stats = { missingCount: 0, records: 0, sizeBytes: 0, recordsPerSecond: 0, recentRecords: 0 }
  const leaders = topic.partitions.map(({ group }) => {
    const replicas = surveyed.get(group)
    if (!hasCurrent(replicas)) return void stats.missingCount++
    const newest = replicas.reduce((best, replica) => (isNewer(replica, best) ? replica : best))
    stats.records += Math.max(0, newest.highWatermark - newest.logStart)
    stats.sizeBytes += newest.sizeBytes
    // A replica that has restarted or lags behind has counted too few records, but none has counted too many.
    stats.recordsPerSecond += Math.max(...replicas.map((replica) => replica.recordsPerSecond))
    stats.recentRecords += Math.max(...replicas.map((replica) => replica.recentRecords))
    return newest.leader ?? replicas.find(leads)?.broker
  })
  return { ...stats, leaders }
}

/** Replicas that are still copying a partition know neither its size nor its rate. */
export function hasCurrent(
  replicas: readonly ReplicaStats[] | undefined,
): replicas is readonly ReplicaStats[] {
  return replicas?.some(({ isBehind }) => !isBehind) === true
}

/** A deposed leader may not have noticed it yet, so the length of the log counts more than the role. */
function isNewer(replica: ReplicaStats, other: ReplicaStats): boolean {
  return replica.highWatermark === other.highWatermark
    ? leads(replica)
    : replica.highWatermark > other.highWatermark
}

function leads({ broker, leader }: ReplicaStats): boolean {
  return broker === leader
}
