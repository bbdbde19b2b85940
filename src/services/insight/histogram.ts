import { z } from 'zod'
import { Partition } from '../log/partition.ts'
import { json, type Call, type CallContext } from '../../replication/routing/call.ts'
import { groupId, type BrokerId, type GroupId } from '../../base/ids.ts'
import { PARTITIONS_PER_TOPIC_MAX, type PartitionPlacement, type Topic } from '../../base/topic.ts'
import { ask, askInTurn } from './statistics/ask.ts'
import { bucketsOf, edgesOf } from './statistics/buckets.ts'
import { zeros } from './statistics/counts.ts'
import type { Histogram, HistogramQuery } from './port/statistics.ts'
import type { Sources } from './statistics/sources.ts'
import { offsetsAt, timeSpan, type TimedLog } from './time-search.ts'

/** Limits the number of buckets times the number of partitions. */
const LOOKUPS_MAX = 10_000
const TIMEOUT_MS = 5_000
/** A broker stops searching this long before the timeout, so that its partial reply still arrives. */
const REPLY_MS = 500

const requestSchema = z.object({
  groups: z.array(z.number().transform(groupId)).max(PARTITIONS_PER_TOPIC_MAX),
  times: z.array(z.number()).max(LOOKUPS_MAX + 1),
})
type Request = z.output<typeof requestSchema>
/** Replies with one list of numbers per group, or null where it has no replica, cannot read it, or runs out of time. */
type IndexCall = Call<Request, (number[] | null)[]>

/** Counts records by append time. Offsets have no gaps, so a count is the difference between the offsets at two times. */
export class HistogramReader {
  readonly #sources: Sources
  readonly #spans: IndexCall
  readonly #offsets: IndexCall
  /** A broker searches one partition at a time, so that histograms occupy at most one of the threads that also sync the journal. */
  #lastSearch: Promise<unknown> = Promise.resolve()

  constructor(sources: Sources) {
    this.#sources = sources
    this.#spans = this.#define('time-spans', async (log) => (await timeSpan(log)) ?? [])
    this.#offsets = this.#define('offsets-at', offsetsAt)
  }

  async read(topic: Topic, query: HistogramQuery): Promise<Histogram> {
    const { partition } = query
    const placements = partition === undefined ? topic.partitions : [topic.partitions[partition]!]
    const { fromMs, toMs } = await this.#range(placements, query)
    const bucketsMax = Math.min(query.bucketsMax, Math.floor(LOOKUPS_MAX / placements.length))
    const buckets = bucketsOf({ fromMs, toMs, bucketsMax, mayRound: query.fromMs === undefined })
    const edges = edgesOf(buckets)
    const { replies, missingPartitions } = await this.#askReplicas(this.#offsets, placements, edges)
    const counts = zeros(edges.length - 1).map((_, bucket) =>
      replies.reduce((sum, offsets) => sum + offsets[bucket + 1]! - offsets[bucket]!, 0),
    )
    return { ...buckets, counts, missingPartitions }
  }

  /** Replaces an omitted bound with the time of the first or last record. Without such a record, the range is empty. */
  async #range(placements: readonly PartitionPlacement[], { fromMs, toMs }: HistogramQuery) {
    if (fromMs !== undefined && toMs !== undefined) return { fromMs, toMs }
    const times = (await this.#askReplicas(this.#spans, placements, [])).replies.flat()
    const lastEndMs = Math.max(fromMs ?? 0, ...times.map((timeMs) => timeMs + 1))
    const endMs = toMs ?? (lastEndMs === 0 ? Math.floor(this.#sources.wallMs()) : lastEndMs)
    return { fromMs: fromMs ?? Math.min(endMs, ...times), toMs: endMs }
  }

  async #askReplicas(call: IndexCall, placements: readonly PartitionPlacement[], times: number[]) {
    const replies: number[][] = []
    const items = placements.map((placement) => ({ ...placement, brokers: this.#leaderFirst(placement) }))
    const missing = await askInTurn(items, async (broker, asked) => {
      const groups = asked.map(({ group }) => group)
      const reply = (await ask(this.#sources, broker, call, { groups, times }, TIMEOUT_MS)) ?? []
      for (const numbers of reply) if (numbers !== null) replies.push(numbers)
      return asked.filter((_, index) => !reply[index])
    })
    return { replies, missingPartitions: missing.map(({ partition }) => partition).sort((a, b) => a - b) }
  }

  #leaderFirst(placement: PartitionPlacement): readonly BrokerId[] {
    const { router, liveBrokers } = this.#sources
    const live = liveBrokers()
    const brokers = new Set([router.leaderOf(placement.group), ...router.replicasOf(placement)])
    return [...brokers].filter((broker): broker is BrokerId => broker !== undefined && live.includes(broker))
  }

  #define(name: string, search: (log: TimedLog, times: number[]) => Promise<number[]>): IndexCall {
    const run = async ({ groups, times }: Request, { timeoutMs }: CallContext) => {
      const untilMs = this.#sources.clock.nowMs() + timeoutMs - REPLY_MS
      const reply: (number[] | null)[] = []
      for (const group of groups) reply.push(await this.#inTurn(group, untilMs, (log) => search(log, times)))
      return reply
    }
    const codecs = { request: json(requestSchema), reply: json<(number[] | null)[]>() }
    return this.#sources.router.calls.define({ name, ...codecs, effect: () => 'read-only', run })
  }

  #inTurn(group: GroupId, untilMs: number, search: (log: TimedLog) => Promise<number[]>) {
    const { registry, clock } = this.#sources
    const result = this.#lastSearch.then(() => {
      const partition = registry.get(group, Partition)
      if (partition?.isCurrent !== true || clock.nowMs() > untilMs) return null
      return search(partition).catch(() => null)
    })
    this.#lastSearch = result
    return result
  }
}
