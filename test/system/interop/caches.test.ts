import assert from 'node:assert/strict'
import { describe, test } from 'node:test'

import { useBroker } from './broker.ts'

describe('caches and proxies', () => {
  const { open, send } = useBroker()
  const policyOf = async (path: string, method = 'GET') => {
    const { response } = await open(method, path)
    response.destroy()
    return response.headers['cache-control']
  }

  test('live responses may not be stored, and streams may not be compressed either', async () => {
    assert.equal(await policyOf('live/records', 'POST'), 'no-store')
    for (const path of [
      '/readyz',
      '/metrics',
      '/v1/brokers',
      '/openapi.json',
      'live',
      'live/records',
      'live/partitions/0/offsets',
    ])
      assert.equal(await policyOf(path), 'no-store', path)
    for (const path of ['live/stream', 'live/events'])
      assert.equal(await policyOf(path), 'no-store, no-transform')
    assert.equal(await policyOf('live/ingest', 'POST'), 'no-store, no-transform')
  })

  test('only a URL that names the id of the topic is immutable', async () => {
    for (const value of ['a', 'b']) await send('POST', 'fixed/records', value)
    const records = 'fixed/partitions/0/records'
    const cursor = String((await send('GET', `${records}?limit=1`)).json['cursor'])
    assert.equal(await policyOf(`${records}/0`), 'no-cache')
    assert.equal(await policyOf(`${records}?from=1&until=2`), 'no-cache')
    assert.equal(await policyOf(`${records}?from=cursor:${cursor}&until=2`), 'max-age=3600, immutable')
  })

  test('no ETag outlives its topic', async () => {
    await send('POST', 'again/records', 'old')
    const value = 'again/partitions/0/records/0'
    const held = { 'If-None-Match': (await send('GET', value)).response.headers.etag! }
    const seen = { 'If-Match': (await send('GET', 'again')).response.headers.etag! }
    assert.equal((await send('GET', value, undefined, held)).status, 304)
    assert.equal((await send('DELETE', 'again', undefined, seen)).status, 204)
    await send('POST', 'again/records', 'new')
    assert.equal((await send('GET', value, undefined, held)).text, 'new')
    assert.equal((await send('DELETE', 'again', undefined, seen)).status, 412)
  })

  test('cache busters and tracking parameters are ignored, but typos are not', async () => {
    const key = { 'Idempotency-Key': 'once' }
    assert.equal((await send('POST', 'bust/records?_=1', 'a', key)).status, 201)
    assert.equal((await send('POST', 'bust/records?_=2', 'a', key)).status, 200)
    for (const path of ['bust/records?t=1', 'bust?_=1', '/readyz?nocache', '/docs?utm_source=chat'])
      assert.equal((await send('GET', path)).status, 200, path)
    assert.equal((await send('GET', 'bust/records?form=earliest')).json['code'], 'unknown-parameter')
  })
})
