import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SYSTEM_CLOCK } from '../../../src/base/time/clock.ts'

const DAY_MS = 24 * 60 * 60 * 1_000

test('a delay of months does not overflow and fire immediately', async (t) => {
  let hasRun = false
  const { cancel } = SYSTEM_CLOCK.later(() => (hasRun = true), 90 * DAY_MS)
  t.after(cancel)
  // Node gives a timer that is too long one millisecond.
  await new Promise<void>((resolve) => void SYSTEM_CLOCK.later(resolve, 20))
  assert.equal(hasRun, false)
})

test('a long wait is made of shorter ones, and ends in time', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  let runCount = 0
  SYSTEM_CLOCK.later(() => runCount++, 90 * DAY_MS)
  const { cancel } = SYSTEM_CLOCK.later(() => assert.fail('It was cancelled.'), 90 * DAY_MS)
  for (let day = 1; day < 90; day++) t.mock.timers.tick(DAY_MS)
  cancel()
  assert.equal(runCount, 0)
  // The mocked clock is late by up to a day whenever one wait follows another.
  for (let day = 0; day < 5; day++) t.mock.timers.tick(DAY_MS)
  assert.equal(runCount, 1)
  t.mock.timers.tick(90 * DAY_MS)
  assert.equal(runCount, 1)
})
