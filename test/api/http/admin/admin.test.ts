import assert from 'node:assert/strict'
import { test } from 'node:test'

import { fields, openCluster, openGateway, openWithTopic, problem } from '../support/open-gateway.ts'
import type { ErrorCode } from '../../../../src/base/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { SUPPORTED_LEVELS } from '../../../../src/base/feature-level.ts'
import { VERSION } from '../../../../src/base/version.ts'

const { Request, Response } = globalThis

test('PUT creates a topic and is idempotent', async (t) => {
  const { api } = await openCluster(t)
  const spec = { partitions: 3, config: { closed: false, retentionMs: null } }
  const { body, headers } = await api.put('/v1/topics/orders').send(spec).expect(201)
  assert.match(body.id, /^[\da-f]{16}$/)
  assert.deepEqual([headers['etag'], body.terms], [`"${body.id}-1"`, [{ id: body.id, starts: [] }]])
  assert.equal(body.partitions.length, 3)
  for (const [index, { partition, replicas }] of body.partitions.entries())
    assert.deepEqual([partition, replicas.toSorted()], [index, ['1', '2', '3']])
  await api.put('/v1/topics/orders').send(spec).expect(200)
  await api.put('/v1/topics/orders').expect(200)
})

test('PUT accepts an empty body, and JSON with curl’s default content type', async (t) => {
  const { api } = await openGateway(t)
  await api.put('/v1/topics/a').expect(201)
  const { body } = await api.put('/v1/topics/b').type('form').send('{"partitions":2}')
  assert.equal(body.partitions.length, 2)
})

test('the Hono adapter keeps the global Request and Response, and accepts a non-canonical Host', async (t) => {
  const { api } = await openGateway(t)
  await api.get('/livez').set('Host', '[0:0:0:0:0:0:0:1]:80').expect(200)
  assert.ok(globalThis.Request === Request && globalThis.Response === Response)
})

test('PUT reports how an existing topic differs', async (t) => {
  const { api } = await openWithTopic(t, { partitions: 3 })
  const differences = [{ field: 'partitions', actual: 3, asked: 2 }]
  await api
    .put('/v1/topics/t')
    .send({ partitions: 2 })
    .expect(problem('topic-config-differs', { differences }))
})

test('invalid bodies are rejected with a pointer to each error', async (t) => {
  const { api, ports } = await openGateway(t)
  const put = (code: ErrorCode, body: string, more = {}) =>
    api.put('/v1/topics/x').type('json').send(body).expect(problem(code, more))
  await put('unknown-field', '{"partition":3}', { hint: /'partitions'/ })
  await put('unknown-field', '{"config":{"retentionms":3}}', { hint: /retentionMs/ })
  await put('unknown-field', '{"retentionMs":3}', { hint: 'Move the field to /config/retentionMs.' })
  await put('unknown-field', '{"config":{"compact":1}}', {
    errors: [
      { pointer: '/config/compact', code: 'unknown-field', detail: "There is no field 'compact' here." },
    ],
  })
  await put('invalid-config', '{"config":{"retentionMs":1e999}}')
  await put('unknown-field', '{"__proto__":{"partitions":7}}')
  await put('invalid-field', '{"partitions":"3"}')
  await put('invalid-field', '{"partitions":1.5}')
  await put('invalid-field', '[]')
  await put('invalid-config', '{"partitions":0}')
  await put('invalid-config', '{"partitions":1001}')
  await put('invalid-config', '{"config":{"maxRecordBytes":0}}')
  await put('invalid-field', '{"config":{"maxRecordBytes":"1"}}')
  await put('not-enough-brokers', '{"replicationFactor":5}')
  await put('malformed-json', '{')
  await put('batch-too-large', `{"partitions":1${' '.repeat(65_536)}}`)
  await put('unsupported-media-type', 'partitions: 3').type('application/yaml')
  for (const name of ['-x', '.x', 'x%2Fy', 'x'.repeat(250), '%C3%A9'])
    await api.put(`/v1/topics/${name}`).expect(problem('invalid-parameter'))
  assert.equal(ports.topics.list({ prefix: '', after: '', limit: 10 }).length, 0)
})

test('GET shows a topic, and suggests a similar name for a missing one', async (t) => {
  const { api, ports } = await openGateway(t)
  await ports.topics.add('orders', 2, { closed: true })
  assert.equal((await api.get('/v1/topics/orders')).body.config.closed, true)
  await api.get('/v1/topics/ordes').expect(problem('topic-not-found', { suggestion: 'orders' }))
})

