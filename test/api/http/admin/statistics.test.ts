import assert from 'node:assert/strict'
import { test } from 'node:test'

import { startGroupBroker } from '../groups/group-broker.ts'
import { checkedApi, problem } from '../support/open-gateway.ts'

const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0)
const namesOf = (items: { name: string }[]) => items.map(({ name }) => name)

test('statistics over HTTP', async (t) => {
  const { api, scene, url } = await startGroupBroker(t)
  for (const counts of [[2, 3], [40], [0], [0]]) await scene(counts)
  const get = async (path: string) => (await api.get(path).expect(200)).body

  await t.test('the topic list has statistics and totals only on request', async () => {
    const { items, totals } = await get('/v1/topics?stats=true&limit=1')
    const { leaders, records, sizeBytes, recordsPerSecond } = items[0].stats
    assert.deepEqual([items.length, leaders, records], [1, ['1', '1'], 5])
    assert.ok(sizeBytes > 0 && recordsPerSecond > 0)
    assert.deepEqual([totals.topics, totals.partitions, totals.records], [4, 5, 45])
    const plain = await get('/v1/topics?sort=size')
    assert.deepEqual([plain.items[0].stats, plain.totals], [undefined, undefined])
  })

  await t.test('the topic list is searched, and paged in each order', async () => {
    for (const stats of [true, false])
      assert.deepEqual(namesOf((await get(`/v1/topics?search=T2&stats=${stats}`)).items), ['t2'])
    const orders = { name: 't1 t2 t3 t4', activity: 't2 t1 t3 t4', records: 't2 t1 t3 t4' }
    for (const [sort, expected] of Object.entries(orders)) {
      const path = `/v1/topics?stats=true&sort=${sort}&limit=3`
      const page = await get(path)
      const rest = await get(`${path}&pageToken=${page.nextPageToken}`)
      assert.equal(namesOf([...page.items, ...rest.items]).join(' '), expected)
      assert.equal(rest.nextPageToken, undefined)
    }
    const { nextPageToken } = await get('/v1/topics?limit=1')
    await api.get(`/v1/topics?sort=size&pageToken=${nextPageToken}`).expect(problem('invalid-cursor'))
  })

  await t.test('getRates gives series by broker and by topic', async () => {
    const rates = await get('/v1/rates')
    assert.deepEqual([namesOf(rates.series), rates.series[0].values.length], [['1'], 180])
    assert.equal(Date.parse(rates.to) - Date.parse(rates.from), 900_000)
    assert.equal(rates.completeFrom, rates.from)
    assert.ok(rates.series[0].current + sum(rates.series[0].values) > 0)
    assert.deepEqual(namesOf((await get('/v1/rates?by=topic')).series), ['t2', 't1', 't3', 't4'])
    const { series } = await get('/v1/rates?by=topic&topics=t3,t,t3&window=1m')
    assert.deepEqual(series, [{ name: 't3', current: 0, values: Array.from({ length: 12 }, () => 0) }])
    await api.get('/v1/rates?topics=a,,b').expect(problem('invalid-parameter'))
  })

  await t.test('getHistogram counts a topic, a partition and a range', async () => {
    const path = '/v1/topics/t1/histogram'
    assert.equal(sum((await get(path)).counts), 5)
    assert.equal(sum((await get(`${path}?partition=1`)).counts), 3)
    const range = await get(`${path}?from=1980-01-01T01:00:00+01:00&to=2380-01-01T00:00:00Z&buckets=2`)
    assert.deepEqual([range.from, range.counts], ['1980-01-01T00:00:00.000Z', [5, 0]])
    for (const empty of ['from=2380-01-01T00:00:00Z', 'to=1980-01-01T00:00:00Z'])
      assert.deepEqual((await get(`${path}?${empty}`)).counts, [])
    await api.get(`${path}?partition=2`).expect(problem('partition-not-found'))
    for (const wrong of ['from=yesterday', 'from=2030-01-01T00:00:00Z&to=2020-01-01T00:00:00Z'])
      await api.get(`${path}?${wrong}`).expect(problem('invalid-parameter'))
  })

  await t.test('a broker reports its disk, rate and latency', async () => {
    const { diskFreeBytes, diskSizeBytes, recordsPerSecond, latency } = await get('/v1/brokers/1')
    assert.ok(diskFreeBytes > 0 && diskSizeBytes >= diskFreeBytes && recordsPerSecond >= 0)
    for (const stage of ['journal', 'replication', 'append'])
      assert.ok(latency[stage].p50Ms > 0 && latency[stage].p99Ms >= latency[stage].p50Ms, stage)
  })

  await t.test('a caller learns nothing about topics that it may not see', async () => {
    const keyOf = async (agent: typeof api, name: string, grants: string[]) => {
      const { body } = await agent.post('/v1/api-keys').send({ name, grants }).expect(201)
      return checkedApi(url).auth(body.secret, { type: 'bearer' })
    }
    const reader = await keyOf(await keyOf(api, 'admin', ['admin']), 'reader', ['read:t3'])
    const seen = async (path: string) => (await reader.get(path).expect(200)).body
    const { totals } = await seen('/v1/topics?stats=true&sort=activity')
    assert.deepEqual([totals.topics, totals.records], [1, 0])
    for (const query of ['', '?topics=t2,t3']) {
      const [{ current, values }] = (await seen(`/v1/rates${query}`)).series
      assert.equal(current + sum(values), 0)
    }
    for (const query of ['', '&topics=t2,t3'])
      assert.deepEqual(namesOf((await seen(`/v1/rates?by=topic${query}`)).series), ['t3'])
    const { recordsPerSecond, latency } = await seen('/v1/brokers/1')
    assert.deepEqual([recordsPerSecond, latency], [undefined, undefined])
  })
})
