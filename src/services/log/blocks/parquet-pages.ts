// The pages of a row group: one for each column, of version 1, with plain values and gzip. The library encodes their headers and levels.
// The values are copied here, because the library would make an object of each. Whatever reads a page checks a size before it allocates.
import { gunzipSync, gzipSync } from 'node:zlib'
import { ByteWriter } from 'hyparquet-writer/src/bytewriter.js'
import { writePageHeader } from 'hyparquet-writer/src/datapage.js'
import { writeRleBitPackedHybrid } from 'hyparquet-writer/src/encoding.js'
import { parquetHeader } from 'hyparquet/src/column.js'
import { readVarInt } from 'hyparquet/src/thrift.js'
import { copyBytes } from '../../../base/codec/bytes.ts'
import { ABSENT } from '../port/record-spans.ts'
import { requireForm } from '../records/record-codec.ts'
import type { BytesColumn, NumberColumn, RecordColumns } from './columns.ts'

/** The size of a column in the file and before compression, its entries, and for numbers the statistics. */
export type ColumnLayout = readonly [
  bytes: number,
  plainBytes: number,
  count: number,
  nullCount?: number,
  min?: number,
  max?: number,
]

/** Limits that no row group reaches: it has at most 2 MiB of segments, and then one record of at most 16 MiB. */
const GROUP_MAX = { plainBytes: 32 * 1024 * 1024, entries: 1024 * 1024 }
/** The definition levels in the two columns of headers. */
const HEADER_LEVEL = { none: 0, name: 2, value: 3 }

/** Parquet's repetition or definition levels, with the number of bits that each takes. */
type Levels = readonly [levels: Uint8Array, width: 1 | 2]

interface Cursor {
  readonly view: DataView
  offset: number
}

export function encodePages(columns: RecordColumns): { bytes: Uint8Array; layout: ColumnLayout[] } {
  const { timestamps, headerCounts, headerNames, headerValues } = columns
  const out = new ByteWriter()
  const nullable = (column: BytesColumn) => writeBytes(out, column, [[presenceOf(column), 1]])
  const repeats = new Uint8Array(headerNames.lengths.length).fill(1)
  for (let row = 0, at = 0; row < headerCounts.length; at += Math.max(1, headerCounts[row++]!))
    repeats[at] = 0
  const nameLevels = presenceOf(headerNames).map((has) => has * HEADER_LEVEL.name)
  const valueLevels = presenceOf(headerValues).map((has, at) => nameLevels[at]! + has)
  const isTimed = new Uint8Array(timestamps.length).map((_, row) => Number(!Number.isNaN(timestamps[row])))
  const layout = [
    writeNumbers(out, columns.offsets, []),
    writeNumbers(out, columns.appendTimes, []),
    writeNumbers(out, timestamps, [[isTimed, 1]]),
    nullable(columns.keys),
    nullable(columns.values),
    writeBytes(out, columns.forms, []),
    nullable(columns.contentTypes),
    writeBytes(out, headerNames, [
      [repeats, 1],
      [nameLevels, 2],
    ]),
    writeBytes(out, headerValues, [
      [repeats, 1],
      [valueLevels, 2],
    ]),
  ]
  return { bytes: new Uint8Array(out.getBuffer()), layout }
}

function presenceOf({ lengths }: BytesColumn): Uint8Array {
  const levels = new Uint8Array(lengths.length)
  for (let at = 0; at < levels.length; at++) if (lengths[at] !== ABSENT) levels[at] = 1
  return levels
}

function writeNumbers(out: ByteWriter, column: NumberColumn, levels: readonly Levels[]): ColumnLayout {
  const { page, view, start } = startPage(levels, 8 * column.length)
  let [at, min, max] = [start, Infinity, -Infinity]
  for (let index = 0; index < column.length; index++) {
    const value = column[index]!
    if (Number.isNaN(value)) continue
    view.setUint32(at, value >>> 0, true)
    view.setInt32(at + 4, Math.floor(value / 2 ** 32), true)
    at += 8
    min = Math.min(min, value)
    max = Math.max(max, value)
  }
  const sizes = endPage(out, page.subarray(0, at), column.length)
  const nullCount = column.length - (at - start) / 8
  return at === start ? [...sizes, nullCount] : [...sizes, nullCount, min, max]
}