test('PATCH changes the given fields and honours If-Match', async (t) => {
  const { api, ports } = await openGateway(t)
  const { id } = await ports.topics.add('t', 2, { minInSync: 1 })
  const patch = (change: object) =>
    api.patch('/v1/topics/t').type('application/merge-patch+json').send(change)
  const { body } = await patch({ partitions: 4, config: { minInSync: null, closed: true } })
    .set('If-Match', `"${id}-1"`)
    .expect('ETag', `"${id}-2"`)
  assert.deepEqual([body.partitions.length, body.config.minInSync, body.config.closed], [4, null, true])
  for (const etag of [`"${id}-1"`, `W/"${id}-2"`])
    await patch({}).set('If-Match', etag).expect(problem('etag-mismatch'))
  await patch({}).set('If-Match', '*').expect(200)
  await patch({ partitions: 3 }).expect(problem('invalid-config'))
  await patch({ replicationFactor: 2 }).expect(problem('unknown-field'))
  await patch({}).type('json').expect(200)
  await api.patch('/v1/topics/u').send({}).expect(problem('topic-not-found'))
})

test('DELETE removes a topic and honours If-Match', async (t) => {
  const { api } = await openWithTopic(t)
  const { id } = (await api.get('/v1/topics/t')).body
  await api.delete('/v1/topics/t').set('If-Match', `"${id}-9"`).expect(problem('etag-mismatch'))
  await api.delete('/v1/topics/t').set('If-Match', `"${id}-1"`).expect(204)
  await api.delete('/v1/topics/t').expect(problem('topic-not-found'))
})

test('topics are listed in pages, sorted by name', async (t) => {
  const { api, ports } = await openGateway(t)
  for (const name of ['b', 'a1', 'a3', 'a2', 'c']) await ports.topics.add(name)
  const names = (items: { name: string }[]) => items.map(({ name }) => name)
  const { body: first } = await api.get('/v1/topics?prefix=a&limit=2')
  assert.deepEqual(names(first.items), ['a1', 'a2'])
  const { body: second } = await api.get(`/v1/topics?prefix=a&limit=2&pageToken=${first.nextPageToken}`)
  assert.deepEqual([names(second.items), second.nextPageToken], [['a3'], undefined])
  assert.equal((await api.get('/v1/topics')).body.items.length, 5)
  await api.get('/v1/topics?pageToken=nonsense!').expect(problem('invalid-cursor'))
  await api.get('/v1/topics?limit=0').expect(problem('invalid-parameter'))
  await api.get('/v1/topics?perfix=a').expect(problem('unknown-parameter'))
})

test('the offsets endpoint returns both ends and resolves a position', async (t) => {
  const { api, ports, topic } = await openWithTopic(t)
  for (let index = 0; index < 5; index++) await ports.log.put(topic, 0, [{ value: 'x' }])
  await ports.log.trim(topic, 0, 2)
  const ends = { topic: 't', partition: 0, logStart: 2, highWatermark: 5 }
  await api.get('/v1/topics/t/partitions/0/offsets').expect(ends)
  await api.get('/v1/topics/t/partitions/0/offsets?at=-2').expect({ ...ends, offset: 3 })
  await api.get('/v1/topics/t/partitions/0/offsets?consistency=linearizable').expect(ends)
  await api.get('/v1/topics/t/partitions/0/offsets?consistency=perhaps').expect(problem('invalid-parameter'))
  await api.get('/v1/topics/t/partitions/0/offsets?at=2020-01-01T00:00:00Z').expect({ ...ends, offset: 2 })
  await api.get('/v1/topics/t/partitions/0/offsets?at=soon').expect(problem('invalid-offset'))
  await api.get('/v1/topics/t/partitions/5/offsets').expect(problem('partition-not-found'))
})

test('the Paxos state is shown with broker ids as strings', async (t) => {
  const { api, ports } = await openGateway(t)
  await ports.log.put(await ports.topics.add('t'), 0, [{ value: 'x' }])
  const state = { leader: '1', role: 'leader', chosen: 1, highWatermark: 1 }
  await api.get('/v1/topics/t/partitions/0/paxos').expect(fields(state))
})

