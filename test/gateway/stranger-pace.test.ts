import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { UNKNOWN_CALLER } from '../../src/access/principal.ts'
import { StrangerPace } from '../../src/gateway/stranger-pace.ts'

test('a flood of strangers takes many iterations, and callers with grants do not wait for it', async () => {
  const pace = new StrangerPace(100)
  let doneCount = 0
  const respond = async () => {
    await pace.enter(UNKNOWN_CALLER)
    doneCount++
  }
  const flood = Array.from({ length: 100 }, respond)
  assert.equal(pace.enter({ ...UNKNOWN_CALLER, id: 'key:a' }), undefined)
  assert.equal(pace.enter({ ...UNKNOWN_CALLER, grants: ['read:news'] }), undefined)
  await nextIteration()
  assert.ok(doneCount < 20, String(doneCount))
  await Promise.all(flood)
})

test('the queue of strangers is bounded', () => {
  const pace = new StrangerPace(10)
  const waits = Array.from({ length: 100 }, () => pace.enter(UNKNOWN_CALLER))
  assert.equal(waits.filter((wait) => wait !== undefined).length, 10)
})
