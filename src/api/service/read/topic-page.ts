import { setMaxListeners } from 'node:events'

import type { Topic } from '../../../base/topic.ts'
import type { ReadResult } from '../../../services/log/port/log.ts'
import type { Selection } from '../../../services/log/port/selection.ts'
import type { Caller } from '../caller.ts'
import { ONE_BATCH, readerPlaces } from '../log-reads.ts'
import { confirmRead, cursorAt } from './history.ts'
import { readNeed } from './key-readers.ts'
import { PageScan } from './page-scan.ts'
import {
  CONCURRENT_READS_MAX,
  fillFrom,
  knownEnd,
  PageItems,
  whileWaiting,
  type Encoded,
  type PageRequest,
  type PartitionRead,
  type TopicPage,
} from './page.ts'
import { PARTITION_BYTES } from './scheduler.ts'
import { resolvePlan, type ReadTarget } from './start.ts'

/** Reads a page of all partitions, visited round-robin. */
export async function readTopicPage<Item extends Encoded>(
  caller: Caller,
  target: ReadTarget,
  request: PageRequest<Item>,
): Promise<TopicPage<Item>> {
  const { topic, cursor, selection } = target
  const need = readNeed(topic.name, selection)
  caller.authorize(need)
  const positions = await resolvePlan(caller, target, request.freshnessOf, false)
  const first = cursor?.firstPartition ?? 0
  const scan = new PageScan(caller.options.timers)
  let round: Round = { topic, selection, scan, positions, firstPartition: first < positions.size ? first : 0 }
  const page = new PageItems<Item>(request)
  const places = caller.account.take('readers', readerPlaces(positions.size, selection))
  try {
    round = await readRounds(caller, round, request, page)
    if (page.items.length === 0 && request.waitMs > 0 && (round.isUpToDate === true || !scan.isSpent)) {
      const wait = (signal: AbortSignal) => awaitAny(caller, round, request.waitMs, signal)
      round = await whileWaiting(caller, need, request, wait)
      scan.resume()
      round = await readRounds(caller, round, request, page)
    }
    confirmRead(caller, need, topic)
  } finally {
    places.release()
  }
  return {
    items: page.items,
    upToDate: round.isUpToDate === true,
    cursor: cursorAt(topic, {
      isWholeTopic: true,
      positions: round.positions,
      firstPartition: round.firstPartition,
    }),
    scanned: selection && scan.records,
  }
}

/** The state of a page between two passes over the topic's partitions, including the next offset of each. */
interface Round {
  readonly topic: Topic
  readonly selection: Selection | undefined
  readonly scan: PageScan
  readonly positions: ReadonlyMap<number, number>
  readonly firstPartition: number
  /** The previous round found nothing more to read. */
  readonly isUpToDate?: boolean
  /** In the previous round, a partition had more records than it returned or scanned. */
  readonly hasMore?: boolean
}

/** Fills a page. With a selection, each partition gets only part of the scan budget per pass, so passes repeat until it is spent. */
async function readRounds<Item extends Encoded>(
  caller: Caller,
  first: Round,
  request: PageRequest<Item>,
  page: PageItems<Item>,
): Promise<Round> {
  let round = await readRound(caller, first, request, page)
  while (round.selection !== undefined && round.hasMore === true && !page.isFull && !round.scan.isSpent)
    round = await readRound(caller, round, request, page)
  return round
}

/** Reads each partition once, a few at a time, until the page is full or has scanned enough. */
async function readRound<Item extends Encoded>(
  caller: Caller,
  round: Round,
  request: PageRequest<Item>,
  page: PageItems<Item>,
): Promise<Round> {
  const { topic, selection, scan } = round
  const positions = new Map(round.positions)
  const count = positions.size
  let { firstPartition } = round
  let isUpToDate = true
  let hasMore = false
  for (let at = 0; at < count && !page.isFull; at += CONCURRENT_READS_MAX) {
    if (at > 0 && scan.isSpent)
      return { ...round, positions, firstPartition: (firstPartition + at) % count, isUpToDate: false }
    const length = Math.min(CONCURRENT_READS_MAX, count - at)
    const { recordsMax, bytesMax } = page.room
    const share = { recordsMax, bytesMax: Math.ceil(bytesMax / length), waitMs: 0, signal: undefined }
    const selected = selection && { selection, scanBytesMax: scan.share(length) }
    const reads = Array.from({ length }, async (_, index): Promise<PartitionRead> => {
      const partition = (round.firstPartition + at + index) % count
      const fromOffset = positions.get(partition)!
      const freshness = request.freshnessOf(partition)
      const result = await caller.log.read({ topic, partition, fromOffset, ...share, ...selected, freshness })
      return { partition, fromOffset, untilOffset: Infinity, result: scan.add(result) }
    })
    for (const read of await Promise.all(reads)) {
      const countBefore = page.items.length
      const nextOffset = await fillFrom(caller, page, request, read, PARTITION_BYTES)
      positions.set(read.partition, nextOffset)
      isUpToDate &&= nextOffset >= knownEnd(read.result)
      hasMore ||= nextOffset > read.fromOffset && nextOffset < read.result.highWatermark
      if (!page.isFull) continue
      // A partition whose first record did not fit goes first on the next page. Otherwise it could starve.
      firstPartition = page.items.length > countBefore ? (read.partition + 1) % count : read.partition
      isUpToDate &&= count === 1
      break
    }
  }
  return { ...round, positions, firstPartition, isUpToDate, hasMore }
}

/**
 * Resolves when any partition has a new record that matches, or on timeout. Ignores errors, because the next read reports them. The
 * result includes the partitions that were added meanwhile, and has moved over the records that do not match.
 */
async function awaitAny(
  { log, ports }: Caller,
  round: Round,
  waitMs: number,
  ended: AbortSignal,
): Promise<Round> {
  const over = new AbortController()
  const signal = AbortSignal.any([over.signal, ended])
  // Each partition's read listens to this signal, and there can be a thousand.
  setMaxListeners(0, signal)
  const { selection, scan } = round
  let { topic, firstPartition } = round
  const positions = new Map(round.positions)
  const selected = selection && { selection, scanBytesMax: scan.share(positions.size) }
  const reads: Promise<void>[] = []
  let unwatch: (() => void) | undefined
  await new Promise<unknown>((end) => {
    const wait = (partition: number, fromOffset: number) => {
      const skip = (result: ReadResult): void => {
        if (selection === undefined) return
        const [match] = scan.add(result).batches
        positions.set(partition, match?.baseOffset ?? result.nextOffset)
        if (match !== undefined) firstPartition = partition
      }
      const read = {
        topic,
        partition,
        fromOffset,
        ...ONE_BATCH,
        ...selected,
        waitMs,
        signal,
        isFollowing: true,
      }
      reads.push(log.read(read).then(skip).then(end, end))
    }
    for (const [partition, fromOffset] of positions) wait(partition, fromOffset)
    unwatch = ports.topics.watch(topic.name, (changed) => {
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
  if (selection !== undefined) await Promise.all(reads)
  return { ...round, topic, positions, firstPartition }
}
