import { z } from 'zod'
import { groupId, type BrokerId, type GroupId } from '../../base/ids.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import { Throttle } from '../../base/time/throttle.ts'
import { isInternalTopic, type Topic } from '../../base/topic.ts'
import type { Node } from '../../replication/node.ts'
import { jsonCodec, type Call } from '../../replication/routing/call.ts'
import { Partition } from '../log/replica/partition.ts'
import { addRun, latestRate, INTERVAL_MS, intervalAt, INTERVALS_MAX } from '../log/replica/rate-history.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import { ASK_TIMEOUT_MS, type ClusterView, type ReplicaStats, type Survey } from './cluster-view.ts'
import { HistogramReader } from './histogram.ts'
import type {
  BrokerStats,
  DiskStats,
  Rates,
  RatesQuery,
  Series,
  Statistics,
  TopicStats,
} from './port/statistics.ts'

/** Bounds the counts of refusals, which would otherwise pile up for deleted topics. */
const REFUSING_TOPICS_MAX = 20_000

export function clusterStatistics(node: Node<Metadata>, survey: Survey, disk: DiskStats): Statistics {
  const { calls } = node.router
  const throttle = new Throttle(node.clock)
  const rates = new RateReader(node)
  const histograms = new HistogramReader(node)
  const brokerCall = calls.define<undefined, BrokerStats>({
    name: 'broker-stats',
    effect: 'read-only',
    run: () => ownStats(node, disk),
  })
  const askBrokers = () => {
    const brokers = node.metadata.brokers().map(({ id }) => id)
    return calls.askAll(brokers, brokerCall, undefined, { timeoutMs: ASK_TIMEOUT_MS })
  }
  return {
    ...schemaRefusals(node),
    async topics(topics) {
      const view = await survey.recent('all')
      return throttle.run(() => topics.map((topic) => topicStats(view, topic)))
    },
    async rates(topics, query) {
      const view = await survey.recent('all')
      return throttle.run(() => rates.read(view, topics, query))
    },
    histogram: (topic, query) => histograms.read(topic, query),
    brokers: sharedRun(() => survey.throttle.run(askBrokers)),
    disk: () => ({
      freeBytes: disk.freeBytes,
      sizeBytes: disk.sizeBytes,
      replicaBytes: (group) => node.store.groupBytes(group),
    }),
  }
}

function schemaRefusals({
  router: { calls },
  metadata,
}: Node<Metadata>): Pick<Statistics, 'countRefusal' | 'refusals'> {
  /** By topic id. The topic whose last refusal is oldest comes first. */
  const counts = new Map<string, number>()
  const call = calls.define<string, number>({
    name: 'schema-refusals',
    request: jsonCodec(z.string()),
    effect: 'read-only',
    run: (id) => counts.get(id) ?? 0,
  })
  return {
    countRefusal({ id }) {
      const count = counts.get(id) ?? 0
      counts.delete(id)
      counts.set(id, count + 1)
      if (counts.size > REFUSING_TOPICS_MAX) counts.delete(counts.keys().next().value!)
    },
    async refusals(topic) {
      const brokers = metadata.brokers().map(({ id }) => id)
      const replies = await calls.askAll(brokers, call, topic.id, { timeoutMs: ASK_TIMEOUT_MS })
      const count = [...replies.values()].reduce((sum, each) => sum + each, 0)
      return { count, incomplete: replies.size < brokers.length }
    },
  }
}

function ownStats({ self, registry, metadata, stages, wallMs }: Node, disk: DiskStats): BrokerStats {
  const nowMs = wallMs()
  let recordsPerSecond = 0
  for (const partition of registry.partitions()) {
    if (!(partition instanceof Partition)) continue
    const led = partition.rates.runs(intervalAt(nowMs)).filter(({ leader }) => leader === self.broker)
    if (led.length === 0 || isInternalTopic(metadata.partition(partition.group)?.topic.name ?? '')) continue
    recordsPerSecond += latestRate(led, nowMs)
  }
  return {
    diskFreeBytes: disk.freeBytes,
    diskSizeBytes: disk.sizeBytes,
    recordsPerSecond,
    stages: stages.recent(),
  }
}

