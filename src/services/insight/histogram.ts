import { z } from 'zod'
import { Partition } from '../log/replica/partition.ts'
import type { Node } from '../../replication/node.ts'
import { jsonCodec, type Call, type CallContext } from '../../replication/routing/call.ts'
import { groupId, type BrokerId, type GroupId } from '../../base/ids.ts'
import { PARTITIONS_PER_TOPIC_MAX, type PartitionPlacement, type Topic } from '../../base/topic.ts'
import type { Histogram, HistogramQuery } from './port/statistics.ts'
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

/** Counts records by append time, as the difference between the offsets at two times. With gaps in the offsets, that is an upper bound. */
export class HistogramReader {
  readonly #node: Node
  readonly #spans: IndexCall
  readonly #offsets: IndexCall
  /** Chains the searches so that one runs at a time. They then occupy at most one of the threads that also sync the journal. */
  #lastSearch: Promise<unknown> = Promise.resolve()

  constructor(node: Node) {
    this.#node = node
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
    const counts = edges
      .slice(1)
      .map((_, bucket) => replies.reduce((sum, offsets) => sum + offsets[bucket + 1]! - offsets[bucket]!, 0))
    return { ...buckets, counts, missingPartitions }
  }

  /** Replaces an omitted bound with the time of the first or last record. Without such a record, the range is empty. */
  async #range(placements: readonly PartitionPlacement[], { fromMs, toMs }: HistogramQuery) {
    if (fromMs !== undefined && toMs !== undefined) return { fromMs, toMs }
    const times = (await this.#askReplicas(this.#spans, placements, [])).replies.flat()
    const lastEndMs = Math.max(fromMs ?? 0, ...times.map((timeMs) => timeMs + 1))
    const endMs = toMs ?? (lastEndMs === 0 ? Math.floor(this.#node.wallMs()) : lastEndMs)
    return { fromMs: fromMs ?? Math.min(endMs, ...times), toMs: endMs }
  }

  async #askReplicas(call: IndexCall, placements: readonly PartitionPlacement[], times: number[]) {
    const replies: number[][] = []
    const items = placements.map((placement) => ({ ...placement, brokers: this.#leaderFirst(placement) }))
    const missing = await this.#node.router.calls.askInTurn(items, call, {
      timeoutMs: TIMEOUT_MS,
      request: (asked) => ({ groups: asked.map(({ group }) => group), times }),
      take(reply, asked) {
        for (const numbers of reply) if (numbers !== null) replies.push(numbers)
        return asked.filter((_, index) => !reply[index])
      },
    })
    return { replies, missingPartitions: missing.map(({ partition }) => partition).sort((a, b) => a - b) }
  }

  #leaderFirst(placement: PartitionPlacement): readonly BrokerId[] {
    const { router } = this.#node
    const brokers = new Set([router.leaderOf(placement.group), ...router.replicasOf(placement)])
    return [...brokers].filter((broker) => broker !== undefined)
  }

  #define(name: string, search: (log: TimedLog, times: number[]) => Promise<number[]>): IndexCall {
    const run = async ({ groups, times }: Request, { timeoutMs }: CallContext) => {
      const untilMs = this.#node.clock.nowMs() + timeoutMs - REPLY_MS
      const reply: (number[] | null)[] = []
      for (const group of groups) reply.push(await this.#inTurn(group, untilMs, (log) => search(log, times)))
      return reply
    }
    const request = jsonCodec(requestSchema)
    return this.#node.router.calls.define({ name, request, effect: 'read-only', run })
  }

  #inTurn(group: GroupId, untilMs: number, search: (log: TimedLog) => Promise<number[]>) {
    const { registry, clock } = this.#node
    const result = this.#lastSearch.then(async () => {
      const partition = registry.get(group, Partition)
      await partition?.replica.readership.beforeRead()
      if (partition?.isCurrent !== true || clock.nowMs() > untilMs) return null
      // The log can be trimmed, deleted or found damaged during a search. The caller then asks another replica.
      return search(partition).catch(() => null)
    })
    this.#lastSearch = result
    return result
  }
}

type Buckets = Pick<Histogram, 'fromMs' | 'toMs' | 'bucketMs'>

const DAY_MS = 86_400_000
const SIXTIETHS = [1, 2, 3, 5, 10, 15, 20, 30]
const ROUND_WIDTHS_MS = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500],
  ...SIXTIETHS.map((seconds) => seconds * 1_000),
  ...SIXTIETHS.map((minutes) => minutes * 60_000),
  ...[1, 2, 3, 4, 6, 8, 12].map((hours) => hours * 3_600_000),
]

/**
 * Divides a range into at most `bucketsMax` buckets. With `mayRound`, they have a round width and start at a multiple of
 * it, so that they stay in place while the topic grows.
 */
export function bucketsOf(range: {
  readonly fromMs: number
  readonly toMs: number
  readonly bucketsMax: number
  readonly mayRound: boolean
}): Buckets {
  const { fromMs, toMs, bucketsMax, mayRound } = range
  const widthFor = (count: number) => Math.max(1, Math.ceil((toMs - fromMs) / count))
  if (!mayRound || bucketsMax === 1 || fromMs === toMs)
    return { fromMs, toMs, bucketMs: widthFor(bucketsMax) }
  // Size for one bucket fewer, because rounding the start down can add one.
  const widthMs = widthFor(bucketsMax - 1)
  const bucketMs = ROUND_WIDTHS_MS.find((round) => round >= widthMs) ?? Math.ceil(widthMs / DAY_MS) * DAY_MS
  return { fromMs: fromMs - (fromMs % bucketMs), toMs, bucketMs }
}

/** The start of each bucket, and the end of the last one. */
export function edgesOf({ fromMs, toMs, bucketMs }: Buckets): number[] {
  const length = Math.ceil((toMs - fromMs) / bucketMs) + 1
  return Array.from({ length }, (_, index) => Math.min(toMs, fromMs + index * bucketMs))
}
