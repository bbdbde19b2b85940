import assert from 'node:assert/strict'
import { PeerLost } from '../../../../src/replication/transport/transport.ts'
import { brokerId, CONTROLLER_GROUP } from '../../../../src/base/ids.ts'
import { all, ALL_GROUPS, groupScene, PLAIN_SPEC, valuesOf, watchRequests } from './scene.ts'
import { flipText } from '../../../support/flip.ts'
import { test } from '../../../support/runner/tiers.ts'

for (const fault of ['kill', 'stop', 'isolate'] as const) {
  test(`leases and waiting fetches survive the coordinator (${fault}) @long`, async (t) => {
    const { cluster, produce, fetch, startFetch, waiting, settle, coordinator } = await groupScene(t)
    await produce('a')
    const held = await fetch()
    const next = startFetch()
    await waiting(1)
    await cluster[fault](coordinator())
    await cluster.pass(3_000)
    await produce('b')
    assert.equal(valuesOf(await cluster.finish(next, { withinMs: 100 })), 'b')
    assert.deepEqual(await settle(all(held, 'done')), { settled: 1, lost: [], leaseMs: undefined })
  })

  test(`the fetches of a lost broker leave the queue (${fault}) @long`, async (t) => {
    const { cluster, startFetch, waiting, third } = await groupScene(t)
    const ended = Promise.allSettled([startFetch({}, third)])
    await waiting(1)
    const startMs = cluster.clock.nowMs()
    await cluster[fault](third)
    await waiting(0)
    assert.ok(cluster.clock.nowMs() - startMs < 2_000)
    await cluster.finish(ended)
  })
}

test('a lost reply neither loses nor repeats a delivery', async (t) => {
  const { cluster, produce, fetch, startFetch, waiting, describe } = await groupScene(t)
  const toLose = new Set(['groups.fetch', 'groups.collect'])
  watchRequests(cluster).afterReply = (kind) => {
    if (toLose.delete(kind)) throw new PeerLost('The test lost the reply.')
  }
  const next = startFetch({ limit: 1 })
  await cluster.pass(200)
  await waiting(1)
  await produce('abc')
  assert.equal(valuesOf(await cluster.finish(next)), 'a')
  toLose.add('groups.fetch')
  assert.equal(valuesOf(await fetch({ limit: 1 })), 'b')
  assert.equal(toLose.size, 0)
  assert.equal((await describe()).open, 2)
})

test('a call that the coordinator does not confirm is safe to retry @long', async (t) => {
  const { cluster, ref, groups, third } = await groupScene(t)
  watchRequests(cluster).afterReply = (kind) => {
    if (kind === 'groups.alter') throw new PeerLost('The test lost the reply.')
  }
  const change = groups(third).alter(ref, { paused: true }, undefined)
  const { isSafeToRetry, hint } = await cluster.refused(change, 'outcome-unknown')
  assert.ok(isSafeToRetry)
  assert.match(hint!, /safe to repeat/)
})

test('a pause, a jump of the wall clock and a power cut do not shorten a lease', async (t) => {
  const scene = await groupScene(t, { config: { overrides: { checkpointEntries: 2 } } })
  const { cluster, fetch } = scene
  await scene.produce('a')
  const held = await fetch()
  cluster.clock.standStill(60_000)
  for (const id of cluster.ids) cluster.wallOffsetMs.set(id, 3_600_000)
  await cluster.pass(3_000)
  assert.deepEqual((await scene.settle({ delivery: held.delivery!, extend: true })).lost, [])
  for (const id of cluster.ids) await cluster.kill(id)
  cluster.clock.advance(60_000)
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.allReady()
  assert.equal(valuesOf(await fetch({ waitMs: 3_000 })), '')
  assert.equal((await fetch({ waitMs: 4_000 })).records[0]!.attempt, 2)
})

for (const wait of ['lease', 'retry delay']) {
  test(`a ${wait} ends although no coordinator lasts that long @long`, async (t) => {
    const { cluster, produce, fetch, settle, shard, coordinator } = await groupScene(t, {
      group: { leaseMs: 9_000 },
    })
    await produce('a')
    const held = await fetch()
    if (wait !== 'lease') await settle(all(held, 'failed', { delayMs: 9_000 }))
    for (let round = 0; round < 2; round++) {
      await cluster.pass(5_500)
      await cluster.finish(shard().replica.transfer(brokerId(cluster.others(coordinator())[0]!)))
    }
    await cluster.pass(200)
    assert.equal(valuesOf(await fetch()), 'a')
  })
}

test('a coordinator that is cut off reports no stale state @long', async (t) => {
  const { cluster, ref, groups, coordinator } = await groupScene(t)
  cluster.isolate(coordinator())
  await cluster.refused(groups(coordinator()).find(ref), 'no-quorum')
})

