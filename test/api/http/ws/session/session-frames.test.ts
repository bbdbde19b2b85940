import assert from 'node:assert/strict'
import fc from 'fast-check'
import { SynodError } from '../../../../../src/base/errors.ts'
import { beforeValidation } from '../../../../../src/api/http/records/before-validation.ts'
import { BINARY_CODEC, TEXT_CODEC } from '../../../../../src/api/http/ws/session/codecs.ts'
import { BINARY_FRAMES, CLIENT_FRAMES } from '../../../../../src/api/http/ws/session/session-frames.ts'
import { mutateJson } from '../../../../stress/fuzz/json-source.ts'
import { Random } from '../../../../support/random.ts'
import { encodeBinary } from '../binary-frames.ts'
import { producedRecords } from '../produced-records.ts'
import { scaled, test } from '../../../../support/runner/tiers.ts'

const id = fc.string({ minLength: 1, maxLength: 64 })
const count = fc.nat(Number.MAX_SAFE_INTEGER)
const start = {
  from: fc.option(fc.constantFrom('earliest', '17', '0@3,1@4'), { nil: undefined }),
  cursor: fc.option(fc.constantFrom('x', 'AAECAw'), { nil: undefined }),
}
const producer = fc.option(fc.record({ id: fc.constantFrom('me', 'a-b_c'), epoch: count, seq: count }), {
  nil: undefined,
})
const place = {
  partition: fc.option(fc.nat(999), { nil: undefined }),
  key: fc.option(id, { nil: undefined }),
}

const ARBITRARIES = {
  subscribe: fc.record({
    type: fc.constant('subscribe'),
    id,
    sid: id,
    topic: fc.constantFrom('t', 'a.b-c_d'),
    partitions: fc.option(fc.array(fc.nat(999), { minLength: 1, maxLength: 5 }), { nil: undefined }),
    ...start,
    credit: fc.record({ records: count, bytes: count }),
  }),
  credit: fc.record({ type: fc.constant('credit'), sid: id, records: count, bytes: count }),
  seek: fc.record({ type: fc.constant('seek'), id, sid: id, ...start }),
  unsubscribe: fc.record({ type: fc.constant('unsubscribe'), id, sid: id }),
  ping: fc.record({ type: fc.constant('ping'), id: fc.option(id, { nil: undefined }) }),
} as const
const anyFrame = fc.oneof(...Object.values<fc.Arbitrary<Record<string, unknown>>>(ARBITRARIES))

/** What the broker makes of a frame in both forms; undefined if it is none. */
function readBoth(frame: unknown): readonly unknown[] {
  const json = Buffer.from(JSON.stringify(frame))
  return [() => TEXT_CODEC.read(json, false), () => BINARY_CODEC.read(encodeBinary(frame), true)].map(
    (read) => {
      try {
        return read()
      } catch (error) {
        assert.ok(error instanceof SynodError, String(error))
        return undefined
      }
    },
  )
}

test('rule 8: valid frames are parsed unchanged, in both forms', () => {
  fc.assert(
    fc.property(anyFrame, (drawn) => {
      const frame = JSON.parse(JSON.stringify(drawn)) as { readonly type: keyof typeof ARBITRARIES }
      const expected = CLIENT_FRAMES[frame.type].parse(frame)
      assert.deepEqual(readBoth(frame), [expected, expected])
    }),
  )
})

test('rule 8: invalid frames are rejected, in both forms @scaled', () => {
  fc.assert(
    fc.property(anyFrame, fc.noBias(fc.nat()), (drawn, seed) => {
      const spoilt = JSON.parse(JSON.stringify(mutateJson(drawn, new Random(seed)) ?? null)) as unknown
      const isFrame = Object.values(CLIENT_FRAMES).some(
        (schema) => schema.safeParse(beforeValidation(schema, spoilt)).success,
      )
      for (const read of readBoth(spoilt)) assert.equal(read !== undefined, isFrame, JSON.stringify(spoilt))
    }),
    { numRuns: scaled(1_000) },
  )
})

test('rule 8: an object with a fake length is rejected', () => {
  const length = { toString: 1 }
  const none = { length }
  const frames = [
    { type: 'unsubscribe', id: '1', sid: none },
    { type: 'subscribe', id: none, sid: 'a', topic: 't', credit: { records: 1, bytes: 1 } },
    { type: 'subscribe', id: '1', sid: 'a', topic: 't', partitions: none, credit: { records: 1, bytes: 1 } },
  ]
  for (const frame of frames) assert.deepEqual(readBoth(frame), [undefined, undefined], JSON.stringify(frame))
})

test('rule 8: a produce that its schema takes is read record by record, in both forms', () => {
  const textRecords = fc.array(fc.record({ ...place, text: id }), { minLength: 1, maxLength: 5 })
  const sizes = fc.array(fc.record({ ...place, size: fc.nat(9) }), { minLength: 1, maxLength: 5 })
  const envelope = { type: 'produce', topic: 't' }
  fc.assert(
    fc.property(id, producer, textRecords, sizes, (name, numbered, texts, binaries) => {
      const asText = { ...envelope, id: name, producer: numbered, records: texts }
      CLIENT_FRAMES.produce.parse(JSON.parse(JSON.stringify(asText)))
      const json = Buffer.from(JSON.stringify(asText))
      assert.equal(producedRecords(TEXT_CODEC, json, false).length, texts.length)
      const asBinary = { ...asText, records: binaries }
      BINARY_FRAMES.binaryProduce.parse(JSON.parse(JSON.stringify(asBinary)))
      const message = encodeBinary(
        asBinary,
        binaries.map(({ size }) => Buffer.alloc(size)),
      )
      assert.deepEqual(
        producedRecords(BINARY_CODEC, message, true).map(({ draft, partition }) => [
          draft.value.length,
          draft.key,
          partition,
        ]),
        binaries.map(({ size, key, partition }) => [size, key, partition]),
      )
    }),
  )
})
