import assert from 'node:assert/strict'

import { SynodError } from '../../../../src/base/errors.ts'
import { openGateway, openWithTopic, type ProblemBody } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const JSON_TYPE = { 'Content-Type': 'application/json' }
const BATCHES = '/v1/topics/t/batches'
const asJson = (text: string, headers = {}) => ({ body: text, headers: { ...JSON_TYPE, ...headers } })
const body = (records: readonly object[]) => JSON.stringify({ records })

interface Result {
  readonly partition?: number
  readonly offset?: number
  readonly problem?: { readonly code: string }
}

test('receipts come in the order of the request, and each partition’s part is one append @long', async (t) => {
  const { call, ports } = await openWithTopic(t, { partitions: 3 })
  const records = [
    { partition: 2, text: 'a' },
    { partition: 0, text: 'b' },
    { partition: 2, text: 'c' },
  ]
  const answer = await call('POST', BATCHES, asJson(body(records)))
  assert.equal(answer.status, 201)
  const { results } = answer.json() as { results: Result[] }
  assert.deepEqual(
    results.map(({ partition, offset }) => [partition, offset]),
    [
      [2, 0],
      [0, 0],
      [2, 1],
    ],
  )
  assert.deepEqual(
    ports.log.appends.map(({ partition, records: drafts }) => [partition, drafts.length]),
    [
      [2, 2],
      [0, 1],
    ],
  )
})

test('a value read back as a page and alone has the bytes that were sent @long', async (t) => {
  const { call } = await openWithTopic(t)
  const value = '{ "big": 12345678901234567890, "b":1.10, "b":2 }'
  await call('POST', BATCHES, asJson(`{"records":[{"value":${value}}]}`))
  const alone = await call('GET', '/v1/topics/t/partitions/0/records/0')
  assert.equal(alone.text, value)
  assert.equal(alone.headers.get('content-type'), 'application/json')
  const page = await call('GET', '/v1/topics/t/partitions/0/records')
  assert.ok(page.text.includes(`"value":${value}`))
})

test('records without a key share a partition, and a keyed record among them is hashed @long', async (t) => {
  const { call, ports } = await openWithTopic(t, { partitions: 50 })
  await call('POST', BATCHES, asJson(body([{ text: 'a' }, { text: 'b' }, { text: 'c', key: 'x' }])))
  assert.equal(ports.log.appends[0]?.records.length, 2)
})

test('if some partitions fail, the response is partial-append with a receipt or a problem for each record', async (t) => {
  const { call, ports } = await openWithTopic(t, { partitions: 3 })
  ports.log.beforeAppend = ({ partition }) => {
    if (partition === 1) throw new SynodError('no-leader', 'Partition 1 has no leader.')
    if (partition === 2) throw new SynodError('topic-closed', 'Closed.')
  }
  const records = [
    { partition: 1, text: 'a' },
    { partition: 0, text: 'b' },
    { partition: 2, text: 'c' },
    { partition: 1 },
  ]
  const answer = await call('POST', BATCHES, asJson(body(records)))
  const problem = answer.json() as ProblemBody & { results: Result[] }
  assert.equal(answer.status, 503)
  assert.equal(problem.code, 'partial-append')
  assert.deepEqual([problem.sideEffects, problem.retryable], ['possible', false])
  assert.deepEqual(
    problem.results.map((result) => result.problem?.code ?? result.offset),
    ['no-leader', 0, 'topic-closed', 'no-leader'],
  )
  ports.log.beforeAppend = ({ partition }) => {
    if (partition === 1) throw new SynodError('outcome-unknown', 'Unknown.')
    if (partition === 2) throw new SynodError('no-leader', 'No leader.')
  }
  const graver = await call('POST', BATCHES, asJson(body(records), { 'Idempotency-Key': 'k' }))
  assert.equal(graver.status, 504)
  assert.equal((graver.json() as { retryable: boolean }).retryable, true)
})

test('if all partitions fail, the response is the most severe error', async (t) => {
  const { refused, ports } = await openWithTopic(t, { partitions: 2 })
  ports.log.beforeAppend = ({ partition }) => {
    throw new SynodError(partition === 0 ? 'topic-closed' : 'no-quorum', `Partition ${partition} fails.`)
  }
  const both = body([{ partition: 0 }, { partition: 1 }])
  const problem = await refused('no-quorum', 'POST', BATCHES, asJson(both))
  assert.equal((problem['results'] as Result[]).length, 2)
  assert.equal(problem.sideEffects, 'none')
  const alone = await refused('topic-closed', 'POST', BATCHES, asJson(body([{ partition: 0 }])))
  assert.equal(alone['results'], undefined)
})

