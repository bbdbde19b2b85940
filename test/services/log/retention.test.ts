import assert from 'node:assert/strict'
import { test } from 'node:test'
import { initialState, type Checkpoint } from '../../../src/consensus/paxos/state.ts'
import {
  bytesBelowLimit,
  nextRetentionStep,
  type RetainedExtent,
  type RetentionStep,
} from '../../../src/services/log/retention/retention.ts'
import { slot } from '../../../src/base/ids.ts'

const MEBIBYTE = 1024 * 1024
const KEEP = { retentionMs: null, retentionBytes: null, cleanup: 'delete', onFull: 'trim' } as const
const { logStart: EMPTY } = initialState({ number: 1, voters: [], learners: [], fromSlot: slot(0) })

/** A checkpoint `mebibytes` into the log, where the newest record is of that second. */
function at(mebibytes: number, offset = mebibytes): Checkpoint {
  const logBytes = mebibytes * MEBIBYTE
  return { ...EMPTY, slot: slot(mebibytes * 10 + 1), offset, lastAppendedAtMs: mebibytes * 1_000, logBytes }
}

function holding(
  mebibytes: number,
  checkpoints: readonly Checkpoint[],
  more: Partial<RetainedExtent> = {},
): RetainedExtent {
  const end = { offset: mebibytes, logBytes: mebibytes * MEBIBYTE }
  return { logStart: EMPTY, checkpoints, end, shownFrom: 0, tableBytes: 0, ...more }
}

/** The step that trims to the checkpoint `at(mebibytes)`; 0: it only marks. */
function trimmedTo(mebibytes: number): RetentionStep {
  return { kind: 'trim', trim: { upTo: mebibytes * 10, beforeOffset: mebibytes } }
}

const caughtUp = (): number => Number.MAX_SAFE_INTEGER

test('nothing is trimmed or marked without a bound', () => {
  const step = nextRetentionStep(KEEP, holding(900, [at(1)]), 1e9, caughtUp)
  assert.deepEqual(step, { kind: 'rest', againAtMs: Infinity })
})

test('a third of the size makes the next mark due, and a mebibyte at least', () => {
  const rules = { ...KEEP, retentionBytes: 9 * MEBIBYTE }
  assert.equal(nextRetentionStep(rules, holding(2, []), 0, caughtUp).kind, 'rest')
  assert.deepEqual(nextRetentionStep(rules, holding(3, []), 0, caughtUp), trimmedTo(0))
  assert.equal(nextRetentionStep(rules, holding(5, [at(3)]), 0, caughtUp).kind, 'rest')
  const small = { ...KEEP, retentionBytes: MEBIBYTE }
  assert.equal(nextRetentionStep(small, holding(0.9, []), 0, caughtUp).kind, 'rest')
})

test('a large table makes marks rarer', () => {
  const rules = { ...KEEP, retentionBytes: 9 * MEBIBYTE }
  assert.equal(nextRetentionStep(rules, holding(3, [], { tableBytes: MEBIBYTE }), 0, caughtUp).kind, 'rest')
  assert.equal(nextRetentionStep(rules, holding(4, [], { tableBytes: MEBIBYTE }), 0, caughtUp).kind, 'trim')
})

test('the log is trimmed to the newest checkpoint that keeps retentionBytes', () => {
  const rules = { ...KEEP, retentionBytes: 9 * MEBIBYTE }
  const extent = holding(12, [at(3), at(6), at(9)])
  assert.deepEqual(nextRetentionStep(rules, extent, 0, caughtUp), trimmedTo(3))
})

test('expired records are trimmed, and the next expiry is scheduled', () => {
  const rules = { ...KEEP, retentionMs: 9_000 }
  const extent = holding(6, [at(3), at(6)])
  assert.deepEqual(nextRetentionStep(rules, extent, 11_999, caughtUp), { kind: 'rest', againAtMs: 12_000 })
  assert.deepEqual(nextRetentionStep(rules, extent, 12_000, caughtUp), trimmedTo(3))
  assert.deepEqual(nextRetentionStep(rules, holding(7, [at(6)]), 8_999, caughtUp), {
    kind: 'rest',
    againAtMs: 9_000,
  })
  assert.deepEqual(nextRetentionStep(rules, holding(7, [at(6)]), 9_000, caughtUp), trimmedTo(0))
})

