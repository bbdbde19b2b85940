import assert from 'node:assert/strict'
import { describeGroupMetrics } from '../../../../src/services/groups/metrics.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { createMetrics } from '../../../../src/base/observability/metrics.ts'
import { GROUP_LIMITS } from '../../../../src/services/groups/port/settings.ts'
import { readAll, TestCluster } from '../../../support/cluster.ts'
import { all, ALL_GROUPS, groupScene, PLAIN_SPEC, valuesOf } from './scene.ts'
import { test } from '../../../support/runner/tiers.ts'

test('only a valid creation creates the internal topic @long', async (t) => {
  const cluster = await TestCluster.start(t)
  const ref = { topic: await cluster.topic(), name: 'mailer' }
  const { groups } = cluster.services(1)
  assert.deepEqual(await cluster.finish(groups.list(ALL_GROUPS)), { groups: [], isIncomplete: false })
  assert.equal(await cluster.finish(groups.find(ref)), undefined)
  await cluster.refused(groups.describe(ref), 'group-not-found')
  await cluster.refused(groups.delete(ref, undefined), 'group-not-found')
  await cluster.refused(groups.create(ref, { ...PLAIN_SPEC, config: { leaseMs: 1 } }), 'invalid-config')
  await cluster.refused(
    groups.create(ref, { ...PLAIN_SPEC, starts: [{ partition: 0, nextOffset: 1 }] }),
    'offset-out-of-range',
  )
  assert.equal(cluster.broker(1).node.metadata.topic('_synod.groups'), undefined)
  const results = await cluster.finish(
    Promise.all(cluster.ids.map((id) => cluster.services(id).groups.create(ref, PLAIN_SPEC))),
  )
  assert.equal(results.filter(({ created }) => created).length, 1)
  await cluster.refused(groups.create(ref, { ...PLAIN_SPEC, mode: 'queue' }), 'group-config-differs')
})

test('concurrent creations at all brokers stop at the limit of the topic, and the list has pages @long', async (t) => {
  const { cluster, topic, ref, groups } = await groupScene(t)
  const creations = Array.from({ length: GROUP_LIMITS.groupsPerTopic + 19 }, (_, index) =>
    groups(1 + (index % 3)).create({ topic, name: `g${index}` }, PLAIN_SPEC),
  )
  const results = await cluster.finish(Promise.allSettled(creations))
  const codes = results.flatMap((result) => (result.status === 'rejected' ? [result.reason.code] : []))
  assert.deepEqual(codes, Array(20).fill('too-many-groups'))
  assert.equal((await cluster.finish(groups().create(ref, PLAIN_SPEC))).created, false)
  await cluster.finish(groups().create({ topic: await cluster.topic('payments'), name: 'a' }, PLAIN_SPEC))
  const names = async (query: object) =>
    (await cluster.finish(groups().list({ ...ALL_GROUPS, ...query }))).groups.map(({ name }) => name)
  assert.deepEqual(await names({ prefix: 'g2', limit: 3 }), ['g2', 'g20', 'g200'])
  assert.deepEqual(await names({ after: { topic: 'orders', name: 'h' } }), ['mailer', 'a'])
  assert.deepEqual(await names({ topic, prefix: 'a' }), [])
})

test('concurrent changes all take effect, and a seek stays within the log @long', async (t) => {
  const { cluster, ref, groups, produce, fetch, describe } = await groupScene(t)
  await produce('ab')
  const seek = (nextOffset: number) => ({ seek: [{ partition: 0, nextOffset }] })
  const changes = [{ config: { retryMs: 7 } }, { config: { maxOpen: 8 } }, seek(1)]
  await cluster.finish(Promise.all(changes.map((change) => groups().alter(ref, change, undefined))))
  const { config, revision } = await describe()
  assert.deepEqual([config.retryMs, config.maxOpen, revision], [7, 8, 4])
  await cluster.refused(groups().alter(ref, seek(0), 3), 'etag-mismatch')
  await cluster.refused(groups().alter(ref, seek(3), undefined), 'offset-out-of-range')
  assert.equal(valuesOf(await fetch()), 'b')
})

test('deleting a topic ends its waiting fetches and deletes its groups @long', async (t) => {
  const { cluster, ref, groups, startFetch, waiting, shard } = await groupScene(t)
  const next = startFetch()
  await waiting(1)
  const deleting = cluster.services(1).directory.delete('orders', undefined)
  await cluster.refused(next, 'topic-deleted', { withinMs: 1_000 })
  await cluster.finish(deleting)
  assert.deepEqual(shard().machine.groups(), [])
  assert.equal(await cluster.finish(groups().find({ ...ref, topic: await cluster.topic() })), undefined)
})

