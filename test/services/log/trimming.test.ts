import assert from 'node:assert/strict'
import type { TopicConfig } from '../../../src/base/topic-settings.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { TestCluster } from '../../support/cluster.ts'
import { partitionOn, withTopic } from '../../replication/with-topic.ts'
import { test } from '../../support/runner/tiers.ts'

const MEBIBYTE = 1024 * 1024
const CHUNK = 'x'.repeat(64 * 1024)
const TUNING = { sweepBytesMin: 1, sweepCountMin: 1 }

async function appendChunks(cluster: TestCluster, topic: Topic, count: number): Promise<void> {
  for (let done = 0; done < count; done++)
    await cluster.finish(cluster.append(cluster.brokers[0]!.id, topic, CHUNK))
}

async function configure(cluster: TestCluster, topic: Topic, config: Partial<TopicConfig>): Promise<void> {
  await cluster.finish(
    cluster
      .broker(1)
      .composition.ports.topics.alter(topic.name, { config, partitions: undefined }, undefined, BY_OPERATOR),
  )
}

async function restartAll(cluster: TestCluster): Promise<void> {
  for (const id of cluster.ids) await cluster.kill(id)
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.allReady()
}

function assertSameStart(cluster: TestCluster, topic: Topic): void {
  const starts = cluster.brokers.map(({ id }) => partitionOn(cluster, id, topic).logStart)
  assert.equal(new Set(starts).size, 1, `Logs begin at ${starts.join(', ')}.`)
}

test('all replicas trim the oldest records above retentionBytes @long', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING }, { retentionBytes: MEBIBYTE })
  await appendChunks(cluster, topic, 80)
  await cluster.until(() => {
    for (const { id } of cluster.brokers) {
      const partition = partitionOn(cluster, id, topic)
      assert.ok(partition.logStart >= 32, `Broker ${id} begins at ${partition.logStart}.`)
      const kept = (partition.highWatermark - partition.logStart) * CHUNK.length
      assert.ok(kept >= MEBIBYTE, 'Records within the retention limit are kept.')
      assert.ok(cluster.broker(id).store.groupBytes(partition.group) < 4 * MEBIBYTE)
    }
    assertSameStart(cluster, topic)
  })
  const { logStart } = partitionOn(cluster, 1, topic)
  const error = await cluster.refused(cluster.read(1, topic, { fromOffset: logStart - 1 }), 'offset-trimmed')
  assert.equal(error.facts['logStart'], logStart)
  assert.equal(await cluster.services(2).log.resolve(topic, 0, { kind: 'earliest' }), logStart)
  assert.equal(await cluster.services(2).log.resolve(topic, 0, { kind: 'time', timeMs: 0 }), logStart)
  assert.equal(
    (await cluster.finish(cluster.read(3, topic, { fromOffset: logStart, recordsMax: 1 })))[0],
    CHUNK,
  )
})

test('expired records are trimmed, and an empty log costs nothing @long', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING }, { retentionMs: 3_000 })
  for (const value of ['a', 'b', 'c']) await cluster.finish(cluster.append(1, topic, value))
  assert.equal(partitionOn(cluster, 1, topic).logStart, 0)
  await cluster.until(() => {
    for (const { id } of cluster.brokers) assert.equal(partitionOn(cluster, id, topic).logStart, 3)
  })
  await cluster.pass(2_000)
  const { lastSlot } = partitionOn(cluster, 1, topic).replica.paxos
  await cluster.pass(20_000)
  assert.equal(
    partitionOn(cluster, 1, topic).replica.paxos.lastSlot,
    lastSlot,
    'No further checkpoint is made.',
  )
})

test('expired records are trimmed under constant writes @long', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING }, { retentionMs: 9_000 })
  for (let second = 1; second <= 40; second++) {
    await cluster.finish(cluster.append(1, topic, `second ${second}`))
    await cluster.pass(1_000)
    const { logStart, highWatermark } = partitionOn(cluster, 1, topic)
    assert.ok(
      highWatermark - logStart <= 15,
      `After ${second} s ${highWatermark - logStart} records are there.`,
    )
    assert.ok(highWatermark - logStart >= Math.min(second, 8), 'Records within the retention limit are kept.')
  }
  assertSameStart(cluster, topic)
})

