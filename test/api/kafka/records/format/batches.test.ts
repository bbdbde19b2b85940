import assert from 'node:assert/strict'
import { gzipSync } from 'node:zlib'
import fc from 'fast-check'
import { readBatchHeader, readBatchRecords } from '../../../../../src/api/kafka/records/batch-reader.ts'
import { kafkaBatches } from '../../../../../src/api/kafka/records/batch-writer.ts'
import { decompress, loadCodec } from '../../../../../src/base/codec/kafka/compression.ts'
import { KafkaError } from '../../../../../src/api/kafka/wire/errors.ts'
import { BATCH_BYTES_MAX, type CommittedBatch } from '../../../../../src/services/log/port/record.ts'
import {
  committedBatch,
  encodedRecords,
  sparseBatch,
} from '../../../../../src/services/log/records/committed-batch.ts'
import { checkBatch } from '../../../../../src/services/log/records/record-batch.ts'
import { encodeSpans } from '../../../../../src/services/log/records/span-codec.ts'
import { recordBatch, recordsIn, withChecksum } from '../../support/record-batches.ts'
import { JAVA_BATCHES, LINKED_LZ4, zstdBomb } from '../samples.ts'
import { test } from '../../../../support/runner/tiers.ts'

const [GZIP, SNAPPY, LZ4, ZSTD] = [1, 2, 3, 4]
await loadCodec(ZSTD)

function stored(batch: Buffer, baseOffset = 0): CommittedBatch {
  const fields = { appendedAtMs: 5_000, idempotency: undefined, expectedOffset: undefined }
  const body = encodeSpans(fields, readBatchRecords(readBatchHeader(Buffer.from(batch))))
  checkBatch(body)
  return committedBatch(body, baseOffset)
}

const fetched = (...args: Parameters<typeof kafkaBatches>) => recordsIn(Buffer.concat(kafkaBatches(...args)))
const javaBatches = Object.values(JAVA_BATCHES).map((text) => Buffer.from(text, 'base64'))

test('any records come back as they were sent, whole or in part @long', () => {
  const field = fc.option(fc.uint8Array({ maxLength: 200, size: 'max' }).map((bytes) => Buffer.from(bytes)))
  const record = fc.record({
    key: field,
    value: field,
    timestamp: fc.integer({ min: 0, max: 2 ** 52 - 1 }),
    headers: fc.array(fc.tuple(fc.string({ unit: 'grapheme' }), field), { maxLength: 3 }),
  })
  fc.assert(
    fc.property(fc.array(record, { minLength: 1 }), fc.nat(10), fc.nat(10), (records, from, until) => {
      const batch = stored(recordBatch(records), 2 ** 40)
      const expected = records.map((sent, index) => ({
        ...sent,
        offset: 2 ** 40 + index,
        hasAppendTime: false,
        isControl: false,
      }))
      assert.deepEqual(fetched(batch), expected)
      assert.deepEqual(fetched(batch, 2 ** 40 + from, 2 ** 40 + until), expected.slice(from, until))
    }),
  )
})

test('all readers of a batch share one encoding', () => {
  const batch = stored(recordBatch(['a', 'b']))
  assert.equal(kafkaBatches(batch)[0], kafkaBatches(batch)[0])
})

test('a sparse batch keeps its offsets and append times, also across a gap that no Kafka batch can span', () => {
  const [timed, untimed] = encodedRecords(stored(recordBatch([{ timestamp: 7 }, { timestamp: -1 }])))
  const batch = sparseBatch([
    { ...timed!, offset: 3 },
    { ...timed!, offset: 9 },
    { ...timed!, offset: 2 ** 33 },
    { ...untimed!, offset: 2 ** 33 + 1, appendedAtMs: 10 },
    { ...untimed!, offset: 2 ** 33 + 5, appendedAtMs: 20 },
  ])
  assert.deepEqual(
    fetched(batch).map(({ offset, timestamp, hasAppendTime }) => [offset, timestamp, hasAppendTime]),
    [
      [3, 7, false],
      [9, 7, false],
      [2 ** 33, 7, false],
      [2 ** 33 + 1, 10, true],
      [2 ** 33 + 5, 20, true],
    ],
  )
  assert.equal(kafkaBatches(batch).length, 4)
})

test('it reads what the Java client compresses with each codec', () => {
  for (const batch of javaBatches)
    assert.deepEqual(
      stored(batch).records.map(({ key, value, timestampMs, headers }) => [
        key,
        String(value),
        timestampMs,
        headers,
      ]),
      [0, 1, 2].map((n) => [
        `key ${n}`,
        `value ${n}, `.repeat(1 + n * 300),
        1_700_000_000_000 - n * 1_000,
        [['h', null]],
      ]),
    )
})

