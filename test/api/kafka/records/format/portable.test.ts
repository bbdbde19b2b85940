import assert from 'node:assert/strict'
import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import { readBatchHeader, readBatchRecords } from '../../../../../src/api/kafka/records/batch-reader.ts'
import { CODEC } from '../../../../../src/base/codec/kafka/batch-format.ts'
import { loadCodec } from '../../../../../src/base/codec/kafka/compression.ts'
import { DEFAULT_TOPIC_CONFIG } from '../../../../../src/base/topic-settings.ts'
import {
  batchBody,
  committedBatch,
  encodedRecords,
  sparseBatch,
} from '../../../../../src/services/log/records/committed-batch.ts'
import { readOffered } from '../../../../../src/services/log/records/duplicates.ts'
import { encodeSent, gzipped, openBatch } from '../../../../../src/services/log/records/packing.ts'
import { peekBatch } from '../../../../../src/services/log/records/record-batch.ts'
import { encodeSpans } from '../../../../../src/services/log/records/span-codec.ts'
import { upTo } from '../../../../support/lists.ts'
import { test } from '../../../../support/runner/tiers.ts'
import { GZIPPED, recordBatch, withChecksum } from '../../support/record-batches.ts'
import { JAVA_BATCHES } from '../samples.ts'

await loadCodec(CODEC.zstd)

const NO_FIELDS = { appendedAtMs: 0, idempotency: undefined, expectedOffset: undefined }
const spansOf = (batch: Buffer) => readBatchRecords(readBatchHeader(Buffer.from(batch)))
const isKept = (batch: Buffer) => spansOf(batch).kafkaBatch !== undefined
const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')
const sent = (attributes: number, transform: (records: Buffer) => Buffer, value = 'a') =>
  recordBatch([value], { attributes, transform })
/** A gzipped batch of one record, which is given in hex without its length. */
const withRecord = (record: string) =>
  sent(CODEC.gzip, () => gzipSync(Buffer.concat([Buffer.from([2 * hex(record).length]), hex(record)])))
const uint = (value: number, byteCount: number) => Buffer.from(new Uint32Array([value]).buffer, 0, byteCount)
/** Frames whose only block is stored without compression. */
const lz4 =
  (header: string, trailer = '') =>
  (records: Buffer) =>
    Buffer.concat([
      hex(`04224d18 ${header}`),
      uint(2 ** 31 + records.length, 4),
      records,
      hex(`00000000 ${trailer}`),
    ])
const zstd = (header: string) => (records: Buffer) =>
  Buffer.concat([hex(`28b52ffd ${header}`), uint(8 * records.length + 1, 3), records])
const inHalves = (frame: (records: Buffer) => Buffer) => (records: Buffer) =>
  Buffer.concat([frame(records.subarray(0, 3)), frame(records.subarray(3))])

test('a batch that every client can read is kept, with the highest timestamp and without its producer', () => {
  const java = Object.values(JAVA_BATCHES).map((text) => Buffer.from(text, 'base64'))
  const made = [
    withRecord('00 00 00 01 0261 00'),
    sent(CODEC.lz4, lz4('604082')),
    sent(CODEC.zstd, zstd('0058')),
  ]
  for (const batch of [...java, ...made, recordBatch(['a'.repeat(5_000)])]) assert.ok(isKept(batch))
  const producer = { id: 7, epoch: 1, seq: 2 }
  const batch = recordBatch([{ timestamp: 9 }, { timestamp: 5 }], {
    ...GZIPPED,
    producer,
    attributes: 1 + 8 + 16 + 64,
  })
  const expected = recordBatch([{ timestamp: 9 }, { timestamp: 5 }], GZIPPED)
  expected.writeBigInt64BE(9n, 35)
  assert.deepEqual(spansOf(batch).kafkaBatch, withChecksum(expected))
})

test('a batch that some client could not read is translated', () => {
  const cases = {
    'an offset delta of 50': withRecord('00 00 64 01 0261 00'),
    'a padded number': withRecord('00 00 00 01 820061 00'),
    'attributes of a record': withRecord('01 00 00 01 0261 00'),
    'no timestamp': recordBatch([{ timestamp: -1 }], GZIPPED),
    'junk after gzip': sent(CODEC.gzip, (records) => Buffer.concat([gzipSync(records), hex('00ff')])),
    'two gzip members': sent(CODEC.gzip, inHalves(gzipSync)),
    'an empty gzip member first': sent(CODEC.gzip, (records) =>
      Buffer.concat([gzipSync(''), gzipSync(records)]),
    ),
    'a wrong LZ4 header checksum': sent(CODEC.lz4, lz4('60401a')),
    'a wrong LZ4 content checksum': sent(CODEC.lz4, lz4('6440a7', '01020304')),
    'linked LZ4 blocks': sent(CODEC.lz4, lz4('4040c0')),
    'an LZ4 block above its declared size': sent(CODEC.lz4, lz4('604082'), 'a'.repeat(70_000)),
    'two LZ4 frames': sent(CODEC.lz4, inHalves(lz4('604082'))),
    'an unknown version of the snappy framing': sent(CODEC.snappy, (records) =>
      Buffer.concat([hex('82534e4150505900 00000002 00000002 0000000a 081c'), records]),
    ),
    'two zstd frames': sent(CODEC.zstd, inHalves(zstd('0058'))),
    'a zstd window of 16 MiB': sent(CODEC.zstd, zstd('0070')),
  }
  for (const [fault, batch] of Object.entries(cases)) assert.equal(isKept(batch), false, fault)
  assert.throws(() => spansOf(withRecord('00 00 00 01 0261 02 02ff 01')), /header is not UTF-8/)
})

