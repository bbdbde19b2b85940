import assert from 'node:assert/strict'
import { eventually } from '../../../support/eventually.ts'
import { openGateway, openWithTopic, rawConnection } from '../support/open-gateway.ts'
import { openSession, PLENTY } from '../ws/session-client.ts'
import { startSubscribeServer } from '../ws/subscribe-server.ts'
import { test } from '../../../support/runner/tiers.ts'

const RECORD = {
  keyBase64: '+/8=',
  headers: { __TypeId__: 'Order', n: '\0\n' },
  headersBase64: { Id: '/gA=' },
}
const fieldsOf = (record: unknown) =>
  Object.fromEntries(Object.entries(record as object).filter(([name]) => /^key|^headers/.test(name)))
const batchOf = (record: object) => ({
  body: JSON.stringify({ records: [record] }),
  headers: { 'Content-Type': 'application/json' },
})
const lineOf = (record: object) => ({
  body: JSON.stringify(record),
  headers: { 'Content-Type': 'application/x-ndjson' },
})

test('binary keys and headers survive every HTTP produce and read @long', async (t) => {
  const { call, ports, port } = await openGateway(t)
  await ports.topics.add('_t')
  await call('POST', '/v1/topics/_t/batches', batchOf(RECORD))
  await call('POST', '/v1/topics/_t/ingest', lineOf(RECORD))
  const headers = { 'Record-Header-__TypeId__': 'Order', 'Record-Headers-Base64': 'Id=/gA=' }
  await call('POST', '/v1/topics/_t/records?keyBase64=+/8=', { body: 'x', headers })
  const expected = [RECORD, RECORD, { ...RECORD, headers: { __TypeId__: 'Order' } }]
  for (const path of ['records', 'partitions/0/records']) {
    const page = (await call('GET', `/v1/topics/_t/${path}`)).json() as { records: unknown[] }
    assert.deepEqual(page.records.map(fieldsOf), expected)
  }
  for (const path of ['stream', 'events']) {
    const { socket, received } = await rawConnection(t, port)
    socket.write(`GET /v1/topics/_t/${path}?from=earliest HTTP/1.1\r\nHost: localhost\r\n\r\n`)
    await eventually(() =>
      assert.deepEqual(
        received()
          .match(/\{"topic".*/g)
          ?.map((line) => fieldsOf(JSON.parse(line))),
        expected,
      ),
    )
  }
  const single = (await call('GET', '/v1/topics/_t/partitions/0/records/0')).headers
  assert.equal(single.get('Record-Key-Base64'), '+/8=')
  assert.equal(single.get('Record-Header-__TypeId__'), 'Order')
  assert.equal(single.get('Record-Headers-Base64'), 'n=AAo=, Id=/gA=')
})

test('binary keys and headers survive text and binary sessions @long', async (t) => {
  const server = await startSubscribeServer(t)
  for (const topic of ['synod.v1.json', 'synod.v1.bin']) {
    await server.ports.topics.add(topic)
    const client = await openSession(t, server, [topic])
    client.send({ type: 'produce', id: 'p', topic, records: [RECORD] })
    client.send({ type: 'subscribe', id: 's', sid: 'a', topic, from: 'earliest', credit: PLENTY })
    assert.deepEqual((await client.next('records')).records.map(fieldsOf), [RECORD])
  }
})

test('ambiguous, malformed and oversized base64 fields are rejected @long', async (t) => {
  const { refused } = await openWithTopic(t)
  for (const record of [
    { key: 'a', keyBase64: 'YQ==' },
    { keyBase64: 'YQ' },
    { keyBase64: Buffer.alloc(4_097).toString('base64') },
    { headersBase64: { a: '?' } },
    { headers: { a: '' }, headersBase64: { a: '' } },
    { headers: { a: 'x'.repeat(8_190) }, headersBase64: { b: 'YQ==' } },
  ])
    await refused('invalid-field', 'POST', '/v1/topics/t/batches', batchOf(record))
  for (const list of ['a', 'a=?', '=YQ=='])
    await refused('invalid-parameter', 'POST', '/v1/topics/t/records', {
      body: 'x',
      headers: { 'Record-Headers-Base64': list },
    })
})
