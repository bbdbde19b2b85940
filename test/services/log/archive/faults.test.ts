import assert from 'node:assert/strict'
import { codeOf } from '../../../../src/base/errors.ts'
import { brokerId, type GroupId } from '../../../../src/base/ids.ts'
import { StoreError } from '../../../../src/base/object-store/store.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import { recoveryText } from '../../../../src/cli/commands/cluster.ts'
import { recoveryJson } from '../../../../src/services/metadata/port/operation.ts'
import type { RowGroup } from '../../../../src/services/log/blocks/block.ts'
import { PARQUET } from '../../../../src/services/log/blocks/parquet.ts'
import { partitionOn } from '../../../replication/with-topic.ts'
import { TestCluster } from '../../../support/cluster.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'
import { archiveScene, Bucket, MIB } from './scene.ts'

const CHUNK = 'x'.repeat(64 * 1024)
const VERIFY = { from: 0, limit: 10, verifies: true }
const baseName = (path: string) => path.split('/').at(-1)!

function create(cluster: TestCluster, config: Partial<TopicConfig>) {
  const spec = { partitions: 1, replicationFactor: undefined, config: { archive: true, ...config } }
  return cluster.ports(1).topics.create('other', spec, BY_OPERATOR)
}

test('a topic gets no archive unless all brokers share one, and the problem names the broker', async (t) => {
  const shared = new Bucket()
  for (const [own, reason] of [
    [undefined, /^Broker 3 cannot use the archive. This broker has no archive target/],
    [new Bucket(), /^Broker 3 cannot use the archive. memory lacks a file that another broker/],
  ] as const) {
    const cluster = await TestCluster.start(t, { archive: (id) => (id === 3 ? own : shared) })
    assert.match((await cluster.refused(create(cluster, {}), 'archive-not-ready')).message, reason)
    assert.deepEqual([...shared.files.keys()], [])
  }
})

test('a check of the store whose response is lost leaves no file behind', async (t) => {
  const bucket = new Bucket()
  const cluster = await TestCluster.start(t, { size: 1, archive: () => bucket })
  const put = bucket.put.bind(bucket)
  t.mock.method(bucket, 'put', async (name: string, bytes: Uint8Array) => {
    await put(name, bytes)
    throw new StoreError('temporary', 'The connection broke.')
  })
  await cluster.refused(create(cluster, {}), 'archive-not-ready')
  assert.deepEqual([...bucket.files.keys()], [])
})

test('a cluster that has yet to record its id writes nothing outside of its folder', async (t) => {
  const bucket = new Bucket()
  const cluster = await TestCluster.start(t, { size: 1, archive: () => bucket })
  t.mock.getter(cluster.broker(1).node.metadata, 'clusterId', () => '')
  await cluster.refused(create(cluster, {}), 'archive-unavailable')
  assert.deepEqual([...bucket.files.keys()], [])
})

test('settings that contradict an archive are refused in either order, and so is turning it off while it has files @long', async (t) => {
  const { cluster, topic, produce, released, alter } = await archiveScene(t)
  for (const [config, names] of [
    [{ cleanup: 'compact' }, /archive=true and cleanup=compact/],
    [{ keyIndex: true }, /archive=true and keyIndex=true/],
    [{ onFull: 'reject' }, /archive=true and onFull=reject/],
    [
      { retentionBytes: MIB, localRetentionBytes: 2 * MIB },
      /localRetentionBytes is 2MiB.* retentionBytes of 1MiB/,
    ],
  ] as const)
    for (const change of [() => create(cluster, config), () => alter(config)])
      assert.match((await cluster.refused(change(), 'invalid-config')).message, names)
  await produce('a=1')
  await released()
  const { hint } = await cluster.refused(alter({ archive: false }), 'archive-in-use')
  assert.match(hint!, /synod topic trim orders --partition 0 --before 1$/)
  await cluster.finish(cluster.ports(1).topics.trim(topic, 0, 1))
  await cluster.finish(alter({ archive: false }))
})

test('a store without the marker is neither written to, nor taken for damaged @long', async (t) => {
  const { cluster, bucket, produce, released, leader, read } = await archiveScene(t)
  await produce('a=1')
  await released()
  const files = [...bucket.files]
  bucket.files.clear()
  await produce('b=1')
  await cluster.pass(10_000)
  assert.match(
    (await cluster.refused(read(1), 'archive-unavailable')).message,
    /is not the archive of this cluster/,
  )
  assert.match(
    (await cluster.finish(cluster.ports(2).archive.describe())).brokers[0]!.problem!,
    /is not the archive/,
  )
  assert.deepEqual([bucket.files.size, leader().localStart], [0, 1])
  for (const [name, file] of files) bucket.files.set(name, file)
  await released()
})

