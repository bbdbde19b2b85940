import assert from 'node:assert/strict'
import { test } from 'node:test'
import { crc32 } from 'node:zlib'
import { contentChecksum } from '../../../../src/services/log/records/duplicates.ts'
import { encodeBatch, peekBatch } from '../../../../src/services/log/records/record-batch.ts'
import { committedBatch } from '../../../../src/services/log/records/committed-batch.ts'
import { RecordMachine } from '../../../../src/services/log/records/record-machine.ts'
import type { Idempotency, RecordDraft } from '../../../../src/services/log/port/record.ts'
import { dataAt, key, producer, record } from '../../../replication/entries.ts'

const bodyOf = (fields: Partial<RecordDraft>, idempotency?: Idempotency) =>
  encodeBatch({
    records: [{ ...record('Value'), ...fields }],
    appendedAtMs: 1,
    idempotency,
    expectedOffset: undefined,
  })

test('keys and header values decode to strings exactly if they are valid UTF-8', () => {
  for (const field of [
    '',
    '\0é',
    '\ufffd',
    '\ufeff',
    Buffer.of(0xff),
    Buffer.of(0x61, 0xc3),
    Buffer.of(0xed, 0xa0, 0x80),
  ]) {
    const [stored] = committedBatch(
      bodyOf({ key: Buffer.from(field), headers: [['Id', Buffer.from(field)]] }),
      0,
    ).records
    assert.deepEqual([stored?.key, stored?.headers], [field, [['Id', field]]])
  }
})

test('a retry is a duplicate even if the case of its header names has changed', () => {
  for (const idempotency of [key('k'), producer('p', 0, 0)]) {
    const machine = new RecordMachine({ dedupWindowMs: 1_000, dedupWindowCount: 10 })
    const first = bodyOf({ key: 'Key', headers: [['a-z', 'Text']] }, idempotency)
    const retry = bodyOf({ key: 'Key', headers: [['A-Z', 'Text']] }, idempotency)
    assert.equal(machine.apply(dataAt(1, first)).kind, 'appended')
    assert.equal(machine.apply(dataAt(2, retry)).kind, 'duplicate')
    assert.deepEqual(committedBatch(retry, 0).records[0]?.headers, [['A-Z', 'Text']])
    const header = peekBatch(first)
    assert.equal(contentChecksum(first, header), crc32(first.subarray(header.contentStart)))
  }
})
