import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Throttle } from '../../../src/base/time/throttle.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'

test('jobs run in order, each in its own iteration of the event loop', async () => {
  const throttle = new Throttle(new VirtualClock())
  const order: string[] = []
  const job = (name: string) => () => {
    order.push(name)
    setImmediate(() => order.push('other work'))
  }
  await Promise.all([throttle.run(job('a')), throttle.run(job('b'))])
  assert.deepEqual(order, ['a', 'other work', 'b'])
})

test('after a burst, jobs get a tenth of the time', async () => {
  const clock = new VirtualClock()
  const throttle = new Throttle(clock)
  const startMs = clock.nowMs()
  let doneCount = 0
  for (let job = 0; job < 100; job++) void throttle.run(() => clock.standStill(20)).then(() => doneCount++)
  await turns(20)
  assert.equal(doneCount, 6)
  while (clock.nowMs() < startMs + 10_000) {
    clock.advance(20)
    await turns(1)
  }
  assert.ok(doneCount >= 54 && doneCount <= 56, `${doneCount} jobs ran.`)
})

test('a job that fails or never ends holds up no other', async () => {
  const throttle = new Throttle(new VirtualClock())
  void throttle.run(() => new Promise(() => {}))
  const failing = throttle.run(() => assert.fail('broken'))
  await assert.rejects(failing, /broken/)
  assert.equal(await throttle.run(() => 'next'), 'next')
})
