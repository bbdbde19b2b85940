import assert from 'node:assert/strict'

import { brokerId } from '../../../../src/base/ids.ts'
import { hashPartition } from '../../../../src/services/log/port/partitioner.ts'
import { pluck } from '../../../support/lists.ts'
import { failWith } from '../support/test-ports.ts'
import { fields, openGateway, openWithTopic } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const RECORDS = '/v1/topics/t/records'
const FORM_TYPE = { 'Content-Type': 'application/x-www-form-urlencoded' }

test('the body is the value, and curl’s default content type counts as none @long', async (t) => {
  const { call, ports } = await openGateway(t)
  await ports.topics.add('greetings')
  const answer = await call('POST', '/v1/topics/greetings/records', { body: 'hello', headers: FORM_TYPE })
  assert.equal(answer.status, 201)
  assert.equal(answer.headers.get('synod-leader'), '1')
  const receipt = answer.json() as Record<string, unknown>
  assert.deepEqual(
    { ...receipt, timestamp: '' },
    { topic: 'greetings', partition: 0, offset: 0, timestamp: '', duplicate: false },
  )
  const draft = ports.log.appends[0]?.records[0]
  assert.equal(draft?.form, 'text')
  assert.equal(draft.contentType, undefined)
  assert.equal(Buffer.from(draft.value).toString(), 'hello')
})

test('a body with a JSON content type must be JSON of at most 32 levels @long', async (t) => {
  const { call, refused, ports } = await openWithTopic(t)
  const headers = { 'Content-Type': 'application/vnd.order+json; charset=utf-8' }
  const nested = (depth: number) => `${'['.repeat(depth)}${']'.repeat(depth)}`
  for (const body of ['{"a": 1e400}', nested(32)]) await call('POST', RECORDS, { body, headers })
  for (const body of ['{"a": ', new Uint8Array([0xff, 0x00, 0xfe]), '', nested(33)])
    await refused('malformed-json', 'POST', RECORDS, { body, headers })
  assert.deepEqual(
    ports.log.appends.map(({ records }) => records[0]?.form),
    ['json', 'json'],
  )
  assert.equal(ports.log.appends[0]?.records[0]?.contentType, 'application/vnd.order+json; charset=utf-8')
})

test('key, headers and time are kept, also beyond ASCII', async (t) => {
  const { call, refused, ports } = await openWithTopic(t)
  const headers = {
    'Record-Header-Trace': 'abc',
    'Record-Header-Name': Buffer.from('Żółć').toString('latin1'),
    'Record-Timestamp': '2026-01-31T12:00:00.5+01:00',
  }
  const answer = await call('POST', '/v1/topics/t/records?key=%E2%82%AC+1', { body: 'x', headers })
  assert.equal((answer.json() as { timestamp: string }).timestamp, '2026-01-31T11:00:00.500Z')
  const draft = ports.log.appends[0]?.records[0]
  assert.equal(draft?.key, '€ 1')
  assert.deepEqual(
    new Map(draft.headers),
    new Map([
      ['Name', 'Żółć'],
      ['Trace', 'abc'],
    ]),
  )
  for (const time of ['2026-02-30T00:00:00Z', '9999-12-31T23:59:59-01:00'])
    await refused('invalid-parameter', 'POST', RECORDS, { body: 'x', headers: { 'Record-Timestamp': time } })
  // What a record is read with: it would be lost in silence.
  const withKey = { body: 'x', headers: { 'Record-Key': 'ada' } }
  const problem = await refused('invalid-parameter', 'POST', RECORDS, withKey)
  assert.match(String(problem['hint']), /\?key=/)
})

test('a record without a key goes to the partition of its Idempotency-Key @long', async (t) => {
  const { api } = await openWithTopic(t, { partitions: 6 })
  await api
    .post(RECORDS)
    .set('Idempotency-Key', 'order-17')
    .send('x')
    .expect(fields({ partition: hashPartition('murmur2', 'order-17', 6) }))
})

test('concurrent requests auto-create a topic once @long', async (t) => {
  const { call, refused, ports } = await openGateway(t, { autoCreateTopics: true })
  const answers = await Promise.all(
    [1, 2, 3, 4].map(() => call('POST', '/v1/topics/fresh/records', { body: 'x' })),
  )
  assert.deepEqual(pluck(answers, 'status'), [201, 201, 201, 201])
  assert.equal(ports.topics.list({ prefix: '', after: '', limit: 10 }).length, 1)
  await refused('invalid-parameter', 'POST', '/v1/topics/-bad/records', { body: 'x' })
})

test('a retry is recognized if a proxy has reordered its headers @long', async (t) => {
  const { api } = await openWithTopic(t)
  const headers = Object.entries({
    'Record-Header-B': '2',
    'Content-Type': 'text/plain',
    'Record-Header-A': '1',
  })
  const produce = (pairs: typeof headers) =>
    api.post(RECORDS).set('Idempotency-Key', 'k').set(Object.fromEntries(pairs)).send('x')
  await produce(headers).expect(201)
  await produce(headers.toReversed()).expect(200)
})

