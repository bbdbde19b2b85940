import { invalidParameter } from '../../../base/errors.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import type { ReadResult } from '../../../services/log/port/log.ts'
import type { StoredRecord } from '../../../services/log/port/record.ts'
import type { Caller } from '../caller.ts'
import { readerCost } from '../log-reads.ts'
import {
  CONCURRENT_READS_MAX,
  PageReader,
  partitionsFrom,
  type Encoded,
  type PageRequest,
  type PartitionPage,
} from './page.ts'
import type { PositionSearch } from './position-search.ts'
import { encodingTurn, PARTITION_BYTES } from './scheduler.ts'
import { resolveEnds, resolvePlan, type FreshnessOf, type ReadTarget } from './start.ts'

/** One partition of a page that is read backwards. */
class Lane {
  readonly partition: number
  readonly fromOffset: number
  /** Buffered records, oldest first, so the page takes them from the end. */
  waiting: { readonly record: StoredRecord; readonly appendedAtMs: number }[] = []
  /** The log has been read down to here. */
  readTo: number
  floor: number
  latest: ReadResult | undefined
  readCount = 0

  constructor(partition: number, fromOffset: number, floor: number) {
    this.partition = partition
    this.fromOffset = this.readTo = fromOffset
    this.floor = floor
  }

  /** Whether the buffer is empty although the partition may have older records, so that it must be read again. */
  get isDry(): boolean {
    return this.waiting.length === 0 && (this.latest === undefined || this.readTo > this.floor)
  }

  /** The next page has the records below this offset. */
  get position(): number {
    const next = this.waiting.at(-1)
    return next === undefined ? this.readTo : next.record.offset + 1
  }

  fill(result: ReadResult): void {
    this.waiting = result.batches.flatMap((batch) =>
      batch.records.map((record, index) => ({ record, appendedAtMs: batch.appendedAtMsOf(index) })),
    )
    this.readTo = result.nextOffset
    this.floor = Math.max(this.floor, result.logStart)
    this.latest = result
    this.readCount++
  }
}

/**
 * Reads the records before the target's start, newest first, merging partitions by append time. Once the page's limit on scanning is
 * reached, it uses only records already read. The offsets in the result apply only to a read of a single partition. Errors
 * include 'invalid-parameter' and 'upgrade-unfinished'.
 */
export async function readNewestPage<Item extends Encoded>(
  caller: Caller,
  target: ReadTarget,
  request: PageRequest<Item>,
): Promise<PartitionPage<Item>> {
  const { selection, isWholeTopic } = target
  const { account } = caller
  const page = new PageReader(caller, target, request)
  if (request.waitMs > 0)
    throw invalidParameter(
      "'wait' and order=newest cannot be combined.",
      'No older record will arrive. To wait for new ones, leave out the order.',
    )
  const lanes = await lanesOf(caller, target, page.search, request.freshnessOf)
  const claims: Claim[] = [account.take('readers', readerCost(lanes.length, selection))]

  const refill = async (lane: Lane, concurrent: number): Promise<void> => {
    const { partition, readTo: fromOffset, floor: untilOffset } = lane
    const { recordsMax, bytesMax } = page.remaining
    // A partition whose buffer keeps running empty has more of the newest records, so each of its reads is twice as large.
    const part = Math.min(1, 2 ** lane.readCount / lanes.length)
    const bounds = { recordsMax: Math.ceil(recordsMax * part), bytesMax: Math.ceil(bytesMax * part) }
    const scan = { isBackward: true, untilOffset, scanBytesMax: page.scanShare(concurrent) }
    const result = await page.read(partition, fromOffset, { ...bounds, ...scan })
    caller.checkConnected()
    const byteCount = result.batches.reduce((sum, batch) => sum + batch.byteLength, 0)
    await encodingTurn(account, byteCount + PARTITION_BYTES)
    if (byteCount > 0) claims.push(account.take('responses', byteCount))
    lane.fill(result)
  }

  try {
    while (!page.isFull) {
      const dry = page.isSpent ? [] : lanes.filter((lane) => lane.isDry)
      if (dry.length > 0) {
        const some = dry.sort((a, b) => a.readCount - b.readCount).slice(0, CONCURRENT_READS_MAX)
        // Wait for all reads even if one fails, because their reserved memory may be released only after they have ended.
        for (const outcome of await Promise.allSettled(some.map((lane) => refill(lane, some.length))))
          if (outcome.status === 'rejected') throw outcome.reason
        continue
      }
      const lane = newestOf(lanes)
      if (lane === undefined) break
      const { record, appendedAtMs } = lane.waiting.at(-1)!
      if (!page.add(request.encode(lane.partition, record, appendedAtMs))) break
      lane.waiting.pop()
    }
  } finally {
    for (const claim of claims) claim.release()
  }
  const upToDate = lanes.every((lane) => lane.waiting.length === 0 && !lane.isDry)
  const positions = new Map(lanes.map((lane) => [lane.partition, lane.position]))
  const unread = lanes.find((lane) => lane.latest === undefined)
  const firstPartition = isWholeTopic ? (unread?.partition ?? 0) : 0
  const { partition, fromOffset, position, latest } = lanes[0]!
  return {
    ...page.finish(upToDate, positions, firstPartition),
    partition,
    fromOffset,
    nextOffset: position,
    isImmutable: false,
    logStart: latest!.logStart,
    highWatermark: latest!.isPartial === true ? undefined : latest!.highWatermark,
  }
}

/** Creates the read state of each partition of the page, in the order in which the partitions are first read. */
async function lanesOf(
  caller: Caller,
  target: ReadTarget,
  search: PositionSearch,
  freshnessOf: FreshnessOf,
): Promise<Lane[]> {
  const { until, cursor } = target
  const starts = await resolvePlan(caller, { ...target, search }, freshnessOf, false)
  const ends = until && (await resolveEnds(caller, target, freshnessOf))
  return partitionsFrom(starts, cursor?.firstPartition ?? 0).map(
    (partition) => new Lane(partition, starts.get(partition)!, ends?.get(partition) ?? 0),
  )
}

function newestOf(lanes: readonly Lane[]): Lane | undefined {
  let newest: Lane | undefined
  let newestMs = -Infinity
  for (const lane of lanes) {
    const atMs = lane.waiting.at(-1)?.appendedAtMs ?? -Infinity
    if (atMs > newestMs) [newest, newestMs] = [lane, atMs]
  }
  return newest
}
