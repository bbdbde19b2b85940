import assert from 'node:assert/strict'

import type { Topic } from '../../../../src/base/topic.ts'
import { readAll } from '../../../support/cluster.ts'
import type { TestPorts } from '../support/test-ports.ts'
import { eventually } from '../../../support/eventually.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { openWithTopic, problem } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

interface Page {
  readonly records: { readonly offset: number; readonly text?: string }[]
  readonly nextOffset: number
  readonly highWatermark: number
  readonly logStart: number
  readonly upToDate: boolean
  readonly cursor: string
}

const RECORDS = '/v1/topics/t/partitions/0/records'

/** Stores ten records, each in a millisecond of its own, and returns their times. */
async function putTen(ports: TestPorts, topic: Topic): Promise<string[]> {
  const times: string[] = []
  for (let offset = 0; offset < 10; offset++) {
    await ports.log.put(topic, 0, [{ value: String(offset) }])
    const { appendedAtMs } = (await ports.log.read({ ...readAll(topic), fromOffset: offset })).batches[0]!
    times.push(new Date(appendedAtMs).toISOString())
    await eventually(() => assert.ok(Date.now() > appendedAtMs + 1))
  }
  return times
}

test('a page begins at the earliest record and says where the next one begins @long', async (t) => {
  const { api, ports, topic } = await openWithTopic(t)
  for (let batch = 0; batch < 5; batch++)
    await ports.log.put(topic, 0, [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  const offsets: number[] = []
  let next = 0
  for (let page = 0; page < 4; page++) {
    const response = (await api.get(`${RECORDS}?limit=4&from=${next}`)).body as Page
    offsets.push(...response.records.map(({ offset }) => offset))
    next = response.nextOffset
    assert.equal(response.upToDate, next === 15)
    assert.equal(response.highWatermark, 15)
  }
  assert.deepEqual(offsets, upTo(15))
})

test('a page may be empty, but an offset out of range is an error @long', async (t) => {
  const { api, ports, topic } = await openWithTopic(t)
  const { cursor, ...page } = (await api.get(RECORDS)).body as Page
  assert.ok(cursor.length > 0)
  assert.deepEqual(page, {
    records: [],
    nextOffset: 0,
    highWatermark: 0,
    logStart: 0,
    upToDate: true,
  })
  for (let index = 0; index < 5; index++) await ports.log.put(topic, 0, [{ value: 'x' }])
  await ports.log.trim(topic, 0, 3)
  await api.get(`${RECORDS}?from=6`).expect(problem('offset-out-of-range', { highWatermark: 5 }))
  await api.get(`${RECORDS}?from=2`).expect(problem('offset-trimmed', { logStart: 3 }))
  assert.equal((await api.get(RECORDS)).body.records[0]?.offset, 3)
})

test('the cursor of a page works with every read endpoint @long', async (t) => {
  const { api, call, url, ports, topic } = await openWithTopic(t)
  await ports.log.put(topic, 0, [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  const { cursor } = (await api.get(`${RECORDS}?limit=2`)).body as Page
  const rest = (await api.get(`${RECORDS}?from=cursor:${cursor}`)).body as Page
  assert.deepEqual(pluck(rest.records, 'offset'), [2])
  const lines = await (await fetch(`${url}/v1/topics/t/stream?until=latest&from=cursor:${cursor}`)).text()
  assert.equal((JSON.parse(lines.split('\n')[0]!) as { offset: number }).offset, 2)
  const offsets = await call('GET', `/v1/topics/t/partitions/0/offsets?at=cursor:${cursor}`)
  assert.equal((offsets.json() as { offset: number }).offset, 2)
})

test('a corrupt cursor, or one from a deleted topic, is rejected @long', async (t) => {
  const { api, refused, ports } = await openWithTopic(t)
  const { cursor } = (await api.get(RECORDS)).body as Page
  await api.get(`${RECORDS}?from=cursor:${cursor.slice(1)}`).expect(problem('invalid-cursor'))
  await api.delete('/v1/topics/t')
  await ports.topics.add('t')
  for (const path of [RECORDS, '/v1/topics/t/stream', '/v1/topics/t/partitions/0/offsets'])
    await refused(
      'topic-deleted',
      'GET',
      `${path}?${path.endsWith('offsets') ? 'at' : 'from'}=cursor:${cursor}`,
    )
})

test('until ends a page before its record, in every form @long', async (t) => {
  const { api, ports, topic } = await openWithTopic(t)
  const times = await putTen(ports, topic)
  const page = async (query: string) => (await api.get(`${RECORDS}?${query}`)).body as Page
  const next = async (query: string) => (await page(query)).nextOffset
  assert.equal(await next('from=2&until=5'), 5)
  assert.equal(await next(`until=${times[3]}`), 3)
  assert.equal(await next('from=3&until=latest'), 10)
  assert.equal(await next('until=-4'), 6)
  assert.equal(await next('from=7&until=3&wait=60s'), 7)
  const { cursor } = await page('limit=4')
  assert.equal(await next(`until=cursor:${cursor}`), 4)
  assert.equal((await page('from=2&until=latest')).upToDate, true)
  assert.equal((await page('from=2&until=5&limit=2')).upToDate, false)
  await api.get(`${RECORDS}?until=soon`).expect(problem('invalid-offset'))
})

test('a complete page between two offsets has an ETag and no live fields @long', async (t) => {
  const { call, ports, topic } = await openWithTopic(t)
  for (let index = 0; index < 10; index++) await ports.log.put(topic, 0, [{ value: String(index) }])
  const first = await call('GET', `${RECORDS}?from=2&until=5`)
  const etag = first.headers.get('etag') ?? ''
  assert.match(etag, /^"[^"]+"$/)
  assert.equal(first.headers.get('cache-control'), 'no-cache')
  assert.equal(first.headers.get('vary'), 'Origin')
  assert.deepEqual(Object.keys(first.json() as Page), ['records', 'nextOffset', 'upToDate', 'end', 'cursor'])
  await ports.log.put(topic, 0, [{ value: 'more' }])
  const again = await call('GET', `${RECORDS}?from=2&until=5`)
  assert.deepEqual(again.bytes, first.bytes)
  assert.equal(again.headers.get('etag'), etag)
  for (const tag of [etag, `W/${etag}`, `"x", ${etag}`, '*']) {
    const held = await call('GET', `${RECORDS}?from=2&until=5`, { headers: { 'If-None-Match': tag } })
    assert.deepEqual([held.status, held.text, held.headers.get('etag')], [304, '', etag])
  }
  assert.equal(
    (await call('GET', `${RECORDS}?from=2&until=6`, { headers: { 'If-None-Match': etag } })).status,
    200,
  )
})

test('a page that may still change is not kept by caches @long', async (t) => {
  const { call, ports, topic } = await openWithTopic(t)
  for (let index = 0; index < 10; index++) await ports.log.put(topic, 0, [{ value: String(index) }])
  for (const query of [
    'from=2',
    'from=2&limit=3',
    'from=2&until=11',
    'from=2&until=latest',
    'from=earliest&until=5',
    'from=5&until=5',
    'from=2&until=9&maxBytes=1',
  ]) {
    const response = await call('GET', `${RECORDS}?${query}`, { headers: { 'If-None-Match': '*' } })
    assert.equal(response.status, 200, query)
    assert.deepEqual(
      [response.headers.get('etag'), response.headers.get('cache-control')],
      [null, 'no-store'],
      query,
    )
    assert.ok('highWatermark' in (response.json() as Page), query)
  }
  const full = await call('GET', `${RECORDS}?from=2&until=11&limit=3`)
  assert.ok(full.headers.get('etag') !== null, 'A page that is full does not depend on what comes after it.')
})

test('maxBytes ends a page, but one record always fits', async (t) => {
  const { api, ports, topic } = await openWithTopic(t)
  await ports.log.put(
    topic,
    0,
    Array.from({ length: 10 }, () => ({ value: 'x'.repeat(100) })),
  )
  const count = async (bytes: number) => (await api.get(`${RECORDS}?maxBytes=${bytes}`)).body.records.length
  assert.equal(await count(1), 1)
  assert.ok((await count(700)) >= 2 && (await count(700)) < 5)
})

test('a long poll returns the first record, or an empty page on timeout @long', async (t) => {
  const { api, call, ports, topic } = await openWithTopic(t)
  assert.deepEqual((await api.get(`${RECORDS}?wait=20ms`)).body.records, [])
  const waiting = call('GET', `${RECORDS}?wait=1m`)
  await eventually(() => assert.equal(ports.log.waitingCount, 1))
  await ports.log.put(topic, 0, [{ value: 'news' }])
  assert.equal(((await waiting).json() as Page).records[0]?.text, 'news')
})

test('a closing gateway completes long polls @long', async (t) => {
  const { call, gateway, ports, logged } = await openWithTopic(t)
  const waiting = call('GET', `${RECORDS}?wait=60s`)
  await eventually(() => assert.equal(ports.log.waitingCount, 1))
  await gateway.close({ drainMs: 5_000 })
  assert.deepEqual(((await waiting).json() as Page).records, [])
  assert.deepEqual(logged, [])
})

test('invalid parameters are rejected @long', async (t) => {
  const { api } = await openWithTopic(t)
  for (const query of [
    'limit=0',
    'limit=1001',
    'limit=x',
    'maxBytes=4194305',
    'wait=61s',
    'wait=5',
    'wait=60001ms',
    'wait=-1',
    'wait=2m',
    'limit=1&limit=2',
  ])
    await api.get(`${RECORDS}?${query}`).expect(problem('invalid-parameter'))
  await api.get(`${RECORDS}?cursor=x`).expect(problem('unknown-parameter'))
  await api.get('/v1/topics/t/partitions/1/records').expect(problem('partition-not-found'))
  await api.get('/v1/topics/t/partitions/a/records').expect(problem('invalid-parameter'))
  await api.get('/v1/topics/u/partitions/0/records').expect(problem('topic-not-found'))
})
