import assert from 'node:assert/strict'
import { ANONYMOUS } from '../../../src/services/access/principal.ts'
import { PeerLost, PeerUnreachable } from '../../../src/replication/transport/transport.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { all, groupScene, valuesOf, watchRequests } from '../../services/groups/service/scene.ts'
import type { TestCluster } from '../../support/cluster.ts'
import { highWatermark, withTopic } from '../with-topic.ts'
import { test } from '../../support/runner/tiers.ts'

/** Cuts the links, and waits until every broker has noticed. */
async function cut(cluster: TestCluster, links: readonly (readonly [number, number])[], isOneWay = false) {
  for (const [a, b] of links) cluster.network.cut(brokerId(a), brokerId(b), { oneWay: isOneWay })
  await cluster.pass(1_500)
}

for (const direction of ['both directions', 'the direction to the leader', 'the direction from the leader'])
  test(`a follower stores and serves records while its link is down in ${direction} @long`, async (t) => {
    const { cluster, topic, leader, follower } = await withTopic(t)
    const link = direction.includes('from') ? ([leader, follower] as const) : ([follower, leader] as const)
    await cut(cluster, [link], direction !== 'both directions')
    assert.equal((await cluster.finish(cluster.append(follower, topic, 'a'))).leader, leader)
    await cluster.finish(cluster.append(leader, topic, 'b'))
    for (const consistency of ['local', 'linearizable'] as const)
      assert.deepEqual(await cluster.finish(cluster.read(follower, topic, { freshness: { consistency } })), [
        'a',
        'b',
      ])
    const waiting = cluster.read(follower, topic, { fromOffset: 2, waitMs: 10_000 })
    await cluster.finish(cluster.append(leader, topic, 'c'))
    assert.deepEqual(await cluster.finish(waiting), ['c'])
  })

test('a follower finds a new leader whose election it could not hear @long', async (t) => {
  const { cluster, topic, leader, followers } = await withTopic(t)
  const [deaf, next] = followers as [number, number]
  await cut(cluster, [[deaf, next]])
  await cluster.finish(cluster.services(leader).admin.moveLeader(topic, 0, brokerId(next)))
  await cluster.until(() => assert.equal(cluster.leaderOf(topic), next))
  assert.equal((await cluster.finish(cluster.append(deaf, topic, 'a'))).leader, next)
  await cluster.until(() => assert.equal(highWatermark(cluster, deaf, topic), 1), { withinMs: 3_000 })
})

test('a replica that has no link to the others writes and reads through two relays @long', async (t) => {
  const { cluster, topic, leader, followers } = await withTopic(t, { size: 5 })
  const [entry, partner] = followers as [number, number]
  const [relay, last] = cluster.others(leader, ...followers) as [number, number]
  // What remains is the chain last, entry, relay, partner, leader.
  const chain = [last, entry, relay, partner, leader]
  await cut(
    cluster,
    chain.flatMap((a, at) => chain.slice(at + 2).map((b) => [a, b] as const)),
  )
  assert.equal((await cluster.finish(cluster.append(entry, topic, 'a'))).leader, leader)
  await cluster.finish(cluster.append(leader, topic, 'b'))
  assert.deepEqual(await cluster.finish(cluster.read(entry, topic)), ['a', 'b'])
  assert.equal(highWatermark(cluster, entry, topic), 0)
})

test('a broker without a link to the controller changes topics and keys @long', async (t) => {
  const { cluster } = await withTopic(t)
  const controller = cluster.ports(1).cluster.controller()!
  const [entry] = cluster.others(controller) as [number]
  await cut(cluster, [[entry, controller]])
  const { directory, access } = cluster.services(entry)
  const status = cluster.ports(entry).cluster
  assert.equal(status.controller(), controller)
  const spec = { partitions: 3, replicationFactor: undefined, config: {} }
  const { topic } = await cluster.finish(directory.create('invoices', spec))
  await cluster.pass(2_000)
  for (const { partition } of topic.partitions)
    await cluster.finish(cluster.append(entry, topic, 'a', { partition }))
  const key = { name: 'first', grants: ['admin'], limits: {} }
  const { brokersBehind } = await cluster.finish(access.createApiKey(key, { principal: ANONYMOUS }))
  assert.deepEqual(brokersBehind, [])
})

test('a broker without a link to the coordinator fetches and settles @long', async (t) => {
  const { cluster, gateway, coordinator, produce, startFetch, settle, describe } = await groupScene(t)
  await cut(cluster, [[gateway, coordinator()]])
  const fetching = startFetch()
  await produce('ab')
  const fetched = await cluster.finish(fetching)
  assert.equal(valuesOf(fetched), 'ab')
  await settle(all(fetched, 'done'))
  await describe()
})

test('a relay tells a request that it has not sent from one whose reply it has lost @long', async (t) => {
  const { cluster, topic, leader, followers } = await withTopic(t)
  const [entry, relay] = followers as [number, number]
  await cut(cluster, [[entry, leader]])
  const { transport } = cluster.broker(relay)
  const send = transport.request.bind(transport)
  const request = t.mock.method(transport, 'request', () =>
    Promise.reject<Uint8Array>(new PeerUnreachable('No lane.')),
  )
  await cluster.refused(cluster.append(entry, topic, 'never'), 'no-leader')
  request.mock.mockImplementation(async (...call: Parameters<typeof send>) => {
    await send(...call)
    throw new PeerLost('The lane broke.')
  })
  await cluster.refused(cluster.append(entry, topic, 'once'), 'outcome-unknown')
  assert.deepEqual(await cluster.finish(cluster.read(leader, topic)), ['once'])
})

test('appends keep their order when the direct link returns, and then use it @long', async (t) => {
  const { cluster, topic, leader, followers } = await withTopic(t)
  const [entry, relay] = followers as [number, number]
  await cut(cluster, [[entry, leader]])
  await cluster.finish(cluster.append(entry, topic, 'a'))
  const { transport } = cluster.broker(relay)
  const send = transport.request.bind(transport)
  transport.request = async (...call) => {
    await new Promise<void>((resolve) => cluster.clock.later(resolve, 1_000))
    return send(...call)
  }
  const slow = cluster.append(entry, topic, 'b')
  cluster.network.healAll()
  await cluster.until(() => assert.ok(!cluster.broker(entry).node.router.calls.routes.hasRelays))
  const seen = watchRequests(cluster)
  await cluster.finish(Promise.all([slow, cluster.append(entry, topic, 'c')]))
  assert.deepEqual(await cluster.finish(cluster.read(leader, topic)), ['a', 'b', 'c'])
  assert.ok(!seen.kinds.includes('relay'))
})
