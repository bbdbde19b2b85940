import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VirtualCluster } from '../virtual-cluster.ts'

/** How long a message is under way, and about how long a disk takes. */
const TRIP_MS = 5
/** The leader holds about three chosen entries of this size for those that are behind; a pull brings four at a time. */
const TAIL_BYTES_MAX = 500

/** One value is proposed, and what was under way arrives; answers to it arrive the next time. */
function pass(cluster: VirtualCluster): void {
  const arriving = cluster.wire.slice()
  cluster.pass(TRIP_MS)
  for (const { id } of cluster.replicas) cluster.makeDurable(id)
  for (const letter of arriving) if (cluster.wire.includes(letter)) cluster.deliver(letter)
  cluster.propose(1, 'value')
}

/*
 * The leader chooses a value in each trip, so by the time that a follower has all of the last chunk, has been asked for its promise and
 * has given it, more is chosen than the leader holds for those that are merely a little behind.
 */
test('a follower that fell out is in sync again while the load goes on', () => {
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
  // Of four entries that a pull brings in two trips two are new ones, so 200 trips are what it takes at least.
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
