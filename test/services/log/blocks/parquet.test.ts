import assert from 'node:assert/strict'
import { gunzipSync, gzipSync } from 'node:zlib'
import { parquetMetadata, parquetReadObjects } from 'hyparquet'
import { ByteWriter } from 'hyparquet-writer/src/bytewriter.js'
import { writePageHeader } from 'hyparquet-writer/src/datapage.js'
import { parquetHeader } from 'hyparquet/src/column.js'
import { BlockBuilder, DamagedBlockError, ROW_GROUP } from '../../../../src/services/log/blocks/block.ts'
import { columnsOfSegments, haveSameRecords } from '../../../../src/services/log/blocks/columns.ts'
import { PARQUET } from '../../../../src/services/log/blocks/parquet.ts'
import { segmentsOf } from '../../../../src/services/log/port/copy.ts'
import type { EncodedRecord } from '../../../../src/services/log/records/committed-batch.ts'
import {
  checkRecordEncoding,
  readStoredRecord,
  timestampOfRecord,
  VALUE_BYTES_MAX,
} from '../../../../src/services/log/records/record-codec.ts'
import {
  checkedRecords,
  encodeSegment,
  packSegments,
  recordsOfSegment,
} from '../../../../src/services/log/records/segments.ts'
import { upTo } from '../../../support/lists.ts'
import { Random } from '../../../support/random.ts'
import { test } from '../../../support/runner/tiers.ts'
import { awkwardRecords, buildBlock, sampleRecord } from './sample-blocks.ts'

function asRead({ bytes, ...row }: EncodedRecord) {
  const record = readStoredRecord(bytes, { start: 0, end: bytes.length, ...row })
  return { ...row, ...record, givenMs: timestampOfRecord(bytes) }
}

async function assertRoundTrip(from: number, next: number, records: EncodedRecord[], read = checkedRecords) {
  const block = await buildBlock(PARQUET, packSegments(from, next, records))
  const chain = segmentsOf(Buffer.concat(block.decoded.map(({ bytes }) => bytes)))
  assert.deepEqual([chain[0]!.from, chain.at(-1)!.next], [from, next])
  assert.deepEqual(chain.flatMap(read).map(asRead), records.map(asRead))
  assert.equal(block.facts.firstMs, records[0]!.appendedAtMs)
  assert.equal(block.facts.lastMs, Math.max(...records.map(({ appendedAtMs }) => appendedAtMs)))
  return block
}

test('awkward records come back as readers see them, with gaps at both ends @long', async () => {
  for (const seed of upTo(40)) {
    const records = awkwardRecords(new Random(seed), 2 ** 46, seed === 0 ? 5_000 : 1 + seed * 3)
    const { groups } = await assertRoundTrip(7, 2 ** 47, records)
    assert.equal(groups.length > 1, seed === 0)
  }
})

test('whatever bytes pass for a stored record can be encoded @long', async () => {
  const random = new Random(1)
  const records = awkwardRecords(random, 0, 4_000).filter(({ bytes }) => {
    for (const _ of upTo(2)) bytes[random.integer(Math.min(bytes.length, 40))]! ^= 1 << random.integer(8)
    try {
      checkRecordEncoding(bytes, 0, bytes.length)
      return true
    } catch {
      return false
    }
  })
  assert.ok(records.length > 500)
  await assertRoundTrip(0, 2 ** 47, records, recordsOfSegment)
})

test('the largest fields and a header name that is not UTF-8 come back @long', async () => {
  const named = sampleRecord(3, { headers: [['??', null]] })
  named.bytes.fill(0xff, named.bytes.indexOf('??'), named.bytes.indexOf('??') + 2)
  const { decoded } = await assertRoundTrip(0, 4, [
    sampleRecord(0, { value: Buffer.alloc(VALUE_BYTES_MAX, 1), contentType: 't'.repeat(1_024) }),
    sampleRecord(1, { headers: upTo(0xffff).map((index) => ['', index % 3 === 0 ? null : '']) }),
    sampleRecord(2, { key: Buffer.alloc(2 ** 16 + 1), headers: [['a', Buffer.alloc(2 ** 15 + 1)]] }),
    named,
  ])
  assert.deepEqual(decoded.flatMap(recordsOfSegment)[3]!.bytes, named.bytes)
})

test("the library's own reader finds the same records, and statistics only for offsets and times", async () => {
  const records = awkwardRecords(new Random(2), 0, 60)
  const file = new Uint8Array((await buildBlock(PARQUET, packSegments(0, 2 ** 47, records))).file).buffer
  const compressors = { GZIP: (bytes: Uint8Array) => new Uint8Array(gunzipSync(bytes)) }
  const parsers = { timestampFromMilliseconds: Number }
  const rows = await parquetReadObjects({ file, compressors, parsers, utf8: false })
  const bytesOf = (field?: string | Uint8Array | null) =>
    field === undefined || field === null ? null : new Uint8Array(Buffer.from(field))
  assert.deepEqual(
    rows.map((row) => [
      row.offset,
      row.appended_at,
      row.timestamp,
      row.key,
      row.value,
      row.form,
      row.headers ?? [],
    ]),
    records
      .map(asRead)
      .map(({ offset, appendedAtMs, givenMs, key, value, form, headers }) => [
        BigInt(offset),
        appendedAtMs,
        givenMs ?? null,
        bytesOf(key),
        form === 'tombstone' ? null : bytesOf(value),
        form,
        headers.map(([name, content]) => ({ name: bytesOf(name), value: bytesOf(content) })),
      ]),
  )
  const statistics = parquetMetadata(file).row_groups[0]!.columns.flatMap(
    (each) => each.meta_data!.statistics ?? [],
  )
  assert.equal(statistics.length, 3)
  assert.equal(statistics[0]!.max_value, BigInt(records.at(-1)!.offset))
})

