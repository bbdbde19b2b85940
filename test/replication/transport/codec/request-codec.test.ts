import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ERROR_CODES } from '../../../../src/base/error-codes.ts'
import { ByteReader, MalformedBytesError } from '../../../../src/base/codec/bytes.ts'
import { fromBytes, toBytes, type Layout } from '../../../../src/base/codec/layout.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import {
  CANCEL,
  FAILURE,
  REQUEST,
  RESPONSE,
} from '../../../../src/replication/transport/codec/request-codec.ts'
import fc from 'fast-check'

function roundTrip<Value>(layout: Layout<Value>, value: Value): Value {
  return fromBytes(layout, toBytes(layout, value))
}

const body = fc.uint8Array({ maxLength: 10_000 })

test('a request and its response round-trip', () => {
  const header = fc.record({
    id: fc.maxSafeNat(),
    deadlineMs: fc.integer({ min: 0, max: 0xffffffff }),
    kind: fc.string({ maxLength: 60 }),
  })
  fc.assert(
    fc.property(header, body, (facts, bytes) => {
      const request = roundTrip(REQUEST, { ...facts, body: bytes })
      assert.deepEqual(
        { ...request, body: Buffer.from(request.body) },
        { ...facts, body: Buffer.from(bytes) },
      )
      const answer = roundTrip(RESPONSE, { id: facts.id, body: bytes })
      assert.equal(answer.id, facts.id)
      assert.ok(Buffer.from(answer.body).equals(bytes))
      assert.equal(roundTrip(CANCEL, facts).id, facts.id)
    }),
  )
})

test('an error keeps its code, detail, hint, facts and retry delay', () => {
  const errors = fc.record({
    code: fc.constantFrom(...ERROR_CODES),
    detail: fc.string(),
    hint: fc.option(fc.string(), { nil: undefined }),
    retryAfterMs: fc.option(fc.nat(), { nil: undefined }),
    facts: fc.dictionary(
      fc.string().filter((key) => !['__proto__', 'constructor', 'prototype'].includes(key)),
      fc.oneof(fc.string(), fc.integer(), fc.boolean(), fc.constant(null)),
      { noNullPrototype: true },
    ),
  })
  fc.assert(
    fc.property(errors, ({ code, detail, ...more }) => {
      const { id, error } = roundTrip(FAILURE, { id: 3, error: new SynodError(code, detail, more) })
      assert.equal(id, 3)
      assert.ok(error instanceof SynodError)
      const { hint, facts, retryAfterMs } = error
      assert.deepEqual(
        { code: error.code, detail: error.message, hint, facts, retryAfterMs },
        { code, detail, ...more },
      )
    }),
  )
})

test('an oversized error loses its facts but keeps its code and detail', () => {
  const large = new SynodError('offset-mismatch', 'Too low.', { facts: { text: 'x'.repeat(100_000) } })
  const { error } = roundTrip(FAILURE, { id: 1, error: large })
  assert.deepEqual([error.code, error.message, error.facts], ['offset-mismatch', 'Too low.', {}])
})

test('an error code of a later version reads as internal', () => {
  const body = Buffer.from('{"code":"of-tomorrow","detail":"New.","facts":{"__proto__":{"x":1}}}')
  const { error } = fromBytes(FAILURE, toBytes(RESPONSE, { id: 1, body }))
  assert.equal(error.code, 'internal')
  assert.equal(Object.hasOwn(error.facts, '__proto__'), false)
})

test('random bytes are rejected with a typed error or decode to something', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      for (const { read } of [REQUEST, RESPONSE, CANCEL, FAILURE]) {
        try {
          read(new ByteReader(Buffer.from(bytes)))
        } catch (error) {
          assert.ok(error instanceof MalformedBytesError, String(error))
        }
      }
    }),
  )
})
