import assert from 'node:assert/strict'
import type { Member } from '../../../src/base/topic.ts'
import { TestCluster } from '../../support/cluster.ts'
import { test } from '../../support/runner/tiers.ts'

async function create(cluster: TestCluster, name: string, spec: object = {}) {
  const asked = { partitions: undefined, replicationFactor: undefined, config: {}, ...spec }
  return cluster.services(1).directory.create(name, asked)
}

test('partitions are spread over the brokers, three replicas each if there are as many', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  const { topic } = await cluster.finish(create(cluster, 'orders', { partitions: 8 }))
  const replicaCounts = new Map<number, number>()
  const preferred = new Map<number, number>()
  for (const { replicas } of topic.partitions) {
    assert.equal(new Set(replicas).size, 3)
    for (const id of replicas) replicaCounts.set(id, (replicaCounts.get(id) ?? 0) + 1)
    preferred.set(replicas[0]!, (preferred.get(replicas[0]!) ?? 0) + 1)
  }
  assert.deepEqual([...replicaCounts.values()], [6, 6, 6, 6])
  assert.deepEqual([...preferred.values()], [2, 2, 2, 2])
})

test('a cluster of one has one replica, unless more are asked for', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  const { topic } = await cluster.finish(create(cluster, 'orders'))
  assert.deepEqual(topic.partitions[0]!.replicas, [1])
  await cluster.refused(create(cluster, 'more', { replicationFactor: 2 }), 'not-enough-brokers')
})

test('dead brokers get no replicas while there are enough others @long', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  await cluster.kill(4)
  await cluster.pass(2_000)
  const { topic } = await cluster.finish(create(cluster, 'orders', { partitions: 4 }))
  for (const { replicas } of topic.partitions) assert.deepEqual(replicas.toSorted(), [1, 2, 3])
  const four = await cluster.finish(create(cluster, 'all', { replicationFactor: 4 }))
  assert.deepEqual(four.topic.partitions[0]!.replicas.toSorted(), [1, 2, 3, 4])
})

test('brokers whose disk is nearly full get no replicas while there are enough others @long', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  const full = cluster.broker(3)
  full.space = { freeBytes: 10, full: true }
  await cluster.until(() => {
    for (const { node } of cluster.brokers) assert.ok(node.heartbeats.isFull(full.id))
  })
  const three = await cluster.finish(create(cluster, 'some', { partitions: 8 }))
  for (const { replicas } of three.topic.partitions) assert.ok(!replicas.includes(full.id))
  const four = await cluster.finish(create(cluster, 'all', { replicationFactor: 4 }))
  assert.equal(four.topic.partitions[0]!.replicas.length, 4)
})

test('invalid requests are rejected with a reason', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  await cluster.refused(create(cluster, 'no spaces'), 'invalid-parameter')
  for (const spec of [
    { partitions: 0 },
    { partitions: 1.5 },
    { partitions: 1_001 },
    { replicationFactor: 0 },
    { replicationFactor: 8 },
    { config: { maxLagMs: -1 } },
  ])
    await cluster.refused(create(cluster, 'orders', spec), 'invalid-config')
  const { directory } = cluster.services(1)
  const nothing = { config: {}, partitions: undefined }
  await cluster.refused(directory.alter('missing', nothing, undefined), 'topic-not-found')
  await cluster.finish(create(cluster, 'orders'))
  const near = await cluster.refused(directory.delete('order', undefined), 'topic-not-found')
  // Only the gateway suggests names, because it knows which ones the caller may see.
  assert.doesNotMatch(`${near.message} ${near.hint}`, /orders/)
})

test('a broker that is not the controller responds with no-leader', async (t) => {
  const cluster = await TestCluster.start(t)
  const follower = cluster.brokers.find((broker) => !broker.control.group.isController)!
  await cluster.refused(follower.serve('controller', 0, { kind: 'position' }), 'no-leader')
})

test('any broker forwards the registration of a new broker to the controller', async (t) => {
  const cluster = await TestCluster.start(t)
  const follower = cluster.brokers.find((broker) => !broker.control.group.isController)!
  const [{ membership: _, ...known }] = follower.control.group.metadata.brokers() as [Member]
  const stranger = { ...known, id: 9, store: '9'.repeat(32) }
  await cluster.finish(follower.serve('introduction', 0, { kind: 'registerBroker', broker: stranger }))
  await cluster.until(() => {
    for (const { control } of cluster.brokers)
      assert.equal(control.group.metadata.broker(9 as never)?.store, stranger.store)
  })
})

test('a broker cannot register with a different store', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  const [{ membership: _, ...known }] = cluster.broker(1).control.group.metadata.brokers() as [Member]
  const stranger = { ...known, store: 'f'.repeat(32) }
  const error = await cluster.refused(cluster.services(1).controller.register(stranger), 'internal')
  assert.match(error.hint ?? '', /old data folder/)
})

test('a broker that moved is known at its new address', async (t) => {
  const cluster = await TestCluster.start(t)
  const [{ membership: _, ...known }] = cluster.broker(1).control.group.metadata.brokers() as [Member]
  const moved = { ...known, publicUrl: 'http://elsewhere' }
  await cluster.finish(cluster.services(2).controller.register(moved))
  for (const id of cluster.ids)
    await cluster.until(() =>
      assert.equal(cluster.ports(id).cluster.brokers()[0]!.publicUrl, 'http://elsewhere'),
    )
})

test('only topic names that begin with _synod. are reserved', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  for (const name of ['_schemas', '_synod', '__proto__'])
    assert.equal((await cluster.finish(create(cluster, name))).topic.name, name)
  await cluster.refused(create(cluster, '_synod.groups'), 'invalid-parameter')
})
