// Rounds of compaction and erasure, and moves, on disks and in topics that are nearly full.
import assert from 'node:assert/strict'
import type { Topic } from '../../../src/base/topic.ts'
import { keyHash } from '../../../src/services/log/port/key-hash.ts'
import { partitionOn, withTopic } from '../../replication/with-topic.ts'
import type { TestCluster } from '../../support/cluster.ts'
import { keysAt, write } from './keyed-records.ts'
import { test } from '../../support/runner/tiers.ts'

const MIB = 1024 * 1024
const RESERVE = 512 * MIB
/** What a round leaves free beside its copy, in these tests at most. */
const MARGIN = 16.25 * MIB
const CHUNK = 'x'.repeat(128 * 1024)

function setFreeSpace(cluster: TestCluster, id: number, bytes: number): void {
  cluster.broker(id).space = { freeBytes: RESERVE + bytes, reserveBytes: RESERVE, full: bytes < 0 }
}

/** Writes 128 KiB for each of the keys `k0`, `k1` and so on. */
async function fill(cluster: TestCluster, topic: Topic, count: number, keyCount = count): Promise<void> {
  for (let at = 0; at < count; at++) await write(cluster, topic, `k${at % keyCount}=${CHUNK}`)
}

/** Asks the leader once, as the controller does again and again. */
function eraseFirstKey(cluster: TestCluster, topic: Topic) {
  const leader = cluster.leaderOf(topic)
  const keyHashes = [keyHash(cluster.broker(leader).store.identity.clusterId, 'k0')]
  return partitionOn(cluster, leader, topic).erase({ id: 'erasure', keyHashes, beforeOffset: 1 })
}

function logBytes(cluster: TestCluster, topic: Topic, id = cluster.leaderOf(topic)): number {
  return partitionOn(cluster, id, topic).replica.logBytes
}

function conditionsOf(cluster: TestCluster, id: number): string[] {
  return cluster
    .broker(id)
    .node.conditions.current()
    .map(({ name, message }) => `${name}: ${message}`)
}

test('an erasure that does not fit on a follower writes nothing, says why, and runs when it fits @long', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t)
  await fill(cluster, topic, 12)
  setFreeSpace(cluster, follower, MARGIN + MIB)
  const before = logBytes(cluster, topic)
  eraseFirstKey(cluster, topic)
  await cluster.until(() => assert.equal(conditionsOf(cluster, leader).length, 1), { withinMs: 20_000 })
  const why = `It needs room for a copy of 2 MiB, and the disk of broker ${follower} lacks 1 MiB for that.`
  const problem = `The rewrite of orders/0 is waiting. ${why} Free some space there, or add some.`
  assert.deepEqual(conditionsOf(cluster, leader), [`background-work-waiting: ${problem}`])
  assert.throws(() => eraseFirstKey(cluster, topic), { message: why })
  const [state] = await cluster.finish(cluster.ports(follower).topics.describe(topic))
  assert.deepEqual([state!.problem, logBytes(cluster, topic)], [problem, before])
  setFreeSpace(cluster, follower, MARGIN + 2 * MIB)
  assert.equal((await cluster.until(() => eraseFirstKey(cluster, topic) ?? assert.fail())).recordCount, 1)
  assert.deepEqual(conditionsOf(cluster, leader), [])
})

test('a waiting erasure that its caller no longer asks about is dropped @long', async (t) => {
  const { cluster, topic, leader } = await withTopic(t, { size: 1 })
  await fill(cluster, topic, 2)
  setFreeSpace(cluster, leader, MIB)
  eraseFirstKey(cluster, topic)
  await cluster.until(() => assert.equal(conditionsOf(cluster, leader).length, 1))
  await cluster.until(() => assert.deepEqual(conditionsOf(cluster, leader), []), { withinMs: 40_000 })
  assert.equal(await keysAt(cluster, leader, topic), '0:k0 1:k1')
})

test('the reservations of several leaders add up, and hold back records only to let a round end @long', async (t) => {
  const { cluster } = await withTopic(t)
  setFreeSpace(cluster, 3, 150 * MIB)
  const reserve = (at: number, name: string, bytes: number) =>
    cluster.broker(at).node.reservations.reserve(
      cluster.brokers.map(({ id }) => id),
      { name, bytes, stage: 'new' },
    )
  await cluster.finish(reserve(1, 'first', 100 * MIB))
  await cluster.refused(reserve(2, 'second', 100 * MIB), 'disk-full')
  await cluster.finish(reserve(1, 'first', 10 * MIB))
  await cluster.finish(reserve(2, 'second', 100 * MIB))
  setFreeSpace(cluster, 3, 1_000 * MIB)
  await cluster.finish(reserve(2, 'second', 600 * MIB))
  await cluster.pass(2_500)
  assert.equal(cluster.broker(3).disk.isFull, false)
  setFreeSpace(cluster, 3, 300 * MIB)
  await cluster.until(() => assert.ok(cluster.broker(3).disk.isFull))
  // The holders have died.
  await cluster.until(() => assert.ok(!cluster.broker(3).disk.isFull), { withinMs: 35_000 })
})

