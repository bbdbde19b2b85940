import assert from 'node:assert/strict'
import { partitionHealth } from '../../../src/broker/monitors/health-monitor.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { withTopic } from '../../replication/with-topic.ts'
import { TestCluster } from '../../support/cluster.ts'
import { test } from '../../support/runner/tiers.ts'

/** Waits for these log lines of a broker, and checks that no further one follows. */
async function expectLog(cluster: TestCluster, id: number, about: RegExp, ...lines: string[]) {
  const check = () =>
    assert.deepEqual(
      cluster.broker(id).changes.filter((line) => about.test(line)),
      lines,
    )
  await cluster.until(check, { withinMs: 60_000 })
  await cluster.pass(2_000)
  check()
}

function healthAt(cluster: TestCluster, id: number): number[] {
  const partitions = partitionHealth(cluster.broker(id).node)
  const { withoutLeader, underReplicated, belowMinInSync, unknownReplicaCount } = partitions
  return [withoutLeader.length, underReplicated.length, belowMinInSync.length, unknownReplicaCount]
}

test('a healthy cluster logs no condition, also when a leader moves @long', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t)
  await cluster.finish(cluster.services(leader).admin.moveLeader(topic, 0, brokerId(follower)))
  await cluster.pass(5_000)
  assert.deepEqual(
    cluster.brokers.flatMap(({ changes }) => changes),
    [],
  )
})

test('a broker logs that its process was paused @long', async (t) => {
  const { cluster, leader } = await withTopic(t)
  const pauses = () => cluster.broker(leader).warnings.filter((line) => line.includes('did not run'))
  await cluster.pass(5_000)
  assert.equal(pauses().length, 0)
  cluster.clock.standStill(10_000)
  await cluster.pass(5_000)
  assert.equal(pauses().length, 1)
})

test('a dead broker and its replicas are logged once when they go and once when they return @long', async (t) => {
  const { cluster, leader, follower } = await withTopic(t, {}, { minInSync: 3 })
  await cluster.kill(follower)
  const states = [`peer-down ${follower}`, 'partitions-below-min-in-sync', 'partitions-under-replicated']
  const began = states.map((state) => `${state} began`)
  await expectLog(cluster, leader, /./, ...began)
  assert.deepEqual(healthAt(cluster, leader), [0, 1, 1, 1])
  assert.match(
    cluster.broker(leader).warnings.join(),
    /1 partition has a replica that is not in sync: orders\/0/,
  )
  await cluster.open(follower)
  await expectLog(cluster, leader, /./, ...began, ...states.map((state) => `${state} ended`))
  assert.deepEqual(healthAt(cluster, leader), [0, 0, 0, 0])
})

test('an isolated broker logs that it has neither a controller nor leaders @long', async (t) => {
  const { cluster, leader } = await withTopic(t)
  const about = /controller|without-leader/
  cluster.isolate(leader)
  await cluster.until(() =>
    assert.equal(cluster.broker(leader).changes.filter((line) => about.test(line)).length, 2),
  )
  cluster.network.healAll()
  await expectLog(cluster, leader, /controller/, 'no-controller began', 'no-controller ended')
  await expectLog(
    cluster,
    leader,
    /without/,
    'partitions-without-leader began',
    'partitions-without-leader ended',
  )
})

test('a partition whose only replica is down is counted by the brokers that have none', async (t) => {
  const cluster = await TestCluster.start(t)
  const spec = { partitions: 1, replicationFactor: 1, config: {} }
  const { topic } = await cluster.finish(cluster.services(1).directory.create('single', spec))
  const owner = topic.partitions[0]!.replicas[0]!
  await cluster.pass(500)
  await cluster.kill(owner)
  for (const id of cluster.others())
    await cluster.until(() => assert.deepEqual(healthAt(cluster, id), [1, 0, 0, 0]))
})

test('a broken link is not taken for a dead broker, and both ends name its direction @long', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.pass(500)
  cluster.network.cut(brokerId(2), brokerId(3), { oneWay: true })
  await expectLog(cluster, 3, /down/, 'link-down 2 began')
  assert.match(cluster.broker(3).warnings.join(), /Broker 2 runs, but its heartbeats do not arrive/)
  assert.match(cluster.broker(2).warnings.join(), /Broker 3 does not receive the heartbeats of this broker/)
  cluster.network.healAll()
  await expectLog(cluster, 2, /down/, 'link-down 3 began', 'link-down 3 ended')
  assert.doesNotMatch(cluster.broker(1).changes.join(), /down/)
})

test('a disk whose syncs take 1.5 s is logged once, and every broker can name it @long', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t)
  const { journal } = cluster.disk(follower)
  for (let sync = 0; sync < 4; sync++) {
    journal.pause()
    await cluster.finish(cluster.append(leader, topic, 'a'))
    await cluster.pass(1_500)
    journal.resume()
    await cluster.pass(200)
  }
  const health = await cluster.finish(cluster.broker(leader).composition.ports.cluster.gatherHealth())
  assert.deepEqual(
    health.flatMap(({ id, report }) => report?.conditions.map(({ name }) => `${id} ${name}`)),
    [`${follower} disk-slow`],
  )
  await expectLog(cluster, follower, /disk/, 'disk-slow began', 'disk-slow ended')
})

test('a stalled disk and a full one are logged @long', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t)
  cluster.disk(follower).journal.pause()
  await cluster.finish(cluster.append(leader, topic, 'a'))
  await expectLog(cluster, follower, /stalled/, 'disk-stalled began')
  cluster.disk(follower).journal.resume()
  cluster.broker(follower).space = { freeBytes: 1, full: true }
  await expectLog(cluster, follower, /stalled/, 'disk-stalled began', 'disk-stalled ended')
  cluster.broker(follower).space = { freeBytes: 2 ** 40, full: false }
  await expectLog(cluster, follower, /full/, 'disk-full began', 'disk-full ended')
})

test('a broker with a new disk logs that it is fenced, and that it votes again @long', async (t) => {
  const { cluster, follower } = await withTopic(t)
  await cluster.kill(follower)
  cluster.wipe(follower)
  await cluster.open(follower)
  await expectLog(cluster, follower, /fenced/, 'fenced began', 'fenced ended')
})
