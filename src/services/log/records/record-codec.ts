import { Buffer, isUtf8 } from 'node:buffer'
import {
  CONTENT_TYPE_BYTES_MAX,
  type RecordDraft,
  type RecordForm,
  type RecordHeader,
  type StoredRecord,
  type TextOrBytes,
} from '../port/record.ts'
import { formOfValue } from '../port/record-content.ts'
import { ABSENT, SPAN, type RecordSpans } from '../port/record-spans.ts'
import { readU16, readU32, writeU16, writeU32 } from '../../../base/codec/bytes.ts'
import { SynodError } from '../../../base/errors.ts'

/** Limits of the stored format. The API and topic settings may impose lower ones. */
export const VALUE_BYTES_MAX = 10 * 1024 * 1024
export const HEADERS_PER_RECORD_MAX = 0xffff
/** The limits of the compact record encoding. A record beyond them is stored with wider length fields. HTTP's limits are lower. */
export const NARROW_MAX = {
  keyBytes: 64 * 1024,
  headers: 128,
  nameBytes: 256,
  valueBytes: 32 * 1024,
} as const

/**
 * One record of RecordBatch version 1, big-endian; its length is stored in the batch's header.
 *
 * | bytes     | what                                                                                  |
 * |-----------|---------------------------------------------------------------------------------------|
 * | 1         | form in bits 0-1; bits 2-5: timestamp, key, content type, headers follow               |
 * |           | bit 6: wide; bit 7: readers find the form                                              |
 * | 8         | the producer's timestamp, signed epoch milliseconds                                    |
 * | 4 + n     | key                                                                                    |
 * | 2 + n     | content type                                                                           |
 * | 1, 1      | number of inherited headers, number of all headers                                     |
 * | each 2 + n, 2 + n         | name and value; the inherited ones are last                            |
 * | 2, then each 4 + n, 4 + n | or in a wide record: count, names and values; length -1 is a null value |
 * | the rest  | value, empty for a tombstone                                                           |
 */
export const FORMS: readonly RecordForm[] = ['json', 'text', 'bytes', 'tombstone']
export const FORM_MASK = 0b11
export const TOMBSTONE = 3
export const HAS_TIMESTAMP = 1 << 2
export const HAS_KEY = 1 << 3
export const HAS_CONTENT_TYPE = 1 << 4
export const HAS_HEADERS = 1 << 5
export const WIDE = 1 << 6
export const FORM_UNKNOWN = 1 << 7
export const NULL_LENGTH = 0xffff_ffff

function reject(code: 'invalid-field' | 'record-too-large', detail: string, hint: string): never {
  throw new SynodError(code, detail, { hint })
}

function boundedLength(text: TextOrBytes, what: string, bytesMax: number): number {
  const bytes = Buffer.byteLength(text)
  if (bytes > bytesMax) {
    reject('invalid-field', `The ${what} has ${bytes} bytes.`, `A ${what} has at most ${bytesMax} bytes.`)
  }
  return bytes
}

/** The number of bytes that `writeRecord` writes. Errors: 'invalid-field' or 'record-too-large' beyond the limits. */
export function recordLength(record: RecordDraft): number {
  let length = 1 + record.value.length
  if (record.value.length > VALUE_BYTES_MAX) {
    const hint = `A value has at most ${VALUE_BYTES_MAX} bytes; store larger things elsewhere and produce a link.`
    reject('record-too-large', `The value has ${record.value.length} bytes.`, hint)
  }
  if (record.form === 'tombstone' && record.value.length > 0) {
    reject('invalid-field', 'A tombstone has a value.', 'Leave the value out, or choose another form.')
  }
  if (record.timestampMs !== undefined) {
    if (!Number.isSafeInteger(record.timestampMs)) {
      reject(
        'invalid-field',
        `The timestamp ${record.timestampMs} is not an integer.`,
        'Give whole milliseconds.',
      )
    }
    length += 8
  }
  if (record.key !== undefined) length += 4 + Buffer.byteLength(record.key)
  if (record.contentType !== undefined) {
    length += 2 + boundedLength(record.contentType, 'content type', CONTENT_TYPE_BYTES_MAX)
  }
  if (record.headers.length > 0) length += headersLength(record.headers, isWide(record))
  return length
}

function isWide({ key, headers }: RecordDraft): boolean {
  if (headers.length > NARROW_MAX.headers || (key !== undefined && exceeds(key, NARROW_MAX.keyBytes)))
    return true
  for (const [name, value] of headers)
    if (value === null || exceeds(name, NARROW_MAX.nameBytes) || exceeds(value, NARROW_MAX.valueBytes))
      return true
  return false
}