test('an idempotency key replays the first receipt and rejects another request @long', async (t) => {
  const { call, refused } = await openWithTopic(t, { partitions: 3 })
  const headers = { 'Idempotency-Key': 'k-1' }
  const first = await call('POST', RECORDS, { body: 'x', headers })
  const again = await call('POST', RECORDS, { body: 'x', headers })
  assert.equal(first.status, 201)
  assert.equal(first.headers.get('idempotency-replayed'), null)
  assert.equal(again.status, 200)
  assert.equal(again.headers.get('idempotency-replayed'), 'true')
  assert.deepEqual(again.json(), { ...(first.json() as object), duplicate: true })
  await refused('idempotency-key-reused', 'POST', RECORDS, { body: 'y', headers })
  await refused('idempotency-key-reused', 'POST', RECORDS, {
    body: 'x',
    headers: { ...headers, 'Record-Header-A': 'b' },
  })
})

test('reports a producer’s duplicates, sequence gaps and old epochs @long', async (t) => {
  const { call, refused } = await openWithTopic(t)
  const send = (epoch: number, seq: number) => ({
    body: 'x',
    headers: { 'Producer-Id': 'p', 'Producer-Epoch': String(epoch), 'Producer-Seq': String(seq) },
  })
  await call('POST', RECORDS, send(5, 0))
  const duplicate = await call('POST', RECORDS, send(5, 0))
  assert.equal(duplicate.status, 200)
  assert.equal(duplicate.headers.get('idempotency-replayed'), null)
  const gap = await call('POST', RECORDS, send(5, 3))
  assert.equal(gap.status, 409)
  assert.equal(gap.headers.get('producer-expected-seq'), '1')
  await refused('producer-fenced', 'POST', RECORDS, send(4, 0))
})

test('a duplicate whose position is forgotten has no offset in its receipt', async (t) => {
  const { call, ports } = await openWithTopic(t)
  ports.log.append = () =>
    Promise.resolve({
      baseOffset: undefined,
      recordCount: 1,
      appendedAtMs: 0,
      duplicate: true,
      leader: brokerId(2),
    })
  const headers = { 'Producer-Id': 'p', 'Producer-Epoch': '0', 'Producer-Seq': '0' }
  const answer = await call('POST', RECORDS, { body: 'x', headers })
  assert.equal(answer.status, 200)
  assert.ok(!('offset' in (answer.json() as object)))
})

test('inconsistent idempotency fields are rejected before anything is stored @long', async (t) => {
  const { refused, ports } = await openWithTopic(t)
  const all = { 'Producer-Id': 'p', 'Producer-Epoch': '0', 'Producer-Seq': '0' }
  const sets: Record<string, string>[] = [
    { 'Producer-Id': 'p' },
    { 'Producer-Id': 'p', 'Producer-Seq': '0' },
    { ...all, 'Idempotency-Key': 'k' },
    { ...all, 'Producer-Seq': '-1' },
    { ...all, 'Producer-Seq': '9007199254740993' },
    { ...all, 'Producer-Id': 'x'.repeat(65) },
    { 'Idempotency-Key': 'two words' },
    { 'Idempotency-Key': 'k'.repeat(256) },
    { 'Expected-Offset': 'x' },
  ]
  for (const headers of sets) await refused('invalid-parameter', 'POST', RECORDS, { body: 'x', headers })
  assert.equal(ports.log.appends.length, 0)
})

test('Expected-Offset appends at that position only, and needs one partition @long', async (t) => {
  const { call, refused, ports } = await openGateway(t)
  await ports.topics.add('one')
  await ports.topics.add('many', 4)
  const headers = { 'Expected-Offset': '0' }
  assert.equal((await call('POST', '/v1/topics/one/records', { body: 'x', headers })).status, 201)
  const late = await refused('offset-mismatch', 'POST', '/v1/topics/one/records', { body: 'x', headers })
  assert.equal(late['highWatermark'], 1)
  await refused('invalid-parameter', 'POST', '/v1/topics/many/records', { body: 'x', headers })
  assert.equal(
    (await call('POST', '/v1/topics/many/records?partition=2', { body: 'x', headers })).status,
    201,
  )
})

test('invalid parameters are rejected @long', async (t) => {
  const { refused } = await openWithTopic(t)
  await refused('invalid-parameter', 'POST', '/v1/topics/t/records?acks=0', { body: 'x' })
  const typo = await refused('unknown-parameter', 'POST', '/v1/topics/t/records?ack=all', { body: 'x' })
  assert.ok(typo.hint.includes('acks'))
  await refused('invalid-parameter', 'POST', '/v1/topics/t/records?partition=-1', { body: 'x' })
})

test('the broker’s limit on records applies to the body', async (t) => {
  const { call, refused } = await openWithTopic(t, { maxRecordBytes: 2_000 })
  assert.equal((await call('POST', RECORDS, { body: 'x'.repeat(2_000) })).status, 201)
  await refused('record-too-large', 'POST', RECORDS, { body: 'x'.repeat(2_001) })
})

test('errors of the log are passed on, with their retry delay @long', async (t) => {
  const { call, refused, ports } = await openWithTopic(t)
  ports.log.beforeAppend = failWith('no-leader', 'Partition 0 has no leader.', { retryAfterMs: 1_500 })
  const answer = await call('POST', RECORDS, { body: 'x' })
  assert.equal(answer.headers.get('retry-after'), '2')
  ports.log.beforeAppend = failWith('outcome-unknown', 'Partition 0 did not answer.')
  const unknown = await refused('outcome-unknown', 'POST', RECORDS, { body: 'x' })
  assert.deepEqual([unknown.retryable, unknown.sideEffects], [false, 'possible'])
  const safe = await refused('outcome-unknown', 'POST', RECORDS, {
    body: 'x',
    headers: { 'Idempotency-Key': 'k' },
  })
  assert.equal(safe.retryable, true)
})
