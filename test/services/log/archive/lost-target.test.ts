import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { brokerId } from '../../../../src/base/ids.ts'
import type { ObjectStore } from '../../../../src/base/object-store/store.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'
import { archiveScene, Bucket, MIB } from './scene.ts'

const CHUNK = 'x'.repeat(64 * 1024)

/** The controller leads the topic, which has one released record. */
async function ledByController(t: TestContext) {
  const scene = await archiveScene(t)
  const { cluster, topic, leader } = scene
  const { id } = cluster.brokers.find(({ services }) => services.metadataGroup.isController)!
  if (cluster.leaderOf(topic) !== id) await cluster.finish(leader().replica.transfer(brokerId(id)))
  await cluster.until(() => assert.equal(cluster.leaderOf(topic), id))
  await scene.produce('a=1')
  await scene.released()
  return { ...scene, id }
}

for (const fault of ['empty', 'down', 'read-only'] as const)
  test(`a leader and controller whose target is ${fault} reads, archives and erases through another broker @long`, async (t) => {
    const { cluster, bucket, topic, mounts, id, produce, released, keysAt, erase } = await ledByController(t)
    const broken = Object.assign(new Bucket(), fault === 'empty' ? {} : { state: fault, files: bucket.files })
    mounts.set(id, broken)
    assert.equal(await keysAt(id), '0:a')
    await produce('b=1')
    await released()
    for (const each of [1, 2, 3]) assert.equal(await keysAt(each), '0:a 1:b')
    const operation = await erase('a')
    await cluster.until(() => assert.equal(operation().state, 'done'))
    assert.deepEqual([await bucket.keys(), cluster.leaderOf(topic)], ['1:b', id])
    if (fault === 'empty') assert.equal(broken.files.size, 0)
    const conditions = () => JSON.stringify(cluster.broker(id).node.conditions.current())
    await cluster.until(() => assert.match(conditions(), /The check of the archive target of broker/))
    mounts.clear()
    await cluster.until(() => assert.doesNotMatch(conditions(), /archive/))
  })

test('a file that went to an empty mount point is not stored, although other brokers see the marker @long', async (t) => {
  const { bucket, mounts, id, produce, released } = await ledByController(t)
  const [unmounting, empty] = [Object.assign(new Bucket(), { files: bucket.files }), new Bucket()]
  const put: ObjectStore['put'] = (name, bytes) => {
    if (!name.endsWith('.parquet')) return bucket.put(name, bytes)
    mounts.set(id, empty)
    return empty.put(name, bytes)
  }
  mounts.set(id, Object.assign(unmounting, { put }))
  await produce('b=1')
  await released()
  assert.deepEqual([await bucket.keys(), empty.blocks.length], ['0:a 1:b', 1])
})

test('an empty target is not marked while any broker has the old one, or may have it @long', async (t) => {
  const { cluster, mounts } = await archiveScene(t)
  const empty = new Bucket()
  const mark = () => cluster.refused(cluster.ports(1).archive.markAgain(BY_OPERATOR), 'archive-not-ready')
  mounts.set(1, empty).set(2, empty)
  assert.match((await mark()).message, /^Broker 3 .* lacks a file/)
  await cluster.kill(3)
  await cluster.pass(3_000)
  assert.match((await mark()).message, /^Broker 3 .* does not respond/)
  assert.equal(empty.files.size, 0)
})

test('after the loss of the bucket, the disks keep their records until a rebuild has archived them again @long', async (t) => {
  const { cluster, bucket, ref, produce, released, alter, leader, keysAt, read } = await archiveScene(t)
  const archived = async (text: string) => {
    await produce(text)
    await cluster.until(() => assert.equal(leader().archiveStatus!.archivedBelow, leader().logEnd))
  }
  await archived(`a=${CHUNK}`)
  await archived('b=1')
  await released()
  await cluster.finish(alter({ localRetentionMs: null }))
  // The file of b and c is partly released.
  for (const key of 'cd') await archived(`${key}=${CHUNK}`)
  bucket.files.clear()
  await produce('e=1')
  await cluster.pass(2_000)
  await cluster.finish(alter({ localRetentionMs: 1_000 }))
  await cluster.pass(5_000)
  const { archive } = cluster.ports(2)
  await cluster.refused(archive.rebuild(ref, 'give-up'), 'archive-unavailable')
  await cluster.finish(archive.markAgain(BY_OPERATOR))
  await cluster.pass(15_000)
  const rebuilt = { missingCount: 3, lostCount: 2, rewrittenCount: 1, isDone: true }
  assert.deepEqual(await cluster.finish(archive.rebuild(ref, 'rewrite')), rebuilt)
  assert.equal(await bucket.keys(), '3:d 4:e')
  await cluster.refused(read(1), 'archive-damaged')
  assert.deepEqual(await cluster.finish(archive.rebuild(ref, 'give-up')), { ...rebuilt, missingCount: 2 })
  await cluster.finish(archive.setDeletionsPaused(false, BY_OPERATOR))
  await released()
  assert.deepEqual(
    [leader().logStart, await keysAt(1, 2), leader().archiveStatus!.problem],
    [2, '2:c 3:d 4:e', undefined],
  )
})

test('the archive is turned neither off nor on if retentionBytes could then delete records @long', async (t) => {
  const { cluster, bucket, produce, alter, leader } = await archiveScene(t, { retentionBytes: MIB })
  bucket.state = 'down'
  for (const key of 'abc') await produce(`${key}=${CHUNK.repeat(8)}`)
  assert.match(
    (await cluster.refused(alter({ archive: false }), 'invalid-config')).message,
    /would delete records/,
  )
  await cluster.finish(alter({ archive: false, retentionBytes: 2 * MIB }))
  bucket.state = 'up'
  assert.match(
    (await cluster.refused(alter({ archive: true }), 'invalid-config')).message,
    /could delete records/,
  )
  await cluster.finish(alter({ archive: true, retentionBytes: 4 * MIB }))
  await cluster.until(() => assert.deepEqual([leader().logStart, leader().localStart], [0, 3]))
})