test('a log that holds no record has nothing to wait for', () => {
  const extent = holding(6, [], { logStart: at(6) })
  const step = nextRetentionStep({ ...KEEP, retentionMs: 9_000 }, extent, 1e9, caughtUp)
  assert.deepEqual(step, { kind: 'rest', againAtMs: Infinity })
})

test('entries are kept until all in-sync voters have them', () => {
  const rules = { ...KEEP, retentionBytes: 9 * MEBIBYTE }
  const extent = holding(12, [at(3), at(11)])
  assert.deepEqual(
    nextRetentionStep(rules, extent, 5, () => 29),
    { kind: 'rest', againAtMs: 1_005 },
  )
  assert.deepEqual(
    nextRetentionStep(rules, extent, 5, () => 30),
    trimmedTo(3),
  )
})

test('a manual trim frees the log up to the newest checkpoint below it', () => {
  const extent = holding(12, [at(3), at(6), at(9)], { shownFrom: 8 })
  assert.deepEqual(nextRetentionStep(KEEP, extent, 0, caughtUp), trimmedTo(6))
})

test('a topic that is never cleaned up, or that refuses instead, is not trimmed by size', () => {
  const extent = holding(12, [at(3), at(6), at(9)])
  for (const change of [{ cleanup: 'none' }, { onFull: 'reject' }] as const) {
    const rules = { ...KEEP, retentionBytes: 9 * MEBIBYTE, ...change }
    assert.equal(nextRetentionStep(rules, extent, 0, caughtUp).kind, 'rest')
  }
})

test('a topic that refuses is marked as it fills, so that trimming a part of it makes room', () => {
  const rules = { ...KEEP, retentionBytes: 9 * MEBIBYTE, onFull: 'reject' } as const
  assert.deepEqual(nextRetentionStep(rules, holding(3, []), 0, caughtUp), trimmedTo(0))
  const step = nextRetentionStep(rules, holding(9, [at(3), at(6)], { shownFrom: 5 }), 0, caughtUp)
  assert.deepEqual(step, trimmedTo(3))
})

test('no checkpoint is due without new records or enough new bytes', () => {
  const rules = { ...KEEP, retentionBytes: MEBIBYTE, onFull: 'reject' } as const
  const retried = holding(0.9, [], { end: { offset: 0, logBytes: 0.9 * MEBIBYTE } })
  assert.equal(nextRetentionStep(rules, retried, 0, caughtUp).kind, 'rest')
  assert.equal(nextRetentionStep(rules, holding(0.9, []), 0, caughtUp).kind, 'trim')
})

test('no checkpoint is due while the maximum number exists', () => {
  const rules = { ...KEEP, retentionMs: 9_000 }
  const step = nextRetentionStep(rules, holding(20, [at(3), at(6), at(9)]), 11_999, caughtUp)
  assert.deepEqual(step, { kind: 'rest', againAtMs: 12_000 })
})

test('a partition is full at retentionBytes if onFull is reject', () => {
  const rules = { ...KEEP, retentionBytes: 9 * MEBIBYTE, onFull: 'reject' } as const
  assert.equal(bytesBelowLimit(rules, holding(8, [])) <= 0, false)
  assert.equal(bytesBelowLimit(rules, holding(9, [])) <= 0, true)
  assert.equal(bytesBelowLimit(rules, holding(9, [], { logStart: at(1) })) <= 0, false)
  assert.equal(bytesBelowLimit({ ...rules, onFull: 'trim' }, holding(9, [])) <= 0, false)
  assert.equal(bytesBelowLimit({ ...rules, retentionBytes: null }, holding(9, [])) <= 0, false)
})
