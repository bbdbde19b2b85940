import assert from 'node:assert/strict'
import { FairScheduler, noteAccepted } from '../../../src/base/pools/fair-scheduler.ts'
import { test } from '../../support/runner/tiers.ts'

const nextTurn = () => new Promise((resolve) => setImmediate(resolve))

test('admits work immediately while budget remains, even if it is large @long', async () => {
  const turns = new FairScheduler(100)
  assert.equal(turns.enter(60, 'a'), undefined)
  assert.equal(turns.enter(1_000, 'a'), undefined)
  assert.notEqual(turns.enter(1, 'a'), undefined)
  await nextTurn()
  await nextTurn()
  await nextTurn()
  assert.equal(turns.enter(1, 'a'), undefined, 'a turn begins with all of its room')
})

test('admits waiting work in order, one budget per iteration', async () => {
  const turns = new FairScheduler(100)
  void turns.enter(100, 'a')
  const entered: number[] = []
  for (const id of [0, 1, 2, 3, 4]) void turns.enter(50, 'a')?.then(() => entered.push(id))
  const perTurn: number[] = []
  while (entered.length < 5) {
    const before = entered.length
    await nextTurn()
    perTurn.push(entered.length - before)
  }
  assert.deepEqual(entered, [0, 1, 2, 3, 4])
  assert.ok(Math.max(...perTurn) <= 2, `${perTurn.join(', ')} entered a turn`)
})

test('new work queues behind waiting work', async () => {
  const turns = new FairScheduler(10)
  void turns.enter(10, 'a')
  const entered: string[] = []
  const large = turns.enter(10, 'a')?.then(() => entered.push('first'))
  const small = turns.enter(1, 'a')?.then(() => entered.push('second'))
  await Promise.all([large, small])
  assert.deepEqual(entered, ['first', 'second'])
})

test('in a crowd, callers take turns, and large work is followed by iterations without any', async () => {
  const turns = new FairScheduler(10)
  const entered: string[] = []
  const enter = async (caller: string) => turns.enter(50, caller)?.then(() => entered.push(caller))
  const all = Promise.all(`${'a'.repeat(20)}b`.split('').map(enter))
  for (let count = 0; count < 12; count++) await nextTurn()
  assert.deepEqual(entered, ['a', 'b'])
  await all
})

test('a crowd gives way while connections are accepted, but not for long', async (t) => {
  let nowMs = 0
  t.mock.method(performance, 'now', () => nowMs)
  const turns = new FairScheduler(1)
  let enteredCount = 0
  for (let count = 0; count < 20; count++) void turns.enter(1, 'a')?.then(() => enteredCount++)
  const accept = async (): Promise<number> => {
    noteAccepted()
    await nextTurn()
    return enteredCount
  }
  assert.deepEqual([await accept(), await accept(), await accept()], [0, 0, 0])
  nowMs += 100
  assert.deepEqual([await accept(), await accept()], [1, 1])
  await nextTurn()
  assert.equal(enteredCount, 2)
})
