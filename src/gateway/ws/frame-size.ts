import { draftBytes } from '../records/record-draft.ts'
import { recordsOf, type Chunk } from '../follow/follow.ts'

/** The largest message that the broker sends. One record of 1 MiB fits even if JSON escapes each of its bytes. */
export const SERVER_FRAME_BYTES_MAX = 8 * 1024 * 1024
/** The smallest limit that a subscriber may ask for. A reference to a record fits, with the longest topic name. */
export const FRAME_LIMIT_BYTES_MIN = 1024

/** JSON writes a control character as six bytes. */
const ESCAPED_BYTES = 6
/** Topic name, position, timestamp, field names, and the punctuation of 64 headers. */
const RECORD_ENVELOPE_BYTES = 1024
/** Leaves room for the subscription's name and the cursor. */
const RECORDS_BYTES_MAX = SERVER_FRAME_BYTES_MAX - 16 * 1024

/** Splits a chunk into parts that each fit one `records` frame. Assumes the worst case to avoid encoding twice. */
export function frameSizedParts(chunk: Chunk): readonly Chunk[] {
  if (worstCaseBytes(chunk.byteLength, chunk.nextOffset - chunk.fromOffset) <= RECORDS_BYTES_MAX)
    return [chunk]
  const parts: Chunk[] = []
  let { fromOffset } = chunk
  let partBytes = 0
  for (const record of recordsOf(chunk)) {
    const bytes = worstCaseBytes(draftBytes(record) + (record.contentType?.length ?? 0), 1)
    if (partBytes > 0 && partBytes + bytes > RECORDS_BYTES_MAX) {
      parts.push({ ...chunk, fromOffset, nextOffset: record.offset })
      fromOffset = record.offset
      partBytes = 0
    }
    partBytes += bytes
  }
  return [...parts, { ...chunk, fromOffset }]
}

function worstCaseBytes(storedBytes: number, recordCount: number): number {
  return storedBytes * ESCAPED_BYTES + recordCount * RECORD_ENVELOPE_BYTES
}
