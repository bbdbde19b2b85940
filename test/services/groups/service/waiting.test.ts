import assert from 'node:assert/strict'
import { OUTSTANDING_REQUESTS_MAX } from '../../../../src/replication/transport/limits.ts'
import { RangeSources } from '../../../../src/services/groups/consumed/range-sources.ts'
import { WAITING_PER_GROUP_MAX } from '../../../../src/services/groups/coordinator/fetches.ts'
import { encodeCommands } from '../../../../src/services/groups/machine/entry-codec.ts'
import { LAG_HISTORY } from '../../../../src/services/groups/port/status.ts'
import { test } from '../../../support/runner/tiers.ts'
import { all, groupScene, valuesOf, watchRequests } from './scene.ts'

test('fetches at all brokers are served in order, and a record costs one lease command @long', async (t) => {
  const { cluster, startFetch, waiting, produce, coordinator } = await groupScene(t)
  const fetches = []
  for (const at of [2, 1, 3, 2]) await waiting(fetches.push(startFetch({}, at)))
  const kinds: string[] = []
  for (const { leadership } of cluster.services(coordinator()).coordinators.all())
    leadership.events.on('applied', ({ commands }) => kinds.push(...commands.map(({ kind }) => kind)))
  for (const [index, fetch] of fetches.entries()) {
    await produce(String(index))
    assert.equal(valuesOf(await cluster.finish(fetch, { withinMs: 50 })), String(index))
  }
  assert.deepEqual(kinds, ['lease', 'lease', 'lease', 'lease'])
})

test('a waiting fetch gets a retry when it is due, and records after a pause ends @long', async (t) => {
  const { cluster, ref, groups, produce, fetch, startFetch, waiting } = await groupScene(t)
  await produce('a')
  const failed = all(await fetch(), 'failed', { delayMs: 2_000 })
  assert.equal((await fetch({ settle: [failed], waitMs: 1_900 })).why, 'no-records')
  assert.equal((await fetch({ waitMs: 300 })).records[0]!.attempt, 2)
  await cluster.finish(groups().alter(ref, { paused: true }, undefined))
  await produce('b')
  assert.equal((await fetch({ waitMs: 100 })).why, 'paused')
  const next = startFetch()
  await waiting(1)
  await cluster.finish(groups().alter(ref, { paused: false }, undefined))
  assert.equal(valuesOf(await cluster.finish(next)), 'b')
})

test('logs at other brokers are watched only while a fetch waits, and an idle group costs nothing @long', async (t) => {
  const overrides = { groupIdleMs: 10_000 }
  const scene = await groupScene(t, { partitions: 3, replicationFactor: 1, config: { overrides } })
  const { cluster } = scene
  const requests = watchRequests(cluster)
  for (const partition of [0, 1, 2]) {
    const next = scene.startFetch()
    await cluster.pass(partition === 0 ? 11_000 : 100)
    await scene.produce('a', partition)
    const fetched = await cluster.finish(next, { withinMs: 50 })
    assert.ok(fetched.leaseMs > 4_900 && fetched.leaseMs <= 5_000)
    await scene.settle(all(fetched, 'done'))
  }
  assert.ok(requests.kinds.length < 40, 'The coordinator polls.')
  await cluster.pass(2_000)
  assert.equal(requests.pending, 0)
  // The lag of a group is sampled until it counts as idle.
  await cluster.pass(overrides.groupIdleMs + 2 * LAG_HISTORY.intervalMs)
  const { time } = scene.cluster
    .services(scene.coordinator())
    .coordinators.of(scene.shard().replica.group).leadership
  const clockReadings = t.mock.method(time, 'ranMs')
  requests.kinds.length = 0
  await cluster.pass(6_000)
  assert.deepEqual(requests.kinds, [])
  assert.equal(clockReadings.mock.callCount(), 0)
})

test('10,000 waiting fetches share one request, and leave nothing behind when their clients vanish @long', async (t) => {
  const { cluster, startFetch, waiting, produce, fetch } = await groupScene(t)
  const requests = watchRequests(cluster)
  const timersBefore = cluster.clock.timerCount
  const clients = Array.from({ length: WAITING_PER_GROUP_MAX }, () => new AbortController())
  const fetches = Promise.all(clients.map(({ signal }) => startFetch({ signal })))
  await waiting(clients.length)
  await cluster.refused(startFetch(), 'overloaded')
  await cluster.until(() => assert.equal(requests.pending, 1), { withinMs: 100 })
  for (const client of clients) client.abort(null)
  assert.ok((await cluster.finish(fetches)).every(({ records }) => records.length === 0))
  await waiting(0)
  await cluster.until(() => assert.equal(requests.pending, 0), { withinMs: 100 })
  assert.ok(requests.pendingMax < OUTSTANDING_REQUESTS_MAX / 2)
  assert.ok(cluster.clock.timerCount < timersBefore + 20)
  await produce('a')
  assert.equal(valuesOf(await fetch()), 'a')
})

