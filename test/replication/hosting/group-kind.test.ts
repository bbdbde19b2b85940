import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { FeatureLevel } from '../../../src/base/feature-level.ts'
import { SERVICES } from '../../../src/broker/services.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { TestCluster, type ClusterOptions } from '../../support/cluster.ts'
import { PausableKeyValue } from '../../support/memory/pausable-key-value.ts'
import { COUNTER_TOPIC, CounterGroup, counterService, type CounterPort } from './counter.ts'
import { test } from '../../support/runner/tiers.ts'

// This is the one line that a real service adds to the list.
;(SERVICES as unknown[]).push(counterService)

async function withCounter(t: TestContext, options?: ClusterOptions) {
  const cluster = await TestCluster.start(t, options)
  const services = cluster.brokers.map(
    ({ composition }) => Reflect.get(composition.ports, 'counter') as CounterPort,
  )
  const add = (id: number) => cluster.finish(services[id - 1]!.add(1))
  const topic = await cluster.finish(cluster.services(1).directory.internal(COUNTER_TOPIC))
  const { group, replicas } = topic.partitions[0]!
  const hosted = (id: number) => cluster.broker(id).node.registry.get(group, CounterGroup)
  const reaches = (id: number, total: number) =>
    cluster.until(() => assert.equal(hosted(id)?.machine.total.value, total))
  return { cluster, services, topic, replicas, add, hosted, reaches }
}

test('another state machine works from any broker, and moves when a broker is drained @long', async (t) => {
  const { cluster, services, replicas, add, hosted, reaches } = await withCounter(t, { size: 4 })
  for (const id of cluster.ids) assert.equal(await add(id), id)
  for (const service of services) assert.equal(await cluster.finish(service.get()), 4)
  const spare = cluster.ids.find((id) => hosted(id) === undefined)!
  await cluster.finish(cluster.services(1).operations.drain(replicas[0]!))
  await cluster.until(() => assert.equal(hosted(replicas[0]!), undefined), { withinMs: 60_000 })
  assert.equal(await add(replicas[0]!), 5)
  await reaches(spare, 5)
})

test('it survives the loss of its leader, which catches up from a checkpoint @long', async (t) => {
  const { cluster, add, hosted, reaches } = await withCounter(t)
  await add(1)
  const leader = cluster.ids.find((id) => hosted(id)?.replica.isLeader)!
  const other = cluster.others(leader)[0]!
  await cluster.kill(leader)
  await cluster.pass(2_000)
  for (let total = 2; total <= 30; total++) assert.equal(await add(other), total)
  assert.ok(hosted(other)!.replica.paxos.logStart.slot > 10)
  await cluster.open(leader)
  await reaches(leader, 30)
})

test('it survives a crash of all brokers, with or without their indexes @long', async (t) => {
  const { cluster, add, reaches } = await withCounter(t, { tuning: { unappliedBytesMax: 0 } })
  for (let count = 0; count < 18; count++) await add(1)
  await cluster.pass(2_000)
  for (const id of cluster.ids) await cluster.kill(id)
  for (const id of [1, 2]) cluster.putBack(id, { ...cluster.disk(id), index: new PausableKeyValue() })
  for (const id of cluster.ids) await cluster.open(id)
  for (const id of cluster.ids) await reaches(id, 18)
})

test('clients can neither see nor change an internal topic', async (t) => {
  const { cluster, topic } = await withCounter(t)
  const { topics } = cluster.broker(1).composition.ports
  assert.deepEqual(topics.list({ prefix: '', after: '', limit: 10 }), [])
  assert.equal(
    topics.suggest('synod.counter', () => true),
    undefined,
  )
  await cluster.refused(topics.find(topic.name), 'invalid-parameter')
  await cluster.refused(
    topics.alter(topic.name, { config: {}, partitions: 2 }, undefined, BY_OPERATOR),
    'invalid-parameter',
  )
  await cluster.refused(topics.delete(topic.name, undefined, BY_OPERATOR), 'invalid-parameter')
})

const NEXT_LEVEL_TOPIC = { ...COUNTER_TOPIC, level: 2 as FeatureLevel }

test('an internal topic needs its feature level, and an unknown one is never taken for records', async (t) => {
  const cluster = await TestCluster.start(t)
  const error = await cluster.refused(
    cluster.services(1).directory.internal(NEXT_LEVEL_TOPIC),
    'upgrade-unfinished',
  )
  assert.match(error.message, /internal topic _synod.counter needs feature level 2/)
  // A new cluster is about to raise its level, so the client gets an error that it retries.
  t.mock.getter(cluster.broker(1).node.metadata, 'awaitedFounders', () => [3])
  await cluster.refused(cluster.services(1).directory.internal(NEXT_LEVEL_TOPIC), 'no-leader')
  const unknown = { ...(await cluster.topic()), name: '_synod.newer' }
  assert.throws(() => cluster.broker(1).node.hosting.kindOf(unknown), /_synod.newer.*upgrade this broker/)
})

test('an internal topic shrinks and grows with the cluster @long', async (t) => {
  const { cluster, topic, add, reaches } = await withCounter(t)
  const { operations } = cluster.services(1)
  const isOn = (...ids: number[]) =>
    cluster.until(() => {
      const { metadata } = cluster.broker(1).node
      assert.deepEqual(new Set(metadata.topic(topic.name)!.partitions[0]!.replicas), new Set(ids))
      assert.deepEqual(
        operations.list().filter(({ state }) => state !== 'done'),
        [],
      )
    })
  await add(1)
  await cluster.finish(operations.drain(brokerId(3)))
  await isOn(1, 2)
  await cluster.finish(operations.drain(brokerId(2)))
  await isOn(1)
  await add(3)
  for (const id of [2, 3]) await cluster.finish(operations.activate(brokerId(id)))
  await isOn(1, 2, 3)
  for (const id of cluster.ids) await reaches(id, 2)
})

test('brokers that ask for different numbers of partitions get the same internal topic', async (t) => {
  const cluster = await TestCluster.start(t)
  const asked = cluster.ids.map((id) =>
    cluster.services(id).directory.internal({ ...COUNTER_TOPIC, partitions: id }),
  )
  const topics = await cluster.finish(Promise.all(asked))
  assert.equal(new Set(topics.map(({ id, partitions }) => `${id}/${partitions.length}`)).size, 1)
})

test('an internal topic grows onto another broker if its new broker dies @long', async (t) => {
  const { cluster, topic } = await withCounter(t)
  const { operations } = cluster.services(1)
  const { metadata } = cluster.broker(1).node
  const placement = () => metadata.topic(topic.name)!.partitions[0]!
  for (const id of [3, 2]) {
    await cluster.finish(operations.drain(brokerId(id)))
    await cluster.until(() =>
      assert.deepEqual([placement().replicas.length, metadata.runningOperations()], [id - 1, []]),
    )
  }
  cluster.network.loses = (_from, to, group) => to === 3 && group === placement().group
  await cluster.finish(operations.activate(brokerId(3)))
  await cluster.until(() => assert.deepEqual(placement().learners, [3]))
  await cluster.finish(operations.activate(brokerId(2)))
  await cluster.kill(3)
  await cluster.until(() => assert.deepEqual(placement().replicas.toSorted(), [1, 2]), { withinMs: 30_000 })
})

test('an internal topic can be created while a broker is drained @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const { operations, directory } = cluster.services(1)
  await cluster.finish(operations.drain(brokerId(3)))
  const { partitions } = await cluster.finish(directory.internal(COUNTER_TOPIC))
  assert.deepEqual(new Set(partitions[0]!.replicas), new Set([1, 2]))
})