test('a replayed batch is answered 200 with the first receipts @long', async (t) => {
  const { call, refused } = await openWithTopic(t, { partitions: 4 })
  const headers = { ...JSON_TYPE, 'Idempotency-Key': 'k' }
  const records = body([
    { partition: 0, text: 'a' },
    { partition: 1, text: 'b' },
  ])
  const first = await call('POST', BATCHES, { body: records, headers })
  const again = await call('POST', BATCHES, { body: records, headers })
  assert.deepEqual([first.status, again.status], [201, 200])
  assert.equal(again.headers.get('idempotency-replayed'), 'true')
  await refused('idempotency-key-reused', 'POST', BATCHES, {
    body: body([{ partition: 0, text: 'z' }]),
    headers,
  })
})

test('single-partition options are rejected for several partitions @long', async (t) => {
  const { refused, call, ports } = await openWithTopic(t, { partitions: 2 })
  const both = body([{ partition: 0 }, { partition: 1 }])
  const producer = { 'Producer-Id': 'p', 'Producer-Epoch': '0', 'Producer-Seq': '0' }
  await refused('invalid-parameter', 'POST', BATCHES, asJson(both, producer))
  await refused('invalid-parameter', 'POST', BATCHES, asJson(both, { 'Expected-Offset': '0' }))
  await refused('partition-not-found', 'POST', BATCHES, asJson(body([{ partition: 2 }])))
  assert.equal(ports.log.appends.length, 0)
  const one = await call('POST', BATCHES, asJson(body([{}, {}]), producer))
  assert.equal(one.status, 201)
})

test('the content type must be JSON, absent, or curl’s default @long', async (t) => {
  const { refused, call } = await openWithTopic(t)
  const records = body([{ text: 'a' }])
  await refused('unsupported-media-type', 'POST', BATCHES, {
    body: records,
    headers: { 'Content-Type': 'text/csv' },
  })
  const curl = { 'Content-Type': 'application/x-www-form-urlencoded' }
  assert.equal((await call('POST', BATCHES, { body: records, headers: curl })).status, 201)
  assert.equal((await call('POST', BATCHES, { body: Buffer.from(records) })).status, 201)
  await refused('malformed-json', 'POST', BATCHES, asJson('{'))
})

test('a record too large names its position, and a body too large is rejected whole', async (t) => {
  const { refused, ports } = await openGateway(t, { requestBytesMax: 10_000 })
  await ports.topics.add('t', 1, { maxRecordBytes: 10 })
  const large = await refused(
    'record-too-large',
    'POST',
    BATCHES,
    asJson(body([{ text: 'a' }, { text: 'x'.repeat(11) }])),
  )
  assert.ok(large.detail.includes('/records/1'))
  await refused('batch-too-large', 'POST', BATCHES, asJson('x'.repeat(10_001)))
})

test('a batch is deduplicated by sequence numbers, which count records, and supports acks=all @long', async (t) => {
  const { call, refused, ports } = await openWithTopic(t)
  const send = (seq: number, count: number) =>
    asJson(body(Array.from({ length: count }, () => ({ text: 'a' }))), {
      'Producer-Id': 'p',
      'Producer-Epoch': '0',
      'Producer-Seq': String(seq),
    })
  const path = '/v1/topics/t/batches?acks=all'
  const first = await call('POST', path, send(0, 3))
  const again = await call('POST', path, send(0, 3))
  assert.deepEqual([first.status, again.status], [201, 200])
  const offsets = (answer: typeof first) =>
    (answer.json() as { results: Result[] }).results.map(({ offset }) => offset)
  assert.deepEqual(offsets(again), offsets(first))
  assert.equal((await call('POST', path, send(3, 2))).status, 201)
  assert.equal((await refused('sequence-gap', 'POST', path, send(7, 1)))['expectedSeq'], 5)
  assert.ok(ports.log.appends.every(({ acks }) => acks === 'all'))
})

test('a batch that expects another offset is rejected with the actual one @long', async (t) => {
  const { call, refused, ports } = await openWithTopic(t)
  const send = asJson(body([{ text: 'a' }, {}]), { 'Expected-Offset': '0' })
  assert.equal((await call('POST', BATCHES, send)).status, 201)
  const late = await refused('offset-mismatch', 'POST', BATCHES, send)
  assert.equal(late['highWatermark'], 2)
  assert.deepEqual(
    ports.log.appends[0]?.records.map(({ form }) => form),
    ['text', 'tombstone'],
  )
})

test('if several partitions fail, the response reports the failure that may have stored records', async (t) => {
  const { call, ports } = await openWithTopic(t, { partitions: 3 })
  ports.log.beforeAppend = ({ partition }) => {
    if (partition === 0) throw new SynodError('internal', 'Something broke.')
    throw new SynodError('no-leader', 'No leader.')
  }
  const records = [
    { partition: 0, text: 'a' },
    { partition: 1, text: 'b' },
  ]
  const answer = await call('POST', BATCHES, asJson(body(records)))
  const problem = answer.json() as { readonly code: string; readonly sideEffects: string }
  assert.equal(problem.sideEffects, 'possible')
  assert.equal(problem.code, 'internal')
})