test('an operator trims inside a batch, and no replica shows a record below it', async (t) => {
  const { cluster, topic } = await withTopic(t)
  for (const values of [
    ['a', 'b'],
    ['c', 'd'],
    ['e', 'f'],
  ])
    await cluster.finish(cluster.append(1, topic, values))
  const leader = cluster.leaderOf(topic)
  const [other = 0] = cluster.others(leader)
  const trim = (before: number) => cluster.finish(cluster.services(other).log.trim(topic, 0, before))
  assert.equal(await trim(3), 3, 'Offset 3 is in the middle of a batch.')
  assert.equal(await trim(1), 3, 'It was trimmed already.')
  await cluster.until(() => {
    for (const { id } of cluster.brokers) assert.equal(partitionOn(cluster, id, topic).logStart, 3)
  })
  for (const { id } of cluster.brokers) {
    await cluster.refused(cluster.read(id, topic, { fromOffset: 2 }), 'offset-trimmed')
    assert.deepEqual(await cluster.finish(cluster.read(id, topic, { fromOffset: 3 })), ['d', 'e', 'f'])
  }
  const beyond = cluster.services(leader).log.trim(topic, 0, 7)
  assert.equal((await cluster.refused(beyond, 'offset-out-of-range')).facts['highWatermark'], 6)
  assert.equal(await trim(6), 6)
  // There is now a checkpoint at the log start, so everything below it is freed.
  await cluster.until(() => {
    for (const { id } of cluster.brokers)
      assert.equal(partitionOn(cluster, id, topic).replica.paxos.logStart.offset, 6)
  })
  assert.equal((await cluster.finish(cluster.append(1, topic, 'g'))).baseOffset, 6)
})

test('a manual trim survives a restart', async (t) => {
  const { cluster, topic } = await withTopic(t)
  for (const value of ['a', 'b', 'c']) await cluster.finish(cluster.append(1, topic, value))
  await cluster.finish(cluster.services(1).log.trim(topic, 0, 2))
  await restartAll(cluster)
  await cluster.until(() => {
    for (const id of cluster.ids) assert.equal(partitionOn(cluster, id, topic).logStart, 2)
  })
})

test('a broker that was away for longer than records are kept goes on from a checkpoint @long', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING }, { retentionBytes: MEBIBYTE })
  const idempotency = { kind: 'producer', id: 'p', epoch: 1, seq: 0 } as const
  const leader = cluster.leaderOf(topic)
  const [away = 0] = cluster.others(leader)
  await cluster.finish(cluster.append(leader, topic, 'first', { idempotency }))
  await cluster.kill(away)
  for (let count = 0; count < 100; count++) await cluster.finish(cluster.append(leader, topic, CHUNK))
  const stored = partitionOn(cluster, leader, topic)
  await cluster.until(() => assert.ok(stored.logStart > 40))
  await cluster.open(away)
  const back = await cluster.until(() => {
    const partition = partitionOn(cluster, away, topic)
    assert.equal(partition.highWatermark, stored.highWatermark)
    assert.ok(partition.logStart > 0)
    return partition
  })
  for (let from = back.logStart; from < back.highWatermark; from += 8)
    assert.deepEqual(
      await cluster.finish(cluster.read(away, topic, { fromOffset: from, recordsMax: 8 })),
      await cluster.finish(cluster.read(leader, topic, { fromOffset: from, recordsMax: 8 })),
    )
  // The checkpoint gives it the state of the entries that it never saw, even as the leader.
  await cluster.finish(cluster.services(leader).admin.moveLeader(topic, 0, cluster.broker(away).id))
  await cluster.until(() => assert.equal(cluster.leaderOf(topic), away))
  const again = await cluster.finish(cluster.append(away, topic, 'first', { idempotency }))
  assert.deepEqual([again.duplicate, again.baseOffset], [true, 0])
})

test('a reader at a trimmed offset gets an error and is never moved silently', async (t) => {
  const { cluster, topic } = await withTopic(t)
  await cluster.finish(cluster.append(1, topic, ['a', 'b']))
  const leader = cluster.leaderOf(topic)
  const [away = 0] = cluster.others(leader)
  await cluster.until(() => assert.equal(partitionOn(cluster, away, topic).highWatermark, 2))
  cluster.isolate(away)
  const waiting = cluster.read(away, topic, { fromOffset: 2, waitMs: 15_000 })
  for (const value of ['c', 'd', 'e']) await cluster.finish(cluster.append(leader, topic, value))
  await cluster.finish(cluster.services(leader).log.trim(topic, 0, 5))
  await cluster.until(() =>
    assert.equal(partitionOn(cluster, leader, topic).replica.paxos.logStart.offset, 5),
  )
  cluster.network.healAll()
  assert.equal((await cluster.refused(waiting, 'offset-trimmed')).facts['logStart'], 5)
})

test('a topic that refuses when it is full takes records again once a part of it was trimmed @long', async (t) => {
  const cluster = await TestCluster.start(t, { tuning: TUNING })
  const topic = await cluster.topic('orders', { retentionBytes: MEBIBYTE, onFull: 'reject' })
  await appendChunks(cluster, topic, 16)
  await cluster.refused(cluster.append(1, topic, 'more'), 'topic-full')
  await cluster.finish(cluster.services(1).log.trim(topic, 0, 8))
  await cluster.until(() => assert.ok(partitionOn(cluster, 1, topic).replica.paxos.logStart.offset > 0))
  assert.equal((await cluster.finish(cluster.append(1, topic, 'more'))).baseOffset, 16)
})

