import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'
import { ClusterTime } from '../../../src/consensus/detector/cluster-time.ts'
import { CLOCK_TOLERANCE_MS } from '../../../src/consensus/detector/steady-clock.ts'
import { brokerId } from '../../../src/base/ids.ts'

const START_MS = 1_767_225_600_000
const HOUR_MS = 3_600_000

/** A broker whose own clock is wrong by `errorMs`, and its cluster time after it has heard `heard` of `others`. */
function open(errorMs: number, others: readonly number[], heard = others.map(() => true)) {
  const scene = { nowMs: 50, errorMs }
  const time = new ClusterTime({
    nowMs: () => scene.nowMs,
    wallMs: () => START_MS + scene.nowMs + scene.errorMs,
  })
  const peers = others.map((_, place) => brokerId(place + 2))
  const hear = (): void => {
    for (const [place, peer] of peers.entries())
      if (heard[place] === true) time.heard(peer, START_MS + scene.nowMs + others[place]!, 0)
  }
  time.setPeers(peers)
  hear()
  const errorNow = (): number => time.nowMs() - START_MS - scene.nowMs
  return { scene, time, peers, errorNow }
}

test('a roughly correct clock is not adjusted', () => {
  const { time, errorNow } = open(700, [0, -200])
  assert.equal(errorNow(), 700)
  assert.equal(time.correctionMs, 0)
})

test('a clock that most others contradict is corrected, whichever way it is wrong', () => {
  assert.equal(open(2 * HOUR_MS, [0, 30]).errorNow(), 30 + CLOCK_TOLERANCE_MS)
  assert.equal(open(-2 * HOUR_MS, [0, 30]).errorNow(), -CLOCK_TOLERANCE_MS)
  assert.equal(open(2 * HOUR_MS, [0, 30]).time.correctionMs, 30 + CLOCK_TOLERANCE_MS - 2 * HOUR_MS)
})

test('one of two clocks may be the wrong one, so neither corrects the other', () => {
  assert.equal(open(2 * HOUR_MS, [0]).errorNow(), 2 * HOUR_MS)
  assert.equal(open(0, [-2 * HOUR_MS, 0], [true, false]).errorNow(), 0)
})

test('a clock that is set while others are away does not move the time', () => {
  const { scene, errorNow } = open(0, [0, 0])
  scene.nowMs += HOUR_MS
  assert.equal(errorNow(), 0)
  scene.errorMs = 3 * HOUR_MS
  assert.equal(errorNow(), 0)
})

test('the clock of a removed broker no longer counts', () => {
  const { time, peers, errorNow } = open(HOUR_MS, [0, 0])
  time.setPeers(peers.slice(0, 1))
  time.heard(peers[1]!, START_MS, 0)
  assert.equal(errorNow(), HOUR_MS)
})

test('if most clocks are right, a correction never makes the time worse, whichever peers were heard', () => {
  const peers = fc.array(fc.record({ errorMs: fc.integer({ min: -1e9, max: 1e9 }), isHeard: fc.boolean() }), {
    maxLength: 8,
  })
  fc.assert(
    fc.property(fc.integer({ min: -1e9, max: 1e9 }), peers, fc.nat(), (ownErrorMs, drawn, wrongCount) => {
      const wrongMax = Math.ceil((drawn.length + 1) / 2) - 1
      const wrong = wrongMax === 0 ? 0 : wrongCount % (wrongMax + 1)
      const isOwnWrong = wrong > 0
      const errors = drawn.map(({ errorMs }, place) => (place < wrong - 1 ? errorMs : 0))
      const own = isOwnWrong ? ownErrorMs : 0
      const { errorNow } = open(
        own,
        errors,
        drawn.map(({ isHeard }) => isHeard),
      )
      assert.ok(Math.abs(errorNow()) <= Math.abs(own))
      if (drawn.every(({ isHeard }) => isHeard) && drawn.length > 1)
        assert.ok(Math.abs(errorNow()) <= CLOCK_TOLERANCE_MS)
    }),
  )
})

test('the agreed time never runs ahead of a majority, also if that has jumped back or is not heard', () => {
  assert.equal(open(900, [0, 0]).time.agreed().earliestMs, START_MS + 50)
  assert.equal(open(-HOUR_MS, [0, 0]).time.agreed().nowMs, START_MS + 50)
  assert.deepEqual(open(HOUR_MS, [0, 0], [true, false]).time.agreed(), {
    earliestMs: START_MS + 50,
    latestMs: START_MS + 50 + HOUR_MS,
    nowMs: undefined,
  })
  const { time } = open(0, [0, 0])
  for (const peer of [2, 3]) time.heard(brokerId(peer), START_MS + 50, 0, -HOUR_MS)
  assert.equal(time.agreed().earliestMs, START_MS + 50 - HOUR_MS)
})