test('a missing or corrupt file is never a gap: it blocks readers and erasures until it is back or given up', async (t) => {
  const { cluster, bucket, ref, produce, released, leader, read, keysAt, erase, follower } =
    await archiveScene(t)
  for (const key of 'abc') {
    await produce(`${key}=${CHUNK}`)
    await released()
  }
  const { archive } = cluster.ports(follower())
  const [first, second, third] = bucket.blocks as [string, string, string]
  const saved = bucket.files.get(first)!
  bucket.files.delete(first)
  bucket.files.get(second)!.bytes[10]! ^= 1
  const missing = await cluster.refused(read(follower()), 'archive-damaged')
  assert.match(missing.message, /with the offsets 0 to 0, is missing/)
  assert.deepEqual(missing.facts, { nextOffset: 1 })
  assert.match(
    (await cluster.refused(read(follower(), 1), 'archive-damaged')).message,
    /does not match its checksum/,
  )
  const { files } = await cluster.finish(archive.files(ref, VERIFY))
  assert.deepEqual(
    files.map(({ fault }) => fault ?? 'intact'),
    ['is missing', 'does not match its checksum', 'intact'],
  )

  bucket.files.set(first, saved)
  const operation = await erase('c')
  await cluster.until(() => assert.match(operation().problem ?? '', /does not match its checksum/))
  bucket.delayMs = 500
  const repairs = await cluster.finish(
    Promise.allSettled([1, 2].map(() => archive.repair(ref, baseName(third)))),
  )
  assert.deepEqual(
    repairs.map((each) => each.status === 'rejected' && codeOf(each.reason)),
    ['invalid-field', 'overloaded'],
  )
  bucket.delayMs = 0
  await cluster.refused(archive.repair(ref, '../../.synod-archive'), 'not-found')
  assert.deepEqual(await cluster.finish(archive.repair(ref, baseName(second))), {
    wasUnknown: false,
    lostCount: 1,
  })
  await cluster.until(() => assert.equal(operation().state, 'done'))
  assert.deepEqual([await keysAt(follower()), leader().archiver!.status.problem], ['0:a', undefined])
})

test('the leader notices a deleted file by itself, and a repair writes it again while the disks have its records @long', async (t) => {
  const { cluster, bucket, ref, produce, leader } = await archiveScene(t, { localRetentionMs: null })
  await produce('a=1')
  await cluster.until(() => assert.equal(leader().archivedBlocks.list.length, 1))
  const [name] = bucket.blocks
  bucket.files.delete(name!)
  await cluster.until(() => assert.match(leader().archiver!.status.problem ?? '', /is missing/), {
    withinMs: 70_000,
  })
  assert.equal((await cluster.finish(cluster.ports(1).archive.repair(ref, baseName(name!)))).lostCount, 0)
  assert.deepEqual([await bucket.keys(), leader().archiver!.status.problem], ['0:a', undefined])
})

test('after an unsafe recovery nothing is deleted until an operator says so, and unknown files not even then @long', async (t) => {
  const { cluster, bucket, topic, ref, produce, released, leader, keysAt, erase } = await archiveScene(t)
  await produce(`a=${CHUNK}`)
  await released()
  await cluster.kill(1)
  await cluster.until(() => cluster.leaderOf(topic))
  await produce(`lost=${CHUNK}`)
  await released()
  for (const id of [2, 3]) await cluster.kill(id)
  await cluster.open(1)
  const { recovery } = await cluster.until(() => cluster.services(1))
  const done = await cluster.finish(
    recovery.run({ isDryRun: false, lost: [brokerId(2), brokerId(3)], by: 'test' }),
  )
  assert.match(
    recoveryText(recoveryJson(done) as never, ''),
    /Deletions in the archive are paused.*\n +synod archive resume$/,
  )
  await cluster.allReady()
  const { archive, topics } = cluster.ports(1)
  assert.equal(await keysAt(1), '0:a')
  await cluster.finish(topics.trim(topic, 0, 1))
  await cluster.until(() =>
    assert.match(leader().archiver!.status.problem ?? '', /paused.*synod archive resume/),
  )
  assert.equal(await bucket.keys(), '0:a 1:lost')

  await cluster.finish(archive.setDeletionsPaused(false, BY_OPERATOR))
  const operation = await erase('lost')
  await cluster.until(() => assert.match(operation().problem ?? '', /a file that the log does not know/))
  assert.equal(await bucket.keys(), '1:lost')
  const { unknown } = await cluster.finish(archive.files(ref, VERIFY))
  assert.equal((await cluster.finish(archive.repair(ref, unknown![0]!))).wasUnknown, true)
  await cluster.until(() => assert.equal(operation().state, 'done'), { withinMs: 40_000 })
  assert.deepEqual(bucket.blocks, [])
})

