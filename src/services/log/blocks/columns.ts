// Turns segments into columns, and columns into segments. Neither direction makes an object or a string per record.
import { copyBytes, writeU16, writeU32 } from '../../../base/codec/bytes.ts'
import { SEGMENT_HEAD_BYTES, segmentsOf } from '../port/copy.ts'
import { formOfValue } from '../port/record-content.ts'
import { ABSENT, HEADER_SPAN, SPAN, type RecordSpans } from '../port/record-spans.ts'
import { CONTENT_TYPE_BYTES_MAX } from '../port/record.ts'
import {
  BATCH_FIXED_BYTES,
  eachRecord,
  peekBatch,
  RECORDS_PER_BATCH_MAX,
  SPARSE,
  writeFixedHeader,
} from '../records/record-batch.ts'
import {
  addSpan,
  FORM_MASK,
  FORM_UNKNOWN,
  FORMS,
  HAS_CONTENT_TYPE,
  HAS_HEADERS,
  HAS_KEY,
  HAS_TIMESTAMP,
  HEADERS_PER_RECORD_MAX,
  NARROW_MAX,
  NULL_LENGTH,
  readUint53,
  requireForm,
  TOMBSTONE,
  VALUE_BYTES_MAX,
  WIDE,
  writeInt53,
} from '../records/record-codec.ts'
import { SEGMENT_BYTES } from '../records/segments.ts'
import { SPARSE_ROW_BYTES } from '../records/sparse-rows.ts'

/** A column of safe integers. NaN stands for null. */
export type NumberColumn = ArrayLike<number>

/** A column of byte strings, as positions in one buffer. The length `ABSENT` stands for null. */
export interface BytesColumn {
  readonly bytes: Buffer
  readonly starts: ArrayLike<number>
  readonly lengths: ArrayLike<number>
}

export interface RecordColumns {
  readonly offsets: NumberColumn
  readonly appendTimes: NumberColumn
  readonly timestamps: NumberColumn
  readonly keys: BytesColumn
  readonly values: BytesColumn
  readonly forms: BytesColumn
  readonly contentTypes: BytesColumn
  readonly headerCounts: NumberColumn
  /** These two have an entry per header. As in Parquet, a record without headers has one null entry. */
  readonly headerNames: BytesColumn
  readonly headerValues: BytesColumn
}

const FORM_NAMES = Buffer.from(FORMS.join(''))
const FORM_STARTS = FORMS.map((form) => FORM_NAMES.indexOf(form))
/** What a segment stores for each record besides the record: its offset, time and length. */
const ROW_BYTES = SPARSE_ROW_BYTES + 4

class GrowingColumn implements BytesColumn {
  readonly bytes: Buffer
  readonly starts: number[] = []
  readonly lengths: number[] = []

  constructor(bytes: Buffer) {
    this.bytes = bytes
  }

  add(start: number, length: number): void {
    this.starts.push(start)
    this.lengths.push(length)
  }
}

/** The columns refer to `segments`. Each record gets the form that readers would detect, so no query sees 'unknown'. */
export function columnsOfSegments(segments: Buffer): RecordColumns {
  const spans: RecordSpans = { bytes: segments, timestamps: [], fields: [] }
  const columns = {
    offsets: [] as number[],
    appendTimes: [] as number[],
    timestamps: spans.timestamps,
    keys: new GrowingColumn(segments),
    values: new GrowingColumn(segments),
    forms: new GrowingColumn(FORM_NAMES),
    contentTypes: new GrowingColumn(segments),
    headerCounts: [] as number[],
    headerNames: new GrowingColumn(segments),
    headerValues: new GrowingColumn(segments),
  }
  const { fields } = spans
  let span = 0
  const addRecord = (start: number, end: number): void => {
    addSpan(spans, start, end)
    const flags = segments[start]!
    const key = fields[span + SPAN.key]!
    const keyLength = fields[span + SPAN.keyLength]!
    const value = fields[span + SPAN.value]!
    columns.keys.add(key, keyLength)
    columns.values.add(value, fields[span + SPAN.valueLength]!)
    const form =
      flags & FORM_UNKNOWN ? FORMS.indexOf(formOfValue(segments.subarray(value, end))) : flags & FORM_MASK
    columns.forms.add(FORM_STARTS[form]!, FORMS[form]!.length)
    const typeAt = key + Math.max(0, keyLength)
    columns.contentTypes.add(typeAt + 2, flags & HAS_CONTENT_TYPE ? segments.readUInt16BE(typeAt) : ABSENT)
    const headerCount = fields[span + SPAN.headerCount]!
    columns.headerCounts.push(headerCount)
    if (headerCount === 0) {
      columns.headerNames.add(0, ABSENT)
      columns.headerValues.add(0, ABSENT)
    }
    for (span += SPAN.headers; span < fields.length; span += HEADER_SPAN) {
      columns.headerNames.add(fields[span]!, fields[span + 1]!)
      columns.headerValues.add(fields[span + 2]!, fields[span + 3]!)
    }
  }
  for (const { recordCount, bytes } of segmentsOf(segments)) {
    if (recordCount === 0) continue
    const body = bytes.subarray(SEGMENT_HEAD_BYTES)
    const base = body.byteOffset - segments.byteOffset
    fields.length = span = 0
    eachRecord(body, peekBatch(body, true), (start, end, index) => {
      const row = BATCH_FIXED_BYTES + index * SPARSE_ROW_BYTES
      columns.offsets.push(readUint53(body, row))
      columns.appendTimes.push(readUint53(body, row + 8))
      addRecord(base + start, base + end)
    })
  }
  return columns
}

