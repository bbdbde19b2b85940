import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FairScheduler } from '../../../src/gateway/follow/fair-scheduler.ts'

const nextTurn = () => new Promise((resolve) => setImmediate(resolve))

test('admits work immediately while budget remains, even if it is large', async () => {
  const turns = new FairScheduler(100)
  assert.equal(turns.enter(60), undefined)
  assert.equal(turns.enter(1_000), undefined)
  assert.notEqual(turns.enter(1), undefined)
  await nextTurn()
  await nextTurn()
  await nextTurn()
  assert.equal(turns.enter(1), undefined, 'a turn begins with all of its room')
})

test('admits waiting work in order, one budget per iteration', async () => {
  const turns = new FairScheduler(100)
  void turns.enter(100)
  const entered: number[] = []
  for (const id of [0, 1, 2, 3, 4]) void turns.enter(50)?.then(() => entered.push(id))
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
  void turns.enter(10)
  const entered: string[] = []
  const large = turns.enter(10)?.then(() => entered.push('first'))
  const small = turns.enter(1)?.then(() => entered.push('second'))
  await Promise.all([large, small])
  assert.deepEqual(entered, ['first', 'second'])
})
