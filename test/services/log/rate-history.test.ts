import assert from 'node:assert/strict'
import { test } from 'node:test'

import { RecentLatency } from '../../../src/base/observability/stages.ts'
import { INTERVAL_MS, INTERVALS_MAX, RateHistory } from '../../../src/services/log/replica/rate-history.ts'
import { brokerId } from '../../../src/base/ids.ts'

const [ONE, TWO] = [brokerId(1), brokerId(2)]

test('a history splits an interval between two leaders, and stores no long gaps', () => {
  const history = new RateHistory(0)
  history.add(ONE, 10 * INTERVAL_MS, 3)
  history.add(ONE, 12 * INTERVAL_MS, 4)
  history.add(ONE, 12 * INTERVAL_MS + 1, 1)
  history.add(TWO, 12 * INTERVAL_MS + 2, 2)
  history.add(TWO, 100 * INTERVAL_MS, 7)
  assert.deepEqual(history.runs(100), [
    { leader: 1, first: 10, counts: [3, 0, 5] },
    { leader: 2, first: 12, counts: [2] },
    { leader: 2, first: 100, counts: [7] },
  ])
})

test('a history stays bounded without being read, and is empty after 15 idle minutes', () => {
  const history = new RateHistory(0)
  for (let interval = 0; interval <= 1_000; interval++) history.add(ONE, interval * INTERVAL_MS, 1)
  // Reading at an earlier time drops nothing, so this shows what `add` has kept.
  assert.equal(history.runs(900)[0]!.counts.length, INTERVALS_MAX + 1)
  assert.deepEqual(history.runs(1_001 + INTERVALS_MAX), [])
})

test('a history recovers from a clock that was far ahead', () => {
  const history = new RateHistory(0)
  history.add(ONE, 1e6 * INTERVAL_MS, 1)
  history.add(ONE, 500 * INTERVAL_MS, 2)
  assert.deepEqual(history.runs(500), [{ leader: 1, first: 500, counts: [2] }])
})

test('recent latency gives percentiles, and forgets them after a minute', () => {
  let nowMs = 0
  const latency = new RecentLatency(() => nowMs)
  for (let ms = 1; ms <= 100; ms++) latency.record(ms)
  nowMs = 59_000
  const { count, p50Ms, p99Ms } = latency.report()!
  assert.deepEqual([count, Math.round(p50Ms), Math.round(p99Ms)], [100, 50, 99])
  latency.record(0)
  nowMs = 61_000
  assert.equal(latency.report()!.count, 1)
  latency.record(1e9)
  nowMs = 200_000
  assert.equal(latency.report(), undefined)
})
