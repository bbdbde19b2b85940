import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SilenceWatch } from '../../../../src/replication/transport/lanes/outgoing-lane.ts'
import { QUIET_MS_MAX, KEEPALIVE_MS, SILENCE_MS_MAX } from '../../../../src/replication/transport/limits.ts'

test('an idle lane is probed periodically, and is lost without a response', () => {
  const watch = new SilenceWatch()
  assert.equal(watch.check(QUIET_MS_MAX - 1, 0), undefined)
  assert.equal(watch.check(QUIET_MS_MAX, 0), 'probe')
  assert.equal(watch.check(QUIET_MS_MAX + SILENCE_MS_MAX - 1, 0), undefined)
  assert.equal(watch.check(QUIET_MS_MAX + SILENCE_MS_MAX, 0), 'lost')
})

test('a lane that is silent after sending is probed early, once', () => {
  const watch = new SilenceWatch()
  watch.used()
  assert.equal(watch.check(2 * KEEPALIVE_MS - 1, 0), undefined)
  assert.equal(watch.check(2 * KEEPALIVE_MS, 0), 'probe')
  const answeredAtMs = 2 * KEEPALIVE_MS + 1
  assert.equal(watch.check(answeredAtMs + 2 * KEEPALIVE_MS, answeredAtMs), undefined)
  assert.equal(watch.check(answeredAtMs + QUIET_MS_MAX, answeredAtMs), 'probe')
})

test('a lane that keeps receiving data is never probed', () => {
  const watch = new SilenceWatch()
  for (let nowMs = 0; nowMs < 60_000; nowMs += KEEPALIVE_MS) {
    watch.used()
    assert.equal(watch.check(nowMs + KEEPALIVE_MS, nowMs), undefined)
  }
})
