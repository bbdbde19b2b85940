import assert from 'node:assert/strict'
import { test } from 'node:test'
import { QUIET_MS_MAX, SIGN_OF_LIFE_MS, SILENCE_MS_MAX } from '../../../src/transport/limits.ts'
import { SilenceWatch } from '../../../src/transport/lanes/silence-watch.ts'

test('a lane that nobody uses is asked for a sign of life now and then, and is lost when none comes', () => {
  const watch = new SilenceWatch()
  assert.equal(watch.look(QUIET_MS_MAX - 1, 0), undefined)
  assert.equal(watch.look(QUIET_MS_MAX, 0), 'ask')
  assert.equal(watch.look(QUIET_MS_MAX + SILENCE_MS_MAX - 1, 0), undefined)
  assert.equal(watch.look(QUIET_MS_MAX + SILENCE_MS_MAX, 0), 'lost')
})

test('a lane on which something was sent and nothing comes back is asked soon, once', () => {
  const watch = new SilenceWatch()
  watch.used()
  assert.equal(watch.look(2 * SIGN_OF_LIFE_MS - 1, 0), undefined)
  assert.equal(watch.look(2 * SIGN_OF_LIFE_MS, 0), 'ask')
  const answeredAtMs = 2 * SIGN_OF_LIFE_MS + 1
  assert.equal(watch.look(answeredAtMs + 2 * SIGN_OF_LIFE_MS, answeredAtMs), undefined)
  assert.equal(watch.look(answeredAtMs + QUIET_MS_MAX, answeredAtMs), 'ask')
})

test('a lane on which something keeps coming back is never asked', () => {
  const watch = new SilenceWatch()
  for (let nowMs = 0; nowMs < 60_000; nowMs += SIGN_OF_LIFE_MS) {
    watch.used()
    assert.equal(watch.look(nowMs + SIGN_OF_LIFE_MS, nowMs), undefined)
  }
})
