import { z } from 'zod'
import { Partition } from '../log/partition.ts'
import { INTERVAL_MS, intervalAt, INTERVALS_MAX } from '../log/rate-history.ts'
import { json, type Call } from '../../replication/routing/call.ts'
import { groupId, type BrokerId, type GroupId } from '../../base/ids.ts'
import type { Topic } from '../../base/topic.ts'
import { ask, askInTurn } from './statistics/ask.ts'
import { addRun, currentRate, zeros } from './statistics/counts.ts'
import type { Rates, RatesQuery, Series } from './port/statistics.ts'
import type { Sources } from './statistics/sources.ts'
import { hasCurrent, type ReplicaStats, type Surveyed } from './cluster-view.ts'

const requestSchema = z.object({
  first: z.int(),
  length: z
    .int()
    .min(1)
    .max(INTERVALS_MAX + 1),
  /** Each group with the number of the series to which it is added. Without a number, its leaders are the series. */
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

/** Adds up the histories of partitions. Each broker adds up its share, so that only the sums cross the network. */
export class RateReader {
  readonly #sources: Sources
  readonly #call: Call<Request, [series: number, counts: number[]][]>

  constructor(sources: Sources) {
    this.#sources = sources
    this.#call = sources.router.calls.define({
      name: 'rates',
      request: json(requestSchema),
      reply: json(),
      effect: () => 'read-only',
      run: (request) => [...this.#sumHere(request)],
    })
  }

  async read(surveyed: Surveyed, topics: readonly Topic[], { by, minutes }: RatesQuery): Promise<Rates> {
    const nowMs = this.#sources.wallMs()
    const stepCount = (minutes * 60_000) / INTERVAL_MS
    const first = intervalAt(nowMs) - stepCount
    const { busy, unknownCount, completeFromMs } = findBusy(surveyed, topics)
    const sums: Sums = new Map()
    const unanswered = await askInTurn(busy, async (broker, asked) => {
      const groups: Request['groups'] = asked.map((one) => [
        one.group,
        by === 'topic' ? one.topicIndex : null,
      ])
      const reply = await ask(this.#sources, broker, this.#call, { first, length: stepCount + 1, groups })
      for (const [key, counts] of reply ?? [])
        addRun(sumOf(sums, key, counts.length), first, { first, counts })
      return reply === undefined ? asked : []
    })
    const series = new Map<string, Series>()
    for (const [key, counts] of sums) {
      series.set(by === 'topic' ? topics[key]!.name : String(key), {
        current: currentRate([{ first, counts }], nowMs),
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
    const { registry, wallMs } = this.#sources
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
  if (!sums.has(key)) sums.set(key, zeros(length))
  return sums.get(key)!
}

function findBusy(surveyed: Surveyed, topics: readonly Topic[]) {
  const busy: Busy[] = []
  let unknownCount = 0
  let completeFromMs = 0
  for (const [topicIndex, topic] of topics.entries()) {
    for (const { group } of topic.partitions) {
      const found = surveyed.get(group)
      if (!hasCurrent(found)) {
        unknownCount++
        continue
      }
      const replicas = found.filter(({ isBehind }) => !isBehind).sort(bestHistoryFirst)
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
