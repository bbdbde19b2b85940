import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualCluster } from '../virtual-cluster.ts'

/** The latency of a message, and roughly of a disk write. */
const TRIP_MS = 5
/** The leader keeps about three chosen entries in memory. A pull returns four at a time. */
const TAIL_BYTES_MAX = 500

/** Proposes one value and delivers the messages in flight. Their responses arrive in the next pass. */
function pass(cluster: VirtualCluster): void {
  const arriving = cluster.wire.slice()
  cluster.pass(TRIP_MS)
  for (const { id } of cluster.replicas) cluster.makeDurable(id)
  for (const letter of arriving) if (cluster.wire.includes(letter)) cluster.deliver(letter)
  cluster.propose(1, 'value')
}

/**
 * The leader commits one value per trip. Between the follower's last chunk and its promise, the leader therefore
 * commits more than its usual memory tail holds.
 */
test('a lagging follower gets back in sync under continuous load', () => {
  const cluster = new VirtualCluster({ size: 3, tuning: { tailBytesMax: TAIL_BYTES_MAX, maxLagSlots: 40 } })
  cluster.link()
  cluster.run(100)
  const isThirdInSync = (): boolean | undefined =>
    cluster.paxos(1).progress({ nowMs: cluster.nowMs, random: 0 })[2]?.inSync
  cluster.crash(3)
  cluster.link()
  for (let trip = 0; trip < 200; trip++) pass(cluster)
  cluster.start(3)
  cluster.link()
  assert.equal(isThirdInSync(), false)
  // In two trips a pull brings four entries while two new ones are chosen, so catching up takes at least 200 trips.
  let trips = 0
  while (isThirdInSync() !== true && trips < 1_000) {
    pass(cluster)
    trips++
  }
  assert.ok(trips < 300, `It takes ${trips} trips.`)
  for (let trip = 0; trip < 100; trip++) {
    pass(cluster)
    assert.equal(isThirdInSync(), true)
  }
  assert.ok(cluster.paxos(1).memoryBytes <= 2 * TAIL_BYTES_MAX, 'The tail is short again.')
})
