import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { brokerId } from '../../../../src/base/ids.ts'
import { MEMORY_BYTES_MIN, memoryShares } from '../../../../src/broker/config/memory.ts'
import { timeSpan } from '../../../../src/services/insight/time-search.ts'
import { PARQUET_MAGIC } from '../../../../src/services/log/blocks/block.ts'
import { partitionOn } from '../../../replication/with-topic.ts'
import { readAll } from '../../../support/cluster.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'
import { archiveScene, MIB } from './scene.ts'

const CHUNK = 'x'.repeat(64 * 1024)
const BY_SIZE = { localRetentionMs: null, archiveWithinMs: 3_600_000, localRetentionBytes: 3 * MIB }

test('released records are read from the archive at every broker, also after restarts and on a new disk @long', async (t) => {
  const { cluster, topic, bucket, produce, released, keysAt, follower } = await archiveScene(t)
  await produce('a=1', 'b=2')
  await released()
  await produce('c=3', 'a')
  await released()
  await produce('d=4')
  assert.deepEqual([bucket.blocks.length, await bucket.keys()], [1, '0:a 1:b 2:c 3:a'])
  assert.match(
    bucket.blocks[0]!,
    new RegExp(`/orders/${topic.id}/partition=0/0{16}-\\d+-[\\da-f]{8}\\.parquet$`),
  )
  const replaced = follower()
  for (const id of cluster.ids) await cluster.kill(id)
  cluster.wipe(replaced)
  for (const id of cluster.ids) await cluster.open(id)
  await cluster.until(() => assert.ok(partitionOn(cluster, replaced, topic).isCurrent), { withinMs: 60_000 })
  assert.ok(partitionOn(cluster, replaced, topic).replica.paxos.logStart.offset >= 4)
  for (const id of cluster.ids) {
    assert.equal(await keysAt(id), '0:a 1:b 2:c 3:a 4:d')
    assert.equal(await keysAt(id, 3), '3:a 4:d')
    assert.equal(partitionOn(cluster, id, topic).logStart, 0)
  }
})

test('a partition keeps less than twice its local limit, and a reader that goes on gets row groups loaded ahead @long', async (t) => {
  const { cluster, bucket, topic, produce, leader, keysAt, follower } = await archiveScene(t, BY_SIZE)
  for (let count = 0; count < 120; count++) {
    await produce(`k=${CHUNK}`, `k=${CHUNK}`)
    await cluster.pass(100)
    for (const id of cluster.ids) {
      const { replica } = partitionOn(cluster, id, topic)
      assert.ok(replica.logBytes - replica.paxos.logStart.logBytes < 6 * MIB)
    }
  }
  const { replica, archiver } = leader()
  assert.ok(replica.logBytes - replica.paxos.logStart.logBytes >= 3 * MIB)
  assert.ok(archiver!.status.backlogBytes < MIB && archiver!.status.localFrom > 100)
  Object.assign(bucket, { delayMs: 100, getCount: 0 })
  const startMs = cluster.clock.nowMs()
  assert.equal((await keysAt(follower())).split(' ').length, 240)
  assert.ok(cluster.clock.nowMs() - startMs < 0.7 * 100 * bucket.getCount, 'The downloads overlap.')
})

test('during an outage, writes go on, nothing is released, and cold reads fail without a gap', async (t) => {
  const { cluster, bucket, topic, produce, released, leader, read, keysAt } = await archiveScene(t)
  await produce('a=1')
  await released()
  for (const state of ['down', 'read-only'] as const) {
    bucket.state = state
    const { baseOffset } = await produce('b=1')
    await cluster.pass(15_000)
    const { localFrom, backlogMs, problem } = leader().archiver!.status
    assert.deepEqual([localFrom, backlogMs! >= 15_000], [1, true])
    assert.match(problem!, new RegExp(`archiving of orders/0 is waiting. The bucket is ${state}`))
    assert.equal(await keysAt(1, baseOffset), `${baseOffset}:b`)
    if (state === 'down')
      await cluster.refused(read(cluster.others(cluster.leaderOf(topic))[0]!), 'archive-unavailable')
  }
  assert.ok(leader().archivedBlocks.fileCount <= 2, 'Only the first failed upload has a plan.')
  bucket.state = 'up'
  await released()
  assert.deepEqual([await bucket.keys(), leader().archiver!.status.problem], ['0:a 1:b 2:b', undefined])
})

test('a load outlives a read that cannot wait for a slow store @long', async (t) => {
  const { cluster, bucket, topic, produce, released, read, keysAt } = await archiveScene(t)
  await produce('a=1')
  await released()
  bucket.delayMs = 3_000
  const hasty = await cluster.finish(cluster.ports(1).log.read({ ...readAll(topic), skipsArchiveWait: true }))
  assert.deepEqual([hasty.batches, hasty.nextOffset, hasty.highWatermark], [[], 0, 1])
  await cluster.refused(read(1), 'archive-unavailable')
  assert.deepEqual([await keysAt(1), bucket.getCount], ['0:a', 2])
})

