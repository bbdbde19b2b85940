import assert from 'node:assert/strict'
import { test } from 'node:test'

import { DEFAULT_TUNING } from '../../../src/consensus/paxos/options.ts'
import { OwnLag } from '../../../src/services/log/replica/own-lag.ts'
import { slot } from '../../../src/base/ids.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'

/** A replica whose commit index and lag the test controls. */
function replica() {
  const clock = new VirtualClock()
  const state = {
    commit: slot(10),
    knownCommit: 10,
    backlogEnd: 10 as number | undefined,
    isVoter: true,
  }
  const lag = new OwnLag(state, clock, { ...DEFAULT_TUNING, maxLagMs: 1_000, maxLagSlots: 100 })
  return { clock, state, lag }
}

test('a replica is current only after it has caught up with a leader, and stays so without one', () => {
  const { state, lag } = replica()
  state.backlogEnd = undefined
  assert.equal(lag.isCurrent, false, 'It has just started.')
  state.backlogEnd = state.knownCommit = 11
  assert.equal(lag.isCurrent, false)
  state.commit = slot(11)
  assert.equal(lag.isCurrent, true)
  state.backlogEnd = undefined
  assert.equal(lag.isCurrent, true)
  lag.wasReset()
  assert.equal(lag.isCurrent, false)
})

test('a replica without a vote is never current', () => {
  const { state, lag } = replica()
  state.isVoter = false
  assert.equal(lag.isCurrent, false)
})

test('a replica that lacks one and the same slot for longer than MaxLag is beyond it', () => {
  const { clock, state, lag } = replica()
  state.knownCommit = 11
  lag.observe()
  clock.advance(1_000)
  assert.equal(lag.isCurrent, true)
  clock.advance(1)
  assert.equal(lag.isCurrent, false)
  state.commit = slot(11)
  assert.equal(lag.isCurrent, true)
})

test('a replica that is always a little behind and keeps up is never beyond it', () => {
  const { clock, state, lag } = replica()
  for (let step = 0; step < 100; step++) {
    state.knownCommit = state.commit + 3
    lag.observe()
    clock.advance(100)
    assert.equal(lag.isCurrent, true)
    state.commit = slot(state.commit + 2)
  }
})

test('a lag above maxLagSlots counts immediately', () => {
  const { state, lag } = replica()
  state.knownCommit = 110
  assert.equal(lag.isCurrent, true)
  state.knownCommit = 111
  assert.equal(lag.isCurrent, false)
  lag.configure({ ...DEFAULT_TUNING, maxLagMs: 1_000, maxLagSlots: 200 })
  assert.equal(lag.isCurrent, true)
})