test('a new leader finishes the copy of its predecessor, although no second one would fit @long', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t)
  await fill(cluster, topic, 16)
  const before = logBytes(cluster, topic)
  eraseFirstKey(cluster, topic)
  await cluster.until(() => assert.ok(logBytes(cluster, topic, follower) > before + MIB / 2))
  await cluster.kill(leader)
  assert.equal(partitionOn(cluster, follower, topic).compactionSlot, 0)
  for (const id of cluster.others()) setFreeSpace(cluster, id, MIB / 2)
  await cluster.until(() => eraseFirstKey(cluster, topic) ?? assert.fail('It runs.'))
  const kept = Array.from({ length: 15 }, (_, at) => `${at + 1}:k${at + 1}`)
  assert.equal(await keysAt(cluster, follower, topic), kept.join(' '))
  assert.ok(logBytes(cluster, topic, follower) < 2 * before)
})

test('a round starts over when the settings have changed, so it removes nothing by the old ones @long', async (t) => {
  const { cluster, topic, leader } = await withTopic(t, {}, { cleanup: 'compact' })
  await write(cluster, topic, 'replaced=1', 'replaced=2')
  await fill(cluster, topic, 8)
  const partition = partitionOn(cluster, leader, topic)
  await cluster.until(() => assert.ok(logBytes(cluster, topic) > 1.2 * MIB))
  assert.equal(partition.compactionSlot, 0)
  partition.configure({ ...topic.config, cleanup: 'none' })
  await cluster.until(() => assert.ok(partition.compactionSlot > 0))
  assert.match(await keysAt(cluster, leader, topic), /^0:replaced 1:replaced 2:k0 /)
})

test('a log of mostly replaced records is compacted on a disk that is full', async (t) => {
  const { cluster, topic, leader } = await withTopic(
    t,
    { size: 1 },
    { cleanup: 'compact', compactWithinMs: 5_000 },
  )
  await fill(cluster, topic, 6, 2)
  setFreeSpace(cluster, leader, -MIB)
  await cluster.until(() => assert.ok(partitionOn(cluster, leader, topic).compactionSlot > 0))
  assert.equal(await keysAt(cluster, leader, topic), '4:k0 5:k1')
})

test('a partition does not move to a disk that cannot hold it @long', async (t) => {
  const { cluster, topic } = await withTopic(t, { size: 4 })
  await fill(cluster, topic, 12)
  const { replicas } = topic.partitions[0]!
  const spare = cluster.brokers.find(({ id }) => !replicas.includes(id))!.id
  setFreeSpace(cluster, spare, MARGIN + MIB)
  const { operations } = cluster.services(1)
  const why = new RegExp(
    `Partition 0 of 'orders' cannot move. It needs room for a copy of 2 MiB, and the disk of broker ${spare} lacks`,
  )
  const moving = operations.moveReplicas(topic, 0, [spare, ...replicas.slice(1)])
  assert.match((await cluster.refused(moving, 'not-enough-brokers')).message, why)
  const { id } = await cluster.finish(operations.drain(replicas[0]!))
  const drain = () => operations.list().find((each) => each.id === id)!
  await cluster.until(() => assert.match(drain().problem ?? '', why))
  assert.equal(cluster.broker(spare).partition(topic.partitions[0]!.group), undefined)
  setFreeSpace(cluster, spare, MARGIN + 2 * MIB)
  await cluster.until(() => assert.deepEqual([drain().state, drain().problem], ['done', undefined]))
})

const SMALL = { cleanup: 'compact', onFull: 'reject', retentionBytes: MIB } as const

test('a topic that rejects records is compacted before it is full of replaced ones @long', async (t) => {
  const { cluster, topic } = await withTopic(t, { size: 1 }, SMALL)
  for (let at = 0; at < 20; at++) {
    await write(cluster, topic, `k${at % 5}=${CHUNK}`)
    await cluster.pass(1_500)
  }
})

test('a topic that is full of current records takes some tombstones, which make room @long', async (t) => {
  const { cluster, topic, leader } = await withTopic(t, { size: 1 }, SMALL)
  await fill(cluster, topic, 8)
  await cluster.pass(5_000)
  await assert.rejects(write(cluster, topic, 'k0', 'new=1'), { code: 'topic-full' })
  const longKey = (name: string) => `${name}${'x'.repeat(1_000)}`
  const flood = (name: string) =>
    write(cluster, topic, ...Array.from({ length: 150 }, (_, at) => longKey(`${name}${at}`)))
  await flood('a')
  await assert.rejects(flood('b'), { code: 'topic-full' })
  await write(cluster, topic, 'k0', 'k1', 'k2')
  await cluster.pass(5_000)
  await write(cluster, topic, `new=${CHUNK}`)
  assert.match(await keysAt(cluster, leader, topic), /^3:k3 /)
})
