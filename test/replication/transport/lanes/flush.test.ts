import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { KeyRing } from '../../../../src/replication/transport/key-ring.ts'
import { fixedSecrets } from '../../../../src/base/cluster-secrets.ts'
import { MalformedBytesError } from '../../../../src/base/codec/bytes.ts'
import { remainingBytes } from '../../../../src/base/codec/layout.ts'
import { encodeFrame, framesOf } from '../../../../src/replication/transport/codec/frames.ts'
import {
  flushTag,
  FlushReader,
  FlushWriter,
  ForgedFlushError,
} from '../../../../src/replication/transport/lanes/flush.ts'
import { LaneQueue } from '../../../../src/replication/transport/lanes/lane-queue.ts'
import { newCounters } from '../../../../src/replication/transport/counters.ts'
import { VirtualClock } from '../../../support/virtual-clock.ts'
import { FLUSH_BYTES_MAX, WRITE_TIMEOUT_MS } from '../../../../src/replication/transport/limits.ts'
import fc from 'fast-check'

const KEY = randomBytes(32)

function flush(sequence: number, frames: Buffer): Buffer {
  const header = Buffer.alloc(4)
  header.writeUInt32BE(frames.length)
  return Buffer.concat([header, frames, flushTag(KEY, sequence, [frames])])
}

function readAll(chunks: readonly Buffer[], bytesMax = 1_000_000): Buffer[] {
  const flushes: Buffer[] = []
  const reader = new FlushReader({
    tagOf: flushTag,
    keys: new KeyRing(fixedSecrets(KEY)),
    bytesMax,
    onFlush: (bytes) => flushes.push(bytes),
  })
  for (const chunk of chunks) reader.push(chunk)
  return flushes
}

test('flushes come out whole and in order, however the stream is cut', () => {
  const bodies = fc.array(fc.uint8Array({ maxLength: 300 }), { maxLength: 8 })
  fc.assert(
    fc.property(
      bodies,
      fc.array(fc.integer({ min: 1, max: 90 }), { minLength: 1, maxLength: 40 }),
      (sent, sizes) => {
        const stream = Buffer.concat(sent.map((body, index) => flush(index, Buffer.from(body))))
        const chunks: Buffer[] = []
        for (let at = 0, turn = 0; at < stream.length; turn++) {
          const size = sizes[turn % sizes.length] ?? 1
          chunks.push(stream.subarray(at, at + size))
          at += size
        }
        const got = readAll(chunks)
        assert.deepEqual(
          got.map((bytes) => bytes.toString('hex')),
          sent.map((body) => Buffer.from(body).toString('hex')),
        )
      },
    ),
  )
})

test('a flipped bit anywhere is found, and nothing of its flush is delivered', () => {
  const first = flush(0, Buffer.from('first'))
  const second = flush(1, Buffer.from('second flush'))
  fc.assert(
    fc.property(fc.nat(second.length - 1), fc.nat(7), (at, bit) => {
      const tampered = Buffer.from(second)
      tampered.writeUInt8(tampered.readUInt8(at) ^ (1 << bit), at)
      const flushes: string[] = []
      const reader = new FlushReader({
        tagOf: flushTag,
        keys: new KeyRing(fixedSecrets(KEY)),
        bytesMax: 1_000,
        onFlush: (bytes) => flushes.push(bytes.toString()),
      })
      reader.push(first)
      try {
        reader.push(tampered)
        // A length that grew waits for bytes that never come.
        assert.ok(at < 4, 'Only a changed length may wait for more.')
      } catch (error) {
        assert.ok(error instanceof ForgedFlushError || error instanceof MalformedBytesError)
      }
      assert.deepEqual(flushes, ['first'])
    }),
  )
})

test('a flush that is repeated, left out or moved is rejected', () => {
  const [a, b, c] = [flush(0, Buffer.from('a')), flush(1, Buffer.from('b')), flush(2, Buffer.from('c'))]
  assert.throws(() => readAll([a, a]), ForgedFlushError)
  assert.throws(() => readAll([a, c]), ForgedFlushError)
  assert.throws(() => readAll([b, a]), ForgedFlushError)
  assert.equal(readAll([a, b, c]).length, 3)
})

test('a length above the limit is rejected before the bytes come', () => {
  const header = Buffer.alloc(4)
  header.writeUInt32BE(FLUSH_BYTES_MAX + 1)
  assert.throws(() => readAll([header], FLUSH_BYTES_MAX), MalformedBytesError)
})

test('a reader that was closed within a flush hands on nothing more', () => {
  const flushes: Buffer[] = []
  const reader = new FlushReader({
    tagOf: flushTag,
    keys: new KeyRing(fixedSecrets(KEY)),
    bytesMax: 1_000,
    onFlush: (bytes) => {
      flushes.push(bytes)
      reader.close()
    },
  })
  reader.push(Buffer.concat([flush(0, Buffer.from('a')), flush(1, Buffer.from('b'))]))
  reader.push(flush(2, Buffer.from('c')))
  assert.equal(flushes.length, 1)
})

test('a writer reports a stall only after a whole timeout without a completed write', () => {
  const clock = new VirtualClock()
  const pending: (() => void)[] = []
  let stallCount = 0
  const writer = new FlushWriter({
    connection: { write: (_parts, onTaken) => void pending.push(onTaken), destroy() {} },
    keys: new KeyRing(fixedSecrets(KEY)),
    queue: new LaneQueue(1_000, () => {}),
    clock,
    tuning: { tagOf: flushTag, inFlightBytesMax: 1_000 },
    counters: newCounters().lanes.data,
    onStalled: () => stallCount++,
  })
  writer.writeEmpty()
  pending.shift()!()
  clock.advance(2 * WRITE_TIMEOUT_MS)
  assert.equal(clock.timerCount, 0)

  writer.writeEmpty()
  writer.writeEmpty()
  clock.advance(WRITE_TIMEOUT_MS - 1)
  pending.shift()!()
  clock.advance(WRITE_TIMEOUT_MS - 1)
  // Another write does not extend the time.
  writer.writeEmpty()
  assert.equal(stallCount, 0)
  clock.advance(2)
  assert.equal(stallCount, 1)
})

test('frames come out of a flush as they went in', () => {
  const frames = [0, 5_000, 3].map((size, index) =>
    encodeFrame(0xffffffff - index, { type: index + 1, layout: remainingBytes }, Buffer.alloc(size, index)),
  )
  const bytes = Buffer.concat(frames.flatMap((frame) => frame.chunks))
  const got = [...framesOf(bytes)]
  assert.deepEqual(
    got.map(({ group, type, payload }) => [group, type, payload.length]),
    [
      [0xffffffff, 1, 0],
      [0xfffffffe, 2, 5_000],
      [0xfffffffd, 3, 3],
    ],
  )
})

test('random bytes for frames are rejected with a typed error or read as something', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      try {
        assert.ok([...framesOf(Buffer.from(bytes))].length <= bytes.length)
      } catch (error) {
        assert.ok(error instanceof MalformedBytesError, String(error))
      }
    }),
  )
})
