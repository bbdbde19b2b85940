import assert from 'node:assert/strict'
import { test } from 'node:test'
import fc from 'fast-check'

import { bucketsOf, edgesOf } from '../../../src/services/insight/histogram.ts'
import { offsetsAt } from '../../../src/services/insight/time-search.ts'
import type { BatchLocation } from '../../../src/replication/storage/log-store.ts'
import { slot } from '../../../src/base/ids.ts'

function logOf(batches: readonly (readonly [recordCount: number, pauseMs: number])[], trimmedCount = 0) {
  let [end, timeMs] = [0, 1_000]
  const all = batches.map(([recordCount, pauseMs], index): BatchLocation => {
    end += recordCount
    return {
      slot: slot(index + 1),
      baseOffset: end - recordCount,
      recordCount,
      appendedAtMs: (timeMs += pauseMs),
    }
  })
  const kept = all.slice(trimmedCount)
  const log = {
    readCount: 0,
    lastMs: timeMs,
    logStart: kept[0]?.baseOffset ?? end,
    highWatermark: end,
    locations(offset: number, countMax: number) {
      assert.ok(offset >= log.logStart && offset < end, `Offset ${offset} is outside the log.`)
      log.readCount++
      const at = kept.findIndex((location) => location.baseOffset + location.recordCount > offset)
      return Promise.resolve(kept.slice(at, at + countMax))
    },
    scan: (times: number[]) =>
      times.map((ms) => kept.find((location) => location.appendedAtMs >= ms)?.baseOffset ?? end),
  }
  return log
}

const spread = (toMs: number) => Array.from({ length: 101 }, (_, index) => Math.round((index * toMs) / 100))

test('the search finds the same offsets as a scan', async () => {
  const batch = fc.tuple(fc.constantFrom(1, 1, 3, 500), fc.constantFrom(0, 0, 1, 2, 30, 2_000))
  const batches = fc.array(batch, { maxLength: 400, size: 'max' })
  await fc.assert(
    fc.asyncProperty(
      batches,
      fc.nat(50),
      fc.array(fc.nat(400), { size: 'medium' }),
      async (given, trimmed, picks) => {
        const log = logOf(given, trimmed)
        const exact = picks.map((count) => logOf(given.slice(0, count)).lastMs + (count % 2))
        const times = [...spread(log.lastMs + 10), ...exact].sort((a, b) => a - b)
        assert.deepEqual(await offsetsAt(log, times), log.scan(times))
      },
    ),
    { numRuns: 60 },
  )
})

test('steady traffic takes about one read per bucket, and quiet periods take none', async () => {
  const steady = logOf(Array.from({ length: 50_000 }, () => [1, 10]))
  await offsetsAt(steady, spread(steady.lastMs))
  assert.ok(steady.readCount <= 200, `${steady.readCount} reads`)

  const bursts = logOf(Array.from({ length: 50_000 }, (_, index) => [1, index === 49_000 ? 1e9 : 0]))
  const times = spread(bursts.lastMs)
  assert.deepEqual(await offsetsAt(bursts, times), bursts.scan(times))
  assert.ok(bursts.readCount <= 30, `${bursts.readCount} reads`)
})

test('buckets cover their range and never exceed the requested number', () => {
  const bounds = fc.tuple(
    fc.maxSafeNat(),
    fc.nat(12),
    fc.nat(99),
    fc.integer({ min: 1, max: 1_000 }),
    fc.boolean(),
  )
  fc.assert(
    fc.property(bounds, ([start, exponent, factor, bucketsMax, mayRound]) => {
      const fromMs = start % 2e12
      const toMs = fromMs + factor * 10 ** exponent
      const edges = edgesOf(bucketsOf({ fromMs, toMs, bucketsMax, mayRound }))
      assert.ok(edges.length - 1 <= bucketsMax)
      assert.ok(mayRound ? edges[0]! <= fromMs : edges[0] === fromMs)
      assert.equal(edges.at(-1), toMs)
    }),
  )
})
