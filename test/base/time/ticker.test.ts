import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Ticker } from '../../../src/base/time/ticker.ts'
import { turns, VirtualClock } from '../../support/virtual-clock.ts'

test('a ticker runs once per interval, start postpones it, and stop is permanent', () => {
  const clock = new VirtualClock()
  const startMs = clock.nowMs()
  const runs: number[] = []
  const ticker = new Ticker(clock, 100, () => void runs.push(clock.nowMs() - startMs))
  ticker.runNow()
  clock.advance(250)
  ticker.start()
  clock.advance(100)
  ticker.stop()
  ticker.start()
  ticker.runNow()
  assert.deepEqual([runs, clock.timerCount], [[0, 100, 200, 350], 0])
})

test('asynchronous runs do not overlap, and a rejection ends the ticker', async () => {
  const clock = new VirtualClock()
  const runs: { resolve(): void; reject(error: unknown): void }[] = []
  const errors: unknown[] = []
  const task = () => new Promise<void>((resolve, reject) => runs.push({ resolve, reject }))
  const ticker = new Ticker(clock, 100, task, (error) => errors.push(error))
  ticker.start()
  clock.advance(1_000)
  ticker.runNow()
  assert.equal(runs.length, 1)
  runs[0]!.resolve()
  await turns(1)
  clock.advance(100)
  runs[1]!.reject('failed')
  await turns(1)
  assert.deepEqual([errors, clock.timerCount], [['failed'], 0])
})