function writeBytes(out: ByteWriter, column: BytesColumn, levels: readonly Levels[]): ColumnLayout {
  const { bytes, starts, lengths } = column
  let size = 0
  for (let index = 0; index < lengths.length; index++)
    if (lengths[index] !== ABSENT) size += 4 + lengths[index]!
  const { page, view, start } = startPage(levels, size)
  for (let index = 0, at = start; index < lengths.length; index++) {
    const length = lengths[index]!
    if (length === ABSENT) continue
    view.setUint32(at, length, true)
    at = copyBytes(bytes, starts[index]!, length, page, at + 4)
  }
  return endPage(out, page, lengths.length)
}

/** Allocates a page and writes its levels. Its values begin at `start`. */
function startPage(
  all: readonly Levels[],
  valueBytes: number,
): { page: Buffer; view: DataView; start: number } {
  const head = new ByteWriter()
  for (const [levels, width] of all) {
    const lengthAt = head.offset
    head.appendUint32(0)
    const length = writeRleBitPackedHybrid(head, levels, width)
    head.view.setUint32(lengthAt, length, true)
  }
  const page = Buffer.allocUnsafe(head.offset + valueBytes)
  page.set(head.getBytes())
  return { page, view: viewOf(page), start: head.offset }
}

function endPage(out: ByteWriter, page: Buffer, count: number): [number, number, number] {
  // Higher levels are several times slower, for files that are a little smaller.
  const packed = gzipSync(page, { level: 1, chunkSize: 1024 + (page.length >> 1) })
  const start = out.offset
  writePageHeader(out, {
    type: 'DATA_PAGE',
    uncompressed_page_size: page.length,
    compressed_page_size: packed.length,
    data_page_header: {
      num_values: count,
      encoding: 'PLAIN',
      definition_level_encoding: 'RLE',
      repetition_level_encoding: 'RLE',
    },
  })
  const headerBytes = out.offset - start
  out.appendBytes(packed)
  return [headerBytes + packed.length, headerBytes + page.length, count]
}

/** Throws unless the bytes are the pages of `rowCount` records. */
export function decodePages(bytes: Uint8Array, rowCount: number): RecordColumns {
  const file = { view: viewOf(bytes), offset: 0 }
  let plainBytes = 0
  const nextPage = (isPerRow = true): PageReader => {
    requireBoundedThrift(bytes.subarray(file.offset, file.offset + 64))
    const header = parquetHeader(file)
    const size = header.uncompressed_page_size
    const count = header.data_page_header?.num_values ?? 0
    plainBytes += size
    requireForm(size > 0 && plainBytes <= GROUP_MAX.plainBytes, 'A page has an invalid size.')
    requireForm(
      count > 0 && count <= GROUP_MAX.entries && (count === rowCount || !isPerRow),
      'A page has the wrong number of values.',
    )
    const packed = bytes.subarray(file.offset, file.offset + header.compressed_page_size)
    file.offset += packed.length
    const page = gunzipSync(packed, { maxOutputLength: size, chunkSize: size + 64 })
    requireForm(page.length === size, 'A page is shorter than its header says.')
    return new PageReader(page, count)
  }
  const nullable = (page: PageReader) => page.bytes(page.levels(1), 1)
  const [offsets, appendTimes] = [nextPage().numbers(), nextPage().numbers()]
  const timed = nextPage()
  const columns = {
    offsets,
    appendTimes,
    timestamps: timed.numbers(timed.levels(1)),
    keys: nullable(nextPage()),
    values: nullable(nextPage()),
    forms: nextPage().bytes(),
    contentTypes: nullable(nextPage()),
    ...readHeaders(nextPage(false), nextPage(false), rowCount),
  }
  requireForm(file.offset === bytes.length, 'A row group has bytes after its pages.')
  return columns
}

function readHeaders(
  names: PageReader,
  values: PageReader,
  rowCount: number,
): Pick<RecordColumns, 'headerCounts' | 'headerNames' | 'headerValues'> {
  const [repeats, nameLevels] = [names.levels(1), names.levels(2)]
  let isValid = Buffer.compare(repeats, values.levels(1)) === 0
  const valueLevels = values.levels(2)
  const headerCounts = new Uint32Array(rowCount)
  let row = -1
  for (let at = 0; isValid && at < repeats.length; at++) {
    const hasName = nameLevels[at] === HEADER_LEVEL.name
    if (repeats[at] === 0) row++
    else isValid = hasName && nameLevels[at - 1] === HEADER_LEVEL.name
    if (hasName) headerCounts[row]!++
    else isValid &&= valueLevels[at] === HEADER_LEVEL.none
  }
  requireForm(isValid && row === rowCount - 1, 'The headers do not match the records.')
  return {
    headerCounts,
    headerNames: names.bytes(nameLevels, HEADER_LEVEL.name),
    headerValues: values.bytes(valueLevels, HEADER_LEVEL.value),
  }
}