test('the status and the metrics report the lag and its age @long', async (t) => {
  const { cluster, produce, fetch, settle, describe, coordinator } = await groupScene(t)
  await produce('abc')
  await settle(all(await fetch({ limit: 1 }), 'done'))
  await cluster.pass(2_000)
  const status = await describe()
  assert.deepEqual([status.lag, Math.floor(status.lagMs / 1_000), status.coordinator], [2, 2, coordinator()])
  const metrics = createMetrics({ withProcess: false })
  let coordinators = cluster.services(coordinator()).coordinators.all()
  describeGroupMetrics(metrics, () => coordinators)
  await cluster.finish(metrics.render())
  const text = await cluster.finish(metrics.render())
  assert.match(text, /^synod_group_lag_records{topic="orders",group="mailer"} 2$/m)
  assert.match(text, /^synod_group_lag_seconds{topic="orders",group="mailer"} 2\b/m)
  assert.match(text, /^synod_group_attempts_total{topic="orders",group="mailer",outcome="done"} 1$/m)
  coordinators = []
  assert.doesNotMatch(await metrics.render(), /mailer/)
})

test('a scrape leaves out an age that cannot be read, or not in time @long', async (t) => {
  const { cluster, produce, describe, coordinator } = await groupScene(t)
  await produce('abc')
  const coordinators = cluster.services(coordinator()).coordinators.all()
  const read = t.mock.method(coordinators[0]!.leadership.host.log, 'appendedAtMs', (): Promise<number> =>
    Promise.reject(new SynodError('no-leader', 'There is none.')),
  )
  await describe()
  const metrics = createMetrics({ withProcess: false })
  describeGroupMetrics(metrics, () => coordinators)
  const failed = await cluster.finish(metrics.render())
  read.mock.mockImplementation(() => new Promise<number>(() => {}))
  for (const text of [failed, await cluster.finish(metrics.render())]) {
    assert.match(text, /^synod_group_lag_records{.*} 3$/m)
    assert.doesNotMatch(text, /^synod_group_lag_seconds/m)
  }
})

test('a dead letter stays parked until its copy is stored, and a successor does not store it twice @long', async (t) => {
  const scene = await groupScene(t, { group: { maxAttempts: 1, deadLetterTopic: 'dead' } })
  const { cluster, gateway, shard } = scene
  await scene.produce('a')
  await scene.settle(all(await scene.fetch(), 'failed', { reason: 'No such user.' }))
  const first = cluster.broker(scene.coordinator())
  await cluster.until(() => assert.match(first.warnings.join(), /dead-letter topic/))
  const append = first.services.log.append.bind(first.services.log)
  first.services.log.append = (request) => append(request).then(() => new Promise(() => {}))
  const dead = await cluster.topic('dead')
  assert.deepEqual(await cluster.finish(cluster.read(gateway, dead, { waitMs: 10_000 })), ['a'])
  assert.equal((await scene.describe()).parked, 1)
  await cluster.kill(first.id)
  await cluster.until(() => assert.equal(shard(gateway).machine.groups()[0]!.parked, 0))
  const { batches, highWatermark } = await cluster.finish(cluster.services(gateway).log.read(readAll(dead)))
  assert.equal(highWatermark, 1)
  assert.deepEqual(Object.fromEntries(batches[0]!.records[0]!.headers), {
    'synod-from': 'orders/mailer/0@0',
    'synod-attempts': '1',
    'synod-reason': 'No such user.',
  })
})

test('dead letters stay parked while their topic is compacted @long', async (t) => {
  const scene = await groupScene(t, { group: { maxAttempts: 1, deadLetterTopic: 'dead' } })
  const { cluster } = scene
  await cluster.topic('dead', { cleanup: 'compact' })
  await scene.produce('a')
  await scene.settle(all(await scene.fetch(), 'failed'))
  await cluster.until(() =>
    assert.match(cluster.broker(scene.coordinator()).warnings.join(), /dead-letter topic/),
  )
  const { parked, verdict } = await scene.describe()
  assert.equal(parked, 1)
  assert.match(verdict.message, /dead is compacted/)
})

test('dead-letter topics cannot form a cycle @long', async (t) => {
  const { cluster, ref, groups } = await groupScene(t)
  const retry = { topic: await cluster.topic('retries'), name: 'again' }
  const last = { topic: await cluster.topic('dead'), name: 'last' }
  const sendingTo = (deadLetterTopic: string | null) => ({ ...PLAIN_SPEC, config: { deadLetterTopic } })
  const alter = (group: typeof ref, to: string | null) =>
    groups().alter(group, { config: sendingTo(to).config }, undefined)
  await cluster.finish(alter(ref, 'retries'))
  await cluster.finish(groups().create(retry, sendingTo('dead')))
  await assert.rejects(cluster.finish(groups().create(last, sendingTo('orders'))), {
    code: 'invalid-config',
    message: /other groups lead the dead letters of 'orders' back to it/,
  })
  await cluster.refused(alter(retry, 'orders'), 'invalid-config')
  await cluster.finish(alter(ref, 'dead'))
  await cluster.finish(alter(retry, 'orders'))
})