test('a block without records is a Parquet file without row groups', async () => {
  const { file, groups } = await buildBlock(PARQUET, [encodeSegment(5, 9, [])])
  assert.deepEqual(groups, [])
  assert.deepEqual(await parquetReadObjects({ file: new Uint8Array(file).buffer }), [])
})

test('the check after encoding notices a change in any field', () => {
  const fields = {
    key: 'k',
    value: Buffer.alloc(99),
    contentType: 't',
    timestampMs: 1,
    headers: [['n', 'v']],
  } as const
  const columnsOf = (record: EncodedRecord) => columnsOfSegments(encodeSegment(0, 9, [record]).bytes)
  const changes = [
    { key: 'K' },
    { value: Buffer.alloc(99, 1) },
    { contentType: undefined },
    { timestampMs: 2 },
    { form: 'text' },
    { headers: [['N', 'v']] },
    { headers: [['n', null]] },
  ] as const
  const others = [
    sampleRecord(1, fields),
    sampleRecord(0, fields, 1),
    ...changes.map((change) => sampleRecord(0, { ...fields, ...change })),
  ]
  for (const other of others)
    assert.ok(!haveSameRecords(columnsOf(sampleRecord(0, fields)), columnsOf(other)))
})

/** Replaces one page of a row group, as a hostile writer would. */
function withPage(group: Buffer, index: number, change: (page: Buffer) => Buffer): Uint8Array {
  const cursor = { view: new DataView(group.buffer, group.byteOffset, group.length), offset: 0 }
  const out = new ByteWriter()
  for (let at = 0; cursor.offset < group.length; at++) {
    const header = parquetHeader(cursor)
    const plain = gunzipSync(group.subarray(cursor.offset, (cursor.offset += header.compressed_page_size)))
    const page = at === index ? change(plain) : plain
    const packed = gzipSync(page, { level: 1 })
    writePageHeader(out, {
      ...header,
      uncompressed_page_size: page.length,
      compressed_page_size: packed.length,
    })
    out.appendBytes(packed)
  }
  return out.getBytes()
}

test('a forged row group or footer is either damaged, or has well-formed records @long', async () => {
  const random = new Random(3)
  const { footer, groups, parts } = await buildBlock(
    PARQUET,
    packSegments(0, 2 ** 47, awkwardRecords(random, 0, 20)),
  )
  const forged = (bytes: Buffer): Buffer => {
    const copy = Buffer.from(bytes)
    const at = random.integer(random.pick([Math.min(12, copy.length), copy.length]))
    return copy.fill(
      random.pick([0, 255, random.integer(256)]),
      at,
      Math.min(copy.length, at + random.pick([1, 1, 4])),
    )
  }
  let damagedCount = 0
  const damaged = (error: unknown): undefined => {
    assert.ok(error instanceof DamagedBlockError, String(error))
    damagedCount++
  }
  for (const round of upTo(600)) {
    await PARQUET.decodeFooter(forged(footer)).catch(damaged)
    const group = round % 10 === 9 ? forged(parts[0]!) : withPage(parts[0]!, round % 10, forged)
    const decoded = await PARQUET.decodeGroup(group, groups[0]!).catch(damaged)
    for (const { bytes } of segmentsOf(Buffer.from(decoded ?? [])).flatMap(recordsOfSegment))
      checkRecordEncoding(bytes, 0, bytes.length)
  }
  assert.ok(damagedCount > 400, String(damagedCount))

  const bomb = withPage(parts[0]!, 4, () => Buffer.alloc(33 * 2 ** 20))
  await assert.rejects(PARQUET.decodeGroup(bomb, groups[0]!), /A page has an invalid size/)
  // Lists within lists, each of which claims 30 million elements.
  const lists = Buffer.from(`19${'f980808f0e'.repeat(200)}0000000050415231`, 'hex')
  lists.writeUInt32LE(lists.length - 8, lists.length - 8)
  await assert.rejects(PARQUET.decodeFooter(lists), /nested too deeply/)
})

test('a builder takes the next row group while one is encoded, and then reports its failure', async () => {
  const failures: ((error: Error) => void)[] = []
  const encodeGroup = () => new Promise<never>((_, reject) => failures.push(reject))
  const builder = new BlockBuilder({ ...PARQUET, encodeGroup }, 0)
  const value = Buffer.alloc(ROW_GROUP.bytes)
  const add = (offset: number) =>
    builder.add(packSegments(offset, offset + 1, [sampleRecord(offset, { value })]))
  await add(0)
  await add(1)
  const third = add(2)
  assert.equal(failures.length, 1)
  failures[0]!(new Error('The thread has failed.'))
  await assert.rejects(third, /The thread has failed/)
})
