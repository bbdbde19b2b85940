import { Buffer, isUtf8 } from 'node:buffer'
import { asBuffer, readU16, readU32, writeU16, writeU32 } from '../../../base/codec/bytes.ts'
import { invalidField, SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import {
  BATCH_BYTES_MAX,
  RECORDS_PER_APPEND_MAX,
  type Idempotency,
  type RecordDraft,
} from '../port/record.ts'
import type { Marker, TransactionRef } from '../port/transaction.ts'
import {
  checkRecordEncoding,
  MalformedBatchError,
  readUint53,
  recordLength,
  requireForm,
  writeInt53,
  writeRecord,
} from './record-codec.ts'
import { SPARSE_ROW_BYTES } from './sparse-rows.ts'

/** The most records in a batch that readers get. A larger ("long") batch is split, so that no reader decodes or sends more at once. */
export const RECORDS_PER_BATCH_MAX = 1_000
/** Bytes of UTF-8. */
export const PRODUCER_ID_BYTES_MAX = 64
export const IDEMPOTENCY_KEY_BYTES_MAX = 255
/** A SHA-256. */
const FINGERPRINT_BYTES = 32

/**
 * RecordBatch, big-endian; the body of a DATA entry. Offsets are assigned when the entry is applied.
 *
 * | at | bytes      | what                                                                              |
 * |----|------------|-----------------------------------------------------------------------------------|
 * | 0  | 1          | version: 1, or 2 if packed-batch.ts replaces the last two rows                     |
 * | 1  | 1          | flags: 1 producer, 2 idempotency key (not both), 4 expected offset, 8 gaps, 16 sparse, |
 * |    |            | 32 long, 64 Kafka's rules, 128 transaction                                         |
 * | 2  | 8          | appendedAt, epoch milliseconds; written by the leader just before it proposes      |
 * | 10 | 2          | record count, 1..1000, or 0 in a long batch                                        |
 * | 12 | 4          | long: record count, 1001..262144                                                   |
 * |    | 8, 8, 1    | transaction: producer id, serial, and 0 or a marker: 1, +2 commit, +4 takes an offset |
 * |    | 1 + n, 8, 8| producer: id, epoch, sequence of the first record                                  |
 * |    | 2 + n, 32  | or idempotency key, fingerprint of the request                                     |
 * |    | 8          | expected offset of the first record                                                |
 * |    | 8 + 8 each | sparse, without other flags: the offset and append time of each record             |
 * |    | 2 + n      | or, if it is packed too: the same as runs (sparse-rows.ts)                         |
 * |    | 4 each     | record lengths                                                                     |
 * |    |            | records (record-codec.ts)                                                          |
 */
export const UNPACKED = 1
export const PACKED = 2
/** The fields between the header and the payload of a packed batch. */
export const SUMMARY_BYTES = 18
const BY_PRODUCER = 1
const BY_KEY = 2
const EXPECTS_OFFSET = 4
/** Flag: the producer may skip sequence numbers. Valid only together with `BY_PRODUCER`. Under Kafka's rules, it means `mayResume`. */
const WITH_GAPS = 8
/** Flag: each record has its own offset and append time. Such a batch holds copies of stored records; producers never send one. */
export const SPARSE = 16
export const LONG = 32
/** Flag: duplicates are detected by Kafka's rules. Valid only together with `BY_PRODUCER`. */
const BY_KAFKA_RULES = 64
const IN_TRANSACTION = 128
const TRANSACTION_BYTES = 17
const MARKER = { is: 1, commits: 2, takesOffset: 4 }
/** The highest version number reserved for future batch formats. All flag bits are in use, so an extension needs a new version. */
const RESERVED_VERSION_MAX = 15
const BOTH = BY_PRODUCER | BY_KEY
const APPENDED_AT = 2
const COUNT_AT = 10
/** The fixed part of the header. A plain batch has no other header fields. */
export const BATCH_FIXED_BYTES = 12

export interface BatchHeader {
  readonly appendedAtMs: number
  readonly recordCount: number
  /** The fingerprint is a view into the body. */
  readonly idempotency: Idempotency | undefined
  /** The offset that the first record must get. */
  readonly expectedOffset: number | undefined
  readonly transaction: TransactionRef | Marker | undefined
  /** Where the record lengths begin. From here on, a retried batch has the same bytes as the original. */
  readonly contentStart: number
}

/** `appendedAtMs` may be 0 until the leader sets it. */
export interface BatchDraft {
  readonly records: readonly RecordDraft[]
  readonly appendedAtMs: number
  readonly idempotency: Idempotency | undefined
  readonly expectedOffset: number | undefined
  readonly transaction?: TransactionRef | Marker | undefined
}

/**
 * Allocates once and copies each value once. Errors: 'invalid-field', 'record-too-large' or 'batch-too-large' if a
 * limit of this file or of record-codec.ts is exceeded.
 */
export function encodeBatch(draft: BatchDraft): Buffer {
  const { records } = draft
  const lengths = records.map(recordLength)
  const recordsBytes = lengths.reduce((sum, length) => sum + length, 0)
  const body = startBatch(draft, records.length, recordsBytes)
  let at = body.length - recordsBytes - 4 * records.length
  for (const length of lengths) at = writeU32(body, length, at)
  for (const record of records) at = writeRecord(body, record, at)
  invariant(at === body.length, 'A batch has the computed length.')
  return body
}

export type BatchFields = Omit<BatchDraft, 'records'>

/** Allocates a batch and writes its header. The caller fills the rest: the record lengths and the records, or else `packedBytes`. */
export function startBatch(
  fields: BatchFields,
  recordCount: number,
  recordsBytes: number,
  packedBytes?: number,
): Buffer {
  invariant(recordCount > 0, 'A batch has at least one record.')
  // A batch with an idempotency key has a lower limit, because the table of those keys stores the record count in 16 bits.
  const countMax = fields.idempotency?.kind === 'key' ? RECORDS_PER_BATCH_MAX : RECORDS_PER_APPEND_MAX
  if (recordCount > countMax) {
    const hint = `Send at most ${countMax} records in one batch.`
    throw new SynodError('batch-too-large', `The batch has ${recordCount} records.`, { hint })
  }
  const contentStart =
    BATCH_FIXED_BYTES +
    (recordCount > RECORDS_PER_BATCH_MAX ? 4 : 0) +
    (fields.transaction === undefined ? 0 : TRANSACTION_BYTES) +
    idempotencyLength(fields, recordCount) +
    (fields.expectedOffset === undefined ? 0 : 8)
  const total = contentStart + 4 * recordCount + recordsBytes
  const length = packedBytes === undefined ? total : contentStart + packedBytes
  if (total > BATCH_BYTES_MAX || length > BATCH_BYTES_MAX) {
    const hint = `One batch has at most ${BATCH_BYTES_MAX} bytes: send fewer records at once.`
    throw new SynodError('batch-too-large', `The batch has ${Math.max(total, length)} bytes.`, { hint })
  }
  const body = Buffer.allocUnsafe(length)
  invariant(
    writeHeader(body, fields, recordCount) === contentStart,
    'A batch header has the computed length.',
  )
  return body
}

function idempotencyLength({ idempotency }: BatchFields, recordCount: number): number {
  if (idempotency === undefined) return 0
  if (idempotency.kind === 'key') {
    invariant(idempotency.fingerprint.length === FINGERPRINT_BYTES, 'A fingerprint is a SHA-256.')
    return 2 + boundedName(idempotency.key, 'Idempotency-Key', IDEMPOTENCY_KEY_BYTES_MAX) + FINGERPRINT_BYTES
  }
  requireCounter(idempotency.epoch, 'Producer-Epoch')
  requireCounter(idempotency.seq, 'Producer-Seq')
  // Check for overflow by subtracting. Near 2^53, a sum could be rounded back into the safe range.
  if (idempotency.seq > Number.MAX_SAFE_INTEGER - (recordCount - 1)) {
    const hint = 'Continue with a higher Producer-Epoch, from Producer-Seq 0.'
    throw invalidField(`The Producer-Seq ${idempotency.seq} leaves no room for its records.`, hint)
  }
  return 1 + boundedName(idempotency.id, 'Producer-Id', PRODUCER_ID_BYTES_MAX) + 16
}

function boundedName(name: string, what: string, bytesMax: number): number {
  const length = Buffer.byteLength(name)
  if (length === 0 || length > bytesMax)
    throw invalidField(`The ${what} has ${length} bytes.`, `Use 1 to ${bytesMax} bytes of UTF-8.`)
  return length
}

function requireCounter(value: number, what: string): void {
  if (!Number.isSafeInteger(value) || value < 0)
    throw invalidField(`The ${what} is ${value}.`, 'Use an integer from 0 to 2^53-1.')
}

function writeHeader(
  body: Buffer,
  { idempotency, expectedOffset, appendedAtMs, transaction }: BatchFields,
  recordCount: number,
): number {
  body[0] = UNPACKED
  body[1] =
    (idempotency === undefined ? 0 : idempotency.kind === 'producer' ? BY_PRODUCER : BY_KEY) |
    (expectedOffset === undefined ? 0 : EXPECTS_OFFSET)
  setAppendedAt(body, appendedAtMs)
  const isLong = recordCount > RECORDS_PER_BATCH_MAX
  let at = writeU16(body, isLong ? 0 : recordCount, COUNT_AT)
  if (isLong) {
    body[1] |= LONG
    at = writeU32(body, recordCount, at)
  }
  if (transaction !== undefined) {
    body[1] |= IN_TRANSACTION
    at = writeInt53(body, transaction.serial, writeInt53(body, transaction.producerId, at))
    body[at++] = isMarker(transaction)
      ? MARKER.is |
        (transaction.isCommit ? MARKER.commits : 0) |
        (transaction.takesOffset ? MARKER.takesOffset : 0)
      : 0
  }
  if (idempotency?.kind === 'producer') {
    if (idempotency.gaps === true || idempotency.mayResume === true) body[1] |= WITH_GAPS
    if (idempotency.isKafka === true) body[1] |= BY_KAFKA_RULES
    const length = body.write(idempotency.id, at + 1)
    body[at] = length
    at = writeInt53(body, idempotency.seq, writeInt53(body, idempotency.epoch, at + 1 + length))
  } else if (idempotency?.kind === 'key') {
    const length = body.write(idempotency.key, at + 2)
    writeU16(body, length, at)
    body.set(idempotency.fingerprint, at + 2 + length)
    at += 2 + length + FINGERPRINT_BYTES
  }
  if (expectedOffset === undefined) return at
  requireCounter(expectedOffset, 'Expected-Offset')
  return writeInt53(body, expectedOffset, at)
}

/** A marker is a batch of one empty record, so that the index and the caches find its offset like any other. */
export function encodeMarker(marker: Marker): Buffer {
  const empty = { key: undefined, value: Buffer.alloc(0), contentType: undefined, timestampMs: undefined }
  const records = [{ ...empty, form: 'tombstone', headers: [] } as const]
  return encodeBatch({
    records,
    appendedAtMs: 0,
    idempotency: undefined,
    expectedOffset: undefined,
    transaction: marker,
  })
}

export function isMarker(transaction: TransactionRef): transaction is Marker {
  return 'isCommit' in transaction
}

export function isMarkerBatch(body: Uint8Array): boolean {
  const transaction = transactionOf(body)
  return transaction !== undefined && isMarker(transaction)
}

/** Decodes only the transaction fields of a batch. Undefined if it has none. Throws `MalformedBatchError`. */
export function transactionOf(body: Uint8Array): TransactionRef | Marker | undefined {
  if ((body[1]! & IN_TRANSACTION) === 0) return undefined
  const bytes = asBuffer(body)
  const at = BATCH_FIXED_BYTES + (bytes[1]! & LONG ? 4 : 0)
  const [producerId, serial, role] = [readUint53(bytes, at), readUint53(bytes, at + 8), bytes[at + 16]]
  if (role === 0) return { producerId, serial }
  requireForm(role !== undefined && role < 8 && (role & MARKER.is) !== 0, 'A marker is invalid.')
  return {
    producerId,
    serial,
    isCommit: (role & MARKER.commits) !== 0,
    takesOffset: (role & MARKER.takesOffset) !== 0,
  }
}

/** A copy of the batch with this expected offset, in place of any other. */
export function withExpectedOffset(body: Uint8Array, expectedOffset: number): Buffer {
  const { contentStart, expectedOffset: former } = peekBatch(body)
  const at = former === undefined ? contentStart : contentStart - 8
  const copy = Buffer.concat([body.subarray(0, at), Buffer.alloc(8), body.subarray(contentStart)])
  copy[1]! |= EXPECTS_OFFSET
  writeInt53(copy, expectedOffset, at)
  return copy
}

/** A plain batch has neither idempotency fields nor an expected offset. */
export function isPlainBatch(body: Uint8Array): boolean {
  return body[0] === UNPACKED && body[1] === 0
}

/** The batch must come from `encodeBatch`, or have passed `peekBatch`. */
export function recordCountOf(body: Uint8Array): number {
  return body[1]! & LONG ? readU32(body, BATCH_FIXED_BYTES) : readU16(body, COUNT_AT)
}

/** Returns the position after the header. */
export function writeFixedHeader(
  body: Buffer,
  flags: number,
  appendedAtMs: number,
  recordCount: number,
): number {
  body[0] = UNPACKED
  body[1] = flags
  setAppendedAt(body, appendedAtMs)
  return writeU16(body, recordCount, COUNT_AT)
}

/** Writes the leader's time into an encoded batch, in place. Call it before computing the body's checksum. */
export function setAppendedAt(body: Uint8Array, appendedAtMs: number): void {
  invariant(
    body.length >= BATCH_FIXED_BYTES && (body[0] === UNPACKED || body[0] === PACKED),
    'Only an encoded batch gets a time.',
  )
  invariant(
    Number.isSafeInteger(appendedAtMs) && appendedAtMs >= 0,
    'A time is epoch milliseconds.',
    appendedAtMs,
  )
  writeInt53(asBuffer(body), appendedAtMs, APPENDED_AT)
}

/** Whether a newer version wrote the batch. Every extension of the format takes a feature level. */
export function hasUnknownFlag(body: Uint8Array): boolean {
  if (body.length < BATCH_FIXED_BYTES) return false
  return body[0] === UNPACKED || body[0] === PACKED
    ? (body[1]! & SPARSE) !== 0
    : body[0]! > UNPACKED && body[0]! <= RESERVED_VERSION_MAX
}

/** Decodes the header and checks that the record lengths fill the body exactly. Throws `MalformedBatchError`. */
export function peekBatch(body: Uint8Array, mayBeSparse = false): BatchHeader {
  const bytes = asBuffer(body)
  requireForm(
    bytes.length >= BATCH_FIXED_BYTES &&
      (bytes.length <= BATCH_BYTES_MAX || (mayBeSparse && bytes[1] === SPARSE)),
    'A batch has an invalid length.',
  )
  requireForm(bytes[0] === UNPACKED || bytes[0] === PACKED, 'A batch has an unknown version.')
  const flags = bytes[1]!
  requireForm(
    (mayBeSparse && flags === SPARSE) || (!hasUnknownFlag(bytes) && (flags & BOTH) !== BOTH),
    'A batch has invalid flags.',
  )
  requireForm((flags & (BY_PRODUCER | WITH_GAPS)) !== WITH_GAPS, 'A batch has gaps but no producer.')
  const appendedAtMs = readUint53(bytes, APPENDED_AT)
  requireForm(
    (flags & BY_KAFKA_RULES) === 0 || (flags & BY_PRODUCER) !== 0,
    "A batch has Kafka's rules but no such producer.",
  )
  const isLong = (flags & LONG) !== 0
  requireForm(
    !isLong || (bytes.length >= BATCH_FIXED_BYTES + 4 && (flags & BY_KEY) === 0),
    'A long batch has an invalid header.',
  )
  const recordCount = recordCountOf(bytes)
  requireForm(
    recordCount >= 1 &&
      recordCount <= RECORDS_PER_APPEND_MAX &&
      isLong === recordCount > RECORDS_PER_BATCH_MAX,
    'A batch has an invalid number of records.',
  )
  let at = BATCH_FIXED_BYTES + (isLong ? 4 : 0)
  if (flags === SPARSE) at += bytes[0] === PACKED ? 2 + readU16(bytes, at) : recordCount * SPARSE_ROW_BYTES
  const transaction = flags & IN_TRANSACTION ? transactionOf(bytes) : undefined
  if (transaction !== undefined) at += TRANSACTION_BYTES
  let idempotency: Idempotency | undefined
  if (flags & BY_PRODUCER) {
    const length = bytes[at]!
    const id = readName(bytes, at + 1, length, PRODUCER_ID_BYTES_MAX)
    const epoch = readUint53(bytes, at + 1 + length)
    const seq = readUint53(bytes, at + 9 + length)
    requireForm(seq <= Number.MAX_SAFE_INTEGER - (recordCount - 1), 'A sequence exceeds 2^53-1.')
    idempotency =
      flags & BY_KAFKA_RULES
        ? { kind: 'producer', id, epoch, seq, isKafka: true }
        : { kind: 'producer', id, epoch, seq }
    if (flags & WITH_GAPS)
      Object.assign(idempotency, flags & BY_KAFKA_RULES ? { mayResume: true } : { gaps: true })
    at += 17 + length
  } else if (flags & BY_KEY) {
    requireForm(at + 2 <= bytes.length, 'A batch ends in its key.')
    const length = readU16(bytes, at)
    const key = readName(bytes, at + 2, length, IDEMPOTENCY_KEY_BYTES_MAX)
    at += 2 + length + FINGERPRINT_BYTES
    requireForm(at <= bytes.length, 'A batch ends in its fingerprint.')
    idempotency = { kind: 'key', key, fingerprint: bytes.subarray(at - FINGERPRINT_BYTES, at) }
  }
  let expectedOffset: number | undefined
  if (flags & EXPECTS_OFFSET) {
    expectedOffset = readUint53(bytes, at)
    at += 8
  }
  if (bytes[0] === UNPACKED) checkLengths(bytes, at, recordCount)
  else requireForm(at + SUMMARY_BYTES < bytes.length, 'A packed batch has no payload.')
  return { appendedAtMs, recordCount, idempotency, expectedOffset, transaction, contentStart: at }
}

/**
 * Names are compared as strings. Invalid UTF-8 is rejected, because different bytes could decode to the same string.
 */
function readName(bytes: Buffer, at: number, length: number, bytesMax: number): string {
  requireForm(
    length >= 1 && length <= bytesMax && at + length <= bytes.length,
    'A name has an invalid length.',
  )
  requireForm(isUtf8(bytes.subarray(at, at + length)), 'A name is not UTF-8.')
  return bytes.toString('utf8', at, at + length)
}

function checkLengths(bytes: Buffer, contentStart: number, recordCount: number): void {
  let end = contentStart + 4 * recordCount
  requireForm(end <= bytes.length, 'A batch ends in its record lengths.')
  for (let at = contentStart, last = end; at < last; at += 4) end += readU32(bytes, at)
  requireForm(end === bytes.length, 'The record lengths do not fill the batch.')
}

/** Calls `visit` with the bounds of each record. `header` comes from `peekBatch` of the same body. */
export function eachRecord(
  bytes: Buffer,
  header: BatchHeader,
  visit: (start: number, end: number, index: number) => void,
): void {
  if (bytes[0] === PACKED) throw new MalformedBatchError('A batch is packed.')
  let start = header.contentStart + 4 * header.recordCount
  for (let index = 0; index < header.recordCount; index++) {
    const end = start + readU32(bytes, header.contentStart + 4 * index)
    visit(start, end, index)
    start = end
  }
}

/** Like `peekBatch`, but also checks that every record can be decoded. */
export function checkBatch(body: Uint8Array): BatchHeader {
  const bytes = asBuffer(body)
  const header = peekBatch(bytes)
  eachRecord(bytes, header, (start, end) => checkRecordEncoding(bytes, start, end))
  return header
}

/** Reads only the fixed header. Throws `MalformedBatchError` if that is invalid. */
export function appendedAtOf(body: Buffer): number {
  requireForm(
    body.length >= BATCH_FIXED_BYTES && (body[0] === UNPACKED || body[0] === PACKED),
    'A stored batch has an invalid header.',
  )
  return readUint53(body, APPENDED_AT)
}
