import assert from 'node:assert/strict'
import { test } from 'node:test'

import { SynodError } from '../../../../src/base/errors.ts'
import { isJsonType } from '../../../../src/base/json.ts'
import {
  checkHeaders,
  checkKey,
  draftBytes,
  KEY_BYTES_MAX,
  RECORD_HEADERS_BYTES_MAX,
  RECORD_HEADERS_MAX,
} from '../../../../src/api/service/produce/record-limits.ts'
import { valueOfBody } from '../../../../src/api/http/records/record-draft.ts'

const makeError = (detail: string, hint: string) => new SynodError('invalid-field', detail, { hint })

test('JSON content types are recognised regardless of case and parameters', () => {
  for (const type of [
    'application/json',
    'Application/JSON; charset=utf-8',
    'application/ld+json',
    'text/x+json',
  ])
    assert.ok(isJsonType(type), type)
  for (const type of [
    undefined,
    '',
    'application/jsonp',
    'text/plain',
    'json',
    '+json',
    'application/x-ndjson',
  ])
    assert.ok(!isJsonType(type), type)
})

test('JSON may escape a lone surrogate, but not contain one', () => {
  assert.equal(valueOfBody(Buffer.from('"\\ud800"'), 'application/json').form, 'json')
  const raw = Buffer.from([0x22, 0xed, 0xa0, 0x80, 0x22])
  assert.throws(() => valueOfBody(raw, 'application/json'), { code: 'malformed-json' })
})

test('keys and headers are accepted up to their limits', () => {
  checkKey('é'.repeat(KEY_BYTES_MAX / 2), makeError)
  assert.throws(() => checkKey(`${'é'.repeat(KEY_BYTES_MAX / 2)}x`, makeError), { code: 'invalid-field' })
  assert.throws(() => checkKey('\udc00', makeError), { code: 'invalid-field' })
  const many = (count: number) =>
    Array.from({ length: count }, (_, index): [string, string] => [`h${index}`, ''])
  checkHeaders(many(RECORD_HEADERS_MAX), makeError)
  assert.throws(() => checkHeaders(many(RECORD_HEADERS_MAX + 1), makeError), { code: 'invalid-field' })
  checkHeaders([['a', 'x'.repeat(RECORD_HEADERS_BYTES_MAX - 1)]], makeError)
  assert.throws(() => checkHeaders([['a', 'x'.repeat(RECORD_HEADERS_BYTES_MAX)]], makeError), {
    code: 'invalid-field',
  })
  for (const name of ['', 'a b', 'a:b', 'é', 'x'.repeat(129)])
    assert.throws(() => checkHeaders([[name, '']], makeError), { code: 'invalid-field' }, name)
  checkHeaders([['a', 'tab\tand é €']], makeError)
  for (const value of ['\r', '\n', '\0', '\u007f']) checkHeaders([['A', value]], makeError)
  assert.throws(() => checkHeaders([['a', '\ud800']], makeError), { code: 'invalid-field' })
})

test('key, value and headers count in bytes', () => {
  const draft = {
    form: 'text',
    key: 'é',
    value: Buffer.from('abc'),
    contentType: 'x',
    timestampMs: undefined,
    headers: [['h', '€']],
  } as const
  assert.equal(draftBytes(draft), 2 + 3 + 1 + 3)
})