test('a replica that was reset takes the records before its log for neither trimmed nor a gap, even as the only survivor @long', async (t) => {
  const { cluster, topic, produce, released, read, keysAt, leader } = await archiveScene(t, {
    localRetentionMs: 6_000,
  })
  await produce(`a=${CHUNK}`)
  await released()
  await cluster.kill(1)
  await cluster.until(() => cluster.leaderOf(topic))
  await produce(`b=${CHUNK}`)
  await released()
  // Broker 1 gets the checkpoint, which is older than the second block, and none of the entries behind it.
  const { group } = topic.partitions[0]!
  const { slot } = leader().replica.paxos.logStart
  const broker = await cluster.open(1)
  const isReset = () => (broker.partition(group)?.replica.paxos.logStart.slot ?? 0) >= slot
  cluster.network.loses = (from, to, of: GroupId) =>
    of === group && [from, to].includes(brokerId(1)) && isReset()
  await cluster.until(() => assert.ok(isReset()))
  await cluster.pass(1_000)
  const reset = partitionOn(cluster, 1, topic)
  assert.deepEqual([reset.logStart, reset.replica.paxos.logStart.offset], [0, 2])
  await cluster.refused(
    reset.read({ fromOffset: 1, recordsMax: 1, bytesMax: 1, waitMs: 0, signal: undefined }),
    'replica-behind',
  )

  for (const id of [2, 3]) await cluster.kill(id)
  await cluster.pass(3_000)
  await cluster.finish(
    cluster.services(1).recovery.run({ isDryRun: false, lost: [brokerId(2), brokerId(3)], by: 'test' }),
  )
  await cluster.until(() => assert.equal(leader().localStart, 2))
  await produce('c=1')
  assert.match((await cluster.refused(read(1), 'archive-damaged')).message, /offsets 1 to 1, was lost/)
  assert.deepEqual([leader().logStart, await keysAt(1, 2)], [0, '2:c'])
})

test('an erasure waits for a follower that still has the replaced block in its cache @long', async (t) => {
  const { cluster, bucket, topic, produce, released, erase, follower, keysAt } = await archiveScene(t)
  await produce('a=1', 'b=1')
  await released()
  const id = follower()
  assert.equal(await keysAt(id), '0:a 1:b')
  bucket.state = 'read-only'
  const operation = await erase('a')
  await cluster.until(() => assert.match(operation().problem ?? '', /read-only/))
  cluster.network.loses = (_, to, group: GroupId) => group === topic.partitions[0]!.group && to === id
  bucket.state = 'up'
  await cluster.until(() => assert.match(operation().problem ?? '', /has not yet dropped the old records/), {
    withinMs: 30_000,
  })
  cluster.network.loses = () => false
  await cluster.until(() => assert.equal(operation().state, 'done'))
  assert.equal(await keysAt(id), '1:b')
})

test('backups learn that a new block lacks erased records, even if it was read from the disk', async (t) => {
  const { cluster, bucket, topic, produce, erase, alter, leader, keysAt } = await archiveScene(t, {
    localRetentionMs: null,
  })
  await produce('a=1', 'b=1')
  await cluster.until(() => assert.equal(leader().archivedBlocks.list.length, 1))
  let finishUpload = () => {}
  const [upload, put] = [new Promise<void>((resolve) => (finishUpload = resolve)), bucket.put.bind(bucket)]
  bucket.put = (name, bytes) => upload.then(() => put(name, bytes))
  const operation = await erase('a')
  await cluster.until(() => assert.ok(leader().archivedBlocks.planned))
  // After this release, readers get the old block, which still has the key.
  await cluster.finish(alter({ localRetentionMs: 1_000 }))
  await cluster.until(() => assert.equal(leader().localStart, 2))
  assert.equal(await keysAt(cluster.leaderOf(topic)), '0:a 1:b')
  const { rewrite } = leader().bounds
  finishUpload()
  await cluster.until(() => assert.equal(operation().state, 'done'))
  assert.ok(leader().bounds.rewrite > rewrite)
})

test('a leader that returns after an erasure cannot store the block that it has read before', async (t) => {
  const { cluster, bucket, topic, produce, erase, leader, follower } = await archiveScene(t)
  const [first, second] = [cluster.leaderOf(topic), follower()]
  const handTo = async (id: number) => {
    await cluster.finish(leader().replica.transfer(brokerId(id)))
    await cluster.until(() => assert.equal(cluster.leaderOf(topic), id))
  }
  let finishFile: (() => void) | undefined
  const encodeFooter = PARQUET.encodeFooter.bind(PARQUET)
  t.mock.method(PARQUET, 'encodeFooter', async (groups: readonly RowGroup[]) => {
    if (finishFile === undefined) await new Promise<void>((resolve) => (finishFile = resolve))
    return encodeFooter(groups)
  })
  await produce('a=1', 'b=1')
  await cluster.until(() => assert.ok(finishFile))
  await handTo(second)
  const operation = await erase('a')
  await cluster.until(() => assert.equal(operation().state, 'done'))
  await handTo(first)
  finishFile!()
  await cluster.pass(3_000)
  assert.equal(await bucket.keys(), '1:b')
})