test('a search by time finds archived records, while statistics and lag do not touch the store @long', async (t) => {
  const { cluster, bucket, topic, produce, released, leader } = await archiveScene(t)
  const times: number[] = []
  for (const key of 'abcd') {
    times.push((await produce(`${key}=1`)).appendedAtMs)
    await cluster.pass(300)
  }
  await released()
  times.push((await produce('e=1')).appendedAtMs)
  bucket.getCount = 0
  assert.deepEqual(await cluster.finish(timeSpan(leader())), [times[0], times[4]])
  assert.equal(await cluster.finish(cluster.services(1).log.appendedAtMs(topic, 0, 3)), times[3])
  assert.equal(bucket.getCount, 0)
  const { log } = cluster.ports(2)
  for (const [offset, timeMs] of times.entries()) {
    assert.equal(await cluster.finish(log.resolve(topic, 0, { kind: 'time', timeMs })), offset)
    assert.equal(
      await cluster.finish(log.resolve(topic, 0, { kind: 'time', timeMs: timeMs + 1 })),
      offset + 1,
    )
    assert.equal(
      await cluster.finish(log.resolve(topic, 0, { kind: 'timestamp', timestampMs: timeMs })),
      offset,
    )
  }
})

test('retention by age, a trim and the deletion of the topic reach the bucket @long', async (t) => {
  const { cluster, bucket, topic, produce, released, leader, read, keysAt } = await archiveScene(t, {
    retentionMs: 30_000,
  })
  await produce('a=1')
  await cluster.pass(20_000)
  await produce('b=1', 'c=1')
  await released()
  assert.equal(await bucket.keys(), '0:a 1:b 2:c')
  await cluster.until(() => assert.equal(bucket.blocks.length, 1))
  assert.deepEqual([leader().logStart, await bucket.keys()], [1, '1:b 2:c'])
  await cluster.finish(cluster.ports(1).topics.trim(topic, 0, 2))
  await cluster.refused(read(1, 1), 'offset-trimmed')
  assert.equal(await keysAt(1, 2), '2:c')

  bucket.lateMs = 3_000
  await produce('d=1')
  await cluster.until(() => assert.ok(leader().archivedBlocks.fileCount > 1))
  await cluster.finish(cluster.ports(1).topics.delete(topic.name, undefined, BY_OPERATOR))
  await cluster.until(() => assert.equal(cluster.broker(1).node.metadata.archive.isInUse, false))
  assert.deepEqual(bucket.blocks, [])
})

test('retention by size counts the files, so an outage deletes nothing @long', async (t) => {
  const { cluster, bucket, produce, leader } = await archiveScene(t, {
    retentionBytes: 2 * MIB,
    localRetentionBytes: MIB,
  })
  const fill = async () => {
    for (let count = 0; count < 50; count++) {
      await produce(`k=${Buffer.from(crypto.getRandomValues(new Uint8Array(64_000))).toString('base64url')}`)
      await cluster.pass(100)
    }
    await cluster.pass(3_000)
  }
  await fill()
  const { archivedBytes } = leader().archiver!.status
  assert.ok(
    leader().logStart > 0 && archivedBytes >= 2 * MIB - 100_000 && archivedBytes < 3 * MIB,
    `${archivedBytes}`,
  )
  const { logStart } = leader()
  bucket.state = 'read-only'
  await fill()
  assert.equal(leader().logStart, logStart)
  bucket.state = 'up'
  await cluster.until(() => assert.ok(leader().logStart > 50), { withinMs: 30_000 })
})

test('an erasure replaces the blocks with its keys or with trimmed records, and waits for a late upload @long', async (t) => {
  const { cluster, bucket, topic, produce, released, leader, erase, keysAt } = await archiveScene(t)
  await produce('trimmed=1', 'a=1', 'b=1')
  await released()
  for (const id of cluster.ids) await keysAt(id)
  await cluster.finish(cluster.ports(1).topics.trim(topic, 0, 1))
  bucket.lateMs = 5_000
  await produce('a=2', 'c=1')
  await cluster.until(() => assert.ok(leader().archivedBlocks.garbageCount > 0))
  bucket.lateMs = undefined
  const [operation, { rewrite }] = [await erase('a'), leader().bounds]
  await produce('a=3')
  await cluster.until(() => assert.equal(operation().state, 'done'), { withinMs: 60_000 })
  assert.deepEqual(operation().subject, { kind: 'erase', topic: 'orders', keyCount: 1, recordCount: 2 })
  assert.doesNotMatch(await bucket.keys(), /trimmed|[13]:a/)
  await released()
  assert.equal(await bucket.keys(), '2:b 4:c 5:a')
  for (const id of cluster.ids) assert.equal(await keysAt(id, 1), '2:b 4:c 5:a')
  assert.ok(leader().bounds.rewrite > rewrite)
})

