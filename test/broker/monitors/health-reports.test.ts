import assert from 'node:assert/strict'
import { PeerLost } from '../../../src/replication/transport/transport.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { withTopic } from '../../replication/with-topic.ts'
import { TestCluster } from '../../support/cluster.ts'
import { test } from '../../support/runner/tiers.ts'

/** For each broker, as broker 1 gathers it: the brokers that it does not hear, and its failed probes. */
async function gather(cluster: TestCluster) {
  const health = await cluster.finish(cluster.broker(1).composition.ports.cluster.gatherHealth())
  return health.map(({ report, failedProbes }) => [
    report?.unheard.join() ?? 'unknown',
    failedProbes?.map(({ peer, outcome }) => `${peer} ${outcome}`).join(),
  ])
}

const FINE = ['', '']

test('a broker behind a broken link reports through a third one, and a dead one is unknown @long', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.pass(500)
  assert.deepEqual(await gather(cluster), [FINE, FINE, FINE])
  cluster.network.cut(brokerId(1), brokerId(3))
  await cluster.pass(1_500)
  assert.deepEqual(
    (await gather(cluster)).map(([unheard]) => unheard),
    ['3', '', '1'],
  )
  await cluster.kill(3)
  await cluster.pass(1_500)
  assert.deepEqual(await gather(cluster), [
    ['3', ''],
    ['3', ''],
    ['unknown', undefined],
  ])
})

test('probes find the direction of a link that drops large packets, and repeated calls do not repeat them @long', async (t) => {
  const cluster = await TestCluster.start(t)
  await cluster.pass(500)
  const { transport } = cluster.broker(2)
  const send = transport.request.bind(transport)
  let [bytesMax, droppedCount] = [1_400, 0]
  transport.request = (to, request, options) => {
    if (to !== 3 || request.body.length <= bytesMax) return send(to, request, options)
    droppedCount++
    return Promise.reject(new PeerLost('No response.'))
  }
  for (let call = 0; call < 2; call++)
    assert.deepEqual(await gather(cluster), [FINE, ['', '3 drops-large'], FINE])
  assert.equal(droppedCount, 1)
  bytesMax = 0
  await cluster.pass(10_000)
  assert.deepEqual(await gather(cluster), [FINE, ['', '3 no-response'], FINE])
})

test('a replica that is cut off from its leader does not call itself in sync', async (t) => {
  const { cluster, topic, follower } = await withTopic(t)
  cluster.isolate(follower)
  await cluster.pass(1_500)
  const { replicas } = await cluster.finish(cluster.ports(follower).topics.paxos(topic, 0))
  assert.deepEqual(
    replicas.map(({ broker, inSync }) => [broker, inSync]),
    [[follower, false]],
  )
})

test('the disk of a broker whose heartbeats do not arrive is unknown', async (t) => {
  const cluster = await TestCluster.start(t)
  const { transport } = cluster.broker(1)
  const deliver = transport.handlers.onHeartbeat
  transport.handlers.onHeartbeat = (from, heartbeat) => (from === 2 ? undefined : deliver(from, heartbeat))
  await cluster.pass(1_500)
  assert.deepEqual(
    cluster
      .ports(1)
      .cluster.brokers()
      .map(({ state, disk }) => `${state} ${disk}`),
    ['alive ok', 'alive undefined', 'alive ok'],
  )
})