/**
 * Builds segments that cover the offsets `from` up to `next`, in a buffer that shares its memory with no other. They are cut as by
 * `packSegments`. Throws `MalformedBatchError` if the columns do not hold such records.
 */
export function segmentsOfColumns(columns: RecordColumns, from: number, next: number): Buffer {
  const { offsets, appendTimes, headerCounts } = columns
  const { flags, lengths } = measureRecords(columns, from, next)
  const ends: number[] = []
  let total = 0
  for (let row = 0, first = 0, size = 0; row < lengths.length; row++) {
    size += lengths[row]!
    const count = row + 1 - first
    if (count < RECORDS_PER_BATCH_MAX && size < SEGMENT_BYTES.usual && row + 1 < lengths.length) continue
    total += SEGMENT_HEAD_BYTES + BATCH_FIXED_BYTES + count * ROW_BYTES + size
    ends.push((first = row + 1))
    size = 0
  }
  const into = Buffer.allocUnsafeSlow(total)
  let [at, first, header] = [0, 0, 0]
  for (const end of ends) {
    const start = at
    at = writeInt53(into, first === 0 ? from : offsets[first]!, at + 4)
    at = writeInt53(into, offsets[end] ?? next, at)
    at += writeFixedHeader(into.subarray(at), SPARSE, appendTimes[first]!, end - first)
    for (let row = first; row < end; row++)
      at = writeInt53(into, appendTimes[row]!, writeInt53(into, offsets[row]!, at))
    for (let row = first; row < end; row++) at = writeU32(into, lengths[row]!, at)
    for (let row = first; row < end; row++) {
      at = writeRow(columns, row, header, flags[row]!, into, at)
      header += Math.max(1, headerCounts[row]!)
    }
    writeU32(into, at - start, start)
    first = end
  }
  return into
}

/** Checks each record, and computes its first byte and its length as record-codec.ts defines them. */
function measureRecords(
  columns: RecordColumns,
  from: number,
  next: number,
): { flags: Uint8Array; lengths: Uint32Array } {
  const { offsets, appendTimes, timestamps, keys, values, contentTypes, headerCounts } = columns
  const result = { flags: new Uint8Array(offsets.length), lengths: new Uint32Array(offsets.length) }
  for (let row = 0, header = 0, lowest = from; row < offsets.length; row++) {
    requireForm(offsets[row]! >= lowest && offsets[row]! < next, 'An offset is out of order.')
    requireForm(appendTimes[row]! >= 0, 'An append time is negative.')
    lowest = offsets[row]! + 1
    const keyLength = keys.lengths[row]!
    const valueLength = values.lengths[row]!
    const typeLength = contentTypes.lengths[row]!
    const headerCount = headerCounts[row]!
    let flags = formAt(columns.forms, row)
    requireForm((flags === TOMBSTONE) === (valueLength === ABSENT), 'A value contradicts its form.')
    requireForm(
      valueLength <= VALUE_BYTES_MAX &&
        typeLength <= CONTENT_TYPE_BYTES_MAX &&
        headerCount <= HEADERS_PER_RECORD_MAX,
      'A field of a record exceeds its limit.',
    )
    let length = 1 + Math.max(0, valueLength)
    if (!Number.isNaN(timestamps[row])) {
      flags |= HAS_TIMESTAMP
      length += 8
    }
    if (keyLength !== ABSENT) {
      flags |= HAS_KEY
      length += 4 + keyLength
    }
    if (typeLength !== ABSENT) {
      flags |= HAS_CONTENT_TYPE
      length += 2 + typeLength
    }
    if (keyLength > NARROW_MAX.keyBytes || headerCount > NARROW_MAX.headers) flags |= WIDE
    for (let each = header; each < header + headerCount; each++) {
      const name = columns.headerNames.lengths[each]!
      const value = columns.headerValues.lengths[each]!
      if (value === ABSENT || name > NARROW_MAX.nameBytes || value > NARROW_MAX.valueBytes) flags |= WIDE
      length += name + Math.max(0, value)
    }
    if (headerCount > 0) {
      flags |= HAS_HEADERS
      length += 2 + headerCount * (flags & WIDE ? 8 : 4)
    }
    header += Math.max(1, headerCount)
    result.flags[row] = flags
    result.lengths[row] = length
  }
  return result
}

