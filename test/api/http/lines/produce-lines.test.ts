import assert from 'node:assert/strict'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'

import { SynodError, type ErrorCode } from '../../../../src/base/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { openWithTopic, rawConnection, type OpenGateway } from '../support/open-gateway.ts'

const LINES = '/v1/topics/t/lines'
const GZIP = { 'Content-Encoding': 'gzip' }
const TRACE = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01'

interface ReadRecord {
  readonly key?: string
  readonly value?: unknown
  readonly text?: string
  readonly base64?: string
  readonly headers?: Record<string, string>
}

/** A Buffer, so that `fetch` adds no content type. */
const sent = (body: string | Buffer, headers: Record<string, string> = {}) => ({
  body: Buffer.from(body),
  headers,
})
const typed = (type: string, body: string | Buffer) => sent(body, { 'Content-Type': type })
const numbered = (count: number) =>
  Array.from({ length: count }, (_, n) => `{"host":"h${n % 7}","n":${n}}`).join('\n')
const contentOf = ({ value, text, base64 }: ReadRecord) => text ?? base64 ?? { value }

async function recordsOf({ api }: OpenGateway, partition = 0): Promise<ReadRecord[]> {
  const records: ReadRecord[] = []
  for (;;) {
    const path = `/v1/topics/t/partitions/${partition}/records?from=${records.length}&limit=1000`
    const page: ReadRecord[] = (await api.get(path).expect(200)).body.records
    if (page.length === 0) return records
    records.push(...page)
  }
}

test('the content type decides which lines are JSON, and no line is rejected', async (t) => {
  const opened = await openWithTopic(t)
  const body = Buffer.concat([Buffer.from('{"a":1}\n12\n{"a":\n'), Buffer.of(0xff)])
  for (const request of [typed('application/x-ndjson', body), sent(body), typed('text/plain', body)]) {
    const answer = await opened.call('POST', LINES, request)
    assert.deepEqual([answer.status, answer.json()], [201, { accepted: 4, splitLines: 0, duplicate: false }])
  }
  assert.deepEqual((await recordsOf(opened)).map(contentOf), [
    ...[{ value: { a: 1 } }, { value: 12 }, '{"a":', '/w=='],
    ...[{ value: { a: 1 } }, '12', '{"a":', '/w=='],
    ...['{"a":1}', '12', '{"a":', '/w=='],
  ])
})

test('the elements of a compressed array are kept byte for byte, with the request’s trace', async (t) => {
  const { call } = await openWithTopic(t)
  const value = '{ "big": 12345678901234567890,\n "b":1.10 }'
  const headers = { ...GZIP, 'Content-Type': 'application/json', traceparent: TRACE }
  await call('POST', LINES, sent(gzipSync(`[1, ${value}]`), headers))
  const read = await call('GET', '/v1/topics/t/partitions/0/records/1')
  assert.deepEqual([read.text, read.headers.get('traceparent')], [value, TRACE])
})

test('lines keep their order per key, and those without a key stay together', async (t) => {
  const opened = await openWithTopic(t, { partitions: 3 })
  const body = numbered(3_500).replaceAll('"host":"h0",', '')
  await opened.call('POST', `${LINES}?key=/host`, sent(body))
  const seen = new Map<string | undefined, { partition: number; n: number }>()
  let count = 0
  for (const partition of [0, 1, 2])
    for (const { key, value } of await recordsOf(opened, partition)) {
      const { host, n } = value as { host?: string; n: number }
      assert.equal(key, host)
      assert.deepEqual(seen.get(key) ?? { partition, n: n - 7 }, { partition, n: n - 7 })
      seen.set(key, { partition, n })
      count++
    }
  assert.equal(count, 3_500)
  opened.ports.log.appends.length = 0
  await opened.call('POST', `${LINES}?key=/host&partition=2`, sent(body))
  assert.deepEqual(new Set(opened.ports.log.appends.map(({ partition }) => partition)), new Set([2]))
})

test('a line that is too long is stored in pieces, which join to the line', async (t) => {
  const opened = await openWithTopic(t)
  await opened.ports.topics.change('t', { maxRecordBytes: 1_000 })
  const long = `{"host":"h0","message":"${'é€'.repeat(500)}"}`
  const request = sent(`${numbered(999)}\n${long}\nlast`, { traceparent: TRACE })
  assert.deepEqual((await opened.call('POST', `${LINES}?key=/host`, request)).json(), {
    accepted: 1_003,
    splitLines: 1,
    duplicate: false,
  })
  const pieces = (await recordsOf(opened)).slice(999, -1)
  assert.deepEqual(
    pieces.map(({ key, headers }) => `${key} ${headers?.['synod-piece']}`),
    ['h0 1/3', 'h0 2/3', 'h0 3/3'],
  )
  assert.equal(pieces.map(({ text }) => text).join(''), long)
  assert.deepEqual(
    opened.ports.log.appends.map(({ records }) => records.length),
    [999, 4],
  )
})

test('the pieces of a line do not repeat a key that would fill most of each', async (t) => {
  const opened = await openWithTopic(t)
  await opened.ports.topics.change('t', { maxRecordBytes: 1_000 })
  const long = JSON.stringify({ host: 'h'.repeat(700), message: 'm'.repeat(2_000) })
  await opened.call('POST', `${LINES}?key=/host`, sent(long, {}))
  assert.deepEqual(
    (await recordsOf(opened)).map(({ key }) => key),
    [undefined, undefined, undefined],
  )
})

