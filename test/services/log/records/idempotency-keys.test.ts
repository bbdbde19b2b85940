import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StoredState } from '../../../../src/replication/replica/row-machine.ts'
import { InvariantError } from '../../../../src/base/invariant.ts'
import {
  AGED_KEYS_PER_APPLY_MAX,
  decideKey,
  fingerprintText,
  KeyTable,
  type KeyState,
} from '../../../../src/services/log/records/idempotency-keys.ts'
import { Random } from '../../../support/random.ts'

const fingerprint = new Uint8Array(32).fill(200)

function state(slot: number, appendedAtMs: number): KeyState {
  return {
    fingerprint: fingerprintText(fingerprint),
    checksum: 7,
    recordCount: 2,
    baseOffset: slot,
    appendedAtMs,
    slot,
  }
}

test('an unknown key is appended, the same request again is a duplicate', () => {
  const claim = { fingerprint, recordCount: 2, checksum: 7 }
  assert.deepEqual(decideKey(undefined, claim), { kind: 'append' })
  const duplicate = { kind: 'duplicate', baseOffset: 5, recordCount: 2, appendedAtMs: 9 }
  assert.deepEqual(decideKey(state(5, 9), claim), duplicate)
})

test('a key with another fingerprint was used for another request', () => {
  const other = { fingerprint: new Uint8Array(32).fill(201), recordCount: 2, checksum: 7 }
  assert.deepEqual(decideKey(state(5, 9), other), { kind: 'key-reused' })
})

test('the same request with other records for this partition is not taken for a duplicate', () => {
  assert.deepEqual(decideKey(state(5, 9), { fingerprint, recordCount: 2, checksum: 8 }), { kind: 'append' })
  assert.deepEqual(decideKey(state(5, 9), { fingerprint, recordCount: 1, checksum: 7 }), { kind: 'append' })
})

test('a key beyond the window is unknown even while it is still held', () => {
  const table = new KeyTable(new StoredState(), { dedupWindowMs: 100, dedupWindowCount: 10 })
  table.set('k', state(1, 1_000))
  assert.ok(table.find('k', 1_100))
  assert.equal(table.find('k', 1_101), undefined)
  assert.equal(table.size, 1)
})

test('one apply forgets a bounded number of aged keys, oldest first', () => {
  const table = new KeyTable(new StoredState(), { dedupWindowMs: 100, dedupWindowCount: 1_000 })
  const keyCount = AGED_KEYS_PER_APPLY_MAX + 10
  for (let index = 0; index < keyCount; index++) table.set(`k${index}`, state(index + 1, 1_000))
  table.set('young', state(900, 5_000))
  table.takeRows()
  table.forgetAged(5_000)
  assert.equal(table.size, 11)
  assert.equal(table.takeRows().filter((row) => row.value === undefined).length, AGED_KEYS_PER_APPLY_MAX)
  table.forgetAged(5_000)
  assert.equal(table.size, 1)
  assert.ok(table.find('young', 5_000))
})

test('the window holds its count of keys and then forgets the oldest', () => {
  const table = new KeyTable(new StoredState(), { dedupWindowMs: 100, dedupWindowCount: 3 })
  for (const [index, key] of ['a', 'b', 'c', 'd'].entries()) table.set(key, state(index + 1, 1_000))
  assert.equal(table.size, 3)
  assert.equal(table.find('a', 1_000), undefined)
  assert.ok(table.find('d', 1_000))
  assert.throws(
    () => new KeyTable(new StoredState(), { dedupWindowMs: 100, dedupWindowCount: 0 }),
    InvariantError,
  )
})

test('rows restore the same keys in the order of the log', () => {
  const table = new KeyTable(new StoredState(), { dedupWindowMs: 100, dedupWindowCount: 3 })
  for (const [index, key] of ['z', '__proto__', 'ü', 'a'].entries())
    table.set(key, state(index + 1, 1_000 + index))
  const rows = table.takeRows().filter((row) => row.value !== undefined)
  const restored = new KeyTable(new StoredState(), { dedupWindowMs: 100, dedupWindowCount: 3 })
  restored.restore([...rows].sort((a, b) => Buffer.compare(a.key, b.key)))
  for (const key of ['__proto__', 'ü', 'a'])
    assert.deepEqual(restored.find(key, 1_000), table.find(key, 1_000))
  restored.set('next', state(9, 1_009))
  assert.equal(restored.find('__proto__', 1_009), undefined)
  assert.ok(restored.find('ü', 1_009))
})

test('keys leave in the order of their last write, whatever is rewritten, deleted or restored meanwhile', () => {
  const [random, window] = [new Random(1), { dedupWindowMs: 30, dedupWindowCount: 12 }]
  const table = new KeyTable(new StoredState(), window)
  let expected: { key: string; slot: number }[] = []
  for (let slot = 1; slot <= 5_000; slot++) {
    const [key, step] = [`k${random.integer(40)}`, random.integer(20)]
    if (step === 0) table.restore([...table.allRows()])
    else if (step <= 6) {
      table.forgetAged(slot)
      expected = expected.filter((each) => slot - each.slot <= window.dedupWindowMs)
    } else {
      expected = expected.filter((each) => each.key !== key)
      if (step <= 10) table.delete(key)
      else {
        table.set(key, state(slot, slot))
        expected = [...expected, { key, slot }].slice(-window.dedupWindowCount)
      }
    }
    assert.deepEqual(
      Array.from(table.values(), (each) => each.slot),
      expected.map((each) => each.slot),
    )
  }
})
