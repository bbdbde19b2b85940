import assert from 'node:assert/strict'
import { test } from 'node:test'
import { getEventListeners } from 'node:events'
import { Waiters } from '../../../src/base/time/waiters.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'

test('wakeThrough wakes the keys up to its argument, and no others', async () => {
  const waiters = new Waiters<number>()
  const woken: number[] = []
  for (const key of [3, 5, 3]) void waiters.wait(key).then(() => woken.push(key))
  for (const [last, expected] of [
    [2, ''],
    [3, '3,3'],
    [9, '3,3,5'],
  ] as const) {
    waiters.wakeThrough(last)
    await turns(1)
    assert.equal(woken.join(), expected)
  }
  assert.equal(waiters.count, 0)
})

for (const end of ['wake', 'timeout', 'abort'] as const) {
  test(`next resolves on ${end} and leaves no waiter, timer or listener behind`, async () => {
    const [clock, waiters, abort] = [new VirtualClock(), new Waiters<number>(), new AbortController()]
    const waiting = waiters.next(1, 100, clock, abort.signal)
    if (end === 'wake') waiters.wake(1)
    else if (end === 'timeout') clock.advance(100)
    else abort.abort()
    await waiting
    assert.deepEqual([waiters.count, clock.timerCount, getEventListeners(abort.signal, 'abort')], [0, 0, []])
  })
}

test('a caller above the limit is rejected, and a timeout frees only its own waiter', async () => {
  const clock = new VirtualClock()
  const waiters = new Waiters<number, string>({ total: { max: 2, error: () => new Error('full') } })
  const late = waiters.wait(1, { clock, ms: 100, error: () => new Error('late') })
  const patient = waiters.wait(1)
  await assert.rejects(waiters.wait(2), /full/)
  clock.advance(100)
  await assert.rejects(late, /late/)
  const both = Promise.all([patient, waiters.wait(1)])
  waiters.wake(1, 'done')
  assert.deepEqual(await both, ['done', 'done'])
})
