import assert from 'node:assert/strict'
import { sleep } from '../../../src/base/time/clock.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { timeSpan } from '../../../src/services/insight/time-search.ts'
import { PageCache } from '../../../src/services/log/batches/page-cache.ts'
import { LatestOffsets } from '../../../src/services/log/compaction/latest-offsets.ts'
import { keyHash } from '../../../src/services/log/port/key-hash.ts'
import { partitionOn, withTopic } from '../../replication/with-topic.ts'
import { readAll, type TestCluster } from '../../support/cluster.ts'
import { keysAt, write } from './keyed-records.ts'
import { test } from '../../support/runner/tiers.ts'

const MIB = 1024 * 1024
const CHUNK = 'x'.repeat(64 * 1024)
const OFTEN = { cleanup: 'compact', compactWithinMs: 1_000 } as const

async function erase(cluster: TestCluster, topic: Topic, key: string, beforeOffset: number): Promise<void> {
  const leader = cluster.leaderOf(topic)
  const erasure = {
    id: key,
    keyHashes: [keyHash(cluster.broker(leader).store.identity.clusterId, key)],
    beforeOffset,
  }
  const { slot } = await cluster.until(
    () => partitionOn(cluster, leader, topic).erase(erasure) ?? assert.fail('It runs.'),
  )
  await cluster.until(() => {
    for (const id of cluster.ids)
      assert.ok(partitionOn(cluster, id, topic).replica.paxos.logStart.slot > slot)
  })
}

test('one read returns the survivors and the newer records, and a tombstone stays for tombstoneMs @long', async (t) => {
  const { cluster, topic, follower } = await withTopic(t, {}, { ...OFTEN, tombstoneMs: 10_000 })
  await write(cluster, topic, 'a=1', '=from before', 'b=1', 'a=2', 'c=1', 'c')
  await cluster.pass(3_000)
  await write(cluster, topic, 'b=2')
  await cluster.pass(200)
  assert.equal(await keysAt(cluster, follower, topic), '1: 2:b 3:a 5:c 6:b')
  assert.equal(await keysAt(cluster, follower, topic, 4), '5:c 6:b')
  await cluster.pass(6_000)
  assert.equal(await keysAt(cluster, follower, topic), '1: 3:a 5:c 6:b')
  await cluster.pass(6_000)
  assert.equal(await keysAt(cluster, follower, topic), '1: 3:a 6:b')
})

test('a read of several survivors succeeds although the next round ends meanwhile', async (t) => {
  const { cluster, topic, leader } = await withTopic(t, { size: 1 }, OFTEN)
  for (const key of ['a', 'a', 'b']) await write(cluster, topic, `${key}=${CHUNK.repeat(3)}`)
  await cluster.pass(3_000)
  const { store } = cluster.broker(leader)
  const { group, paxos } = partitionOn(cluster, leader, topic).replica
  // The store still has the entries of the former round, as it does until its trim is durable.
  const entries = await store.readEntries(group, paxos.logStart.slot, paxos.commit, Infinity)
  const read = store.readEntries.bind(store)
  let delayMs = 3_000
  t.mock.method(store, 'readEntries', async (...call: Parameters<typeof read>) => {
    const kept = entries.filter((entry) => entry.slot === call[1] && entry.slot === call[2])
    if (kept.length === 0) return read(...call)
    const waiting = sleep(cluster.clock, delayMs)
    delayMs = 0
    return waiting.then(() => kept)
  })
  t.mock.method(PageCache.prototype, 'find', () => undefined)
  const reading = cluster.ports(leader).log.read({ ...readAll(topic), bytesMax: 4 * MIB })
  await write(cluster, topic, 'c=1', 'c=2')
  const { batches, nextOffset } = await cluster.finish(reading)
  assert.deepEqual([batches[0]?.baseOffset, nextOffset], [1, 2])
})

