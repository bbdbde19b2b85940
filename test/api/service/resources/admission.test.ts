import assert from 'node:assert/strict'
import { test } from 'node:test'

import { MEMORY_BYTES_MIN, memoryShares } from '../../../../src/broker/config/memory.ts'
import { Admission } from '../../../../src/api/service/resources/admission.ts'

const A = { group: 'a', caller: 'a' }
const OVERLOADED = { code: 'overloaded', retryAfterMs: 1_000 }

test('reaching the limit reduces it to a quarter for five seconds', () => {
  let nowMs = 0
  const admission = new Admission(100, () => nowMs)
  const leave = admission.enter(A, 80)
  assert.throws(() => admission.check(A, 21), OVERLOADED)
  leave()
  const leaveSmall = admission.enter(A, 20)
  admission.check(A, 5)
  assert.throws(() => admission.check(A, 6), OVERLOADED)
  nowMs = 4_999
  assert.throws(() => admission.check(A, 6), OVERLOADED)
  nowMs = 5_000
  admission.check(A, 80)
  leaveSmall()
})

test('a produce that is larger than the bound is stored alone', () => {
  const admission = new Admission(100, () => 0)
  const leave = admission.enter(A, 500)
  assert.throws(() => admission.check(A, 1), OVERLOADED)
  leave()
  admission.enter(A, 500)()
})

test('reports whether at most one write is in progress', () => {
  const admission = new Admission(100, () => 0)
  const leaves = [admission.enter(A, 0), admission.enter(A, 0)]
  assert.equal(admission.isIdle, false)
  leaves.pop()!()
  assert.equal(admission.isIdle, true)
})

test('a large batch fits among small ones with minimal memory, and its rejection does not affect them', () => {
  const { storingBytesMax } = memoryShares(MEMORY_BYTES_MIN)
  const admission = new Admission(storingBytesMax, () => 0)
  for (let small = 0; small < 32; small++) admission.enter(A, 64 * 1024)
  const leave = admission.enter(A, 4 * 1024 * 1024)
  assert.throws(() => admission.check(A, 4 * 1024 * 1024), OVERLOADED)
  leave()
  admission.check(A, 1024 * 1024)
})

/** Fills the queue until the caller is rejected, and returns how many bytes it got. */
function flood(admission: Admission, caller: string, leaves: (() => void)[] = []): number {
  for (let bytes = 0; ; bytes++) {
    try {
      leaves.push(admission.enter({ group: 'anonymous', caller }, 1))
    } catch {
      return bytes
    }
  }
}

test('a single caller gets the whole limit, and each flood leaves room for the next caller', () => {
  const admission = new Admission(900, () => 0)
  const shares = ['a', 'b', 'c', 'd'].map((caller) => flood(admission, caller))
  assert.deepEqual(shares, [900, 300, 100, 33])
})

test('any number of callers of one group stay below 1.5 times the limit, and leave room for another group', () => {
  const admission = new Admission(900, () => 0)
  let total = 0
  for (let caller = 0; caller < 2_000; caller++) total += flood(admission, String(caller))
  assert.ok(total <= 1_350, String(total))
  admission.check(A, 89)
})

test('only the caller that floods gets the reduced limit', () => {
  const admission = new Admission(900, () => 0)
  const leaves: (() => void)[] = []
  flood(admission, 'greedy', leaves)
  for (const leave of leaves) leave()
  assert.equal(flood(admission, 'greedy'), 225)
  assert.equal(flood(admission, 'modest'), 750)
})
