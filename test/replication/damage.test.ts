import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { groupRange, INDEX_TAG } from '../../src/replication/storage/keys.ts'
import { flipText, putFlipped } from '../support/flip.ts'
import { highWatermark, withTopic } from './with-topic.ts'
import { test } from '../support/runner/tiers.ts'

/** Applied state has reached the index, so that a start reads no entry of it. */
const SETTLED_MS = 1_000

/** Three records in separate slots on three brokers. One broker is restarted with the second record damaged. */
async function withDamage(t: TestContext, which: 'leader' | 'follower' = 'follower') {
  const scene = await withTopic(t)
  const { cluster, topic, leader, follower } = scene
  const group = topic.partitions[0]!.group
  const id = which === 'leader' ? leader : follower
  for (const value of ['first', 'second', 'third']) await cluster.finish(cluster.append(leader, topic, value))
  await cluster.pass(SETTLED_MS)
  await cluster.kill(id)
  await flipText(cluster.disk(id).journal, 'second')
  await cluster.open(id)
  const replica = () => {
    const partition = cluster.broker(id).partition(group)
    assert.ok(partition !== undefined, `Broker ${id} has no replica yet.`)
    return partition.replica
  }
  return { ...scene, group, id, replica }
}

test('an unreadable page is served by another broker, and the damage is repaired', async (t) => {
  const { cluster, topic, id, replica } = await withDamage(t)
  await cluster.allReady()
  assert.equal(replica().paxos.damagedCount, 0, 'The entry has not been read yet.')
  assert.deepEqual(await cluster.finish(cluster.read(id, topic, { recordsMax: 1 })), ['first'])
  assert.deepEqual(await cluster.finish(cluster.read(id, topic, { fromOffset: 1 })), ['second', 'third'])
  await cluster.until(() => assert.equal(replica().repairedCount, 1))
  const { registry } = cluster.broker(id).node
  assert.deepEqual([registry.damagedCount, registry.repairedCount], [0, 1])
  cluster.isolate(id)
  assert.deepEqual(await cluster.finish(cluster.read(id, topic)), ['first', 'second', 'third'])
  const [warning] = cluster.broker(id).warnings.filter((sentence) => sentence.includes('corrupt log entries'))
  assert.match(warning ?? '', /1 corrupt log entries \(first: slot 2 of group \d+/)
})

test('the repair counter does not fall when a topic is deleted', async (t) => {
  const { cluster, id, group } = await withDamage(t)
  await cluster.allReady()
  const { node } = cluster.broker(id)
  await cluster.finish(cluster.broker(id).store.scrub(Infinity))
  await cluster.until(() => assert.equal(node.registry.repairedCount, 1))
  await cluster.finish(cluster.services(id).directory.delete('orders', undefined))
  await cluster.until(() => assert.equal(node.registry.partition(group), undefined))
  assert.equal(node.registry.repairedCount, 1)
})

test("a broker without a replica reads from a follower if the leader's copy is damaged @long", async (t) => {
  const scene = await withTopic(t, { size: 4 })
  const { cluster, topic } = scene
  const group = topic.partitions[0]!.group
  const outside = cluster.ids.find((id) => cluster.broker(id).partition(group) === undefined)!
  for (const value of ['first', 'second']) await cluster.finish(cluster.append(outside, topic, value))
  await cluster.pass(SETTLED_MS)
  const { replicas } = topic.partitions[0]!
  for (const id of replicas) {
    await cluster.kill(id)
    await cluster.open(id)
  }
  await cluster.allReady()
  const leader = await cluster.until(() => cluster.leaderOf(topic))
  await flipText(cluster.disk(leader).journal, 'second')
  assert.deepEqual(await cluster.finish(cluster.read(outside, topic, { fromOffset: 1 })), ['second'])
})

test('without peers, a damaged record is an error and earlier records are still served', async (t) => {
  const { cluster, topic, id } = await withDamage(t)
  await cluster.allReady()
  cluster.isolate(id)
  assert.deepEqual(await cluster.finish(cluster.read(id, topic, { recordsMax: 10 })), ['first'])
  const error = await cluster.refused(cluster.read(id, topic, { fromOffset: 1 }), 'replica-damaged')
  assert.match(error.message, /The records at offset 1 cannot be read on this broker/)
})

test('the scrub finds damage in unread entries, and it is repaired @long', async (t) => {
  const { cluster, id, replica } = await withDamage(t, 'leader')
  await cluster.allReady()
  await cluster.until(() => assert.equal(replica().repairedCount, 1), { withinMs: 120_000 })
  assert.equal(replica().paxos.damagedCount, 0)
  assert.deepEqual(cluster.broker(id).failures, [])
})

test('a page and a time whose index rows are damaged come from another broker; the next start rebuilds the index', async (t) => {
  const scene = await withTopic(t)
  const { cluster, topic, leader, follower: id } = scene
  for (const value of ['first', 'second']) await cluster.finish(cluster.append(leader, topic, value))
  await cluster.pass(SETTLED_MS)
  await cluster.stop(id)
  const { index } = cluster.disk(id)
  const locations = await index.scan({
    ...groupRange(INDEX_TAG.LOCATION, topic.partitions[0]!.group),
    countMax: 9,
  })
  assert.ok(locations.length > 0)
  for (const location of locations) await putFlipped(index, location, 6)
  await cluster.open(id)
  await cluster.allReady()
  assert.deepEqual(await cluster.finish(cluster.read(id, topic)), ['first', 'second'])
  const { log } = cluster.services(id)
  assert.equal(await cluster.finish(log.resolve(topic, 0, { kind: 'time', timeMs: 1 })), 0)
  assert.match(cluster.broker(id).warnings.join(), /will be rebuilt at the next start/)
  await cluster.stop(id)
  await cluster.open(id)
  await cluster.allReady()
  // The applied state was lost with the index, so the leader must resend the commit index.
  await cluster.until(() => assert.equal(highWatermark(cluster, id, topic), 2))
  cluster.isolate(id)
  assert.deepEqual(await cluster.finish(cluster.read(id, topic)), ['first', 'second'])
})

test('a trim does not need the batch that is damaged on the leader @long', async (t) => {
  const { cluster, topic, leader: first } = await withTopic(t)
  for (const value of ['first', 'second']) await cluster.finish(cluster.append(first, topic, value))
  await cluster.pass(SETTLED_MS)
  for (const id of cluster.ids) {
    await cluster.kill(id)
    await cluster.open(id)
  }
  await cluster.allReady()
  const leader = await cluster.until(() => cluster.leaderOf(topic))
  await flipText(cluster.disk(leader).journal, 'second')
  assert.equal(await cluster.finish(cluster.services(leader).log.trim(topic, 0, 1)), 1)
})
