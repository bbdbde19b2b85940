import assert from 'node:assert/strict'
import { writeBlocker } from '../../../src/broker/membership/missing-quorum.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { TestCluster } from '../../support/cluster.ts'
import { test } from '../../support/runner/tiers.ts'

const blockerAt = (cluster: TestCluster, id: number) =>
  cluster.broker(id).composition.ports.cluster.health().writeBlocker

const untilWritable = (cluster: TestCluster, ids: readonly number[]) =>
  cluster.until(() =>
    assert.deepEqual(
      cluster.others().filter((id) => blockerAt(cluster, id) === undefined),
      ids,
    ),
  )

test('a broker can write only while it has two-way links to a majority @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const [one, two, three] = [brokerId(1), brokerId(2), brokerId(3)]
  cluster.network.cut(one, two)
  await cluster.pass(2_000)
  await untilWritable(cluster, [1, 2, 3])
  cluster.network.cut(one, three, { oneWay: true })
  await untilWritable(cluster, [2, 3])
  assert.match(blockerAt(cluster, 1)!, /broker 2 is unreachable, and broker 3 misses the heartbeats/)
  assert.equal(cluster.broker(1).composition.ports.cluster.health().ready, true)
  cluster.network.healAll()
  await untilWritable(cluster, [1, 2, 3])
})

test('a broker that has not joined its cluster cannot write', async (t) => {
  const cluster = new TestCluster(t)
  await cluster.open(1)
  assert.match(blockerAt(cluster, 1)!, /not part of a cluster yet/)
})

test('a broker with a full disk can write as long as it reaches one that has room @long', async (t) => {
  const cluster = await TestCluster.start(t)
  for (const id of [1, 2]) cluster.broker(id).space = { freeBytes: 0, full: true }
  await cluster.until(() => assert.ok(cluster.broker(1).disk.isFull && cluster.broker(2).disk.isFull))
  await untilWritable(cluster, [1, 2, 3])
  cluster.broker(3).space = { freeBytes: 0, full: true }
  await untilWritable(cluster, [])
  assert.match(blockerAt(cluster, 1)!, /disk is nearly full/)
})

test('a stalled disk does not count for the majority, and neither do unknown links', async (t) => {
  const cluster = await TestCluster.start(t)
  await untilWritable(cluster, [1, 2, 3])
  const { id: self, control, node } = cluster.broker(1)
  const replica = { self, configuration: control.group.replica.paxos.configuration }
  const view = { ...node.heartbeats.view!, selfStalled: true }
  assert.equal(writeBlocker({ ...replica, view }), undefined)
  const peers = new Map([...view.peers].map(([id, peer]) => [id, { ...peer, stalled: id === 2 }]))
  assert.match(writeBlocker({ ...replica, view: { ...view, peers } })!, /broker 2 has a stalled disk/)
  assert.match(writeBlocker({ ...replica, view: undefined })!, /not checked its links/)
})
