import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { brokerId } from '../../src/base/ids.ts'
import { TestCluster } from '../support/cluster.ts'
import { ended, hasReplicas, ids, metadataOf, topicOn } from './recovery/scene.ts'
import { test } from '../support/runner/tiers.ts'

/** Three brokers, of which one was lost and removed by force. */
async function shrunk(t: TestContext): Promise<TestCluster> {
  const cluster = await TestCluster.start(t)
  await cluster.topic('orders', {}, 10)
  await topicOn(cluster, 'pair', 1, 2)
  await cluster.kill(3)
  await cluster.pass(2_000)
  await ended(cluster, cluster.services(1).operations.remove(brokerId(3), true))
  await hasReplicas(cluster, 'orders', 2)
  return cluster
}

test('partitions and the metadata get their replicas back when a broker joins @long', async (t) => {
  const cluster = await shrunk(t)
  const same = { partitions: 10, replicationFactor: 3, config: {} }
  assert.equal((await cluster.finish(cluster.services(1).directory.create('orders', same))).created, false)
  await cluster.open(4)
  await hasReplicas(cluster, 'orders', 3)
  await hasReplicas(cluster, 'pair', 2)
  assert.deepEqual(cluster.broker(1).control.group.voters, ids(1, 2, 4))
})

test('the number of replicas that an operator chooses replaces the remembered one @long', async (t) => {
  const cluster = await shrunk(t)
  const topic = metadataOf(cluster).topic('orders')!
  await ended(cluster, cluster.services(1).operations.moveReplicas(topic, 0, ids(1)))
  await ended(cluster, cluster.services(1).operations.moveReplicas(topic, 1, ids(2, 1)))
  await cluster.open(4)
  await cluster.until(() => {
    const counts = metadataOf(cluster)
      .topic('orders')!
      .partitions.map(({ replicas }) => replicas.length)
    assert.deepEqual(counts, [1, 2, 3, 3, 3, 3, 3, 3, 3, 3])
  })
})

test('a rebalance gives a new broker its share, and needs all brokers @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic('orders', {}, 16)
  await cluster.finish(cluster.append(1, topic, 'before'))
  await cluster.open(4)
  await cluster.allReady()
  await cluster.pass(500)
  const { operations } = cluster.services(1)
  const moves = await cluster.finish(operations.planRebalance())
  assert.equal(metadataOf(cluster).load(brokerId(4)).replicaCount, 0)

  await ended(cluster, operations.rebalance())
  const loads = metadataOf(cluster).loads()
  for (const key of ['replicaCount', 'leaderCount'] as const) {
    const counts = loads.map((load) => load[key])
    assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `${key}: ${counts.join()}`)
  }
  assert.equal(loads[3]!.replicaCount, moves.filter(({ to }) => to.includes(brokerId(4))).length)
  assert.deepEqual(await cluster.finish(operations.planRebalance()), [])
  assert.deepEqual(await cluster.finish(cluster.read(4, metadataOf(cluster).topic('orders')!)), ['before'])
  await cluster.kill(4)
  await cluster.pass(2_000)
  await cluster.refused(operations.rebalance(), 'not-enough-brokers')
})

test('a new broker that is lost while replicas switch to it can be removed @long', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic('orders', {}, 8)
  await cluster.open(4)
  await cluster.allReady()
  await cluster.pass(500)
  const { operations } = cluster.services(1)
  await cluster.finish(operations.rebalance())
  await cluster.until(() =>
    assert.ok(
      metadataOf(cluster)
        .changing()
        .some(({ change }) => change?.phase === 'switching'),
    ),
  )
  await cluster.kill(4)
  await cluster.pass(2_000)
  await ended(cluster, operations.remove(brokerId(4), true))
  await hasReplicas(cluster, 'orders', 3)
})