test('a retry with the Idempotency-Key stores only what is missing, whatever its compression and trace', async (t) => {
  const opened = await openWithTopic(t, { partitions: 3 })
  const { call, refused, ports } = opened
  const [path, body, key] = [`${LINES}?key=/host`, `${numbered(2_500)}\nplain`, { 'Idempotency-Key': 'k' }]
  ports.log.beforeAppend = () => {
    if (ports.log.appends.length === 5) throw new SynodError('no-leader', 'An election is running.')
  }
  const problem = await refused('no-leader', 'POST', path, sent(body, key))
  assert.ok(problem.retryable && problem.sideEffects === 'possible' && Number(problem['accepted']) > 1_000)
  assert.equal(
    (await call('POST', path, sent(gzipSync(body), { ...key, ...GZIP, traceparent: TRACE }))).status,
    201,
  )
  const replay = await call('POST', path, sent(body, key))
  assert.deepEqual([replay.status, replay.headers.get('idempotency-replayed')], [200, 'true'])
  assert.match((await call('POST', path, sent(gzipSync(body), key))).text, /"duplicate":true/)
  await refused('idempotency-key-reused', 'POST', path, sent(`${body}!`, key))
  const stored = await Promise.all([0, 1, 2].map((partition) => recordsOf(opened, partition)))
  assert.equal(stored.flat().length, 2_501)
})

test('every error that may pass is a 503, and says whether lines were stored', async (t) => {
  const { refused, ports } = await openWithTopic(t)
  for (const code of ['topic-full', 'disk-full', 'outcome-unknown', 'no-quorum'] satisfies ErrorCode[]) {
    ports.log.appends.length = 0
    ports.log.beforeAppend = () => {
      if (ports.log.appends.length === 2) throw new SynodError(code, 'It failed.')
    }
    const { status, accepted, retryable, sideEffects } = await refused(
      code,
      'POST',
      LINES,
      sent(numbered(2_500)),
    )
    assert.deepEqual([status, accepted, retryable, sideEffects], [503, 1_000, false, 'possible'])
    assert.equal(ports.log.appends.length, 2)
  }
  await ports.topics.change('t', { closed: true })
  const { status, accepted, sideEffects, retryAfterMs } = await refused(
    'topic-closed',
    'POST',
    LINES,
    sent('a'),
  )
  assert.deepEqual([status, accepted, sideEffects, retryAfterMs], [503, 0, 'none', 1_000])
})

test('a request that is rejected for its own fault stores nothing', async (t) => {
  const { refused, call, ports } = await openWithTopic(t)
  await refused('batch-too-large', 'POST', LINES, sent('a\n'.repeat(250_001)))
  await refused('batch-too-large', 'POST', LINES, sent('a\n'.repeat(3_000), { 'ce-id': 'x'.repeat(8_000) }))
  await refused('batch-too-large', 'POST', LINES, sent(Buffer.alloc(10 * 1024 * 1024 + 1)))
  await refused('batch-too-large', 'POST', LINES, sent(gzipSync(Buffer.alloc(11 * 1024 * 1024)), GZIP))
  await refused(
    'malformed-request',
    'POST',
    LINES,
    sent(Buffer.concat([gzipSync('a'), Buffer.of(0), gzipSync('b')])),
  )
  await refused('malformed-request', 'POST', LINES, sent(gzipSync(numbered(2_000)).subarray(0, -9), GZIP))
  await refused('unsupported-media-type', 'POST', LINES, sent('a', { 'Content-Encoding': 'zstd' }))
  await refused('unsupported-media-type', 'POST', LINES, typed('application/x-protobuf', 'a'))
  await refused('invalid-parameter', 'POST', `${LINES}?key=host`, sent('a'))
  await refused('invalid-parameter', 'POST', LINES, sent('a', { 'Producer-Id': 'p' }))
  await refused('partition-not-found', 'POST', `${LINES}?partition=1`, sent('a'))
  await refused('topic-not-found', 'POST', '/v1/topics/none/lines', sent('a'))
  await ports.topics.add('table', 1, { cleanup: 'compact', maxRecordBytes: 1_000 })
  const toTable = (code: string, last: string) =>
    refused(code, 'POST', '/v1/topics/table/lines?key=/host', sent(`${numbered(1_500)}\n${last}`))
  assert.equal((await toTable('key-required', 'plain'))['line'], 1_501)
  assert.equal((await toTable('record-too-large', `{"host":"a","b":"${'x'.repeat(1_000)}"}`))['line'], 1_501)
  const empty = await call('POST', LINES, sent('\n'))
  assert.deepEqual([empty.status, empty.json()], [200, { accepted: 0, splitLines: 0, duplicate: false }])
  assert.equal(ports.log.appends.length, 0)
})

test('the broker stops between two batches when the connection breaks', async (t) => {
  const { port, call, ports, gateway } = await openWithTopic(t)
  const { socket } = await rawConnection(t, port)
  ports.log.beforeAppend = async () => {
    ports.log.beforeAppend = () => undefined
    socket.resetAndDestroy()
    await call('GET', '/v1/topics/t')
  }
  const body = 'a\n'.repeat(100_000)
  socket.write(`POST ${LINES} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`)
  await eventually(() => assert.ok(ports.log.appends.length > 0 && gateway.service.pools.bodies.used === 0))
  assert.ok(ports.log.appends.length < 100)
})
