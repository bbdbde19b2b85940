import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerId } from '../../../../src/base/ids.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { place } from '../../../../src/services/metadata/placement/placement.ts'
import { TestCluster } from '../../../support/cluster.ts'

const domains = ['a', 'b', 'c']

function setDomains(cluster: TestCluster, { name }: Topic, leaderDomains: string | null): Promise<Topic> {
  const change = { partitions: undefined, config: { leaderDomains } }
  return cluster.services(1).directory.alter(name, change, undefined)
}

test('new partitions have a replica in each leader domain, and their leaders evenly in the first', () => {
  const brokers = ['a', 'a', 'b', 'c', 'd', 'e'].map((failureDomain, index) => ({
    id: brokerId(index + 1),
    failureDomain,
    replicaCount: failureDomain === 'a' ? 100 : 0,
    leaderCount: 0,
  }))
  const placed = place({ partitionCount: 8, replicationFactor: 3, brokers, leaderDomains: 'a,e', seed: 1 })
  assert.deepEqual(
    placed.map(([leader]) => leader).sort((a, b) => a! - b!),
    [1, 1, 1, 1, 2, 2, 2, 2],
  )
  assert.ok(placed.every((replicas) => replicas.includes(brokerId(6))))
})

test('leaders follow leaderDomains: to the first, to the second while that is down, and back', async (t) => {
  const cluster = await TestCluster.start(t, { domains, config: { leaderBalance: 'on' } })
  const topic = await cluster.topic('orders', { leaderDomains: 'a' }, 4)
  const isLedBy = (id: number) => () => {
    for (const { partition } of topic.partitions) assert.equal(cluster.leaderOf(topic, partition), id)
  }
  isLedBy(1)()
  const { partitions } = await cluster.finish(setDomains(cluster, topic, 'c,b'))
  for (const { replicas } of partitions) assert.deepEqual(replicas, [3, 2, 1])
  await cluster.until(isLedBy(3), { withinMs: 90_000 })
  await cluster.kill(3)
  await cluster.until(isLedBy(2), { withinMs: 40_000 })
  await cluster.open(3)
  await cluster.until(isLedBy(3), { withinMs: 90_000 })
})

test('a failure domain without a broker is refused, with the known ones', async (t) => {
  const cluster = await TestCluster.start(t, { domains })
  const spec = { partitions: 1, replicationFactor: undefined, config: { leaderDomains: 'a,x' } }
  const topic = await cluster.topic()
  for (const send of [
    () => cluster.services(1).directory.create('new', spec),
    () => setDomains(cluster, topic, 'x'),
  ]) {
    const { message, hint } = await cluster.refused(send(), 'invalid-config')
    assert.match(message, /has 'x', but no broker/)
    assert.equal(hint, 'Choose from a, b, c.')
  }
})

test('a broker that missed the creation of a topic and the new order of its replicas catches up', async (t) => {
  const cluster = await TestCluster.start(t, { domains })
  await cluster.kill(3)
  await cluster.pass(3_000)
  const spec = { partitions: 1, replicationFactor: undefined, config: { leaderDomains: 'a' } }
  const { topic } = await cluster.finish(cluster.services(1).directory.create('orders', spec))
  await cluster.finish(setDomains(cluster, topic, 'c,b'))
  await cluster.finish(cluster.append(1, topic, 'a'))
  await cluster.open(3)
  await cluster.until(() =>
    assert.equal(cluster.broker(3).partition(topic.partitions[0]!.group)?.highWatermark, 1),
  )
})
