import { setMaxListeners } from 'node:events'

import { inParts } from '../../../base/collections.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Selection } from '../../../services/log/port/selection.ts'
import type { Caller } from '../caller.ts'
import { ONE_BATCH, readerCost } from '../log-reads.ts'
import type { KeyPartitions } from './key-partitions.ts'
import {
  CONCURRENT_READS_MAX,
  knownEnd,
  PageReader,
  partitionsFrom,
  type Encoded,
  type PageRequest,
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
  const { topic, plan, cursor, selection, keyPartitions } = target
  const page = new PageReader(caller, target, request)
  if (target.until !== undefined) await page.findNamedEnd()
  const closing = page.findFinalEnd()
  if (closing !== undefined) await closing
  const positions = new Map(
    await resolvePlan(caller, { topic, plan, search: page.search }, request.freshnessOf, false),
  )
  if (target.endsAtTombstone === true) await page.findTombstoneBefore(positions)
  const first = cursor?.firstPartition ?? 0
  const round: Round = {
    topic,
    selection,
    keyPartitions,
    positions,
    firstPartition: first < topic.partitions.length ? first : 0,
  }
  const claim = caller.account.take('readers', readerCost(positions.size, selection))
  try {
    let upToDate = await readRounds(page, round)
    const waits = page.items.length === 0 && request.waitMs > 0 && page.endAt(positions) === undefined
    if (waits && (upToDate || !page.isSpent)) {
      await page.whileWaiting((signal) => awaitAny(caller, page, round, request.waitMs, signal))
      await page.findFinalEnd()
      upToDate = (await readRounds(page, round)) && keyPartitions?.sufficeIn(topic) !== false
    }
    const confirming = page.confirmEnd(positions)
    if (confirming !== undefined) await confirming
    return page.finish(upToDate, positions, round.firstPartition)
  } finally {
    claim.release()
  }
}

/** The state of a page between two passes over the topic's partitions, including the next offset of each. Reads and waits update it. */
interface Round {
  topic: Topic
  readonly selection: Selection | undefined
  readonly keyPartitions: KeyPartitions | undefined
  readonly positions: Map<number, number>
  firstPartition: number
}

/** Whether the partition is read up to the end that the request has named. */
function isFinished(page: PageReader<Encoded>, { positions }: Round, partition: number): boolean {
  return positions.get(partition)! >= (page.end?.named?.get(partition) ?? Infinity)
}

/** Reads the partitions, a few at a time, until the page is full or has scanned enough. Returns true if nothing is left to read. */
async function readRounds(page: PageReader<Encoded>, round: Round): Promise<boolean> {
  const { topic, selection, positions, firstPartition } = round
  const order = partitionsFrom(positions, firstPartition).filter(
    (partition) => !isFinished(page, round, partition),
  )
  let upToDate = true
  let hasMore = false
  for (const [index, some] of inParts(order, CONCURRENT_READS_MAX).entries()) {
    if (index > 0 && page.isSpent) {
      round.firstPartition = some[0]!
      return false
    }
    const bytesMax = Math.ceil(page.remaining.bytesMax / some.length)
    const share = { topic, bytesMax, scanBytesMax: selection && page.scanShare(some.length) }
    const results = await Promise.all(some.map((each) => page.read(each, positions.get(each)!, share)))
    for (const [at, result] of results.entries()) {
      const partition = some[at]!
      const fromOffset = positions.get(partition)!
      const countBefore = page.items.length
      const next = await page.fill({ partition, fromOffset, result }, PARTITION_BYTES)
      positions.set(partition, next)
      const isOpen = !isFinished(page, round, partition)
      upToDate &&= !isOpen || next >= knownEnd(result)
      hasMore ||= isOpen && next > fromOffset && next < result.highWatermark
      if (!page.isFull) continue
      // A partition whose first record did not fit goes first on the next page. Otherwise it could starve.
      round.firstPartition =
        page.items.length > countBefore ? (partition + 1) % topic.partitions.length : partition
      return upToDate && positions.size === 1
    }
  }
  // Each scan gets only a share of the page's bounds, so a page with a selection reads more rounds until they are used up.
  return selection !== undefined && hasMore && !page.isSpent ? readRounds(page, round) : upToDate
}

/**
 * Resolves when any partition has a new record that matches, or on timeout. Ignores errors, because the next read reports them. The
 * round gains the partitions that are added meanwhile, and moves over the records that do not match.
 */
async function awaitAny(
  { ports }: Caller,
  page: PageReader<Encoded>,
  round: Round,
  waitMs: number,
  ended: AbortSignal,
): Promise<void> {
  const over = new AbortController()
  const signal = AbortSignal.any([over.signal, ended])
  // Each partition's read listens to this signal, and there can be a thousand.
  setMaxListeners(0, signal)
  const { selection, positions } = round
  const scanBytesMax = selection && page.scanShare(positions.size)
  const options = { ...ONE_BATCH, scanBytesMax, waitMs, signal, isFollowing: true, freshness: undefined }
  const wait = async (partition: number): Promise<void> => {
    const result = await page.read(partition, positions.get(partition)!, { ...options, topic: round.topic })
    if (selection === undefined) return
    const [match] = result.batches
    positions.set(partition, match?.baseOffset ?? result.nextOffset)
    if (match !== undefined) round.firstPartition = partition
  }
  const reads: Promise<void>[] = []
  let unwatch: (() => void) | undefined
  await new Promise<unknown>((end) => {
    for (const partition of positions.keys())
      if (!isFinished(page, round, partition)) reads.push(wait(partition).then(end, end))
    unwatch = ports.topics.watch(round.topic.name, (changed) => {
      if (changed.id !== round.topic.id || page.end?.named !== undefined) return
      // If the keys may now be in other partitions, end this page. The next one reads those too.
      if (round.keyPartitions?.sufficeIn(changed) === false) end(undefined)
      if (round.keyPartitions !== undefined || changed.partitions.length <= positions.size) return
      round.topic = changed
      for (const { partition } of changed.partitions.slice(positions.size)) {
        positions.set(partition, 0)
        reads.push(wait(partition).then(end, end))
      }
    })
  })
  unwatch?.()
  over.abort()
  if (selection !== undefined) await Promise.all(reads)
}
