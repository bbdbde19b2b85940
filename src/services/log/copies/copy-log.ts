import { rejectInternalTopic } from '../../../base/errors.ts'
import { turnOf } from '../../../base/pools/holder.ts'
import { outOfRange } from '../../../replication/errors.ts'
import type { Node } from '../../../replication/node.ts'
import type { OwnWritesLog } from '../own-writes.ts'
import type { PartitionLog } from '../partition-log.ts'
import { READ_TIMEOUT_MS } from '../replica-choice.ts'
import {
  COPY_SEGMENTS_MAX,
  requireRestoring,
  segmentsOf,
  type CopyBounds,
  type CopyInput,
  type CopyPage,
  type CopyRef,
  type CopyReceipt,
  type LogCopies,
  type Segment,
  type TransactionSpan,
} from '../port/copy.ts'
import { readableEnd } from '../port/log.ts'
import { transactionOf } from '../records/record-batch.ts'
import { batchBody, encodedRecords, type EncodedRecord } from '../records/committed-batch.ts'
import { checkedRecords, packSegments, segmentsBetween } from '../records/segments.ts'
import type { ScanParts } from '../scan/scan.ts'
import { defineCopyCalls } from './copy-calls.ts'

/** The limits of one page that a backup reads. A page takes several reads of the log if the batches are small. */
const PAGE = { bytes: 1024 * 1024, records: 20_000, reads: 16 }
/** The most backup data sent to the leader in one restore call. Each replica validates that much without yielding. */
const CALL = { bytes: 2 * 1024 * 1024, segments: 32 }
/** For throttling, each record and each segment counts as this many bytes on top of its size. */
const COST = { record: 32, segment: 1_024 }

type CopyNode = Pick<Node, 'registry' | 'router' | 'traffic'>

interface Parts {
  readonly log: PartitionLog
  readonly ownWrites: OwnWritesLog
  readonly disk: { readonly refusesWrites: boolean }
  readonly pace: ScanParts['pace']
  readonly timeoutMs: number
  readonly requireWritable: () => void
}

/** Reads partitions for backups and appends to them for restores, by calling their leaders (DESIGN.md). */
export class CopyLog implements LogCopies {
  readonly #node: CopyNode
  readonly #parts: Parts
  readonly #calls: ReturnType<typeof defineCopyCalls>

  constructor(node: CopyNode, parts: Parts) {
    this.#node = node
    this.#parts = parts
    this.#calls = defineCopyCalls(node.router.calls, node.registry, parts.disk)
  }

  async bounds(ref: CopyRef, history?: string): Promise<CopyBounds> {
    const { topic, partition, holder } = ref
    const { readBytes, ...bounds } = await this.#parts.log.atLeader(
      topic,
      partition,
      this.#calls.bounds,
      history ?? null,
      READ_TIMEOUT_MS,
      { holder },
    )
    await this.#pace(ref, readBytes, 0)
    return bounds
  }

  async read(ref: CopyRef, from: number, until: number | undefined, isUndecided = false): Promise<CopyPage> {
    const spans: TransactionSpan[] = []
    const records: EncodedRecord[] = []
    let [next, byteCount, readCount] = [from, 0, 0]
    do {
      const read = await this.#parts.log.read({
        ...ref,
        fromOffset: next,
        recordsMax: Math.max(1, Math.min(PAGE.records - records.length, (until ?? Infinity) - next)),
        bytesMax: PAGE.bytes - byteCount,
        waitMs: 0,
        signal: undefined,
        isUncommitted: isUndecided,
        skipsAborted: true,
        // Read at the leader, because a follower may still have records that the leader has erased.
        freshness: { consistency: 'linearizable' },
      })
      const end = readableEnd(read, isUndecided)
      until ??= Math.max(from, end)
      if (until > end) throw outOfRange(until, end)
      for (const batch of read.batches) {
        await this.#pace(ref, batch.byteLength, batch.recordCount)
        records.push(...encodedRecords(batch, next, until))
        byteCount += batch.byteLength
        const transaction = transactionOf(batchBody(batch))
        const [low, high] = [Math.max(next, batch.baseOffset), Math.min(until, batch.endOffset)]
        if (transaction !== undefined && low < high)
          spans.push([low, high, transaction.producerId, transaction.serial])
      }
      next = Math.min(until, read.nextOffset)
    } while (
      next < until &&
      byteCount < PAGE.bytes / 2 &&
      records.length < PAGE.records &&
      ++readCount < PAGE.reads
    )
    const segments = next > from ? packSegments(from, next, records) : []
    const body = Buffer.concat(segments.map(({ bytes }) => bytes))
    if (records.length > 0) this.#node.traffic.read(ref.topic.name, records.length, body.length)
    return { body, next, spans }
  }

  async append(ref: CopyRef, { body, start = 0, beforeMs = Infinity }: CopyInput): Promise<CopyReceipt> {
    const { topic, partition, holder } = ref
    const { log, ownWrites, timeoutMs, requireWritable } = this.#parts
    requireWritable()
    rejectInternalTopic(topic.name)
    requireRestoring(topic)
    const all = segmentsOf(body, COPY_SEGMENTS_MAX)
    let cut: number | undefined
    for (const segment of all) {
      await this.#pace(ref, segment.bytes.length + COST.segment, segment.recordCount)
      const records = checkedRecords(segment)
      cut ??= records.find(({ offset, appendedAtMs }) => offset >= start && appendedAtMs >= beforeMs)?.offset
    }
    const wanted = segmentsBetween(all, start, cut)
    let nextOffset = 0
    for (const segments of inCalls(wanted))
      nextOffset = await log.atLeader(topic, partition, this.#calls.restore, { start, segments }, timeoutMs, {
        holder,
      })
    ownWrites.acknowledge(topic, partition, start, nextOffset)
    const recordCount = wanted.reduce((sum, segment) => sum + segment.recordCount, 0)
    if (recordCount > 0) this.#node.traffic.stored(topic.name, recordCount, body.length)
    return { nextOffset, recordCount, isCut: cut !== undefined }
  }

  #pace({ holder }: CopyRef, byteCount: number, recordCount: number): Promise<void> | undefined {
    return this.#parts.pace?.(
      byteCount + recordCount * COST.record,
      holder === undefined ? '' : turnOf(holder),
    )
  }
}

/** Splits segments into calls. Returns at least one call, which may be empty. */
function inCalls(segments: readonly Segment[]): Segment[][] {
  const calls: Segment[][] = [[]]
  let byteCount = 0
  for (const segment of segments) {
    if (byteCount >= CALL.bytes || calls.at(-1)!.length === CALL.segments) {
      calls.push([])
      byteCount = 0
    }
    calls.at(-1)!.push(segment)
    byteCount += segment.bytes.length
  }
  return calls
}
