import assert from 'node:assert/strict'

import { contextOf } from '../../../../src/api/http/records/inherited-headers.ts'
import { openWithTopic, type OpenGateway } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const TOPIC = '/v1/topics/t'
const trace = (span: number) => `00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b${span}-01`
const EVENT = { 'ce-specversion': '1.0', 'ce-id': '7', 'ce-source': '/shop', 'ce-subject': 'a%20b' }
const CONTEXT = { traceparent: trace(1), tracestate: 'a=1,b@c=x y', ...EVENT }

/** A method, a path and a body, for each way to store one record. */
const WAYS = {
  record: ['POST', `${TOPIC}/records`, 'hello'],
  batch: ['POST', `${TOPIC}/batches`, '{"records":[{"text":"hello"}]}'],
  transaction: ['POST', '/v1/transactions', '{"records":[{"topic":"t","text":"hello"}]}'],
  put: ['PUT', `${TOPIC}/values/ada`, 'hello'],
  delete: ['DELETE', `${TOPIC}/values/ada`, ''],
  ingest: ['POST', `${TOPIC}/ingest`, '{"text":"hello"}\n'],
} as const

async function send({ call }: OpenGateway, way: keyof typeof WAYS, headers: Record<string, string>) {
  const [method, path, body] = WAYS[way]
  const answer = await call(method, path, { headers, body: Buffer.from(body) })
  assert.ok(answer.status < 300, answer.text)
  return answer.text
}

async function storedHeaders({ api }: OpenGateway): Promise<unknown[]> {
  const { body } = await api.get(`${TOPIC}/partitions/0/records`).expect(200)
  return body.records.map((record: { headers?: object }) => record.headers ?? {})
}

for (const way of Object.keys(WAYS) as (keyof typeof WAYS)[])
  test(`${way}: the record inherits the context, and a retry with another or none is a duplicate @long`, async (t) => {
    const opened = await openWithTopic(t)
    await opened.ports.topics.change('t', { keyIndex: true })
    const key = { 'Idempotency-Key': 'k' }
    await send(opened, way, { ...key, ...CONTEXT })
    const other = { traceparent: trace(2), 'ce-id': 'a longer one', 'ce-time': '2026-01-31T12:00:00Z' }
    assert.match(await send(opened, way, { ...key, ...other }), /"duplicate":true/)
    assert.match(await send(opened, way, key), /"duplicate":true/)
    assert.deepEqual(await storedHeaders(opened), [way === 'ingest' ? { traceparent: trace(1) } : CONTEXT])
  })

test('a producer’s retry is compared without inherited headers, but with the records’ own @long', async (t) => {
  const opened = await openWithTopic(t)
  const producer = { 'Producer-Id': 'p', 'Producer-Epoch': '0', 'Producer-Seq': '0' }
  const post = (id: string, context: object) =>
    opened.api
      .post(`${TOPIC}/batches`)
      .set({ ...producer, ...context })
      .send({
        records: [
          { key: 'k', text: 'a', contentType: 'text/csv', timestamp: '2026-01-31T12:00:00Z' },
          { text: 'b', headers: { TraceParent: trace(9) } },
          { headers: { 'CE-ID': id } },
        ],
      })
  await post('1', {}).expect(201)
  await post('1', CONTEXT).expect(200)
  await post('1', { traceparent: trace(2) }).expect(200)
  await post('2', CONTEXT).expect(/sequence-gap/)
})

test('a record’s own headers win, and its own trace gets no state of another', async (t) => {
  const opened = await openWithTopic(t)
  const records = [{ text: 'a', headers: { TraceParent: trace(9), 'ce-id': '8' } }]
  await opened.api.post(`${TOPIC}/batches`).set(CONTEXT).send({ records }).expect(201)
  assert.deepEqual(await storedHeaders(opened), [{ ...EVENT, TraceParent: trace(9), 'ce-id': '8' }])
})

test('a raw read returns the context under its standard names @long', async (t) => {
  const opened = await openWithTopic(t)
  await send(opened, 'record', { ...CONTEXT, 'CE-Type': 'paid', 'Record-Header-cellar': 'x' })
  const { headers } = await opened.call('GET', `${TOPIC}/partitions/0/records/0`)
  for (const [name, value] of Object.entries({ ...CONTEXT, 'ce-type': 'paid', 'record-header-cellar': 'x' }))
    assert.equal(headers.get(name), value)
  assert.equal(headers.get('record-header-traceparent'), null)
})

test('invalid trace headers are ignored', () => {
  const valid = trace(1)
  for (const traceparent of [
    '',
    valid.toUpperCase(),
    valid.slice(1),
    `${valid}-more`,
    `ff${valid.slice(2)}`,
    `01${valid.slice(2)}x`,
    `00-${'0'.repeat(32)}-00f067aa0ba902b7-01`,
    `${valid.slice(0, 36)}${'0'.repeat(16)}-01`,
  ])
    assert.equal(contextOf({ headers: { traceparent, tracestate: 'a=1' } }), undefined, traceparent)
  const tooMany = Array.from({ length: 33 }, (_, index) => `a${index}=1`).join()
  for (const tracestate of ['', 'a', 'A=1', 'a=1=2', 'a=1,b=', `a=${'x'.repeat(257)}`, tooMany])
    assert.deepEqual(contextOf({ headers: { traceparent: valid, tracestate } }), [['traceparent', valid]])
  assert.deepEqual(
    contextOf({ headers: { traceparent: `cc${valid.slice(2)}-more`, tracestate: 'a=1 ,, b=2' } }),
    [
      ['traceparent', valid],
      ['tracestate', 'a=1,b=2'],
    ],
  )
})

test('the first of repeated trace headers counts', () => {
  const headers = { traceparent: `${trace(1)}, ${trace(2)}`, tracestate: 'a=1,b=2, a=1,b=2' }
  assert.deepEqual(contextOf({ headers }), [
    ['traceparent', trace(1)],
    ['tracestate', 'a=1,b=2'],
  ])
})

test('inherited headers count towards the limits of a record @long', async (t) => {
  const { ports, refused } = await openWithTopic(t)
  const headers = { 'ce-id': 'x'.repeat(5_000), 'Record-Header-a': 'x'.repeat(5_000) }
  const { hint } = await refused('invalid-parameter', 'POST', `${TOPIC}/records`, { headers, body: 'a' })
  assert.match(hint, /8192 bytes.*ce-\*/)
  await ports.topics.change('t', { maxRecordBytes: 50 })
  await refused('record-too-large', 'POST', `${TOPIC}/records`, { headers: CONTEXT, body: 'a' })
})

test('the copies in a batch need room in the write queue @long', async (t) => {
  const { api, ports } = await openWithTopic(t, { storingBytesMax: 1_000_000 })
  const records = Array.from({ length: 1_000 }, () => ({ text: 'a' }))
  const post = () => api.post(`${TOPIC}/batches`).set('ce-id', 'x'.repeat(2_000)).send({ records })
  ports.log.beforeAppend = async () => {
    ports.log.beforeAppend = () => undefined
    await post().expect(503, /overloaded/)
  }
  await api.post(`${TOPIC}/records`).send('waits').expect(201)
  await post().expect(201)
})
