import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TestCluster } from '../../support/cluster.ts'
import { pluck } from '../../support/lists.ts'

test('all brokers name the same controller and the same members, with what they carry', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic('orders', {}, 6)
  await cluster.until(() => {
    const controllers = new Set(cluster.ids.map((id) => cluster.ports(id).cluster.controller()))
    assert.equal(controllers.size, 1)
  })
  for (const id of cluster.ids) {
    const brokers = await cluster.finish(cluster.ports(id).cluster.describe())
    assert.deepEqual(
      brokers.map((broker) => [broker.id, broker.state, broker.replicaCount]),
      [1, 2, 3].map((member) => [member, 'alive', 6]),
    )
    const leaderCount = brokers.reduce((sum, broker) => sum + broker.leaderCount, 0)
    assert.equal(leaderCount, 6)
    const own = brokers.find((broker) => broker.id === id)!
    assert.equal(own.leaderCount, cluster.broker(id).node.registry.leaderCount)
  }
})

test('a broker without replicas reports the leader counts of all brokers', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  const spec = { partitions: 6, replicationFactor: 1, config: {} }
  await cluster.finish(cluster.services(1).directory.create('orders', spec))
  await cluster.until(() =>
    assert.equal(
      cluster.brokers.reduce((sum, { node }) => sum + node.registry.leaderCount, 0),
      6,
    ),
  )
  for (const id of cluster.ids) {
    const brokers = await cluster.finish(cluster.ports(id).cluster.describe())
    assert.deepEqual(
      pluck(brokers, 'leaderCount'),
      cluster.ids.map((each) => cluster.broker(each).node.registry.leaderCount),
    )
  }
})

test('a broker that dies is shown as dead, one that is about to stop as draining', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.kill(3)
  cluster.broker(2).node.heartbeats.drain()
  await cluster.until(() =>
    assert.deepEqual(pluck(cluster.ports(1).cluster.brokers(), 'state'), ['alive', 'draining', 'dead']),
  )
})

test('a broker that is left alone names no controller, though its replica still follows the last one', async (t) => {
  const cluster = await TestCluster.start(t)
  const status = cluster.ports(1).cluster
  await cluster.until(() => assert.notEqual(status.controller(), undefined))
  const controller = status.controller()!
  const [left, other] = cluster.others(controller) as [number, number]
  await cluster.kill(controller)
  await cluster.kill(other)
  await cluster.until(() => assert.equal(cluster.ports(left).cluster.controller(), undefined))
})

test('a leader says how far behind the brokers that follow it are', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const leader = cluster.leaderOf(topic)
  const [first, second] = cluster.others(leader) as [number, number]
  const lagOf = async (answering: number, broker: number) =>
    (await cluster.finish(cluster.ports(answering).cluster.describe())).find(({ id }) => id === broker)?.lag
  await cluster.pass(500)
  assert.deepEqual(await lagOf(leader, first), { slots: 0, ms: 0 })
  assert.equal(await lagOf(first, second), undefined)
  await cluster.kill(second)
  await cluster.finish(cluster.append(leader, topic, 'while it is away'))
  await cluster.pass(500)
  const behind = await lagOf(leader, second)
  assert.ok(behind !== undefined && behind.slots > 0 && behind.ms > 0)
  assert.deepEqual(await lagOf(leader, first), { slots: 0, ms: 0 })
})

test('a broker that is asked to stop hands over its partitions at once', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const leader = cluster.leaderOf(topic)
  const follower = cluster.others(leader)[0]!
  await cluster.stop(leader)
  const startedMs = cluster.clock.nowMs()
  const receipt = await cluster.finish(cluster.append(follower, topic, 'after'))
  assert.notEqual(Number(receipt.leader), leader)
  assert.ok(
    cluster.clock.nowMs() - startedMs < 1_000,
    'No broker waits to suspect a broker that said goodbye.',
  )
})

test('the gateway lists the members without looking at any partition', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  const topic = await cluster.topic()
  const broker = cluster.broker(1)
  const progress = t.mock.method(broker.partition(topic.partitions[0]!.group)!.replica.paxos, 'progress')
  assert.deepEqual(pluck(broker.composition.ports.cluster.brokers(), 'state'), ['alive'])
  assert.equal(progress.mock.callCount(), 0)
})
