import { setMaxListeners } from 'node:events'

import { invariant } from '../../../base/invariant.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Freshness, Log, ReadResult } from '../../../services/log/port/log.ts'
import type { Topics } from '../../../services/metadata/port/topics.ts'

/** Partitions that are read at the same time for one page. */
const CONCURRENT_READS_MAX = 8

export interface RoundRobinReads {
  readonly topic: Topic
  /** The next offset of each partition. */
  readonly positions: ReadonlyMap<number, number>
  readonly firstPartition: number
  readonly freshnessOf: (partition: number) => Freshness | undefined
}

export interface PartitionResult {
  readonly partition: number
  readonly fromOffset: number
  readonly result: ReadResult
}

/**
 * Reads each partition once, starting with `firstPartition`. A few partitions are read concurrently. Before each such
 * group, `bounds` returns the space left in the page. Errors: those of `Log.read`.
 */
export async function* readRoundRobin(
  log: Log,
  { topic, positions, firstPartition, freshnessOf }: RoundRobinReads,
  bounds: () => { readonly recordsMax: number; readonly bytesMax: number },
): AsyncGenerator<PartitionResult> {
  const inOrder = [...positions].sort(([left], [right]) => left - right)
  const first = Math.max(
    0,
    inOrder.findIndex(([partition]) => partition >= firstPartition),
  )
  const round = [...inOrder.slice(first), ...inOrder.slice(0, first)]
  for (let at = 0; at < round.length; at += CONCURRENT_READS_MAX) {
    const group = round.slice(at, at + CONCURRENT_READS_MAX)
    const { recordsMax, bytesMax } = bounds()
    const share = { recordsMax, bytesMax: Math.ceil(bytesMax / group.length) }
    const reads = group.map(([partition, fromOffset]) =>
      log.read({
        topic,
        partition,
        fromOffset,
        ...share,
        waitMs: 0,
        signal: undefined,
        freshness: freshnessOf(partition),
      }),
    )
    for (const [index, result] of (await Promise.all(reads)).entries()) {
      const [partition, fromOffset] = group[index]!
      yield { partition, fromOffset, result }
    }
  }
}

/**
 * Resolves when any partition has a new record, or on timeout. Ignores errors, because the next read reports them. The
 * result includes the partitions that were added meanwhile.
 */
export async function awaitAny(
  { log, topics }: { readonly log: Log; readonly topics: Pick<Topics, 'watch'> },
  reads: RoundRobinReads,
  { waitMs, signal: left }: { readonly waitMs: number; readonly signal: AbortSignal },
): Promise<RoundRobinReads> {
  invariant(waitMs > 0, 'The wait time is positive.')
  const over = new AbortController()
  const signal = AbortSignal.any([over.signal, left])
  // Each partition's read listens to this signal, and there can be a thousand.
  setMaxListeners(0, signal)
  let { topic } = reads
  const positions = new Map(reads.positions)
  let unwatch: (() => void) | undefined
  await new Promise((end) => {
    const wait = (partition: number, fromOffset: number) =>
      void log
        .read({ topic, partition, fromOffset, recordsMax: 1, bytesMax: 1, waitMs, signal, isFollowing: true })
        .then(end, end)
    for (const [partition, fromOffset] of positions) wait(partition, fromOffset)
    unwatch = topics.watch(topic.name, (changed) => {
      if (changed.id !== topic.id || changed.partitions.length <= positions.size) return
      topic = changed
      for (const { partition } of topic.partitions.slice(positions.size)) {
        positions.set(partition, 0)
        wait(partition, 0)
      }
    })
  })
  unwatch?.()
  over.abort()
  return { ...reads, topic, positions }
}
