// The segments of a copy (../port/copy.ts): how they are built, checked and cut, and how readers get them from the log.
import { asBuffer, writeU32 } from '../../../base/codec/bytes.ts'
import { hasCode } from '../../../base/errors.ts'
import { COPY_OFFSET_MAX, invalidCopy, SEGMENT_HEAD_BYTES, segmentsOf, type Segment } from '../port/copy.ts'
import { contentFault } from '../port/record-content.ts'
import type { CommittedBatch, SlotRef } from '../port/record.ts'
import {
  batchBody,
  committedBatch,
  encodedRecords,
  gapBatch,
  sparseBatch,
  type EncodedRecord,
} from './committed-batch.ts'
import { isPacked, readSummary } from './packed-batch.ts'
import { eachRecord, peekBatch, RECORDS_PER_BATCH_MAX, SPARSE } from './record-batch.ts'
import {
  checkRecordEncoding,
  MalformedBatchError,
  readStoredRecord,
  requireForm,
  VALUE_BYTES_MAX,
  writeInt53,
} from './record-codec.ts'

/** Segments are small, because reading one record loads its whole segment. A segment ends with the record that reaches the size. */
export const SEGMENT_BYTES = { usual: 256 * 1024, max: 1024 * 1024 }
/** The largest encoded record. Key, headers and value together never exceed `VALUE_BYTES_MAX`; the rest is for the headers' lengths. */
const STORED_RECORD_BYTES_MAX = VALUE_BYTES_MAX + 1024 * 1024
/** The last time that RFC 3339 can express. */
const APPENDED_AT_MS_MAX = Date.UTC(9999, 11, 31, 23, 59, 59, 999)

/** The times of a segment's records, in epoch milliseconds. */
export interface SegmentTimes {
  /** The latest append time, or undefined without records. */
  readonly lastMs: number | undefined
  /** The highest timestamp, and the most by which a timestamp is ahead of its append time. Undefined if no producer gave one. */
  readonly stamps: { readonly highestMs: number; readonly leadMs: number } | undefined
}

export function encodeSegment(from: number, next: number, records: readonly EncodedRecord[]): Segment {
  const batch = records.length === 0 ? Buffer.alloc(0) : batchBody(sparseBatch(records))
  return { from, next, recordCount: records.length, bytes: segmentBytes({ from, next }, batch) }
}

/** Puts the head of a segment in front of its batch. */
export function segmentBytes({ from, next }: Pick<Segment, 'from' | 'next'>, batch: Buffer): Buffer {
  const bytes = Buffer.concat([Buffer.allocUnsafe(SEGMENT_HEAD_BYTES), batch])
  writeInt53(bytes, next, writeInt53(bytes, from, writeU32(bytes, bytes.length, 0)))
  return bytes
}

/** Packs the records into segments of about `SEGMENT_BYTES.usual` that cover the offsets `from` up to `next`. Requires `from < next`. */
export function packSegments(from: number, next: number, records: readonly EncodedRecord[]): Segment[] {
  const segments: Segment[] = []
  let [first, byteCount] = [0, 0]
  for (const [index, { offset, bytes }] of records.entries()) {
    if (index - first === RECORDS_PER_BATCH_MAX || byteCount >= SEGMENT_BYTES.usual) {
      segments.push(encodeSegment(segments.at(-1)?.next ?? from, offset, records.slice(first, index)))
      ;[first, byteCount] = [index, 0]
    }
    byteCount += bytes.length
  }
  return [...segments, encodeSegment(segments.at(-1)?.next ?? from, next, records.slice(first))]
}

/** Checks everything that the log relies on. Error: 'invalid-copy'. */
function checkSegment(segment: Segment, mayBePacked = false): SegmentTimes {
  try {
    requireForm(segment.next <= COPY_OFFSET_MAX, 'It has offsets beyond 2^47.')
    return segment.bytes.length === SEGMENT_HEAD_BYTES
      ? { lastMs: undefined, stamps: undefined }
      : checkRecords(segment, mayBePacked)
  } catch (error) {
    if (!(error instanceof MalformedBatchError)) throw error
    throw invalidCopy(`The segment that begins at offset ${segment.from} is invalid. ${error.message}`)
  }
}

/** Validates a segment and returns its records. It checks values and content types too, which readers get unescaped ('invalid-copy'). */
export function checkedRecords(segment: Segment): EncodedRecord[] {
  checkSegment(segment)
  const records = recordsOfSegment(segment)
  for (const { offset, appendedAtMs, bytes } of records) {
    const fault = contentFault(readStoredRecord(bytes, { start: 0, end: bytes.length, offset, appendedAtMs }))
    if (fault !== undefined) throw invalidCopy(`The record at offset ${offset} ${fault}.`)
  }
  return records
}