/** Whether the field has more than `bytesMax` bytes. Short fields are not measured: a UTF-16 unit takes at most 3 bytes of UTF-8. */
function exceeds(field: TextOrBytes, bytesMax: number): boolean {
  return 3 * field.length > bytesMax && Buffer.byteLength(field) > bytesMax
}

function headersLength(headers: RecordDraft['headers'], hasWideLengths: boolean): number {
  if (headers.length > HEADERS_PER_RECORD_MAX) {
    const hint = `A record has at most ${HEADERS_PER_RECORD_MAX} headers.`
    reject('invalid-field', `A record has ${headers.length} headers.`, hint)
  }
  let length = 2
  for (const [name, value] of headers)
    length += (hasWideLengths ? 8 : 4) + Buffer.byteLength(name) + Buffer.byteLength(value ?? '')
  return length
}

/** Returns the number of bytes written. */
function writeField(into: Buffer, field: TextOrBytes, at: number): number {
  if (typeof field === 'string') return into.write(field, at)
  into.set(field, at)
  return field.length
}

function writeField16(into: Buffer, field: TextOrBytes, at: number): number {
  const length = writeField(into, field, at + 2)
  writeU16(into, length, at)
  return at + 2 + length
}

function writeField32(into: Buffer, field: TextOrBytes | null, at: number): number {
  if (field === null) return writeU32(into, NULL_LENGTH, at)
  const length = writeField(into, field, at + 4)
  writeU32(into, length, at)
  return at + 4 + length
}

/** Writes a record that `recordLength` has validated. Returns the position after it. */
export function writeRecord(into: Buffer, record: RecordDraft, start: number): number {
  let flags = record.form === 'unknown' ? FORM_UNKNOWN : FORMS.indexOf(record.form)
  if ((record.key !== undefined || record.headers.length > 0) && isWide(record)) flags |= WIDE
  let at = start + 1
  if (record.timestampMs !== undefined) {
    flags |= HAS_TIMESTAMP
    at = writeInt53(into, record.timestampMs, at)
  }
  if (record.key !== undefined) {
    flags |= HAS_KEY
    at = writeField32(into, record.key, at)
  }
  if (record.contentType !== undefined) {
    flags |= HAS_CONTENT_TYPE
    at = writeField16(into, record.contentType, at)
  }
  if (record.headers.length > 0) {
    flags |= HAS_HEADERS
    at = writeU16(into, record.headers.length, at)
    if ((flags & WIDE) === 0) into[at - 2] = record.inheritedCount ?? 0
    for (const [name, value] of record.headers)
      at =
        flags & WIDE
          ? writeField32(into, value, writeField32(into, name, at))
          : writeField16(into, value!, writeField16(into, name, at))
  }
  into[start] = flags
  into.set(record.value, at)
  return at + record.value.length
}

/** Computes the flags byte, with which a stored record begins, for the record at index `span` of `RecordSpans.fields`. */
export function spanFlags(fields: readonly number[], span: number, timestampMs: number): number {
  return (
    WIDE |
    (fields[span + SPAN.valueLength] === ABSENT ? TOMBSTONE : FORM_UNKNOWN) |
    (Number.isNaN(timestampMs) ? 0 : HAS_TIMESTAMP) |
    (fields[span + SPAN.keyLength] === ABSENT ? 0 : HAS_KEY) |
    (fields[span + SPAN.headerCount] === 0 ? 0 : HAS_HEADERS)
  )
}

/** Reads the fields of one record, with bounds checks. */
class RecordReader {
  readonly #bytes: Buffer
  readonly #end: number
  #at: number
  #isWide = false
  /** How many of the record's headers come from its request's trace context or CloudEvent. Set by `headerCount`. */
  inheritedCount = 0

  constructor(bytes: Buffer, start: number, end: number) {
    this.#bytes = bytes
    this.#at = start
    this.#end = end
  }

  get at(): number {
    return this.#at
  }

