// The Parquet file of a block: its schema, its row groups and its footer (DESIGN.md).
import { isDeepStrictEqual } from 'node:util'
import { crc32 } from 'node:zlib'
import type { ColumnChunk, FileMetaData, SchemaElement } from 'hyparquet'
import { ByteWriter } from 'hyparquet-writer/src/bytewriter.js'
import { writeMetadata } from 'hyparquet-writer/src/metadata.js'
import { parquetMetadata } from 'hyparquet/src/metadata.js'
import { asBuffer } from '../../../base/codec/bytes.ts'
import { messageOf } from '../../../base/errors.ts'
import { segmentsOf } from '../port/copy.ts'
import { requireForm } from '../records/record-codec.ts'
import {
  DamagedBlockError,
  FOOTER_BYTES_MAX,
  PARQUET_MAGIC,
  type BlockCodec,
  type LabelledFooter,
  type RowGroup,
} from './block.ts'
import { columnsOfSegments, haveSameRecords, segmentsOfColumns } from './columns.ts'
import { decodePages, encodePages, requireBoundedThrift, type ColumnLayout } from './parquet-pages.ts'

const TIME = {
  type: 'INT64',
  converted_type: 'TIMESTAMP_MILLIS',
  logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: 'MILLIS' },
} as const
const TEXT = { type: 'BYTE_ARRAY', converted_type: 'UTF8', logical_type: { type: 'STRING' } } as const

