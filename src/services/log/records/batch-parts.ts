// Makes batches of a good size: small ones are joined for their slot, and very large ones are split for their readers.
import { asBuffer, readU32 } from '../../../base/codec/bytes.ts'
import { invariant } from '../../../base/invariant.ts'
import { BATCH_BYTES_MAX } from '../port/record.ts'
import { seqAfter } from './producers.ts'
import {
  BATCH_FIXED_BYTES,
  isPlainBatch,
  LONG,
  PACKED,
  peekBatch,
  recordCountOf,
  RECORDS_PER_BATCH_MAX,
  SPARSE,
  startBatch,
  writeFixedHeader,
} from './record-batch.ts'

/** A batch above this size is split into parts for readers. A part ends with the record that reaches `PART_BYTES`. */
const WHOLE_BYTES_MAX = 5 * 1024 * 1024
const PART_BYTES = 1024 * 1024

/** Whether readers get the batch in parts. No request over HTTP has that many records or bytes. A packed batch is split when it is opened. */
export function isOversized(body: Uint8Array): boolean {
  if (body[0] === PACKED || body[1] === SPARSE) return false
  return (body[1]! & LONG) !== 0 || body.length > WHOLE_BYTES_MAX
}

/** Splits a large batch into smaller copies. Each gets the producer sequence number of its own first record. */
export function splitBatch(body: Uint8Array): Buffer[] {
  const bytes = asBuffer(body)
  const { appendedAtMs, recordCount, idempotency, transaction, contentStart } = peekBatch(bytes)
  const producer = idempotency?.kind === 'producer' && idempotency.gaps !== true ? idempotency : undefined
  const parts: Buffer[] = []
  let start = contentStart + 4 * recordCount
  for (let [first, end] = [0, 0]; first < recordCount; first = end) {
    const last = Math.min(first + RECORDS_PER_BATCH_MAX, recordCount)
    let size = 0
    while (end < last && size < PART_BYTES) size += readU32(bytes, contentStart + 4 * end++)
    const own = producer && { ...producer, seq: seqAfter(producer, first) }
    const part = startBatch(
      { appendedAtMs, idempotency: own, expectedOffset: undefined, transaction },
      end - first,
      size,
    )
    bytes.copy(part, part.length - size - 4 * (end - first), contentStart + 4 * first, contentStart + 4 * end)
    start += bytes.copy(part, part.length - size, start, start + size)
    parts.push(part)
  }
  return parts
}

/** Concatenates plain batches in order. Together they must fit the limits of one batch. */
export function joinBatches(bodies: readonly Uint8Array[]): Buffer {
  const sources = bodies.map(asBuffer)
  let recordCount = 0
  let total = BATCH_FIXED_BYTES
  for (const source of sources) {
    recordCount += recordCountOf(source)
    total += source.length - BATCH_FIXED_BYTES
  }
  invariant(
    recordCount <= RECORDS_PER_BATCH_MAX && total <= BATCH_BYTES_MAX,
    'A joined batch is within the bounds.',
  )
  const body = Buffer.allocUnsafe(total)
  let lengthsAt = writeFixedHeader(body, 0, 0, recordCount)
  let at = lengthsAt + 4 * recordCount
  for (const source of sources) {
    invariant(isPlainBatch(source), 'Only plain batches are joined.')
    const recordsAt = BATCH_FIXED_BYTES + 4 * recordCountOf(source)
    for (let from = BATCH_FIXED_BYTES; from < recordsAt; from++) body[lengthsAt++] = source[from]!
    at += source.copy(body, at, recordsAt)
  }
  return body
}
