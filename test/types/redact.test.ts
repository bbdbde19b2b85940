import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateKey } from '../../src/access/keys.ts'
import { redact } from '../../src/types/redact.ts'

test('hides even a truncated key, but keeps its id', () => {
  const { id, text } = generateKey()
  assert.equal(redact(`'${text.slice(0, 50)}' is wrong`), `'synod_key_${id}_(hidden)' is wrong`)
})

test('hides a JWT, but no ordinary name', () => {
  assert.equal(redact('Bearer%20eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJhZGEifQ.c2ln/x'), 'Bearer%20(hidden)/x')
  for (const name of ['surveyJanuaryResults.by-country-and-region', 'synod_audit_lost_total', 'synod_key_…'])
    assert.equal(redact(name), name)
})

test('takes linear time', { timeout: 10_000 }, () => {
  const text = 'eyJ-'.repeat(500_000)
  assert.equal(redact(text), text)
})