test('records younger than compactAfterMs stay, and survivors are found by their own times', async (t) => {
  const { cluster, topic, leader } = await withTopic(t, {}, { ...OFTEN, compactAfterMs: 5_000 })
  await write(cluster, topic, 'a=1', 'a=2', 'b=1')
  await cluster.pass(4_000)
  const { appendedAtMs } = await write(cluster, topic, 'b=2', 'b=3')
  await cluster.pass(3_500)
  assert.equal(await keysAt(cluster, leader, topic), '1:a 2:b 3:b 4:b')
  const offsetAt = (timeMs: number) => cluster.finish(partitionOn(cluster, leader, topic).offsetAt(timeMs))
  assert.deepEqual(
    [await offsetAt(0), await offsetAt(appendedAtMs), await offsetAt(appendedAtMs + 1)],
    [0, 3, 5],
  )
  const [firstMs, lastMs] = (await cluster.finish(timeSpan(partitionOn(cluster, leader, topic))))!
  assert.deepEqual([firstMs <= appendedAtMs - 4_000, lastMs], [true, appendedAtMs])
})

test('a log that has doubled is compacted, and a replica that missed it gets the survivors @long', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(
    t,
    {},
    { cleanup: 'compact', compactWithinMs: null, maxLagMs: 500 },
  )
  await cluster.kill(follower)
  await write(cluster, topic, 'rare=1')
  for (let count = 0; count < 17; count++) await write(cluster, topic, `busy=${CHUNK}`)
  await cluster.until(() =>
    assert.ok(cluster.broker(leader).store.groupBytes(topic.partitions[0]!.group) < MIB / 2),
  )
  await cluster.open(follower)
  await cluster.until(() => assert.ok(partitionOn(cluster, follower, topic).compactionSlot > 0))
  assert.match(await keysAt(cluster, follower, topic), /^0:rare (16:busy )?17:busy$/)
})

test('an erasure removes only earlier records of its key, and rewrites no partition that lacks it', async (t) => {
  const { cluster, topic, follower } = await withTopic(t)
  await write(cluster, topic, 'a=1', 'b=1', 'b=2', 'a=2', 'a=3')
  await erase(cluster, topic, 'stranger', 5)
  assert.equal(partitionOn(cluster, follower, topic).compactionSlot, 0)
  await erase(cluster, topic, 'a', 4)
  assert.equal(await keysAt(cluster, follower, topic), '1:b 2:b 4:a')
})

test('retention by size neither counts the copies of a round, nor keeps its survivors for ever @long', async (t) => {
  const { cluster, topic, leader } = await withTopic(t, {}, { retentionBytes: 2 * MIB })
  const partition = partitionOn(cluster, leader, topic)
  await write(cluster, topic, 'gone=1')
  for (let count = 0; count < 28; count++) await write(cluster, topic, `k=${CHUNK}`)
  await erase(cluster, topic, 'gone', 1)
  for (let count = 0; count < 100; count++) {
    await write(cluster, topic, `k=${CHUNK}`)
    await cluster.pass(100)
    const keptBytes = (partition.highWatermark - partition.logStart) * CHUNK.length
    assert.ok(
      partition.logStart === 0 || keptBytes >= 2 * MIB - CHUNK.length,
      `Only ${keptBytes} bytes are kept.`,
    )
    assert.ok(keptBytes <= 4 * MIB, `${keptBytes} bytes are kept.`)
  }
})

test('compact-delete expires survivors, and a later round frees them @long', async (t) => {
  const { cluster, topic, leader } = await withTopic(
    t,
    {},
    { ...OFTEN, cleanup: 'compact-delete', retentionMs: 6_000 },
  )
  await write(cluster, topic, `old=${CHUNK}`, 'a=1', 'a=2')
  await cluster.pass(4_000)
  assert.equal(await keysAt(cluster, leader, topic), '0:old 2:a')
  await cluster.until(() => assert.equal(partitionOn(cluster, leader, topic).logStart, 3))
  const bytes = () => cluster.broker(leader).store.groupBytes(topic.partitions[0]!.group)
  await cluster.until(() => assert.ok(bytes() < CHUNK.length), { withinMs: 70_000 })
})

test('the table of a round keeps all keys while it grows', () => {
  const latest = new LatestOffsets()
  for (let offset = 0; offset < 10_000; offset++) latest.set(keyHash('', `${offset % 5_000}`), offset)
  assert.equal(latest.size, 5_000)
  for (let key = 0; key < 5_000; key++) assert.equal(latest.get(keyHash('', `${key}`)), 5_000 + key)
  assert.equal(latest.get(keyHash('', 'other')), undefined)
})
