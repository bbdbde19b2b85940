import assert from 'node:assert/strict'
import fc from 'fast-check'

import { parseQuery } from '../../../../src/api/http/server/request.ts'
import { durationParameter, integerParameter } from '../../../../src/api/http/api/parameters.ts'
import { anyCharacter } from '../../../support/any-character.ts'
import { test } from '../../../support/runner/tiers.ts'

test('any value survives encoding @long', () => {
  fc.assert(
    fc.property(fc.string({ unit: anyCharacter }), (value) => {
      assert.equal(parseQuery(`key=${encodeURIComponent(value)}`, ['key']).get('key'), value)
      assert.equal(parseQuery(new URLSearchParams({ key: value }).toString(), ['key']).get('key'), value)
    }),
  )
})

test('unknown, repeated and badly encoded parameters are rejected', () => {
  assert.throws(() => parseQuery('Key=1', ['key']), {
    code: 'unknown-parameter',
    hint: "Did you mean 'key'?",
  })
  assert.throws(() => parseQuery('other=1', ['key', 'acks']), {
    code: 'unknown-parameter',
    hint: 'Valid names: key, acks.',
  })
  assert.throws(() => parseQuery('x=1', []), { code: 'unknown-parameter' })
  assert.throws(() => parseQuery('__proto__=1', ['key']), { code: 'unknown-parameter' })
  assert.throws(() => parseQuery('key=1&key=1', ['key']), { code: 'invalid-parameter' })
  assert.throws(() => parseQuery('key=%ff', ['key']), { code: 'invalid-parameter' })
  assert.deepEqual([...parseQuery('&key&', ['key'])], [['key', '']])
})

test('integers and durations are validated', () => {
  const integer = integerParameter('', { min: 1, max: 7 })
  assert.deepEqual([integer.parse('7'), integer.parse(undefined)], [7, undefined])
  for (const text of ['0', '8', '', '1.5', '1e0', '99999999999999999'])
    assert.ok(!integer.safeParse(text).success, text)
  const duration = durationParameter('', '', 20_000)
  assert.deepEqual(
    ['0', '20s', '500ms', undefined].map((text) => duration.parse(text)),
    [0, 20_000, 500, undefined],
  )
  for (const text of ['20', '20001ms', '1m', '-1']) assert.ok(!duration.safeParse(text).success, text)
})
