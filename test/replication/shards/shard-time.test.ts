import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ShardTime } from '../../../src/replication/shards/shard-time.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'

test('shard time continues from the last entry, skips a pause, and needs a timer only for an alarm', () => {
  const clock = new VirtualClock()
  const time = new ShardTime(clock, { now: 70_000 })
  const rangAt: number[] = []
  time.alarm(() => rangAt.push(time.atMs())).setIn(5_000)
  clock.advance(2_000)
  clock.standStill(60_000)
  assert.equal(time.atMs(), 72_000)
  clock.advance(2_999)
  assert.equal(rangAt.length, 0)
  clock.advance(1)
  assert.deepEqual(rangAt, [75_000])
  assert.equal(clock.timerCount, 0)
  clock.advance(10_000)
  assert.equal(time.atMs(), 85_000)
})

test('an entry with a later time moves shard time, but not the time by which members expire', () => {
  const machine = { now: 0 }
  const time = new ShardTime(new VirtualClock(), machine)
  machine.now = 9_000
  assert.deepEqual([time.atMs(), time.ranMs()], [9_000, 0])
})