  /** Skips `length` bytes and returns their start. */
  take(length: number): number {
    const start = this.#at
    requireForm(start + length <= this.#end, 'A field ends after its record.')
    this.#at = start + length
    return start
  }

  flags(): number {
    const flags = this.#bytes[this.take(1)]!
    this.#isWide = (flags & WIDE) !== 0
    return flags
  }

  timestamp(): number {
    return readInt53(this.#bytes, this.take(8))
  }

  length16(max: number): number {
    const length = readU16(this.#bytes, this.take(2))
    requireForm(length <= max, 'A field of a record exceeds its limit.')
    return length
  }

  keyLength(): number {
    const length = readU32(this.#bytes, this.take(4))
    requireForm(length <= NARROW_MAX.keyBytes || this.#isWide, 'A key exceeds its limit.')
    return length
  }

  headerCount(): number {
    if (this.#isWide) return this.length16(HEADERS_PER_RECORD_MAX)
    const at = this.take(2)
    const count = this.#bytes[at + 1]!
    this.inheritedCount = this.#bytes[at]!
    requireForm(count <= NARROW_MAX.headers && this.inheritedCount <= count, 'A record has too many headers.')
    return count
  }

  /** The length of a header's name or value, or `NULL_LENGTH`. */
  headerLength(narrowMax: number): number {
    return this.#isWide ? readU32(this.#bytes, this.take(4)) : this.length16(narrowMax)
  }

  textOrBytes(length: number): TextOrBytes {
    const text = this.text(length)
    // Invalid UTF-8 always decodes to a replacement character, so ordinary text needs no validation.
    if (!text.includes('\ufffd')) return text
    const bytes = this.#bytes.subarray(this.#at - length, this.#at)
    return isUtf8(bytes) ? text : bytes
  }

  text(length: number): string {
    const start = this.take(length)
    return this.#bytes.toString('utf8', start, start + length)
  }
}

/** Throws `MalformedBatchError` unless `readStoredRecord` would succeed on these bytes. Allocates no strings. Returns the producer's timestamp. */
export function checkRecordEncoding(
  bytes: Buffer,
  start: number,
  end: number,
  onHeaderName?: (start: number, end: number) => void,
): number | undefined {
  const reader = new RecordReader(bytes, start, end)
  const flags = reader.flags()
  const timestampMs = flags & HAS_TIMESTAMP ? reader.timestamp() : undefined
  if (flags & HAS_KEY) reader.take(reader.keyLength())
  if (flags & HAS_CONTENT_TYPE) reader.take(reader.length16(CONTENT_TYPE_BYTES_MAX))
  if (flags & HAS_HEADERS) {
    const count = reader.headerCount()
    for (let index = 0; index < count; index++) {
      const nameStart = reader.take(reader.headerLength(NARROW_MAX.nameBytes))
      onHeaderName?.(nameStart, reader.at)
      const length = reader.headerLength(NARROW_MAX.valueBytes)
      if (length !== NULL_LENGTH) reader.take(length)
    }
  }
  checkValueLength(flags, end - reader.at)
  return timestampMs
}

/** Parses the record at `bytes[start..end)`, and appends its timestamp and field positions to the lists. Throws `MalformedBatchError`. */
export function addSpan({ bytes, timestamps, fields }: RecordSpans, start: number, end: number): void {
  const reader = new RecordReader(bytes, start, end)
  const flags = reader.flags()
  timestamps.push(flags & HAS_TIMESTAMP ? reader.timestamp() : NaN)
  const keyLength = flags & HAS_KEY ? reader.keyLength() : ABSENT
  const key = reader.take(Math.max(0, keyLength))
  if (flags & HAS_CONTENT_TYPE) reader.take(reader.length16(CONTENT_TYPE_BYTES_MAX))
  const headerCount = flags & HAS_HEADERS ? reader.headerCount() : 0
  const span = fields.length
  fields.push(key, keyLength, end, ABSENT, headerCount)
  for (let index = 0; index < headerCount; index++) {
    const nameLength = reader.headerLength(NARROW_MAX.nameBytes)
    fields.push(reader.take(nameLength), nameLength)
    const length = reader.headerLength(NARROW_MAX.valueBytes)
    if (length === NULL_LENGTH) fields.push(end, ABSENT)
    else fields.push(reader.take(length), length)
  }
  if ((flags & FORM_MASK) === TOMBSTONE) return
  fields[span + SPAN.value] = reader.at
  fields[span + SPAN.valueLength] = end - reader.at
}

/** Copies a valid record with headers, minus the trace and CloudEvent headers from its request. Undefined if it has none of those. */
export function recordWithoutInherited(bytes: Buffer, start: number, end: number): Buffer | undefined {
  const reader = new RecordReader(bytes, start, end)
  const flags = reader.flags()
  if (flags & HAS_TIMESTAMP) reader.take(8)
  if (flags & HAS_KEY) reader.take(reader.keyLength())
  if (flags & HAS_CONTENT_TYPE) reader.take(reader.length16(CONTENT_TYPE_BYTES_MAX))
  const countsAt = reader.at
  const ownCount = reader.headerCount() - reader.inheritedCount
  if (reader.inheritedCount === 0) return undefined
  const skipHeaders = (count: number): number => {
    for (let field = 0; field < 2 * count; field++) reader.take(reader.length16(NARROW_MAX.valueBytes))
    return reader.at
  }
  const ownEnd = skipHeaders(ownCount)
  const value = bytes.subarray(skipHeaders(reader.inheritedCount), end)
  const copy = Buffer.concat([bytes.subarray(start, ownCount === 0 ? countsAt : ownEnd), value])
  if (ownCount === 0) copy[0] = flags & ~HAS_HEADERS
  else writeU16(copy, ownCount, countsAt - start)
  return copy
}

export function hasHeaders(bytes: Buffer, start: number): boolean {
  return (bytes[start]! & HAS_HEADERS) !== 0
}

/** The key of an encoded record, as a view. */
export function keyOfRecord(record: Buffer): Buffer | undefined {
  const flags = record[0]!
  if ((flags & HAS_KEY) === 0) return undefined
  const at = flags & HAS_TIMESTAMP ? 13 : 5
  return record.subarray(at, at + readU32(record, at - 4))
}

/** The producer's timestamp in an encoded record. */
export function timestampOfRecord(record: Buffer): number | undefined {
  return record[0]! & HAS_TIMESTAMP ? readInt53(record, 1) : undefined
}

export function isTombstoneRecord(record: Buffer): boolean {
  return (record[0]! & FORM_MASK) === TOMBSTONE
}

function checkValueLength(flags: number, length: number): void {
  requireForm(length <= VALUE_BYTES_MAX, 'A value exceeds its limit.')
  requireForm((flags & FORM_UNKNOWN) === 0 || (flags & FORM_MASK) === 0, 'A record has two forms.')
  requireForm((flags & FORM_MASK) !== TOMBSTONE || length === 0, 'A tombstone has a value.')
}

/** Decodes one record. Its value is a view into `bytes`. `appendedAtMs` is the default for its timestamp. */
export function readStoredRecord(
  bytes: Buffer,
  position: {
    readonly start: number
    readonly end: number
    readonly offset: number
    readonly appendedAtMs: number
  },
): StoredRecord {
  const reader = new RecordReader(bytes, position.start, position.end)
  const flags = reader.flags()
  const timestampMs = flags & HAS_TIMESTAMP ? reader.timestamp() : position.appendedAtMs
  const key = flags & HAS_KEY ? reader.textOrBytes(reader.keyLength()) : undefined
  const contentType =
    flags & HAS_CONTENT_TYPE ? reader.text(reader.length16(CONTENT_TYPE_BYTES_MAX)) : undefined
  const headers = flags & HAS_HEADERS ? readHeaders(reader) : NO_HEADERS
  checkValueLength(flags, position.end - reader.at)
  const value = bytes.subarray(reader.at, position.end)
  return {
    offset: position.offset,
    form: flags & FORM_UNKNOWN ? formOfValue(value) : FORMS[flags & FORM_MASK]!,
    key,
    value,
    contentType,
    timestampMs,
    headers,
  }
}

const NO_HEADERS: StoredRecord['headers'] = []

function readHeaders(reader: RecordReader): StoredRecord['headers'] {
  const headers: RecordHeader[] = []
  const count = reader.headerCount()
  for (let index = 0; index < count; index++) {
    const name = reader.text(reader.headerLength(NARROW_MAX.nameBytes))
    const length = reader.headerLength(NARROW_MAX.valueBytes)
    headers.push([name, length === NULL_LENGTH ? null : reader.textOrBytes(length)])
  }
  return headers
}

/** A batch does not follow its layout. Bodies come from the network, so this is an expected error. */
export class MalformedBatchError extends Error {
  override readonly name = 'MalformedBatchError'
}

export function requireForm(condition: boolean, message: string): asserts condition {
  if (!condition) throw new MalformedBatchError(message)
}

/** Writes a safe integer as 8 bytes, big-endian, two's complement. Returns the position after it. */
export function writeInt53(into: Buffer, value: number, at: number): number {
  writeU32(into, Math.floor(value / 2 ** 32) >>> 0, at)
  return writeU32(into, value >>> 0, at + 4)
}

/** Reads what `writeInt53` wrote; throws `MalformedBatchError` past the end or past 2^53-1. */
export function readInt53(from: Buffer, at: number): number {
  requireForm(at + 8 <= from.length, 'A number ends after the body.')
  const value = (readU32(from, at) | 0) * 2 ** 32 + readU32(from, at + 4)
  requireForm(Number.isSafeInteger(value), 'A number is beyond 2^53-1.')
  return value
}

/** As `readInt53`, and not negative. */
export function readUint53(from: Buffer, at: number): number {
  const value = readInt53(from, at)
  requireForm(value >= 0, 'A number is negative.')
  return value
}
