import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClockMonitor } from '../../../src/broker/monitors/clock-monitor.ts'
import { ClusterTime } from '../../../src/consensus/detector/cluster-time.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'
import { openConditions } from './open-conditions.ts'

test('each clock fault is logged once', () => {
  const clock = new VirtualClock()
  const wallMs = () => 1_700_000_000_000 + clock.nowMs()
  const time = new ClusterTime({ nowMs: () => clock.nowMs(), wallMs })
  const peers = [2, 3].map(brokerId)
  time.setPeers(peers)
  const setPeersAhead = (ms: number) => peers.forEach((peer) => time.heard(peer, wallMs() + ms, 0))
  const { conditions, warnings } = openConditions(clock)
  const monitor = new ClockMonitor({
    time,
    clock,
    registry: { partitions: () => [] },
    conditions,
  })
  monitor.start()
  clock.advance(30_000)
  assert.deepEqual(warnings, [])
  setPeersAhead(-7_200_000)
  clock.advance(30_000)
  assert.equal(warnings.length, 1)
  assert.match(warnings[0]!, /7199 s ahead of/)
  setPeersAhead(0)
  clock.advance(10_000)
  setPeersAhead(6_000)
  clock.advance(10_000)
  assert.match(warnings[1]!, /5 s behind/)
  monitor.stop()
  assert.equal(clock.timerCount, 0)
})
