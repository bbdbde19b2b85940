import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { brokerId, CONTROLLER_GROUP } from '../../../src/base/ids.ts'
import { LEARN_HOLD_MS } from '../../../src/replication/replica/held-learns.ts'
import { UNREAD } from '../../../src/replication/replica/readership.ts'
import { jsonCodec } from '../../../src/replication/routing/call.ts'
import { TestCluster, textRecord } from '../../support/cluster.ts'

/** Enough virtual time for a Learn that is not held. */
const AT_ONCE = { withinMs: 20 }

async function start(t: TestContext) {
  const { afterAccepts } = UNREAD
  UNREAD.afterAccepts = 2
  t.after(() => void (UNREAD.afterAccepts = afterAccepts))
  const cluster = await TestCluster.start(t)
  const topic = await cluster.topic('orders', { keyIndex: true })
  const { group } = topic.partitions[0]!
  const leader = cluster.leaderOf(topic)
  const [follower, other] = cluster.others(leader) as [number, number]
  const endAt = (id: number) => cluster.broker(id).partition(group)!.highWatermark
  const records = [{ ...textRecord('v'), key: Buffer.from('k') }]
  const request = { topic, partition: 0, records, idempotency: undefined, expectedOffset: undefined }
  const append = async (count: number, pauseMs = 10) => {
    for (let done = 0; done < count; done++) {
      await cluster.finish(cluster.services(leader).log.append({ ...request, acks: 'majority' }))
      await cluster.pass(pauseMs)
    }
  }
  /** Leaves the follower without the news of the last record. Returns the true end. */
  const leaveBehind = async () => {
    await append(4)
    assert.equal(endAt(follower), endAt(leader) - 1)
    return endAt(leader)
  }
  return { cluster, topic, group, leader, follower, other, endAt, append, leaveBehind }
}

test('followers without readers get no Learn between entries, and the last one a little late', async (t) => {
  const { cluster, group, leader, follower, endAt, append, leaveBehind } = await start(t)
  await leaveBehind()
  let learnCount = 0
  cluster.network.loses = (_from, _to, of, { kind }) => {
    if (of === group && kind === 'learn') learnCount++
    return false
  }
  await append(10, 75)
  assert.equal(learnCount, 0)
  await cluster.pass(LEARN_HOLD_MS)
  assert.deepEqual([learnCount, endAt(follower)], [2, endAt(leader)])
})

test('the first reader at a follower sees all acknowledged records at once', async (t) => {
  const { cluster, topic, group, follower, other, leaveBehind } = await start(t)
  const ranges = {
    name: 'groups.ranges',
    request: jsonCodec<object>(),
    reply: jsonCodec<{ end: number }[]>(),
    effect: () => 'read-only' as const,
    run: () => assert.fail('The follower runs its own handler.'),
  }
  const readers = {
    async coordinator() {
      const { calls } = cluster.broker(other).node.router
      const request = { known: [[group, 0]], waitMs: 0 }
      return (await calls.at(brokerId(follower), ranges, request, { group, timeoutMs: 1_000 }))[0]!.end
    },
    async key() {
      const batch = await cluster
        .ports(follower)
        .latest.get({ topic, partition: 0, key: 'k', freshness: undefined })
      return batch!.records[0]!.offset + 1
    },
    page: async () => (await cluster.read(follower, topic)).length,
    latest: () => cluster.services(follower).log.resolve(topic, 0, { kind: 'latest' }),
  }
  for (const [name, read] of Object.entries(readers)) {
    const end = await leaveBehind()
    assert.deepEqual(await cluster.finish(Promise.all([read(), read()]), AT_ONCE), [end, end], name)
  }
})

test('a follower hears of each commit at once while a reader waits there', async (t) => {
  const { cluster, topic, group, leader, follower, other, endAt, append, leaveBehind } = await start(t)
  const end = await leaveBehind()
  const next = cluster.read(follower, topic, { fromOffset: end, waitMs: 5_000 })
  // Like a reader behind an open transaction, this one stays through many entries.
  const bounds = { fromOffset: end + 5, recordsMax: 1, bytesMax: 1, waitMs: 5_000, signal: undefined }
  const later = cluster.broker(follower).partition(group)!.read(bounds)
  await append(1)
  assert.deepEqual(await cluster.finish(next, AT_ONCE), ['v'])
  await append(5)
  assert.equal((await cluster.finish(later, AT_ONCE)).nextOffset, end + 6)
  assert.equal(endAt(other), endAt(leader) - 1)
})

for (const fault of ['kill', 'isolate'] as const)
  test(`a reader gets the record whose Learn was lost with its leader: ${fault}`, async (t) => {
    const { cluster, topic, leader, follower, leaveBehind } = await start(t)
    const end = await leaveBehind()
    await cluster[fault](leader)
    assert.equal((await cluster.finish(cluster.read(follower, topic))).length, end)
  })

test('a follower that is cut off before a held Learn still serves what it knows', async (t) => {
  const { cluster, topic, follower, leaveBehind } = await start(t)
  const end = await leaveBehind()
  cluster.isolate(follower)
  assert.equal((await cluster.finish(cluster.read(follower, topic), { withinMs: 2_000 })).length, end - 1)
})

test('a leader sends a held Learn before it hands over', async (t) => {
  const { cluster, group, leader, follower, leaveBehind } = await start(t)
  await leaveBehind()
  const sent: string[] = []
  cluster.network.loses = (from, to, of, { kind }) => {
    if (of === group && from === leader && to === follower) sent.push(kind)
    return false
  }
  await cluster.finish(cluster.broker(leader).partition(group)!.replica.transfer(brokerId(follower)))
  assert.deepEqual(sent.slice(0, 2), ['learn', 'transferNow'])
})

test('the news of metadata is never held', async (t) => {
  const { cluster } = await start(t)
  const marks = new Set<boolean>()
  cluster.network.loses = (_from, _to, group, message) => {
    if (group === CONTROLLER_GROUP && message.kind === 'accepted') marks.add(message.isUnread === true)
    return false
  }
  for (const name of ['a', 'b', 'c']) await cluster.topic(name)
  assert.deepEqual([...marks], [false])
})
