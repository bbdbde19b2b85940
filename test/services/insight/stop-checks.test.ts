import assert from 'node:assert/strict'
import { test } from 'node:test'
import { brokerId, CONTROLLER_GROUP } from '../../../src/base/ids.ts'
import { TestCluster } from '../../support/cluster.ts'
import { turns } from '../../support/virtual-clock.ts'

/** Waits until broker 1 gives this result: safe, the metadata, the internal topics, and each impact on a partition. */
async function expectCheck(cluster: TestCluster, broker: number, expected: string) {
  let found = ''
  for (let attempt = 0; attempt < 30 && found !== expected; attempt++) {
    await cluster.pass(100)
    const check = await cluster.finish(cluster.ports(1).cluster.checkStop(brokerId(broker)))
    const counts = Object.entries(check.partitionCounts).flatMap(([impact, count]) =>
      count === 0 ? [] : `${count} ${impact}`,
    )
    found = [check.isSafe, check.metadata, check.internalTopics, ...counts].join(', ')
  }
  assert.equal(found, expected)
}

test('one of three brokers may stop, but not while another one is shutting down or dead', async (t) => {
  const cluster = await TestCluster.start(t, { config: { groupShards: 1 } })
  const topic = await cluster.topic('orders', {}, 3)
  await cluster.finish(
    cluster.services(1).groups.create({ topic, name: 'g' }, { mode: 'queue', config: {}, starts: [] }),
  )
  for (const broker of cluster.ids) await expectCheck(cluster, broker, 'true, no-spare, no-spare, 3 no-spare')
  cluster.broker(3).node.heartbeats.drain()
  await expectCheck(cluster, 2, 'false, stops, stops, 3 stops')
  await cluster.kill(3)
  await expectCheck(cluster, 3, 'true, no-spare, no-spare, 3 no-spare')
  await expectCheck(cluster, 2, 'false, stops, stops, 3 stops')
  await cluster.kill(2)
  await expectCheck(cluster, 1, 'false, unknown, unknown, 3 unknown')
})

test('a single replica and minInSync make a stop unsafe, and the check predicts which writes fail', async (t) => {
  const cluster = await TestCluster.start(t, { size: 5 })
  const create = async (name: string, replicationFactor: number, config = {}) =>
    (
      await cluster.finish(
        cluster.services(1).directory.create(name, { partitions: 1, replicationFactor, config }),
      )
    ).topic
  const wide = await create('wide', 5)
  await expectCheck(cluster, 5, 'true, spare, none, 1 spare')
  const strict = await create('strict', 5, { minInSync: 5 })
  const owner = (await create('single', 1)).partitions[0]!.replicas[0]!
  const other = cluster.others(owner).at(-1)!
  await expectCheck(cluster, owner, 'false, spare, none, 1 spare, 2 stops')
  await expectCheck(cluster, other, 'false, spare, none, 1 none, 1 spare, 1 stops')
  const { examples } = await cluster.finish(cluster.ports(1).cluster.checkStop(brokerId(other)))
  assert.deepEqual(examples, [{ topic: 'strict', partition: 0, impact: 'stops', replicaCount: 5 }])

  await cluster.kill(other)
  await cluster.pass(2_000)
  await cluster.finish(cluster.append(owner, wide, ['a']))
  await cluster.refused(cluster.append(owner, strict, ['a']), 'not-enough-in-sync')
})

test('the last broker with disk space may not stop, but one with a full disk may', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic()
  for (const id of [1, 2]) cluster.broker(id).space = { freeBytes: 1, full: true }
  await expectCheck(cluster, 3, 'false, no-spare, none, 1 stops')
  await expectCheck(cluster, 2, 'true, no-spare, none, 1 no-spare')
})

test('a broker that lags behind the metadata calls no stop safe', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.topic()
  // After a restart, broker 1 is not the controller.
  await cluster.stop(1)
  await cluster.open(1)
  await cluster.allReady()
  cluster.network.loses = (_from, to, group) => group === CONTROLLER_GROUP && to === 1
  const spec = { partitions: 3, replicationFactor: 1, config: {} }
  await cluster.finish(cluster.services(2).directory.create('unseen', spec))
  await expectCheck(cluster, 3, 'false, unknown, none, 1 no-spare')
})

test('a stop check never uses the view that a status has cached', async (t) => {
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic()
  const { cluster: port } = cluster.ports(1)
  await cluster.pass(100)
  const leader = cluster.broker(cluster.leaderOf(topic))
  const asked = t.mock.method(leader.node.registry, 'led')
  // No time passes, so the cache does not expire.
  const settled = async (promise: Promise<unknown>) => {
    const outcome = { isDone: false }
    void promise.then(() => (outcome.isDone = true))
    for (let step = 0; step < 100 && !outcome.isDone; step++)
      await turns(4).then(() => cluster.clock.advance(0))
    assert.ok(outcome.isDone)
  }
  await settled(port.describe())
  await settled(port.describe())
  assert.equal(asked.mock.callCount(), 1)
  await settled(port.checkStop(brokerId(2)))
  assert.equal(asked.mock.callCount(), 2)
})

test('a check does not wait behind requests for statistics, during which its view would grow old', async (t) => {
  const cluster = await TestCluster.start(t, { size: 1 })
  const topic = await cluster.topic()
  const ports = cluster.ports(1)
  const requestCount = 100
  let answeredCount = 0
  const requests = Array.from({ length: requestCount }, () =>
    ports.statistics.topics([topic]).then(() => answeredCount++),
  )
  await cluster.finish(requests[0]!)
  const answeredFirst = ports.cluster.checkStop(brokerId(1)).then(() => answeredCount)
  assert.ok((await cluster.finish(answeredFirst)) < requestCount)
  await cluster.finish(Promise.all(requests))
})