test('a partition’s leader is moved to another replica', async (t) => {
  const { api, ports } = await openCluster(t)
  await ports.topics.add('orders', 3)
  const path = '/v1/topics/orders/partitions/1/leader'
  for (const broker of ['2', '3']) {
    await eventually(() => api.post(path).send({ broker }).expect(202, { broker }))
    await eventually(async () =>
      assert.equal((await api.get('/v1/topics/orders')).body.partitions[1].leader, broker),
    )
  }
  const refuse = (code: ErrorCode, body: string, at = path) =>
    api.post(at).type('json').send(body).expect(problem(code))
  await refuse('not-a-replica', '{"broker":"9"}')
  await refuse('invalid-field', '{"broker":2}')
  await refuse('invalid-field', '{}')
  await refuse('unknown-field', '{"broker":"2","force":true}')
  await refuse('partition-not-found', '{"broker":"2"}', '/v1/topics/orders/partitions/7/leader')
})

test('the cluster and its brokers are shown', async (t) => {
  const { api, ports } = await openCluster(t)
  const id = ports.cluster.clusterId
  await api.get('/v1/cluster').expect({
    id,
    name: `cluster-${id.slice(0, 4)}`,
    broker: '1',
    version: '0.0.0-test',
    brokerCount: 3,
    aliveCount: 3,
    featureLevel: SUPPORTED_LEVELS.max,
    fencedBrokers: [],
    controller: String(ports.cluster.controller()),
  })
  ports.cluster.controller = () => undefined
  await api
    .get('/v1/cluster')
    .expect(200)
    .expect(fields({ controller: undefined }))
  const { items } = (await api.get('/v1/brokers')).body
  assert.equal(items.map(({ id }: { id: string }) => id).join(), '1,2,3')
  await api.get('/v1/brokers/2').expect(fields({ id: '2', url: items[1].url, state: 'alive' }))
  await api.get('/v1/brokers/9').expect(problem('not-found'))
  await api.post('/v1/brokers/2/kill').expect(problem('not-found'))
  await ports.topics.add('t', 2)
  const safe = fields({ safe: true, partitions: { spare: 0, noSpare: 2, unknown: 0, stops: 0 } })
  await eventually(() => api.get('/v1/brokers/2/stop-check').expect(safe))
  await api.get('/v1/brokers/9/stop-check').expect(problem('not-found'))
})

test('probes and metrics respond', async (t) => {
  const { api, ports } = await openGateway(t)
  for (const path of ['/livez', '/readyz', '/writez', '/startupz'])
    await api.get(path).expect({ status: 'ok' })
  const { id } = (await api.get('/v1/cluster')).body as { id: string }
  await api.get('/readyz').expect('Synod-Cluster', id)
  ports.cluster.health = () => ({
    live: true,
    ready: false,
    started: false,
    reason: 'no controller was heard yet',
    writeBlocker: 'no majority is linked',
  })
  await api.get('/readyz').expect(503, { status: 'unavailable', reason: 'no controller was heard yet' })
  await api.get('/writez').expect(503, { status: 'unavailable', reason: 'no majority is linked' })
  await api.get('/livez').expect(200)
  await api.get('/metrics').expect('synod_up 1\n')
})

test('the API documents are served, with the broker’s version', async (t) => {
  const { api } = await openGateway(t)
  await api.get('/openapi.json').expect(fields({ openapi: '3.1.0' }))
  await api.get('/asyncapi.json').expect(fields({ asyncapi: '3.0.0' }))
  await api.get('/openapi.yaml').expect(/^openapi: 3.1.0\n/)
  await api.get('/docs/api').expect(new RegExp(`^# Synod API ${VERSION}\n`))
})

test('trimming a partition returns the new log start', async (t) => {
  const { api, ports } = await openGateway(t)
  const topic = await ports.topics.add('orders', 2)
  for (let count = 0; count < 9; count++) await ports.log.put(topic, 1, [{ value: 'x' }])
  const path = '/v1/topics/orders/partitions/1/trim'
  await api.post(path).send({ beforeOffset: 4 }).expect(200, { topic: 'orders', partition: 1, logStart: 4 })
  const refuse = (code: ErrorCode, body: string, at = path) =>
    api.post(at).type('json').send(body).expect(problem(code))
  assert.equal((await refuse('offset-out-of-range', '{"beforeOffset":10}')).body.highWatermark, 9)
  await refuse('invalid-field', '{"beforeOffset":-1}')
  await refuse('invalid-field', '{}')
  await refuse('unknown-field', '{"beforeOffset":4,"force":true}')
  await refuse('partition-not-found', '{"beforeOffset":4}', '/v1/topics/orders/partitions/7/trim')
  await api.get('/v1/topics/orders/partitions/1/offsets').expect(fields({ logStart: 4 }))
})