for (const idempotencyKey of [undefined, 'k'])
  test(`unreadable records neither use up attempts nor hold up other partitions (key: ${idempotencyKey}) @long`, async (t) => {
    const scene = await groupScene(t, { partitions: 3, replicationFactor: 1 })
    const { cluster, third, produce, fetch } = scene
    const down = scene.topic.partitions.findIndex(({ replicas }) => replicas[0] === third)
    await produce('a', down)
    await scene.settle(all(await fetch({}, third), 'failed', { delayMs: 0 }))
    await produce('b', (down + 1) % 3)
    await cluster.kill(third)
    await cluster.refused(scene.startFetch({ limit: 1, idempotencyKey }), 'no-quorum')
    const other = await fetch({ limit: 1 })
    assert.equal(valuesOf(other), 'b')
    assert.equal((await scene.describe()).partitions[down]!.lag, undefined)
    await cluster.open(third)
    const again = await fetch({ waitMs: 10_000, settle: [all(other, 'done')] })
    assert.deepEqual([valuesOf(again), again.records[0]!.attempt], ['a', 2])
  })

test('a repeated fetch that cannot read its records does not take them from the first call @long', async (t) => {
  const scene = await groupScene(t, { partitions: 3, replicationFactor: 1, group: { leaseMs: 60_000 } })
  const { cluster, third } = scene
  await scene.produce(
    'a',
    scene.topic.partitions.findIndex(({ replicas }) => replicas[0] === third),
  )
  const held = await scene.fetch({ idempotencyKey: 'k' }, third)
  await cluster.kill(third)
  await cluster.refused(scene.startFetch({ idempotencyKey: 'k' }), 'no-quorum')
  assert.deepEqual(await scene.settle(all(held, 'done')), { settled: 1, lost: [], leaseMs: undefined })
})

test('the list of groups omits a shard without a majority, and says so @long', async (t) => {
  const { cluster, topic, groups, shard } = await groupScene(t)
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
  for (const name of names) await cluster.finish(groups().create({ topic, name }, PLAIN_SPEC))
  assert.equal((await cluster.finish(groups().list(ALL_GROUPS))).isIncomplete, false)
  const lost = shard()
  const others = names.filter((name) => lost.machine.find(topic.id, name) === undefined)
  cluster.network.loses = (_from, _to, group) => group === lost.replica.group
  await cluster.pass(5_000)
  const page = await cluster.finish(groups().list(ALL_GROUPS))
  assert.deepEqual([page.groups.map(({ name }) => name), page.isIncomplete], [others, true])
  cluster.network.loses = (_from, _to, group) => group !== CONTROLLER_GROUP
  await cluster.pass(5_000)
  await assert.rejects(cluster.finish(groups().list(ALL_GROUPS)), { code: /^no-(leader|quorum)$/ })
})

test('a coordinator with stale metadata keeps the groups of a topic that it does not know @long', async (t) => {
  const { cluster, shard, coordinator, groups } = await groupScene(t, { config: { groupShards: 1 } })
  const controller = cluster.ports(1).cluster.controller()!
  const stale = cluster.others(controller, coordinator())[0]!
  cluster.network.loses = (_from, to, group) => group === CONTROLLER_GROUP && to === stale
  const spec = { partitions: 1, replicationFactor: undefined, config: {} }
  const { topic } = await cluster.finish(cluster.services(controller).directory.create('new', spec))
  const ref = { topic, name: 'live' }
  await cluster.finish(groups(controller).create(ref, { mode: 'queue', config: {}, starts: [] }))
  await cluster.finish(shard().replica.transfer(brokerId(stale)))
  await cluster.pass(5_000)
  assert.equal(coordinator(), stale)
  assert.equal(cluster.broker(stale).node.metadata.topic('new'), undefined)
  assert.ok(shard().machine.find(topic.id, 'live'))
})

test('large entries lead to checkpoints, from which a replica catches up and coordinates @long', async (t) => {
  const { cluster, produce, fetch, settle, shard, third, coordinator } = await groupScene(t)
  await produce('ab')
  await cluster.kill(third)
  await cluster.pass(2_000)
  const { delivery } = await fetch({ limit: 1 })
  const failed = Array.from({ length: 250 }, (_, offset) => ({
    partition: 9,
    offset,
    reason: 'x'.repeat(200),
  }))
  for (let count = 0; count < 160; count++) await settle({ delivery: delivery!, failed, extend: true })
  assert.ok(shard().replica.paxos.logStart.slot > 50)
  await settle({ delivery: delivery!, rest: { as: 'done' } })
  await cluster.open(third)
  await cluster.pass(3_000)
  await cluster.finish(shard().replica.transfer(brokerId(third)))
  await cluster.until(() => assert.equal(coordinator(), third))
  assert.equal(valuesOf(await fetch()), 'b')
})

test('a group whose next record is damaged on every disk is blocked, and names the record @long', async (t) => {
  const { cluster, topic, gateway, describe } = await groupScene(t)
  await cluster.finish(cluster.append(gateway, topic, 'brittle'))
  // After this pause, a start reads no entry of the log, and so does not find the damage by itself.
  await cluster.pass(1_000)
  for (const id of cluster.ids) await cluster.kill(id)
  for (const id of cluster.ids) await flipText(cluster.disk(id).journal, 'brittle')
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.allReady()
  const { state, message } = (await describe()).verdict
  assert.match(message, /Record 0@0 cannot be read\. .* its disk is damaged/)
  assert.equal(state, 'blocked')
})