test('an erasure that leaves a block without records keeps the later ones readable @long', async (t) => {
  const { cluster, bucket, produce, released, erase, keysAt } = await archiveScene(t)
  await produce(`a=${CHUNK}`)
  await released()
  await produce('b=1')
  await released()
  const operation = await erase('a')
  await cluster.until(() => assert.equal(operation().state, 'done'))
  assert.deepEqual([bucket.blocks.length, await bucket.keys(), await keysAt(2)], [2, '1:b', '1:b'])
})

test('a new leader goes on where the log says, and deletes the file of an upload that its predecessor did not commit @long', async (t) => {
  const { cluster, bucket, topic, produce, released } = await archiveScene(t)
  await produce(`a=${CHUNK}`)
  await released()
  const [former, put] = [cluster.leaderOf(topic), bucket.put.bind(bucket)]
  bucket.put = (name, bytes) => {
    bucket.put = put
    cluster.isolate(former)
    return put(name, bytes)
  }
  await produce('b=1')
  await cluster.until(() => assert.equal(bucket.blocks.length, 2))
  await cluster.kill(former)
  await cluster.until(() => assert.notEqual(brokerId(cluster.leaderOf(topic)), former))
  await released()
  assert.equal(await bucket.keys(), '0:a 1:b')
})

test('the copies of an erasure do not count towards the size limit, and neither does an estimate of the backlog @long', async (t) => {
  const { cluster, bucket, produce, leader, erase } = await archiveScene(t, {
    retentionBytes: 4 * MIB,
    localRetentionMs: null,
  })
  for (let count = 0; count < 36; count++) {
    await produce(`${count === 20 ? 'victim' : 'k'}=${randomBytes(64_000).toString('base64url')}`)
    await cluster.pass(100)
  }
  await cluster.until(() => assert.equal(leader().archiver!.status.archivedBelow, 36))
  const operation = await erase('victim')
  await cluster.until(() => assert.equal(operation().state, 'done'), { withinMs: 30_000 })
  bucket.state = 'read-only'
  await produce('k=small')
  await cluster.pass(3_000)
  assert.equal(leader().logStart, 0)
})

test('a slow reader of more partitions than the batch cache holds downloads each row group once @long', async (t) => {
  const memory = { ...memoryShares(MEMORY_BYTES_MIN), batchCacheBytes: MIB }
  const { cluster, bucket, archivedTopic } = await archiveScene(t, {}, memory)
  const topic = await archivedTopic(8, Array<string>(4).fill(CHUNK))
  const before = bucket.getCount
  for (const fromOffset of [0, 1, 2, 3]) {
    for (const { partition } of topic.partitions)
      await cluster.finish(cluster.ports(1).log.read({ ...readAll(topic), partition, fromOffset }))
    await cluster.pass(3_000)
  }
  // The footer and the row group of each file.
  assert.equal(bucket.getCount - before, 2 * 8)
})

test('a caller pays once for each download, also if the leader does it for another broker @long', async (t) => {
  const { cluster, bucket, topic, produce, released, follower, leader } = await archiveScene(t)
  for (const key of 'abcd') {
    await produce(`${key}=${randomBytes(32 * 1024).toString('hex')}`, `${key}=later`)
    await released()
  }
  const { log } = cluster.ports(follower())
  const { files } = await cluster.finish(
    cluster.ports(1).archive.files({ topic, partition: 0 }, { from: 0, limit: 9 }),
  )
  let paidBytes = 0
  const holder = {
    group: 'key',
    caller: '',
    isAdmin: false,
    payForDownload: (bytes: number) => void (paidBytes += bytes),
  }
  const [local, atLeader] = [undefined, { consistency: 'leader' } as const]
  for (const [index, freshness] of [local, atLeader, local, atLeader].entries()) {
    const { from, lastMs, bytes } = files[index]!
    paidBytes = 0
    // Otherwise the reads would look like one reader that goes on, and gets the next file loaded ahead.
    await cluster.pass(2_000)
    if (index >= 2)
      await cluster.finish(log.resolve(topic, 0, { kind: 'time', timeMs: lastMs }, freshness, holder))
    for (const fromOffset of [from, from + 1])
      await cluster.finish(log.read({ ...readAll(topic), fromOffset, freshness, holder }))
    // The footer is smaller than the least that a request counts as.
    const groupBytes = bytes - PARQUET_MAGIC.length - leader().archivedBlocks.list[index]!.footerBytes
    assert.equal(paidBytes, groupBytes + 8_192, `${bucket.blocks[index]}`)
  }
})
