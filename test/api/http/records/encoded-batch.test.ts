import assert from 'node:assert/strict'
import { cachedEncoding, ndjsonOf } from '../../../../src/api/http/records/encoded-batch.ts'
import { KEPT_BYTES_MAX } from '../../../../src/api/service/read/encoding-budget.ts'
import { recordJson } from '../../../../src/api/http/records/record-json.ts'
import type { CommittedBatch } from '../../../../src/services/log/port/record.ts'
import { countedBatch, storedRecord } from '../support/batches.ts'
import { test } from '../../../support/runner/tiers.ts'

function ndjsonFrom(batch: CommittedBatch, fromOffset: number, nextOffset = Infinity): Buffer {
  return ndjsonOf('t', { partition: 0, batches: [batch], fromOffset, nextOffset, byteLength: 0 }, batch)
}

test('encodes a batch once for any number of readers, who share its bytes', () => {
  const batch = countedBatch([storedRecord(5), storedRecord(6)])
  const first = ndjsonFrom(batch, 5)
  for (let reader = 0; reader < 100; reader++) assert.equal(ndjsonFrom(batch, 5), first)
  assert.equal(batch.looks(), 1)
  assert.equal(
    first.toString(),
    `${recordJson('t', 0, storedRecord(5))}\n${recordJson('t', 0, storedRecord(6))}\n`,
  )
})

test('begins in the middle of a batch without encoding it again', () => {
  const records = [storedRecord(5, { value: 'ä€😀' }), storedRecord(6), storedRecord(7)]
  const batch = countedBatch(records)
  assert.equal(
    ndjsonFrom(batch, 6).toString(),
    records
      .slice(1)
      .map((record) => `${recordJson('t', 0, record)}\n`)
      .join(''),
  )
  assert.equal(ndjsonFrom(batch, 3).toString().split('\n').length, 4)
  assert.equal(ndjsonFrom(batch, 7).toString(), `${recordJson('t', 0, storedRecord(7))}\n`)
  assert.equal(batch.looks(), 1)
})

test('cuts a batch at both ends of a chunk', () => {
  const batch = countedBatch([storedRecord(5), storedRecord(6), storedRecord(7)])
  assert.equal(ndjsonFrom(batch, 6, 7).toString(), `${recordJson('t', 0, storedRecord(6))}\n`)
  assert.equal(ndjsonFrom(batch, 8).length, 0)
})

test('does not mix up chunks that share only their first batch and their offsets', () => {
  const [first, last] = [countedBatch([storedRecord(0)]), countedBatch([storedRecord(2)])]
  const middle = countedBatch([storedRecord(1)])
  for (const batches of [
    [first, middle, last],
    [first, last],
    [first, middle],
  ]) {
    const chunk = { partition: 0, batches, fromOffset: 0, nextOffset: 3, byteLength: 0 }
    const own = [Buffer.alloc(1)]
    assert.equal(
      cachedEncoding(chunk, 'arrays', '', () => own),
      own,
    )
    assert.equal(
      cachedEncoding({ ...chunk }, 'arrays', '', () => []),
      own,
    )
  }
})

test('evicts the oldest encodings over budget, and encodes them again on demand @long', () => {
  const value = 'x'.repeat(1024 * 1024)
  const count = KEPT_BYTES_MAX / value.length + 1
  const batches = Array.from({ length: count }, (_, offset) =>
    countedBatch([storedRecord(offset, { value })]),
  )
  for (const [offset, batch] of batches.entries()) ndjsonFrom(batch, offset)
  const [first, last] = [batches[0]!, batches.at(-1)!]
  assert.equal(ndjsonFrom(last, count - 1).length > value.length, true)
  assert.equal(last.looks(), 1)
  ndjsonFrom(first, 0)
  assert.equal(first.looks(), 2)
})