test('records that were leased for a vanished client are released without an attempt @long', async (t) => {
  const { cluster, produce, fetch, describe } = await groupScene(t)
  await produce('a')
  const client = new AbortController()
  watchRequests(cluster).afterReply = (kind) => void (kind === 'groups.fetch' && client.abort())
  assert.equal(valuesOf(await fetch({ signal: client.signal })), '')
  const again = await fetch({ waitMs: 200 })
  assert.equal(again.records[0]!.attempt, 1)
  await fetch({ signal: client.signal, settle: [all(again, 'done')] })
  assert.equal((await describe()).lag, 0, 'The settlement of a vanished client still counts.')
})

test('a vanished fetch does not release the records that its repetition has delivered @long', async (t) => {
  const { cluster, produce, fetch, startFetch, waiting, coordinator } = await groupScene(t)
  const client = new AbortController()
  watchRequests(cluster).afterReply = (kind) => void (kind === 'groups.collect' && client.abort())
  const first = startFetch({ idempotencyKey: 'k', signal: client.signal })
  const repeated = startFetch({ idempotencyKey: 'k' }, coordinator())
  await waiting(2)
  await produce('a')
  assert.deepEqual((await cluster.finish(Promise.all([first, repeated]))).map(valuesOf), ['', 'a'])
  assert.equal(valuesOf(await fetch({ waitMs: 500 })), '')
  assert.equal((await fetch({ idempotencyKey: 'k' })).delivery, (await repeated).delivery)
})

test('a waiting fetch gets records of an added partition, and fails when its group is deleted @long', async (t) => {
  const { cluster, ref, groups, startFetch, waiting } = await groupScene(t)
  const first = startFetch()
  await waiting(1)
  const second = startFetch()
  const change = { config: {}, partitions: 2 }
  const grown = await cluster.finish(cluster.services(1).directory.alter('orders', change, undefined))
  await cluster.finish(cluster.append(1, grown, 'a', { partition: 1 }))
  assert.equal(valuesOf(await cluster.finish(first, { withinMs: 500 })), 'a')
  const deleting = groups().delete(ref, undefined)
  assert.deepEqual((await cluster.refused(second, 'group-not-found')).facts, { deleted: true })
  await cluster.finish(deleting)
})

test('a fetch for some partitions gets only their records and retries, and holds up no other fetch @long', async (t) => {
  const { cluster, produce, fetch, startFetch, settle, waiting } = await groupScene(t, { partitions: 2 })
  assert.equal((await fetch({ partitions: [0] })).why, 'no-records')
  const first = startFetch({ partitions: [0] })
  await waiting(1)
  const second = startFetch({ partitions: [1] })
  await waiting(2)
  await produce('b', 1)
  const fetched = await cluster.finish(second, { withinMs: 50 })
  assert.equal(valuesOf(fetched), 'b')
  await settle(all(fetched, 'failed', { delayMs: 0 }))
  await produce('a', 0)
  assert.equal(valuesOf(await cluster.finish(first, { withinMs: 50 })), 'a')
  assert.equal(valuesOf(await fetch()), 'b')
})

test("the fetch that follows a subscription's delivery asks no leaders, and any other does @long", async (t) => {
  const { cluster, startFetch, waiting, produce } = await groupScene(t, { partitions: 3 })
  const asks = t.mock.method(RangeSources.prototype, 'freshest').mock
  for (const followUp of [undefined, 'next']) {
    asks.resetCalls()
    const next = startFetch({ followUp })
    await waiting(1)
    await produce('a')
    assert.equal(valuesOf(await cluster.finish(next, { withinMs: 50 })), 'a')
    assert.equal(asks.callCount() > 0, followUp === undefined)
  }
})

test('proposals that share an entry get their own results, also if one has two commands', async (t) => {
  const { cluster, shard } = await groupScene(t)
  const propose = (length: number) =>
    shard().propose(encodeCommands(Array.from({ length }, () => ({ kind: 'tick' }))), 1_000)
  const [two, one] = await cluster.finish(Promise.all([propose(2), propose(1)]))
  assert.equal(two.slot, one.slot)
  assert.deepEqual([two.result.results.length, one.result.results.length], [2, 1])
})