/** The index in `FORMS` of a row's form. */
function formAt({ bytes, starts, lengths }: BytesColumn, row: number): number {
  let form = 0
  for (; form < FORMS.length; form++) {
    const { length } = FORMS[form]!
    if (lengths[row] === length && areSameBytes(bytes, starts[row]!, FORM_NAMES, FORM_STARTS[form]!, length))
      break
  }
  requireForm(form < FORMS.length, 'A record has an unknown form.')
  return form
}

/** Writes one record, whose headers begin at the entry `header`. Returns the position after it. */
function writeRow(
  columns: RecordColumns,
  row: number,
  header: number,
  flags: number,
  into: Buffer,
  at: number,
): number {
  into[at++] = flags
  if (flags & HAS_TIMESTAMP) at = writeInt53(into, columns.timestamps[row]!, at)
  if (flags & HAS_KEY) at = writeEntry(columns.keys, row, true, into, at)
  if (flags & HAS_CONTENT_TYPE) at = writeEntry(columns.contentTypes, row, false, into, at)
  if (flags & HAS_HEADERS) {
    const count = columns.headerCounts[row]!
    const isWide = (flags & WIDE) !== 0
    at = writeU16(into, count, at)
    for (let each = header; each < header + count; each++) {
      at = writeEntry(columns.headerNames, each, isWide, into, at)
      at = writeEntry(columns.headerValues, each, isWide, into, at)
    }
  }
  const { bytes, starts, lengths } = columns.values
  return copyBytes(bytes, starts[row]!, Math.max(0, lengths[row]!), into, at)
}

function writeEntry(column: BytesColumn, index: number, isWide: boolean, into: Buffer, at: number): number {
  const length = column.lengths[index]!
  if (length === ABSENT) return writeU32(into, NULL_LENGTH, at)
  at = isWide ? writeU32(into, length, at) : writeU16(into, length, at)
  return copyBytes(column.bytes, column.starts[index]!, length, into, at)
}

export function haveSameRecords(a: RecordColumns, b: RecordColumns): boolean {
  return (Object.keys(a) as (keyof RecordColumns)[]).every((name) => {
    const [left, right] = [a[name], b[name]]
    return 'bytes' in left
      ? haveSameEntries(left, right as BytesColumn)
      : haveSameNumbers(left, right as NumberColumn)
  })
}

function haveSameNumbers(a: NumberColumn, b: NumberColumn): boolean {
  for (let index = 0; index < a.length; index++) if (!Object.is(a[index], b[index])) return false
  return a.length === b.length
}

function haveSameEntries(a: BytesColumn, b: BytesColumn): boolean {
  if (!haveSameNumbers(a.lengths, b.lengths)) return false
  for (let index = 0; index < a.lengths.length; index++)
    if (!areSameBytes(a.bytes, a.starts[index]!, b.bytes, b.starts[index]!, a.lengths[index]!)) return false
  return true
}

/** A loop is faster for a few bytes, because `compare` checks five arguments. */
function areSameBytes(a: Buffer, aStart: number, b: Buffer, bStart: number, length: number): boolean {
  if (length > 48) return a.compare(b, bStart, bStart + length, aStart, aStart + length) === 0
  for (let index = 0; index < length; index++) if (a[aStart + index] !== b[bStart + index]) return false
  return true
}
