import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { generateKey } from '../../src/services/access/keys.ts'
import { TOKEN_TEXT } from '../../src/services/access/tokens.ts'
import { redact, redactJson } from '../../src/base/redact.ts'

test('hides even a truncated key, but keeps its id', () => {
  const { id, text } = generateKey()
  assert.equal(redact(`'${text.slice(0, 50)}' is wrong`), `'synod_key_${id}_(hidden)' is wrong`)
})

test('hides a JWT, but no ordinary name', () => {
  assert.equal(redact('Bearer%20eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhZGEifQ.c2ln/x'), 'Bearer%20(hidden)/x')
  for (const name of ['surveyJanuaryResults.by-country-and-region', 'synod_audit_lost_total', 'synod_key_…'])
    assert.equal(redact(name), name)
})

test('keeps JSON valid, and hides a JWT behind any escape', () => {
  const parts = ['\x1e', '\ud80e', '\\', '"', '\n', 'u001', 'e', 'yJ', '.eyJ', 'synod_token_', 'a'.repeat(16)]
  const texts = fc.array(fc.constantFrom(...parts)).map((chosen) => chosen.join(''))
  fc.assert(
    fc.property(texts, (text) => !redactJson(`${text}eyJa.eyJb.SIGNATURE`).includes('SIGNATURE')),
    { numRuns: 2_000, examples: [['\x1eyJ.eyJ'], ['\\u001']] },
  )
})

test('takes linear time', { timeout: 10_000 }, () => {
  const text = 'eyJ-'.repeat(500_000)
  assert.equal(redact(text), text)
  assert.equal(TOKEN_TEXT.test('synod_token_'.repeat(200_000)), false)
})
