import assert from 'node:assert/strict'

import { openGateway, openWithTopic, problem } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

test('a value comes back as it was sent, with its type, key, time and headers', async (t) => {
  const { call } = await openWithTopic(t)
  const bytes = Buffer.from([0, 1, 2, 0xff, 0x0d, 0x0a])
  await call('POST', '/v1/topics/t/records?key=%C3%A9%20/', {
    body: bytes,
    headers: {
      'Content-Type': 'image/png',
      'Record-Header-Trace': 'abc',
      'Record-Timestamp': '2026-01-31T12:00:00Z',
    },
  })
  const answer = await call('GET', '/v1/topics/t/partitions/0/records/0')
  assert.deepEqual(answer.bytes, bytes)
  assert.equal(answer.headers.get('content-type'), 'image/png')
  assert.equal(decodeURIComponent(answer.headers.get('record-key') ?? ''), 'é /')
  assert.equal(answer.headers.get('record-timestamp'), '2026-01-31T12:00:00.000Z')
  assert.equal(answer.headers.get('record-header-trace'), 'abc')
  assert.deepEqual([answer.headers.get('record-offset'), answer.headers.get('record-partition')], ['0', '0'])
})

test('a timestamp is clamped to the year 9999 @long', async (t) => {
  const { api, ports } = await openGateway(t)
  await ports.log.put(await ports.topics.add('t'), 0, [{ value: 'x', timestampMs: Date.UTC(10_000, 0, 1) }])
  await api.get('/v1/topics/t/partitions/0/records/0').expect('Record-Timestamp', '9999-12-31T23:59:59.999Z')
})

test('an HTML value cannot run in the broker’s origin', async (t) => {
  const { api } = await openWithTopic(t)
  await api.post('/v1/topics/t/records').type('html').send('<script>alert(1)</script>')
  await api.get('/v1/topics/t/partitions/0/records/0').expect('Content-Security-Policy', /sandbox/)
})

test('the content type defaults by form, and a tombstone has no body @long', async (t) => {
  const { call, ports, topic } = await openWithTopic(t)
  await ports.log.put(topic, 0, [
    { value: '{}', form: 'json' },
    { value: 'x' },
    { value: new Uint8Array([255]), form: 'bytes' },
    { value: '', form: 'tombstone', key: 'k' },
  ])
  const types: (string | null)[] = []
  for (let offset = 0; offset < 3; offset++)
    types.push((await call('GET', `/v1/topics/t/partitions/0/records/${offset}`)).headers.get('content-type'))
  assert.deepEqual(types, ['application/json', 'text/plain; charset=utf-8', 'application/octet-stream'])
  const tombstone = await call('GET', '/v1/topics/t/partitions/0/records/3')
  assert.deepEqual([tombstone.status, tombstone.headers.get('record-key')], [204, 'k'])
})

test('a record that only the leader has yet is found', async (t) => {
  const { api, ports, topic } = await openWithTopic(t)
  const read = ports.log.read.bind(ports.log)
  ports.log.read = async (request) => {
    if (request.freshness?.consistency === 'linearizable') await ports.log.put(topic, 0, [{ value: 'new' }])
    return read(request)
  }
  await api.get('/v1/topics/t/partitions/0/records/0').expect(200, 'new')
})

test('HEAD returns only the headers @long', async (t) => {
  const { call, ports } = await openGateway(t)
  await ports.log.put(await ports.topics.add('t'), 0, [{ value: 'hello' }])
  const answer = await call('HEAD', '/v1/topics/t/partitions/0/records/0')
  assert.deepEqual([answer.status, answer.headers.get('content-length'), answer.text], [200, '5', ''])
})

test('a future, trimmed or malformed offset is rejected @long', async (t) => {
  const { api, refused, ports, topic } = await openWithTopic(t)
  await ports.log.put(topic, 0, [{ value: 'a' }])
  await ports.log.put(topic, 0, [{ value: 'b' }])
  await ports.log.trim(topic, 0, 1)
  const ahead = await refused('offset-out-of-range', 'GET', '/v1/topics/t/partitions/0/records/2')
  assert.equal(ahead['highWatermark'], 2)
  await api.get('/v1/topics/t/partitions/0/records/0').expect(problem('offset-trimmed', { logStart: 1 }))
  await api.get('/v1/topics/t/partitions/0/records/first').expect(problem('invalid-parameter'))
  await api.get('/v1/topics/t/partitions/0/records/99999999999999999').expect(problem('invalid-parameter'))
})

test('a value has an ETag and supports If-None-Match @long', async (t) => {
  const { call, ports, topic } = await openWithTopic(t)
  await ports.log.put(topic, 0, [{ value: 'a' }, { value: 'b' }])
  const first = await call('GET', '/v1/topics/t/partitions/0/records/0')
  const etag = first.headers.get('etag') ?? ''
  assert.equal(first.headers.get('cache-control'), 'no-cache')
  const headers = { 'If-None-Match': etag }
  const held = await call('GET', '/v1/topics/t/partitions/0/records/0', { headers })
  assert.deepEqual([held.status, held.text], [304, ''])
  assert.equal((await call('GET', '/v1/topics/t/partitions/0/records/1', { headers })).status, 200)
})
