import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerId, groupId } from '../../../src/base/ids.ts'
import { TestCluster } from '../../support/cluster.ts'
import { withTopic } from '../../replication/with-topic.ts'

test('every broker reports the state that the partition leaders have', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  const topic = await cluster.topic('orders', {}, 6)
  await cluster.finish(cluster.append(1, topic, ['a', 'b'], { partition: 3 }))
  for (const id of cluster.ids) {
    const states = await cluster.finish(cluster.ports(id).topics.describe(topic))
    assert.equal(states.length, 6)
    for (const [partition, state] of states.entries()) {
      // Also from a broker without a replica and without a hint.
      assert.equal(state.leader, cluster.leaderOf(topic, partition))
      assert.equal(state.highWatermark, partition === 3 ? 2 : 0)
      assert.equal(state.inSync?.length, 3)
    }
  }
})

test('a broker without a replica finds the leader while the preferred leader is dead', async (t) => {
  const cluster = await TestCluster.start(t, { size: 4 })
  const topic = await cluster.topic('orders', {}, 4)
  const [{ replicas }] = topic.partitions as [(typeof topic.partitions)[number]]
  const asked = cluster.ids.find((id) => replicas.every((broker) => Number(broker) !== id))!
  await cluster.kill(Number(replicas[0]))
  await cluster.until(() => assert.ok(cluster.leaderOf(topic) > 0))
  const state = await cluster.finish(cluster.ports(asked).topics.paxos(topic, 0))
  assert.deepEqual([state.role, Number(state.answeredBy)], ['leader', cluster.leaderOf(topic)])
})

test('a broker without a replica finds the leader after the previous one lost its replica', async (t) => {
  const { cluster, topic } = await withTopic(t, { size: 5 })
  const [{ replicas, group }] = topic.partitions as [(typeof topic.partitions)[number]]
  const [asked, other] = cluster.ids.filter((id) => replicas.every((broker) => Number(broker) !== id))
  await cluster.finish(cluster.append(asked!, topic, 'a'))
  const leader = cluster.leaderOf(topic)
  const target = [other!, ...replicas.map(Number).filter((id) => id !== leader)].map(brokerId)
  await cluster.finish(cluster.services(asked!).operations.moveReplicas(topic, 0, target))
  await cluster.until(() => assert.equal(cluster.broker(leader).partition(group), undefined))
  await cluster.pass(1_000)
  const moved = cluster.broker(asked!).control.group.metadata.topic(topic.name)!
  const state = await cluster.finish(cluster.ports(asked!).topics.paxos(moved, 0))
  assert.deepEqual([state.role, Number(state.answeredBy)], ['leader', cluster.leaderOf(topic)])
})

test('a leader reports the progress and reachability of each replica', async (t) => {
  const { cluster, topic, leader } = await withTopic(t)
  const [follower, dead] = cluster.others(leader) as [number, number]
  await cluster.finish(cluster.append(leader, topic, 'a', { acks: 'all' }))
  await cluster.kill(dead)
  await cluster.finish(cluster.append(leader, topic, 'b'))
  await cluster.pass(1_500)
  const state = await cluster.finish(cluster.ports(follower).topics.paxos(topic, 0))
  assert.deepEqual([state.role, Number(state.answeredBy), state.chosen], ['leader', leader, 2])
  const byBroker = new Map(state.replicas.map((replica) => [Number(replica.broker), replica]))
  assert.equal(byBroker.get(leader)!.state, 'leader')
  assert.deepEqual([byBroker.get(follower)!.state, byBroker.get(follower)!.lagSlots], ['synced', 0])
  assert.deepEqual([byBroker.get(dead)!.state, byBroker.get(dead)!.inSync], ['unreachable', false])
})

test('an isolated broker reports its own view and names no unreachable leader', async (t) => {
  const { cluster, topic, leader } = await withTopic(t)
  const follower = cluster.others(leader)[0]!
  cluster.isolate(follower)
  const state = await cluster.finish(cluster.ports(follower).topics.paxos(topic, 0))
  assert.deepEqual([Number(state.answeredBy), state.role], [follower, 'follower'])
  await cluster.pass(5_000)
  const later = await cluster.finish(cluster.ports(follower).topics.paxos(topic, 0))
  assert.deepEqual([Number(later.answeredBy), later.leader], [follower, undefined])
  const brokers = await cluster.finish(cluster.ports(follower).cluster.describe())
  assert.equal(
    brokers.reduce((sum, { leaderCount }) => sum + leaderCount, 0),
    0,
  )
})

test('unknown groups have no state, and the request size is bounded', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  assert.deepEqual(await cluster.broker(1).serve('state', 99, [99]), [null])
  const many = Array.from({ length: 1_001 }, (_, index) => groupId(index))
  await cluster.refused(cluster.broker(1).serve('state', 0, many), 'malformed-request')
})