function topicStats(view: ClusterView, topic: Topic): TopicStats {
  const stats = {
    missingCount: 0,
    records: 0,
    sizeBytes: 0,
    archivedBytes: 0,
    recordsPerSecond: 0,
    recentRecords: 0,
  }
  for (const { group } of topic.partitions) {
    const [best, replicas] = [view.bestFigures(group), view.figures(group)]
    if (best === undefined) {
      stats.missingCount++
      continue
    }
    stats.records += Math.max(0, best.highWatermark - best.logStart)
    stats.sizeBytes += best.sizeBytes
    stats.archivedBytes += best.archivedBytes ?? 0
    // Take the maximum over the replicas: one that has restarted or lags has counted too few records, but none too many.
    stats.recordsPerSecond += Math.max(...replicas.map((replica) => replica.recordsPerSecond))
    stats.recentRecords += Math.max(...replicas.map((replica) => replica.recentRecords))
  }
  const hasGaps = topic.partitions.some(({ group }) => view.bestFigures(group)?.hasGaps)
  return { ...stats, hasGaps, leaders: topic.partitions.map(({ group }) => view.leader(group)) }
}

const requestSchema = z.object({
  first: z.int(),
  length: z
    .int()
    .min(1)
    .max(INTERVALS_MAX + 1),
  /** Each partition's Paxos group, with the index of the time series to add its counts to. Null means one series per leader. */
  groups: z.array(z.tuple([z.number().transform(groupId), z.int().nullable()])),
})
type Request = z.output<typeof requestSchema>
type Sums = Map<number, number[]>

/** A partition with recent records, and the brokers that can report them. */
interface Busy {
  readonly group: GroupId
  readonly topicIndex: number
  readonly brokers: readonly BrokerId[]
}

/** Sums the record rates of partitions over time. Each broker sums its own part, so that only totals cross the network. */
class RateReader {
  readonly #node: Node
  readonly #call: Call<Request, [series: number, counts: number[]][]>

  constructor(node: Node) {
    this.#node = node
    this.#call = node.router.calls.define({
      name: 'rates',
      request: jsonCodec(requestSchema),
      effect: 'read-only',
      run: (request) => [...this.#sumHere(request)],
    })
  }

  async read(view: ClusterView, topics: readonly Topic[], { by, minutes }: RatesQuery): Promise<Rates> {
    const nowMs = this.#node.wallMs()
    const stepCount = (minutes * 60_000) / INTERVAL_MS
    const first = intervalAt(nowMs) - stepCount
    const { busy, unknownCount, completeFromMs } = findBusy(view, topics)
    const sums: Sums = new Map()
    const unanswered = await this.#node.router.calls.askInTurn(busy, this.#call, {
      timeoutMs: ASK_TIMEOUT_MS,
      request: (asked): Request => ({
        first,
        length: stepCount + 1,
        groups: asked.map(({ group, topicIndex }) => [group, by === 'topic' ? topicIndex : null]),
      }),
      take(reply) {
        for (const [key, counts] of reply) addRun(sumOf(sums, key, counts.length), first, { first, counts })
        return []
      },
    })
    const series = new Map<string, Series>()
    for (const [key, counts] of sums) {
      series.set(by === 'topic' ? topics[key]!.name : String(key), {
        current: latestRate([{ first, counts }], nowMs),
        values: counts.slice(0, stepCount).map((count) => (count * 1_000) / INTERVAL_MS),
      })
    }
    const fromMs = first * INTERVAL_MS
    return {
      fromMs,
      stepMs: INTERVAL_MS,
      stepCount,
      completeFromMs: Math.max(fromMs, completeFromMs),
      missingCount: unknownCount + unanswered.length,
      series,
    }
  }

  #sumHere({ first, length, groups }: Request): Sums {
    const { registry, wallMs } = this.#node
    const now = intervalAt(wallMs())
    const sums: Sums = new Map()
    for (const [group, key] of groups) {
      for (const run of registry.get(group, Partition)?.rates.runs(now) ?? [])
        addRun(sumOf(sums, key ?? run.leader, length), first, run)
    }
    return sums
  }
}

function sumOf(sums: Sums, key: number, length: number): number[] {
  if (!sums.has(key)) sums.set(key, Array<number>(length).fill(0))
  return sums.get(key)!
}

function findBusy(view: ClusterView, topics: readonly Topic[]) {
  const busy: Busy[] = []
  let unknownCount = 0
  let completeFromMs = 0
  for (const [topicIndex, topic] of topics.entries()) {
    for (const { group } of topic.partitions) {
      const replicas = view.figures(group).toSorted(bestHistoryFirst)
      if (replicas.length === 0) {
        unknownCount++
        continue
      }
      completeFromMs = Math.max(completeFromMs, replicas[0]!.completeFromMs)
      if (replicas.some(({ recentRecords }) => recentRecords > 0))
        busy.push({ group, topicIndex, brokers: replicas.map(({ broker }) => broker) })
    }
  }
  return { busy, unknownCount, completeFromMs }
}

/** The best replica has counted the most records, which is usually the one that has run the longest. */
function bestHistoryFirst(a: ReplicaStats, b: ReplicaStats): number {
  return b.recentRecords - a.recentRecords || a.completeFromMs - b.completeFromMs
}
