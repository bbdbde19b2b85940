import type { StoredRecord } from '../../../../services/log/port/record.ts'
import { draftBytes } from '../../../service/produce/record-limits.ts'
import { recordCountIn, recordsOf, type Chunk } from '../../../service/read/chunk.ts'

/** The largest message that the broker sends. One record of 1 MiB fits even if JSON escapes each of its bytes. */
export const SERVER_FRAME_BYTES_MAX = 8 * 1024 * 1024
/** The smallest frame size limit that a subscriber may set. The stub for an oversized record still fits, with the longest topic name. */
export const FRAME_LIMIT_BYTES_MIN = 1024

/** The worst-case size of one byte in JSON: a control character takes a six-byte escape. */
const ESCAPED_BYTES = 6
/** The most JSON overhead per record: topic name, position, timestamp, field names, and the punctuation of 64 headers. */
const RECORD_ENVELOPE_BYTES = 1024
/** The space for records in one frame. The rest is reserved for the subscription id and the cursor. */
const RECORDS_BYTES_MAX = SERVER_FRAME_BYTES_MAX - 16 * 1024

/** Splits a chunk into parts that each fit one `records` frame. Assumes the worst case to avoid encoding twice. */
export function frameSizedParts(chunk: Chunk): readonly Chunk[] {
  if (worstCaseBytes(chunk.byteLength, recordCountIn(chunk)) <= RECORDS_BYTES_MAX) return [chunk]
  const slices = frameSizedSlices(recordsOf(chunk).map((record) => ({ record })))
  const starts = [chunk.fromOffset, ...slices.slice(1).map((slice) => slice[0]!.record.offset)]
  return starts.map((fromOffset, index) => ({
    ...chunk,
    fromOffset,
    nextOffset: starts[index + 1] ?? chunk.nextOffset,
  }))
}

/** Splits records into slices of at most `countMax` that each fit one `records` frame. */
export function frameSizedSlices<Item extends { readonly record: StoredRecord }>(
  items: readonly Item[],
  countMax = Infinity,
): Item[][] {
  const slices: Item[][] = []
  let slice: Item[] = []
  let bytesLeft = 0
  for (const item of items) {
    const bytes = worstCaseBytes(draftBytes(item.record) + (item.record.contentType?.length ?? 0), 1)
    if (bytes > bytesLeft || slice.length === countMax) {
      slices.push((slice = []))
      bytesLeft = RECORDS_BYTES_MAX
    }
    slice.push(item)
    bytesLeft -= bytes
  }
  return slices
}

function worstCaseBytes(storedBytes: number, recordCount: number): number {
  return storedBytes * ESCAPED_BYTES + recordCount * RECORD_ENVELOPE_BYTES
}