/** Reads a decompressed page: first its levels, and then its values. A read past its end throws a RangeError. */
class PageReader implements Cursor {
  readonly view: DataView
  offset = 0
  readonly #page: Buffer
  readonly #count: number

  constructor(page: Buffer, count: number) {
    this.view = viewOf(page)
    this.#page = page
    this.#count = count
  }

  /** The library's reader is not used here, because five bytes can make it loop two billion times. */
  levels(width: Levels[1]): Uint8Array {
    const levels = new Uint8Array(this.#count)
    const end = this.offset + 4 + this.view.getUint32(this.offset, true)
    this.offset += 4
    for (let at = 0; at < levels.length;) {
      const head = readVarInt(this)
      const isPacked = (head & 1) === 1
      const stop = Math.min(levels.length, at + (head >>> 1) * (isPacked ? 8 : 1))
      requireForm(stop > at, 'A run of levels is empty.')
      if (isPacked) {
        for (let bit = 0; at < stop; bit += width)
          levels[at++] = (this.view.getUint8(this.offset + (bit >> 3)) >> (bit & 7)) & ((1 << width) - 1)
        this.offset += (head >>> 1) * width
      } else levels.fill(this.view.getUint8(this.offset++), at, stop)
      at = stop
    }
    requireForm(this.offset === end, 'The levels of a page have the wrong length.')
    return levels
  }

  numbers(levels?: Uint8Array): NumberColumn {
    const column = new Float64Array(this.#count).fill(NaN)
    let at = this.offset
    for (let index = 0; index < column.length; index++) {
      if (levels !== undefined && levels[index] !== 1) continue
      const value = this.view.getInt32(at + 4, true) * 2 ** 32 + this.view.getUint32(at, true)
      requireForm(Number.isSafeInteger(value), 'A number is beyond 2^53-1.')
      column[index] = value
      at += 8
    }
    this.#requireEnd(at)
    return column
  }

  /** An entry is null unless it has the level `present`. */
  bytes(levels?: Uint8Array, present?: number): BytesColumn {
    const [starts, lengths] = [new Int32Array(this.#count), new Int32Array(this.#count).fill(ABSENT)]
    let at = this.offset
    for (let index = 0; index < lengths.length; index++) {
      if (levels !== undefined && levels[index] !== present) continue
      const length = this.view.getUint32(at, true)
      starts[index] = at + 4
      lengths[index] = length
      at += 4 + length
    }
    this.#requireEnd(at)
    return { bytes: this.#page, starts, lengths }
  }

  #requireEnd(at: number): void {
    requireForm(at === this.#page.length, 'The values do not fill their page.')
  }
}

const THRIFT = { stop: 0, false: 2, i16: 4, i64: 6, binary: 8, list: 9, struct: 12 }

/**
 * Throws unless the bytes begin with a whole Thrift struct. The library allocates each list at the size that it claims, and one huge
 * allocation would end the whole process, not only its thread.
 */
export function requireBoundedThrift(bytes: Uint8Array): void {
  const cursor: Cursor = { view: viewOf(bytes), offset: 0 }
  const nextByte = (): number => cursor.view.getUint8(cursor.offset++)
  const skip = (type: number, depth: number): void => {
    requireForm(depth < 16, 'The metadata is nested too deeply.')
    if (type === THRIFT.struct) {
      for (let field = nextByte(); (field & 15) !== THRIFT.stop; field = nextByte()) {
        if (field >> 4 === 0) skip(THRIFT.i16, depth)
        if ((field & 15) > THRIFT.false) skip(field & 15, depth + 1)
      }
    } else if (type === THRIFT.list) {
      const head = nextByte()
      const count = head >> 4 === 15 ? readVarInt(cursor) >>> 0 : head >> 4
      for (let index = 0; index < count; index++) skip(head & 15, depth + 1)
    } else if (type === THRIFT.binary) {
      const length = readVarInt(cursor) >>> 0
      cursor.offset += length
    } else {
      requireForm(type >= THRIFT.i16 && type <= THRIFT.i64, 'The metadata has a value of an unknown type.')
      for (let count = 1; nextByte() >= 128; count++) requireForm(count < 10, 'A number is too long.')
    }
  }
  skip(THRIFT.struct, 0)
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
}
