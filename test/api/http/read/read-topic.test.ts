import assert from 'node:assert/strict'

import { eventually } from '../../../support/eventually.ts'
import { openGateway, openWithTopic, type OpenGateway } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

interface Page {
  readonly records: { readonly partition: number; readonly offset: number; readonly text?: string }[]
  readonly upToDate: boolean
  readonly cursor: string
}

const RECORDS = '/v1/topics/t/records'

async function pageOf({ call }: OpenGateway, query = ''): Promise<Page> {
  return (await call('GET', `${RECORDS}${query}`)).json() as Page
}

function places({ records }: Page): string[] {
  return records.map(({ partition, offset }) => `${partition}@${offset}`)
}

test('pages over all partitions show each record once, in order within its partition @long', async (t) => {
  const gateway = await openGateway(t)
  const topic = await gateway.ports.topics.add('t', 12)
  for (let partition = 0; partition < 12; partition++)
    for (let offset = 0; offset <= partition; offset++)
      await gateway.ports.log.put(topic, partition, [{ value: `${partition}` }])
  const seen: string[] = []
  let page = await pageOf(gateway, '?limit=7')
  for (; !page.upToDate; page = await pageOf(gateway, `?limit=7&from=cursor:${page.cursor}`)) {
    assert.ok(page.records.length > 0 && page.records.length <= 7)
    seen.push(...places(page))
  }
  seen.push(...places(page))
  assert.equal(new Set(seen).size, seen.length)
  assert.equal(seen.length, (12 * 13) / 2)
  for (let partition = 0; partition < 12; partition++) {
    const own = seen.filter((place) => place.startsWith(`${partition}@`))
    assert.deepEqual(
      own,
      Array.from({ length: partition + 1 }, (_, offset) => `${partition}@${offset}`),
    )
  }
})

test('a busy partition does not starve the others @long', async (t) => {
  const gateway = await openGateway(t)
  const topic = await gateway.ports.topics.add('t', 3)
  for (let index = 0; index < 50; index++) await gateway.ports.log.put(topic, 0, [{ value: 'x' }])
  await gateway.ports.log.put(topic, 2, [{ value: 'y' }])
  const first = await pageOf(gateway, '?limit=5')
  assert.deepEqual(new Set(first.records.map(({ partition }) => partition)), new Set([0]))
  const second = await pageOf(gateway, `?limit=5&from=cursor:${first.cursor}`)
  assert.equal(places(second)[0], '2@0')
  assert.equal(places(second)[1], '0@5')
})

test('a partition whose record does not fit goes first on the next page', async (t) => {
  const gateway = await openGateway(t)
  const topic = await gateway.ports.topics.add('t', 2)
  const value = 'x'.repeat(600)
  const grow = async () => await gateway.ports.log.put(topic, 0, [{ value }])
  await grow()
  await gateway.ports.log.put(topic, 1, [{ value }])
  const first = await pageOf(gateway, '?maxBytes=1000')
  assert.deepEqual(places(first), ['0@0'])
  await grow()
  assert.deepEqual(places(await pageOf(gateway, `?maxBytes=1000&from=cursor:${first.cursor}`)), ['1@0'])
})

test('a long poll returns the first record of any partition, or an empty page on timeout @long', async (t) => {
  const gateway = await openGateway(t)
  const topic = await gateway.ports.topics.add('t', 4)
  assert.deepEqual((await pageOf(gateway, '?wait=20ms')).records, [])
  const { cursor } = await pageOf(gateway, '?from=latest')
  const waiting = pageOf(gateway, `?wait=60s&from=cursor:${cursor}`)
  await eventually(() => assert.equal(gateway.ports.log.waitingCount, 4))
  await gateway.ports.log.put(topic, 3, [{ value: 'news' }])
  assert.deepEqual(places(await waiting), ['3@0'])
  await eventually(() => assert.equal(gateway.ports.log.waitingCount, 0))
})

test('no page from a partial copy is up to date, or names a high watermark', async (t) => {
  const { call, ports, topic } = await openWithTopic(t)
  await ports.log.put(topic, 0, [{ value: 'a' }])
  ports.log.afterRead = (result) => ({ ...result, isPartial: true })
  for (const path of [RECORDS, '/v1/topics/t/partitions/0/records']) {
    const page = (await call('GET', path)).json() as Page & { highWatermark?: number }
    assert.deepEqual([page.records.length, page.upToDate, page.highWatermark], [1, false, undefined])
  }
})

test('a shutdown or a disconnect ends a long poll @long', async (t) => {
  const { url, call, gateway, ports, logged } = await openWithTopic(t, { partitions: 2 })
  const gone = new AbortController()
  const left = fetch(`${url}${RECORDS}?wait=60s`, { signal: gone.signal })
  await eventually(() => assert.equal(ports.log.waitingCount, 2))
  gone.abort()
  await assert.rejects(left)
  await eventually(() => assert.equal(ports.log.waitingCount, 0))
  const waiting = call('GET', `${RECORDS}?wait=60s`)
  await eventually(() => assert.equal(ports.log.waitingCount, 2))
  await gateway.close({ drainMs: 5_000 })
  assert.deepEqual(((await waiting).json() as Page).records, [])
  assert.deepEqual(logged, [])
})

test('every form of from is resolved in each partition @long', async (t) => {
  const gateway = await openGateway(t)
  const topic = await gateway.ports.topics.add('t', 2)
  for (const partition of [0, 1])
    for (let index = 0; index < 3; index++) await gateway.ports.log.put(topic, partition, [{ value: 'x' }])
  assert.deepEqual(places(await pageOf(gateway, '?from=-1')), ['0@2', '1@2'])
  assert.deepEqual(places(await pageOf(gateway, '?from=1@2')), ['0@0', '0@1', '0@2', '1@2'])
  assert.deepEqual(places(await pageOf(gateway, '?from=latest')), [])
  await gateway.refused('invalid-offset', 'GET', `${RECORDS}?from=1`)
  await gateway.refused('invalid-cursor', 'GET', `${RECORDS}?from=cursor:abc`)
})
