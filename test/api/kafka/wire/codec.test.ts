import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WireReader } from '../../../../src/api/kafka/wire/cursors.ts'
import { FrameSplitter } from '../../../../src/api/kafka/wire/frame-splitter.ts'
import { MessageCodec, readFrameHead } from '../../../../src/api/kafka/wire/messages.ts'
import { MalformedBytesError } from '../../../../src/base/codec/bytes.ts'
import { Random } from '../../../support/random.ts'
import { frameOf } from '../support/wire-client.ts'
import { messageKinds, randomMessage, type MessageKind } from './random-messages.ts'

const HEAD = { key: 1, version: 2, correlationId: 3, clientId: 'c' }

function encode({ name, side, version }: MessageKind, message: object): Buffer {
  return Buffer.concat(MessageCodec.of(name, side, version).write(HEAD, message))
}

function decode({ name, side, version }: MessageKind, frame: Buffer): object {
  const reader = new WireReader(frame.subarray(4), 1_000)
  if (side === 'request') readFrameHead(reader)
  else reader.take(4)
  return MessageCodec.of(name, side, version).read(reader)
}

/** Decoding adds the defaults of the fields that a version lacks. */
function only(given: unknown, decoded: unknown): unknown {
  if (Array.isArray(given)) return (decoded as unknown[]).map((each, index) => only(given[index], each))
  if (given === null || typeof given !== 'object' || given instanceof Buffer) return decoded
  return Object.fromEntries(
    Object.entries(given).map(([name, value]) => [name, only(value, Reflect.get(decoded!, name))]),
  )
}

test('every version of every message is read as it was written', () => {
  const random = new Random(1)
  for (const kind of messageKinds())
    for (const message of [{}, randomMessage(random, kind), randomMessage(random, kind)]) {
      const frame = encode(kind, message)
      assert.equal(frame.readInt32BE(), frame.length - 4)
      assert.deepEqual(only(message, decode(kind, frame)), message, JSON.stringify(kind))
    }
})

test('a damaged or truncated message is read, or rejected as malformed', () => {
  const random = new Random(2)
  let rejectedCount = 0
  for (const kind of messageKinds()) {
    const frame = encode(kind, randomMessage(random, kind))
    for (let round = 0; round < 10; round++) {
      const damaged = Buffer.from(frame)
      damaged[random.integer(frame.length)] = random.pick([0, 127, 128, 255, random.integer(256)])
      try {
        decode(kind, round % 2 === 0 ? damaged : damaged.subarray(0, random.integer(frame.length)))
      } catch (error) {
        assert.ok(error instanceof MalformedBytesError, error as Error)
        rejectedCount++
      }
    }
  }
  assert.ok(rejectedCount > 1_000)
})

test('a request has the bytes that the protocol guide describes', () => {
  const frame = frameOf('Metadata', { topics: [{ name: 'a' }] }, 9, 7)
  // Length, key, version, correlation id, client id, no tags; one topic without tags; three flags, no tags.
  const expected = '00000017 0003 0009 00000007 000474657374 00 02 0261 00 01 00 00 00'
  assert.equal(frame.toString('hex'), expected.replaceAll(' ', ''))
})

test('"no limit" survives as 2^63−1', () => {
  const kind = { name: 'ListOffsets', side: 'response', version: 1 } as const
  const frame = encode(kind, { topics: [{ partitions: [{ offset: Number(2n ** 63n - 1n) }] }] })
  assert.equal(frame.readBigInt64BE(frame.length - 8), 2n ** 63n - 1n)
})

test('frames are found wherever the chunks end', () => {
  const random = new Random(3)
  const frames = Array.from({ length: 200 }, (_, index) => Buffer.alloc(random.pick([0, 1, 5, 3_000]), index))
  const bytes = Buffer.concat(
    frames.flatMap((frame) => [Buffer.of(0, 0, frame.length >> 8, frame.length), frame]),
  )
  const splitter = new FrameSplitter()
  const found = []
  for (let at = 0; at < bytes.length;) {
    splitter.add(bytes.subarray(at, (at += random.pick([1, 2, 3, 700, 3_003, 9_000]))))
    while (splitter.hasFrame) found.push(splitter.take())
  }
  assert.deepEqual(found, frames)
  assert.equal(splitter.byteCount, 0)
})

test('a response repeats a long error message only for its first parts', () => {
  const partitions = Array(65_000).fill({ errorCode: 29, errorMessage: 'x'.repeat(2_000) })
  const codec = MessageCodec.of('DescribeProducers', 'response', 0)
  const frame = Buffer.concat(codec.write({}, { topics: [{ partitions }] }))
  assert.ok(frame.length < 1024 * 1024)
  const read = codec.read(new WireReader(frame.subarray(8), Infinity)).topics[0]!.partitions
  assert.equal(read[0]!.errorMessage!.length, 2_000)
  assert.deepEqual([read.at(-1)!.errorCode, read.at(-1)!.errorMessage], [29, null])
})