test('one mark is made at a time, however long its checkpoint takes', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING }, { retentionMs: 6_000 })
  for (let key = 0; key < 40; key++) {
    const idempotency = {
      kind: 'key',
      key: `${key} ${'k'.repeat(200)}`,
      fingerprint: Buffer.alloc(32),
    } as const
    await cluster.finish(cluster.append(1, topic, 'value', { idempotency }))
  }
  const { host } = cluster.broker(cluster.leaderOf(topic)).node
  // No snapshot starts while the disk is busy.
  const usage = host.store.usage.bind(host.store)
  const busy = t.mock.method(host.store, 'usage', () => ({ ...usage(), pendingBytes: 2 ** 30 }))
  const { paxos } = partitionOn(cluster, cluster.leaderOf(topic), topic).replica
  const before = paxos.lastSlot
  await cluster.pass(4_000)
  assert.equal(paxos.lastSlot, before + 1)
  busy.mock.restore()
  await cluster.until(() => assert.equal(paxos.checkpoints.length, 1))
})

/** Waits until the log of every replica starts at the offset, and takes about `bytes` in its store. */
async function freedUpTo(cluster: TestCluster, topic: Topic, offset: number, bytes: number): Promise<void> {
  await cluster.until(() => {
    for (const { id, store } of cluster.brokers) {
      const { replica, group, logStart } = partitionOn(cluster, id, topic)
      assert.deepEqual([logStart, replica.paxos.logStart.offset], [offset, offset])
      assert.ok(store.groupBytes(group) < bytes + 2 * CHUNK.length)
    }
  })
}

test('retentionBytes on an existing topic frees the surplus without further writes, each time it is lowered', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING })
  await appendChunks(cluster, topic, 64)
  await configure(cluster, topic, { retentionBytes: 3.5 * MEBIBYTE })
  await freedUpTo(cluster, topic, 8, 3.5 * MEBIBYTE)
  await configure(cluster, topic, { retentionBytes: MEBIBYTE })
  await freedUpTo(cluster, topic, 48, MEBIBYTE)
})

test('a log that is too large is cut by a leader that did not see the setting change', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING })
  await appendChunks(cluster, topic, 64)
  for (const { store } of cluster.brokers) t.mock.method(store, 'findBytes', () => new Promise(() => {}))
  await configure(cluster, topic, { retentionBytes: MEBIBYTE })
  await cluster.pass(1_000)
  await restartAll(cluster)
  await freedUpTo(cluster, topic, 48, MEBIBYTE)
})

test('retentionMs on an existing topic frees the expired records at once, and keeps the others @long', async (t) => {
  const { cluster, topic } = await withTopic(t, { tuning: TUNING })
  await appendChunks(cluster, topic, 8)
  await cluster.pass(61_000)
  await appendChunks(cluster, topic, 2)
  await configure(cluster, topic, { retentionMs: 60_000 })
  await freedUpTo(cluster, topic, 8, 2 * CHUNK.length)
})

test('a manual trim frees its records, and their producers are still known after a reset to there', async (t) => {
  const { cluster, topic, leader, follower } = await withTopic(t, { tuning: TUNING })
  await cluster.kill(follower)
  const append = (seq: number) => {
    const idempotency = { kind: 'producer', id: 'p', epoch: 1, seq } as const
    return cluster.finish(cluster.append(leader, topic, CHUNK, { idempotency }))
  }
  // The duplicate above the cut is recognized only with the state from below it.
  for (const seq of [0, 1, 2, 3, 4, 5, 2, 6]) await append(seq)
  await cluster.finish(cluster.services(leader).log.trim(topic, 0, 5))
  await cluster.until(() => {
    for (const id of cluster.others(follower))
      assert.equal(partitionOn(cluster, id, topic).replica.paxos.logStart.offset, 5)
  })
  await cluster.open(follower)
  await freedUpTo(cluster, topic, 5, 3 * CHUNK.length)
  await restartAll(cluster)
  await cluster.until(() => {
    for (const id of cluster.ids) assert.equal(partitionOn(cluster, id, topic).highWatermark, 7)
  })
})

test('after a cut, checkpoints take over and the log is no longer replayed @long', async (t) => {
  const { cluster, topic, leader } = await withTopic(t, { tuning: TUNING })
  await appendChunks(cluster, topic, 64)
  await configure(cluster, topic, { retentionBytes: 3 * MEBIBYTE })
  const appendSlowly = async (rounds: number) => {
    for (let round = 0; round < rounds; round++) {
      await appendChunks(cluster, topic, 8)
      await cluster.pass(1_500)
    }
  }
  await appendSlowly(12)
  const partition = partitionOn(cluster, leader, topic)
  const replays = t.mock.method(partition.replica, 'startLogAt')
  await appendSlowly(8)
  assert.equal(replays.mock.callCount(), 0)
  assert.ok((partition.highWatermark - partition.logStart) * CHUNK.length <= 5 * MEBIBYTE)
})
