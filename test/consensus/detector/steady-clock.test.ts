import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CLOCK_SETTLE_MS, SteadyClock } from '../../../src/consensus/detector/steady-clock.ts'

const START_MS = 1_700_000_000_000
const DAY_MS = 86_400_000

function machine(errorMs = 0) {
  const state = { nowMs: 0, sleptMs: 0, errorMs }
  const uptimeMs = () => state.nowMs + state.sleptMs
  const clock = new SteadyClock({
    nowMs: () => state.nowMs,
    uptimeMs,
    wallMs: () => START_MS + uptimeMs() + state.errorMs,
  })
  return { state, clock, error: () => clock.nowMs() - START_MS - uptimeMs() }
}

for (const jumpMs of [DAY_MS, -DAY_MS]) {
  test(`a jump of ${jumpMs} ms is followed only when it lasts, and its reversal at once`, () => {
    const { state, error } = machine()
    state.nowMs = DAY_MS
    state.errorMs = jumpMs
    assert.equal(error(), 0)
    state.nowMs += CLOCK_SETTLE_MS
    assert.equal(error(), jumpMs)
    state.errorMs = 0
    assert.equal(error(), 0)
  })
}

test('a clock that starts in 1970 is followed as soon as it is set', () => {
  const { state, error } = machine(-START_MS)
  state.errorMs = 0
  assert.equal(error(), 0)
})

test('waking from suspend is not a jump', () => {
  const { state, clock, error } = machine()
  state.sleptMs = DAY_MS
  assert.equal(error(), 0)
  assert.equal(clock.lastJump, undefined)
})
