import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { ConsumerGroups } from '../../../../src/services/groups/port/groups.ts'
import { ignoreExpected } from '../../../../src/base/errors.ts'
import { readAll } from '../../../support/cluster.ts'
import { pluck } from '../../../support/lists.ts'
import { CLUSTER_OWNER } from '../../../support/operator.ts'
import { test } from '../../../support/runner/tiers.ts'
import { archiveScene, MIB } from './scene.ts'

type Spec = Partial<Parameters<ConsumerGroups['create']>[1]>

const HANG_MS = 20_000

/** A group of a topic whose partitions each have one record, which is only in the archive. */
async function groupScene(t: TestContext, partitionCount: number, spec: Spec = {}) {
  const scene = await archiveScene(t)
  const { cluster } = scene
  const topic = await scene.archivedTopic(partitionCount, ['{"job":1}'])
  const { groups } = cluster.ports(1)
  const ref = { topic, name: 'workers' }
  const config = { leaseMs: 5_000, maxAttempts: 1, ...spec.config }
  await cluster.finish(groups.create(ref, { mode: 'queue', starts: [], ...spec, config }))
  const request = { mode: undefined, limit: 10, bytesMax: MIB, waitMs: 0, signal: undefined }
  return {
    ...scene,
    topic,
    groups,
    ref,
    fetch: (at = 1) => cluster.ports(at).groups.fetch(ref, request),
    verdict: async (name = ref.name) => (await cluster.finish(groups.describe({ topic, name }))).verdict,
  }
}

test('a store that hangs costs the records of a queue no attempt @long', async (t) => {
  const { cluster, bucket, fetch } = await groupScene(t, 4)
  bucket.delayMs = HANG_MS
  await cluster.refused(fetch(), 'archive-unavailable')
  bucket.delayMs = 0
  await cluster.pass(30_000)
  assert.deepEqual(pluck((await cluster.finish(fetch())).records, 'attempt'), [1, 1, 1, 1])
})

const KINDS: Readonly<Record<string, Spec>> = {
  'a queue': {},
  'an ordered group': { mode: 'ordered' },
  'a queue in order per key': { config: { order: 'key' } },
  'a queue with a filter': { selection: { filter: 'job=1' } },
}

for (const [kind, spec] of Object.entries(KINDS)) {
  test(`${kind} is blocked while the store hangs, at whichever broker its worker asks @long`, async (t) => {
    const { cluster, bucket, fetch, verdict, groups, ref } = await groupScene(t, 1, spec)
    const starts = [{ partition: 0, nextOffset: 1 }]
    await cluster.finish(groups.create({ ...ref, name: 'ahead' }, { mode: 'queue', config: {}, starts }))
    const { coordinator } = await cluster.finish(groups.describe({ ...ref, name: 'ahead' }))
    bucket.delayMs = HANG_MS
    const at = cluster.others(coordinator)[0]!
    await cluster.finish(fetch(at).catch(ignoreExpected))
    await cluster.pass(4_000)
    const { state, message } = await verdict()
    assert.equal(state, 'blocked')
    assert.match(message, /Record 0@0 cannot be read\. The archive has not returned/)
    assert.equal((await verdict('ahead')).state, 'up-to-date')

    bucket.delayMs = 0
    await cluster.pass(HANG_MS)
    const { delivery } = await cluster.finish(fetch(at))
    await cluster.finish(groups.settle(ref, { delivery: delivery!, rest: { as: 'done' } }))
    assert.equal((await verdict()).state, 'up-to-date')
  })
}

test('a consumer that reads by itself, as Kafka’s do, blocks the group at that position for as long as it fails @long', async (t) => {
  const { cluster, bucket, topic, verdict } = await groupScene(t, 1, { mode: 'ordered' })
  bucket.state = 'down'
  await cluster.refused(cluster.ports(2).log.read(readAll(topic)), 'archive-unavailable')
  assert.match((await verdict()).message, /cannot be read\. The bucket is down/)
  await cluster.pass(31_000)
  assert.equal((await verdict()).state, 'no-workers')
})

test('a group is not blocked by a failed read while a worker runs that record @long', async (t) => {
  const { cluster, bucket, topic, fetch, verdict } = await groupScene(t, 1, { config: { leaseMs: 60_000 } })
  bucket.state = 'down'
  await cluster.refused(cluster.ports(2).log.read(readAll(topic)), 'archive-unavailable')
  bucket.state = 'up'
  await cluster.finish(fetch(1))
  await cluster.pass(6_000)
  assert.equal((await verdict()).state, 'working')
})

test('partitions whose store hangs do not keep a queue in order per key from the records on disk @long', async (t) => {
  const { cluster, bucket, topic, fetch, groups, ref } = await groupScene(t, 6, { config: { order: 'key' } })
  await cluster.finish(groups.alter(ref, { seek: [{ partition: 5, nextOffset: 1 }] }, undefined))
  bucket.delayMs = HANG_MS
  await cluster.finish(cluster.append(1, topic, 'new', { partition: 5 }))
  const startMs = cluster.clock.nowMs()
  const { records } = await cluster.finish(fetch())
  assert.deepEqual([pluck(records, 'partition'), cluster.clock.nowMs() - startMs < 3_000], [[5], true])
})

test('a parked record is copied from the archive to the dead-letter topic once the store is back @long', async (t) => {
  const { cluster, bucket, fetch, groups, ref, verdict } = await groupScene(t, 1)
  const dead = await cluster.topic('dead')
  const { coordinator } = await cluster.finish(groups.describe(ref))
  const { delivery } = await cluster.finish(fetch(cluster.others(coordinator)[0]))
  await cluster.finish(groups.settle(ref, { delivery: delivery!, rest: { as: 'failed' } }))
  bucket.state = 'down'
  await cluster.finish(
    groups.alter(ref, { config: { deadLetterTopic: 'dead' }, deadLetterOwner: CLUSTER_OWNER }, undefined),
  )
  await cluster.pass(3_000)
  assert.equal((await verdict()).state, 'blocked')
  bucket.state = 'up'
  const { batches } = await cluster.finish(cluster.ports(1).log.read({ ...readAll(dead), waitMs: 20_000 }))
  assert.equal(Buffer.from(batches[0]!.records[0]!.value).toString(), '{"job":1}')
})
