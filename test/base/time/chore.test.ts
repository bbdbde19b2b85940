import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SynodError } from '../../../src/base/errors.ts'
import { Conditions } from '../../../src/base/observability/conditions.ts'
import { Chores } from '../../../src/base/time/chore.ts'
import { sleep } from '../../../src/base/time/clock.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'

function openChore(work: (clock: VirtualClock) => Promise<unknown> | undefined) {
  const clock = new VirtualClock()
  const [startsMs, logged] = [[] as number[], [] as unknown[]]
  const quiet = () => {}
  const conditions = new Conditions({ info: quiet, warn: quiet, error: quiet }, () => clock.nowMs())
  const chores = new Chores(clock, conditions, { error: ({ error }) => void logged.push(error) })
  const originMs = clock.nowMs()
  const chore = chores.add({
    subject: () => 'The sweeping',
    run() {
      startsMs.push(clock.nowMs() - originMs)
      return work(clock)
    },
  })
  const pass = async (seconds: number) => {
    for (let step = 0; step < 2 * seconds; step++) {
      await turns(1)
      clock.advance(0)
      clock.advance(500)
    }
    await turns(1)
  }
  const shown = () => conditions.current().map(({ name, message }) => `${name}: ${message}`)
  return { chore, startsMs, logged, pass, shown }
}

test('wakes during a run lead to one more run, after it', async () => {
  const { chore, startsMs, pass } = openChore((clock) => sleep(clock, 1_000))
  chore.wake()
  chore.wake()
  chore.wake()
  await pass(5)
  assert.deepEqual(startsMs, [0, 1_000])
})

test('the earliest of several delays counts, and a stopped chore does not run', async () => {
  const { chore, startsMs, pass } = openChore(() => undefined)
  chore.wake(3_000)
  chore.wake(1_000)
  chore.wake(2_000)
  await pass(5)
  chore.wake(1_000)
  chore.stop()
  chore.wake()
  await pass(5)
  assert.deepEqual(startsMs, [1_000])
})

test('a chore that waits backs off, and has a condition from 10 s on until it succeeds', async () => {
  let isFull = true
  const full = new SynodError('disk-full', 'The disk is full.', { hint: 'Add space.' })
  const { chore, startsMs, logged, pass, shown } = openChore(() =>
    isFull ? Promise.reject(full) : Promise.resolve(),
  )
  chore.wake()
  await pass(8)
  chore.wake()
  assert.deepEqual(shown(), [])
  await pass(8)
  assert.deepEqual(shown(), [
    'background-work-waiting: The sweeping is waiting. The disk is full. Add space.',
  ])
  isFull = false
  await pass(60)
  assert.deepEqual([startsMs, shown(), logged], [[0, 1_000, 3_000, 7_000, 15_000, 23_000], [], []])
})

test('a bug is logged once a minute, and its condition ends with the chore', async () => {
  const bug = new TypeError('secret is undefined')
  const { chore, logged, pass, shown } = openChore(() => {
    throw bug
  })
  chore.wake()
  await pass(40)
  assert.deepEqual(logged, [bug])
  assert.deepEqual(shown(), [
    'background-work-failing: The sweeping fails with an internal error, which the broker has logged.',
  ])
  chore.stop()
  assert.deepEqual(shown(), [])
})
