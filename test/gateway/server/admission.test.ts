import assert from 'node:assert/strict'
import { test } from 'node:test'

import { MEMORY_BYTES_MIN, memoryShares } from '../../../src/config/memory.ts'
import { Admission } from '../../../src/gateway/server/byte-budget.ts'

const OVERLOADED = { code: 'overloaded', retryAfterMs: 1_000 }

test('reaching the limit reduces it to a quarter for five seconds', () => {
  let nowMs = 0
  const admission = new Admission(100, () => nowMs)
  const leave = admission.enter(80)
  assert.throws(() => admission.check(21), OVERLOADED)
  leave()
  const leaveSmall = admission.enter(20)
  admission.check(5)
  assert.throws(() => admission.check(6), OVERLOADED)
  nowMs = 4_999
  assert.throws(() => admission.check(6), OVERLOADED)
  nowMs = 5_000
  admission.check(80)
  leaveSmall()
})

test('a produce that is larger than the bound is stored alone', () => {
  const admission = new Admission(100, () => 0)
  const leave = admission.enter(500)
  assert.throws(() => admission.check(1), OVERLOADED)
  leave()
  admission.enter(500)()
})

test('reports whether at most one write is in progress', () => {
  const admission = new Admission(100, () => 0)
  const leaves = [admission.enter(0), admission.enter(0)]
  assert.equal(admission.isIdle, false)
  leaves.pop()!()
  assert.equal(admission.isIdle, true)
})

test('a large batch fits among small ones with minimal memory, and its rejection does not affect them', () => {
  const { storingBytesMax } = memoryShares(MEMORY_BYTES_MIN)
  const admission = new Admission(storingBytesMax, () => 0)
  for (let small = 0; small < 32; small++) admission.enter(64 * 1024)
  const leave = admission.enter(4 * 1024 * 1024)
  assert.throws(() => admission.check(4 * 1024 * 1024), OVERLOADED)
  leave()
  admission.check(1024 * 1024)
})