test('it reads snappy without framing, and LZ4 with linked blocks and checksums', () => {
  const framed = javaBatches[1]!.subarray(61)
  assert.deepEqual(decompress(SNAPPY, framed.subarray(20), 10_000), decompress(SNAPPY, framed, 10_000))
  assert.equal(
    String(decompress(LZ4, Buffer.from(LINKED_LZ4, 'base64'), 150_000).bytes),
    'abc'.repeat(50_000),
  )
})

test('each codec stops at the limit, and not before', () => {
  for (const batch of javaBatches) {
    const run = (bytesMax: number) => decompress(batch[22]!, batch.subarray(61), bytesMax).bytes
    const { length } = run(BATCH_BYTES_MAX)
    assert.equal(run(length).length, length)
    assert.throws(() => run(length - 1), { code: 'MESSAGE_TOO_LARGE' })
  }
})

test('a bomb is refused, whatever size it declares @long', () => {
  const lz4Block = Buffer.concat([Buffer.from([0x1f, 0, 1, 0]), Buffer.alloc(0xfffa, 255), Buffer.alloc(2)])
  const lz4Blocks = Array<Buffer>(3).fill(Buffer.concat([Buffer.from([0, 0, 1, 0]), lz4Block]))
  const bombs = [
    [GZIP, Buffer.concat(Array<Buffer>(900).fill(gzipSync(Buffer.alloc(1024 * 1024))))],
    [SNAPPY, Buffer.concat([Buffer.from([1, 0, 0]), Buffer.alloc(900_000, Buffer.from([0xfe, 1, 0]))])],
    [LZ4, Buffer.concat([Buffer.from('04224d18604082', 'hex'), ...lz4Blocks])],
    [ZSTD, zstdBomb(200_000)],
  ] as const
  for (const [attributes, bomb] of bombs)
    assert.throws(() => stored(recordBatch(['a'], { attributes, transform: () => bomb })), {
      code: 'MESSAGE_TOO_LARGE',
    })
  assert.equal(decompress(ZSTD, zstdBomb(128), BATCH_BYTES_MAX).bytes.length, BATCH_BYTES_MAX)
})

test('a batch that lies gets the error that Kafka gives', () => {
  const good = recordBatch(['a', 'b'])
  const changed = (...changes: (readonly [at: number, int32: number])[]) => {
    const batch = Buffer.from(good)
    for (const [at, value] of changes) batch.writeInt32BE(value, at)
    return withChecksum(batch)
  }
  const counted = (count: number) => changed([57, count], [23, count - 1])
  const cases = {
    CORRUPT_MESSAGE: [good.subarray(0, -1), changed([8, -1]), Buffer.from(good).fill(0, 17, 21)],
    INVALID_RECORD: [
      Buffer.alloc(0),
      Buffer.concat([good, good]),
      changed([13, 1]),
      changed([23, 5]),
      counted(0),
      counted(1),
      counted(200_000),
      recordBatch(['a'], { attributes: 32 }),
      recordBatch(['a'], { attributes: 16 }),
      recordBatch(['a'], { attributes: GZIP }),
      recordBatch(['a'], { producer: { id: 1, epoch: 0, seq: -1 } }),
    ],
    MESSAGE_TOO_LARGE: [counted(2 ** 31 - 1)],
    INVALID_TIMESTAMP: [recordBatch([{ timestamp: 1.7e18 }]), recordBatch([{ timestamp: -2 }])],
    UNSUPPORTED_COMPRESSION_TYPE: [recordBatch(['a'], { attributes: 5 })],
  }
  for (const [code, batches] of Object.entries(cases))
    for (const batch of batches) assert.throws(() => stored(batch), { code })
})

test('a damaged batch with a right checksum is refused, or stored so that every reader can decode it @long', () => {
  const plain = recordBatch([
    {
      key: 'k',
      value: 'v'.repeat(70),
      headers: [
        ['a', 'b'],
        ['c', null],
      ],
    },
    'x',
    {},
  ])
  const change = fc.tuple(fc.nat(600), fc.oneof(fc.nat(255), fc.constantFrom(0, 1, 127, 128, 255)))
  fc.assert(
    fc.property(
      fc.constantFrom(plain, plain, ...javaBatches),
      fc.array(change, { maxLength: 4 }),
      (good, changes) => {
        const damaged = Buffer.from(good)
        for (const [at, byte] of changes) damaged[21 + (at % (damaged.length - 21))] = byte
        let batch: CommittedBatch
        try {
          batch = stored(withChecksum(damaged))
        } catch (error) {
          return assert.ok(error instanceof KafkaError, error as Error)
        }
        assert.equal(fetched(batch).length, batch.records.length)
      },
    ),
    { numRuns: 3_000 },
  )
})