function checkRecords({ from, next, bytes }: Segment, mayBePacked: boolean): SegmentTimes {
  const body = bytes.subarray(SEGMENT_HEAD_BYTES)
  const header = peekBatch(body, true)
  requireForm(body[1] === SPARSE, 'Its records have no offsets.')
  const batch = committedBatch(body, from)
  requireForm(batch.appendedAtMs === batch.appendedAtMsOf(0), 'Its first record has two times.')
  let [lowest, lastMs, highestMs, leadMs, hasStamps] = [from, 0, -Infinity, -Infinity, false]
  const note = (index: number, timestampMs: number | undefined): void => {
    const [offset, appendedAtMs] = [batch.offsetOf(index), batch.appendedAtMsOf(index)]
    requireForm(offset >= lowest && offset < next, 'An offset goes back, or lies outside of its range.')
    requireForm(appendedAtMs <= APPENDED_AT_MS_MAX, 'An append time lies beyond the year 9999.')
    lowest = offset + 1
    lastMs = Math.max(lastMs, appendedAtMs)
    hasStamps ||= timestampMs !== undefined
    highestMs = Math.max(highestMs, timestampMs ?? appendedAtMs)
    leadMs = Math.max(leadMs, (timestampMs ?? appendedAtMs) - appendedAtMs)
  }
  if (mayBePacked && isPacked(body)) {
    // Each record counts with the highest timestamp that it could have. The index of timestamps needs only upper bounds.
    const { highestMs: topMs, hasUntimed } = readSummary(body, header)
    for (let index = 0; index < header.recordCount; index++)
      note(index, hasUntimed && topMs !== undefined ? Math.max(topMs, batch.appendedAtMsOf(index)) : topMs)
  } else
    eachRecord(body, header, (start, end, index) => {
      requireForm(start <= SEGMENT_BYTES.max && end - start <= STORED_RECORD_BYTES_MAX, 'It is too large.')
      note(index, checkRecordEncoding(body, start, end))
    })
  return { lastMs, stamps: hasStamps ? { highestMs, leadMs } : undefined }
}

/** Splits a segment into its records. Like the functions below, it requires a segment that `checkSegment` has accepted. */
export function recordsOfSegment({ from, recordCount, bytes }: Segment): EncodedRecord[] {
  return recordCount === 0 ? [] : encodedRecords(committedBatch(bytes.subarray(SEGMENT_HEAD_BYTES), from))
}

/** The part of consecutive segments that lies from offset `from` up to `until`. */
export function segmentsBetween(segments: readonly Segment[], from: number, until = Infinity): Segment[] {
  return segments.flatMap((segment) => {
    const [low, high] = [Math.max(from, segment.from), Math.min(until, segment.next)]
    if (low >= high) return []
    if (low === segment.from && high === segment.next) return segment
    const records = recordsOfSegment(segment).filter(({ offset }) => offset >= low && offset < high)
    return encodeSegment(low, high, records)
  })
}

/** Removes the records in `ranges`, which must be ascending. Each segment keeps its offset range, and gets gaps instead. */
export function segmentsWithout(
  segments: readonly Segment[],
  ranges: readonly (readonly [from: number, next: number, ...unknown[]])[],
): Segment[] {
  let index = 0
  /** The start of the first removed range that ends after `offset`. Call it with ascending offsets. */
  const firstRemovedFrom = (offset: number): number => {
    while ((ranges[index]?.[1] ?? Infinity) <= offset) index++
    return ranges[index]?.[0] ?? Infinity
  }
  return segments.map((segment) => {
    const { from, next } = segment
    if (firstRemovedFrom(from) >= next) return segment
    return encodeSegment(
      from,
      next,
      recordsOfSegment(segment).filter(({ offset }) => offset < firstRemovedFrom(offset)),
    )
  })
}

/** Batches that cover the whole range of a stored segment, because the caches allow no gap between two batches. */
export function batchesOfSegment(stored: Uint8Array, slotRef: SlotRef): CommittedBatch[] {
  const { from, next, recordCount, bytes } = segmentsOf(asBuffer(stored))[0]!
  if (recordCount === 0) return [gapBatch(from, next, slotRef)]
  const body = bytes.subarray(SEGMENT_HEAD_BYTES)
  const batch = committedBatch(body, committedBatch(body, from).offsetOf(0), slotRef)
  return [
    ...(from < batch.baseOffset ? [gapBatch(from, batch.baseOffset, slotRef)] : []),
    batch,
    ...(batch.endOffset < next ? [gapBatch(batch.endOffset, next, slotRef)] : []),
  ]
}

/** The segment of an entry. A malformed one yields undefined, identically on every replica. */
export function offeredSegment(stored: Uint8Array): (Segment & SegmentTimes) | undefined {
  try {
    const [segment] = segmentsOf(asBuffer(stored), 1)
    return segment && { ...segment, ...checkSegment(segment, true) }
  } catch (error) {
    if (hasCode(error, 'invalid-copy')) return undefined
    throw error
  }
}
