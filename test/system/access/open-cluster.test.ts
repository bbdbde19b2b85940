import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateKey } from '../../../src/services/access/keys.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { call } from '../api.ts'

test('a local cluster without keys', async (t) => {
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  const list = (headers: Record<string, string>) => call(url, '/v1/topics', { headers })

  await t.test('is open to its own machine, also through a local proxy with its own login', async () => {
    const local = [
      {},
      { 'x-forwarded-for': '127.0.0.1, ::1' },
      { forwarded: 'for="[::1]:4711";proto=https, for=127.0.0.1' },
      { authorization: 'Basic YTpi' },
    ]
    for (const headers of local) assert.equal((await list(headers)).status, 200, JSON.stringify(headers))
  })

  await t.test('rejects what a proxy or a tunnel relays for another machine', async () => {
    const relayed = [
      { 'x-forwarded-for': '203.0.113.7' },
      // A client can put any address in front of the one that the proxy appends.
      { 'x-forwarded-for': '127.0.0.1, 203.0.113.7' },
      { 'x-real-ip': '203.0.113.7' },
      { forwarded: 'proto=https;For="[2001:db8::1]:4711"' },
      { forwarded: 'for=unknown' },
    ]
    for (const headers of relayed) {
      const { body } = await list(headers)
      assert.equal(body['code'], 'unauthenticated', JSON.stringify(headers))
      assert.match(String(body['hint']), /a proxy forwarded this request.*synod api-key create/)
    }
  })

  await t.test('rejects a key that it does not know', async () => {
    assert.equal((await list({ authorization: `Bearer ${generateKey().text}` })).status, 401)
  })
})
