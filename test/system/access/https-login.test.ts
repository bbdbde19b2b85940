import assert from 'node:assert/strict'
import { test } from 'node:test'
import { tempDir } from '../../support/temp-dir.ts'
import { tlsCall } from '../../support/tls/tls-call.ts'
import { launchTlsCluster, type TlsCluster } from '../../support/tls/tls-cluster.ts'
import { bearer } from './secured-cluster.ts'

test('over HTTPS, the cookie is bound to the host, and a plain HTTP page is not the broker’s own', async (t) => {
  const started: TlsCluster[] = []
  t.after(() => started[0]?.stop())
  started.push(await launchTlsCluster({ folder: tempDir(t), brokers: 1 }))
  const { url, certificates } = started[0]!.brokers[0]!
  const ask = (line: string, headers: Record<string, string>, body = '') => {
    const [method, path] = line.split(' ')
    return tlsCall(url + path, { method, headers, body, ca: certificates.ca })
  }
  const { secret: key } = JSON.parse(
    (await ask('POST /v1/api-keys', {}, '{"name":"ops","grants":["admin"]}')).text,
  ) as {
    secret: string
  }
  const [header = ''] = (await ask('POST /v1/login', { ...bearer(key), origin: url })).headers['set-cookie']!
  assert.match(
    header,
    /^__Host-synod-\w{8}=[\w.-]+; Max-Age=\d+; Path=\/; HttpOnly; SameSite=Strict; Secure$/,
  )
  const cookie = header.split(';')[0]!
  const statusOf = async (headers: Record<string, string>) => (await ask('GET /v1/api-keys', headers)).status
  assert.equal(await statusOf({ cookie, origin: url }), 200)
  assert.equal(await statusOf({ cookie, 'sec-fetch-site': 'same-origin' }), 200)
  assert.equal(await statusOf({ cookie, origin: url.replace('https', 'http') }), 403)
  // A sister domain can set a cookie without the prefix.
  assert.equal(await statusOf({ cookie: cookie.replace('__Host-', ''), origin: url }), 401)
})