test('a zstd frame declares its size if that exceeds its window or a MiB, and an oversized block is refused @long', () => {
  const inBlocks = (header: string) => (records: Buffer) => {
    const blocks = upTo(Math.ceil(records.length / 1_000)).map((at) =>
      records.subarray(1_000 * at, 1_000 * at + 1_000),
    )
    const framed = blocks.flatMap((block) => [
      uint(8 * block.length + Number(block === blocks.at(-1)), 3),
      block,
    ])
    return Buffer.concat([hex(`28b52ffd ${header}`), ...framed])
  }
  for (const [header, length, descriptor] of [
    ['0000', 900, 0],
    ['0000', 1_500, 0xa0],
    ['0058', 1_100_000, 0xa0],
  ] as const) {
    const { bytes, kafkaBatch } = spansOf(sent(CODEC.zstd, inBlocks(header), 'a'.repeat(length)))
    assert.equal(kafkaBatch![61 + 4], descriptor)
    assert.ok(spansOf(kafkaBatch!).bytes.equals(bytes))
  }
  assert.throws(() => spansOf(sent(CODEC.zstd, zstd('0058'), 'a'.repeat(140_000))), {
    code: 'INVALID_RECORD',
  })
})

test('a packed copy keeps any offsets and times, and needs a few bytes for those of one append @long', () => {
  const [record] = encodedRecords(
    committedBatch(encodeSpans(NO_FIELDS, spansOf(recordBatch(['a'.repeat(5_000)]))), 0),
  )
  const copyOf = (rows: readonly (readonly [number, number])[]) =>
    batchBody(sparseBatch(rows.map(([offset, appendedAtMs]) => ({ ...record!, offset, appendedAtMs }))))
  const offsets = fc.uniqueArray(
    fc.oneof(
      fc.nat(20),
      fc.maxSafeNat().filter((n) => n < 2 ** 47),
    ),
    { minLength: 1 },
  )
  fc.assert(
    fc.property(offsets, fc.infiniteStream(fc.oneof(fc.nat(2), fc.maxSafeNat())), (some, times) => {
      const rows = some.sort((a, b) => a - b).map((offset) => [offset, times.next().value as number] as const)
      const packed = committedBatch(gzipped(copyOf(rows)), some[0]!)
      assert.ok(packed.packing)
      assert.deepEqual(
        rows.map((_, at) => [packed.offsetOf(at), packed.appendedAtMsOf(at)]),
        rows,
      )
      assert.deepEqual(openBatch(batchBody(packed)), [copyOf(rows)])
    }),
  )
  assert.ok(peekBatch(gzipped(copyOf(upTo(200).map((at) => [7 + at, 1e12]))), true).contentStart < 30)
})

test('a packed batch opens to the same bytes as an unpacked one, and gives the state machine the same facts @long', () => {
  const record = fc.record({
    key: fc.option(fc.string()),
    value: fc.string().map((text) => text.repeat(500)),
    timestamp: fc.integer({ min: 0, max: 2 ** 52 - 1 }),
    headers: fc.array(fc.tuple(fc.string({ unit: 'grapheme' }), fc.option(fc.string())), { maxLength: 2 }),
  })
  const producer = { kind: 'producer', id: 'p', epoch: 1, seq: 2 } as const
  fc.assert(
    fc.property(fc.array(record, { minLength: 1 }), fc.boolean(), (records, usesAppendTime) => {
      const spans = readBatchRecords(readBatchHeader(recordBatch(records, GZIPPED)), usesAppendTime)
      const fields = { appendedAtMs: 5, expectedOffset: 3, transaction: { producerId: 4, serial: 6 } }
      const [ofKafka, ofHttp] = [
        { ...fields, idempotency: { ...producer, isKafka: true } },
        { ...fields, idempotency: producer },
      ]
      for (const [plain, packed] of [
        [encodeSpans(ofKafka, spans), encodeSent(ofKafka, spans, DEFAULT_TOPIC_CONFIG)],
        [encodeSpans(ofHttp, spans), gzipped(encodeSpans(ofHttp, spans))],
      ] as const) {
        assert.equal(packed[0], plain.length < 4_096 && packed.equals(plain) ? 1 : 2)
        assert.deepEqual(openBatch(packed), [plain])
        assert.deepEqual(readOffered(packed), readOffered(plain))
      }
    }),
  )
})
