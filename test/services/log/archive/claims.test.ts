import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { TestCluster } from '../../../support/cluster.ts'
import { test } from '../../../support/runner/tiers.ts'
import { copyOf } from '../../../support/test-broker.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { write } from '../keyed-records.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { Bucket } from './scene.ts'

/** One broker whose topic has one archived file. */
async function original(t: TestContext, graceMs = 4_000) {
  const bucket = new Bucket()
  const options = { size: 1, archive: () => bucket, config: { archive: { graceMs, requestsPerSecond: 10 } } }
  const cluster = await TestCluster.start(t, options)
  const topic = await cluster.topic('orders', { archive: true, archiveWithinMs: 1_000 })
  await write(cluster, topic, 'a=1')
  await cluster.pass(3_000)
  const [file] = bucket.blocks
  assert.ok(file !== undefined)
  return {
    cluster,
    bucket,
    topic,
    hasFile: () => bucket.files.has(file),
    /** Nothing on its disk tells the clone that it is one. */
    async clone() {
      const copy = new TestCluster(t, options)
      copy.putBack(1, copyOf(cluster.disk(1)))
      copy.wallOffsetMs.set(1, cluster.clock.nowMs())
      await copy.open(1)
      await copy.allReady()
      return copy
    },
  }
}

async function passTogether(clusters: readonly TestCluster[], ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 500) for (const each of clusters) await each.pass(500)
}

const resume = (cluster: TestCluster) =>
  cluster.finish(cluster.ports(1).archive.setDeletionsPaused(false, BY_OPERATOR))

async function assertConflict(cluster: TestCluster, expected: boolean): Promise<void> {
  const { hasConflict, areDeletionsPaused } = await cluster.finish(cluster.ports(1).archive.describe())
  assert.deepEqual([hasConflict, areDeletionsPaused], [expected, expected])
}

const ACTS: Record<string, (cluster: TestCluster, topic: Topic) => Promise<unknown>> = {
  appends: (cluster, topic) => write(cluster, topic, 'b=1'),
  trims: (cluster, topic) => cluster.finish(cluster.ports(1).topics.trim(topic, 0, 1)),
  erases: (cluster) => cluster.finish(cluster.ports(1).operations.erase('orders', ['a'], BY_OPERATOR)),
  'deletes the topic': (cluster) =>
    cluster.finish(cluster.ports(1).topics.delete('orders', undefined, BY_OPERATOR)),
}

for (const [name, act] of Object.entries(ACTS))
  test(`a clone that ${name} deletes no file of its original, even if an operator resumes while both run`, async (t) => {
    const { cluster, topic, clone, hasFile } = await original(t)
    const copy = await clone()
    await act(copy, topic)
    for (let round = 0; round < 2; round++) {
      await passTogether([copy, cluster], 10_000)
      assert.ok(hasFile())
      for (const each of [copy, cluster]) await assertConflict(each, true)
      await resume(copy)
    }
    // The original has stopped.
    await copy.until(() => assert.ok(!hasFile()), { withinMs: 60_000 })
    await assertConflict(copy, false)
  })

test('the grace period does not end while the cluster cannot show itself to others', async (t) => {
  const { cluster, bucket, topic, hasFile } = await original(t)
  bucket.state = 'read-only'
  await ACTS['trims']!(cluster, topic)
  await cluster.pass(15_000)
  assert.ok(hasFile())
  bucket.state = 'up'
  await cluster.until(() => assert.ok(!hasFile()), { withinMs: 60_000 })
  await assertConflict(cluster, false)
})

for (const name of ['appends', 'deletes the topic'])
  test(`after a cluster ${name}, the old file stays for queries, until an erasure shortens the wait @long`, async (t) => {
    const { cluster, topic, hasFile } = await original(t, 900_000)
    await ACTS[name]!(cluster, topic)
    await cluster.pass(120_000)
    assert.ok(hasFile())
    const { id } = await cluster.finish(cluster.ports(1).operations.erase('orders', [], BY_OPERATOR))
    const { metadata } = cluster.broker(1).node
    await cluster.until(() => assert.equal(metadata.operation(id)!.state, 'done'), { withinMs: 180_000 })
    assert.ok(!hasFile())
  })

test('the repair of an unknown file gives a clone the time to object, and a refused resume removes no claim @long', async (t) => {
  const { cluster, bucket, topic, clone } = await original(t)
  const copy = await clone()
  const before = bucket.blocks
  await write(copy, topic, 'b=1')
  await copy.pass(3_000)
  const upload = bucket.blocks.find((name) => !before.includes(name))!
  const { archive } = cluster.ports(1)
  const repairing = archive.repair({ topic, partition: 0 }, upload.split('/').at(-1)!)
  assert.match((await cluster.refused(repairing, 'archive-unavailable')).message, /Deletions are paused/)
  assert.ok(bucket.files.has(upload))

  await cluster.refused(
    archive.setDeletionsPaused(false, { principal: 'api-key:gone', keyId: 'gone' }),
    'forbidden',
  )
  const claim = copy.broker(1).node.metadata.archive.claims.ids.at(-1)!
  assert.ok([...bucket.files.keys()].some((name) => name.endsWith(claim)))
})
