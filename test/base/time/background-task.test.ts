import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SynodError } from '../../../src/base/errors.ts'
import { Conditions } from '../../../src/base/observability/conditions.ts'
import { TaskRunner } from '../../../src/base/time/background-task.ts'
import { sleep } from '../../../src/base/time/clock.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'

function openTask(work: (clock: VirtualClock) => Promise<unknown> | undefined) {
  const clock = new VirtualClock()
  const [startsMs, logged] = [[] as number[], [] as unknown[]]
  const quiet = () => {}
  const conditions = new Conditions({ info: quiet, warn: quiet, error: quiet }, () => clock.nowMs())
  const tasks = new TaskRunner(clock, conditions, { error: ({ error }) => void logged.push(error) })
  const originMs = clock.nowMs()
  const task = tasks.add({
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
  return { task, startsMs, logged, pass, shown }
}

test('wakes during a run lead to one more run, after it', async () => {
  const { task, startsMs, pass } = openTask((clock) => sleep(clock, 1_000))
  task.wake()
  task.wake()
  task.wake()
  await pass(5)
  assert.deepEqual(startsMs, [0, 1_000])
})

test('the earliest of several delays counts, and a stopped task does not run', async () => {
  const { task, startsMs, pass } = openTask(() => undefined)
  task.wake(3_000)
  task.wake(1_000)
  task.wake(2_000)
  await pass(5)
  task.wake(1_000)
  task.stop()
  task.wake()
  await pass(5)
  assert.deepEqual(startsMs, [1_000])
})

test('a task that waits backs off, and has a condition from 10 s on until it succeeds', async () => {
  let isFull = true
  const full = new SynodError('disk-full', 'The disk is full.', { hint: 'Add space.' })
  const { task, startsMs, logged, pass, shown } = openTask(() =>
    isFull ? Promise.reject(full) : Promise.resolve(),
  )
  task.wake()
  await pass(8)
  task.wake()
  assert.deepEqual(shown(), [])
  await pass(8)
  assert.deepEqual(shown(), [
    'background-work-waiting: The sweeping is waiting. The disk is full. Add space.',
  ])
  isFull = false
  await pass(60)
  assert.deepEqual([startsMs, shown(), logged], [[0, 1_000, 3_000, 7_000, 15_000, 23_000], [], []])
})

test('a bug is logged once a minute, and its condition ends with the task', async () => {
  const bug = new TypeError('secret is undefined')
  const { task, logged, pass, shown } = openTask(() => {
    throw bug
  })
  task.wake()
  await pass(40)
  assert.deepEqual(logged, [bug])
  assert.deepEqual(shown(), [
    'background-work-failing: The sweeping fails with an internal error, which the broker has logged.',
  ])
  task.stop()
  assert.deepEqual(shown(), [])
})