const SCHEMA: SchemaElement[] = [
  { name: 'record', num_children: 8 },
  { name: 'offset', repetition_type: 'REQUIRED', type: 'INT64' },
  { name: 'appended_at', repetition_type: 'REQUIRED', ...TIME },
  { name: 'timestamp', repetition_type: 'OPTIONAL', ...TIME },
  { name: 'key', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY' },
  { name: 'value', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY' },
  { name: 'form', repetition_type: 'REQUIRED', ...TEXT },
  { name: 'content_type', repetition_type: 'OPTIONAL', ...TEXT },
  { name: 'headers', repetition_type: 'OPTIONAL', converted_type: 'LIST', num_children: 1 },
  { name: 'list', repetition_type: 'REPEATED', num_children: 1 },
  { name: 'element', repetition_type: 'REQUIRED', num_children: 2 },
  // A Kafka producer can send a name that is not UTF-8, and DuckDB refuses such text.
  { name: 'name', repetition_type: 'REQUIRED', type: 'BYTE_ARRAY' },
  { name: 'value', repetition_type: 'OPTIONAL', type: 'BYTE_ARRAY' },
]
/** The columns that have pages, in the order of `encodePages`. */
const LEAVES = SCHEMA.flatMap(({ name, type }, index) =>
  type === undefined ? [] : { type, path: index < 8 ? [name] : ['headers', 'list', 'element', name] },
)

/** The footer's entry with these fields of each row group, as JSON. Another format of blocks would take another key. */
const INDEX_KEY = 'synod.row_groups.v1'
const INDEX_FIELDS = [
  'from',
  'next',
  'recordCount',
  'plainBytes',
  'firstMs',
  'lastMs',
  'position',
  'bytes',
  'checksum',
] as const
const LABEL_KEY = 'synod.label.v1'
/** A footer with a label also has the CRC-32 of the other two entries. */
const CHECKSUM_KEY = 'synod.crc32'

/** Works in the calling thread, without I/O or timers. Each result shares its memory with nothing else. */
export const PARQUET: BlockCodec = {
  encodeGroup: async (segments, position) => encodeGroup(asBuffer(segments), position),
  encodeFooter: async (groups, label) => encodeFooter(groups, label),
  decodeFooter: async (footer) => unlessDamaged(() => decodeFooter(footer)),
  decodeLabelledFooter: async (footer) => unlessDamaged(() => decodeLabelledFooter(footer)),
  decodeGroup: async (bytes, group) => unlessDamaged(() => decodeGroup(bytes, group)),
}

function encodeGroup(segments: Buffer, position: number): { group: RowGroup; bytes: Uint8Array } {
  const parts = segmentsOf(segments)
  const columns = columnsOfSegments(segments)
  const { bytes, layout } = encodePages(columns)
  const [, , recordCount, , , lastMs] = layout[1]!
  const group = {
    from: parts[0]!.from,
    next: parts.at(-1)!.next,
    recordCount,
    plainBytes: segments.length,
    firstMs: columns.appendTimes[0]!,
    lastMs: lastMs!,
    position,
    bytes: bytes.length,
    checksum: crc32(bytes),
    layout,
  }
  if (!haveSameRecords(columns, columnsOfSegments(decodeGroup(bytes, group))))
    throw new Error(`The records from offset ${group.from} on differ after they were encoded as Parquet.`)
  return { group, bytes }
}

function decodeGroup(bytes: Uint8Array, { from, next, recordCount }: RowGroup): Buffer {
  return segmentsOfColumns(decodePages(bytes, recordCount), from, next)
}

function encodeFooter(groups: readonly RowGroup[], label: string | undefined): Uint8Array {
  const index = groups.map((group) => Object.fromEntries(INDEX_FIELDS.map((field) => [field, group[field]])))
  const text = JSON.stringify(index)
  const entries = [{ key: INDEX_KEY, value: text }]
  if (label !== undefined)
    entries.push({ key: LABEL_KEY, value: label }, { key: CHECKSUM_KEY, value: String(crc32(text + label)) })
  const out = new ByteWriter()
  writeMetadata(out, {
    version: 1,
    // Spark parses this, and expects a version.
    created_by: 'Synod version 1',
    schema: SCHEMA,
    num_rows: BigInt(groups.reduce((sum, { recordCount }) => sum + recordCount, 0)),
    row_groups: groups.map(describeGroup),
    key_value_metadata: entries,
    metadata_length: 0,
  })
  out.appendBytes(PARQUET_MAGIC)
  const footer = new Uint8Array(out.getBuffer())
  if (!isDeepStrictEqual(decodeFooter(footer), groups))
    throw new Error('The row groups differ after they were encoded as a Parquet footer.')
  return footer
}

function describeGroup(group: RowGroup): FileMetaData['row_groups'][number] {
  const layout = group.layout as readonly ColumnLayout[]
  let end = group.position
  const columns = layout.map(([bytes, plainBytes, count, nullCount, min, max], index): ColumnChunk => {
    const start = BigInt(end)
    end += bytes
    const bounds = min === undefined ? {} : { min_value: BigInt(min), max_value: BigInt(max!) }
    return {
      file_offset: start,
      meta_data: {
        type: LEAVES[index]!.type,
        path_in_schema: LEAVES[index]!.path,
        encodings: ['PLAIN', 'RLE'],
        codec: 'GZIP',
        num_values: BigInt(count),
        total_compressed_size: BigInt(bytes),
        total_uncompressed_size: BigInt(plainBytes),
        data_page_offset: start,
        ...(nullCount !== undefined && { statistics: { null_count: BigInt(nullCount), ...bounds } }),
      },
    }
  })
  return {
    columns,
    num_rows: BigInt(group.recordCount),
    total_byte_size: BigInt(layout.reduce((sum, [, plainBytes]) => sum + plainBytes, 0)),
    file_offset: BigInt(group.position),
    total_compressed_size: BigInt(group.bytes),
  }
}

function decodeFooter(footer: Uint8Array): RowGroup[] {
  return groupsOf(parseFooter(footer))
}

function decodeLabelledFooter(footer: Uint8Array): LabelledFooter {
  const metadata = parseFooter(footer)
  const [index = '', label, checksum] = [INDEX_KEY, LABEL_KEY, CHECKSUM_KEY].map((key) =>
    entryOf(metadata, key),
  )
  requireForm(label !== undefined, 'The footer has no label that this version knows.')
  requireForm(checksum === String(crc32(index + label)), 'The footer does not match its checksum.')
  return { groups: groupsOf(metadata), label }
}

function parseFooter(footer: Uint8Array): FileMetaData {
  requireForm(
    footer.length <= FOOTER_BYTES_MAX &&
      asBuffer(footer).readUInt32LE(footer.length - 8) === footer.length - 8,
    'The footer has an invalid size.',
  )
  requireBoundedThrift(footer)
  return parquetMetadata(new Uint8Array(footer).buffer, {
    geoparquet: false,
    parsers: { timestampFromMilliseconds: Number },
  })
}

function entryOf({ key_value_metadata }: FileMetaData, wanted: string): string | undefined {
  return key_value_metadata?.find(({ key }) => key === wanted)?.value
}

function groupsOf(metadata: FileMetaData): RowGroup[] {
  const [{ row_groups }, text] = [metadata, entryOf(metadata, INDEX_KEY)]
  requireForm(text !== undefined, 'The footer has no list of row groups that this version knows.')
  const index = JSON.parse(text) as Omit<RowGroup, 'layout'>[]
  requireForm(index.length === row_groups.length, 'The footer has two different lists of row groups.')
  return index.map((group, at) => {
    const before = index[at - 1]
    requireForm(
      INDEX_FIELDS.every((field) => Number.isSafeInteger(group[field]) && group[field] >= 0) &&
        group.from === (before?.next ?? group.from) &&
        group.position === (before === undefined ? PARQUET_MAGIC.length : before.position + before.bytes),
      'The row groups do not follow each other.',
    )
    return { ...group, layout: row_groups[at]!.columns.map(layoutOf) }
  })
}

function layoutOf({ meta_data }: ColumnChunk): number[] {
  const { total_compressed_size, total_uncompressed_size, num_values, statistics = {} } = meta_data!
  const { null_count, min_value, max_value } = statistics
  return [total_compressed_size, total_uncompressed_size, num_values, null_count, min_value, max_value]
    .filter((value) => value !== undefined)
    .map(Number)
}

/** Decoding depends on nothing but the bytes, so they are the cause of every error except a lack of memory. */
function unlessDamaged<Result>(decode: () => Result): Result {
  try {
    return decode()
  } catch (cause) {
    const reason = messageOf(cause)
    if (/allocat|(?:insufficient|out of) memory/i.test(reason) && !(cause instanceof SyntaxError)) throw cause
    // A parser's message can quote the file.
    const shown = reason
      .replaceAll(/[^ -~]/g, '?')
      .replace(/\.$/, '')
      .slice(0, 200)
    throw new DamagedBlockError(`is not a valid block (${shown})`, { cause })
  }
}
