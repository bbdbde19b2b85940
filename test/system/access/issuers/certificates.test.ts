import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Agent } from 'node:https'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { Authority, type KeyPair } from '../../../../src/cli/tls/authority.ts'
import { tlsCall } from '../../../support/tls/tls-call.ts'
import { startWithCertificates } from '../secured-cluster.ts'

const OTHER_PAGE = 'https://app.example.org'
const RULES = [
  { claim: 'cn', value: 'ops', grants: ['admin'] },
  { claim: 'cn', grants: ['read:inbox.{sub}'] },
  { claim: 'uri', value: 'spiffe://example.org/prod/*', grants: ['produce:orders'] },
  { claim: 'dns', value: 'billing.example.org', grants: ['read:orders'] },
]

test('client certificates at a real broker', async (t) => {
  const { url, authority } = await startWithCertificates(t, OTHER_PAGE)
  const ca = authority.pair.cert
  const whoami = async (options: Parameters<typeof tlsCall>[1]) => {
    const body = JSON.parse((await tlsCall(`${url}/v1/whoami`, { ca, ...options })).text) as Record<
      string,
      string
    >
    return body['detail'] ?? [body['principal'], body['grants']].flat().join(' ')
  }
  const ops = await authority.issue({ commonName: 'ops' })
  const put = async (more: object = {}, name = 'machines') => {
    const body = JSON.stringify({ kind: 'certificate', rules: RULES, ...more })
    return (await tlsCall(`${url}/v1/issuers/${name}`, { ca, ...ops, method: 'PUT', body })).status
  }
  const billing = await authority.issue({
    commonName: 'billing',
    dns: ['x.example.org', 'billing.example.org'],
    uri: ['spiffe://example.org/prod/billing'],
  })
  const BILLING = 'certificate:billing read:inbox.billing produce:orders read:orders'
  /** Returns a function that waits for the close code. */
  const openSession = async (pair: KeyPair) => {
    const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, 'synod.v1.json', { ca, ...pair })
    const closed = once(socket, 'close')
    assert.match(String(await once(socket, 'message')), /welcome/)
    return async () => (await closed)[0] as number
  }

  await t.test('a certificate counts only once its issuer exists, which closes the cluster', async () => {
    assert.equal(await whoami(billing), 'anonymous admin')
    assert.deepEqual([await put(), await put({}, 'second')], [201, 422])
    assert.deepEqual([await whoami(billing), await whoami({})], [BILLING, 'anonymous'])
  })

  await t.test('a foreign or expired certificate is rejected, and a header takes precedence', async () => {
    assert.match(
      await whoami(await (await Authority.create()).issue({ commonName: 'ops' })),
      /not valid: TLS reports SELF_SIGNED/,
    )
    assert.match(
      await whoami(await authority.issue({ commonName: 'ops', expiresAtMs: Date.now() - 5_000 })),
      /CERT_HAS_EXPIRED/,
    )
    assert.match(await whoami({ ...ops, headers: { authorization: 'Bearer x' } }), /not an API key/)
  })

  await t.test('a name cannot smuggle in another', async () => {
    const smuggler = await authority.issue({
      commonName: 'x,CN=ops',
      uri: [
        'https://x/, DNS:billing.example.org, URI:spiffe://example.org/prod/x',
        'spiffe://example.org/prod/"',
      ],
      dns: ['billing.example.org\0.x'],
    })
    assert.equal(await whoami(smuggler), 'certificate:x,CN=ops')
    for (const commonName of ['x\nCN=ops', 'ops\0x', '"ops"'])
      assert.match(await whoami(await authority.issue({ commonName })), /no usable/)
  })

  await t.test('a certificate does not count for other pages, or for the clients of a proxy', async () => {
    for (const headers of [
      { origin: url },
      { 'sec-fetch-site': 'same-origin' },
      { 'sec-fetch-site': 'none' },
    ])
      assert.equal(await whoami({ ...billing, headers }), BILLING)
    for (const headers of [
      { origin: OTHER_PAGE },
      { 'sec-fetch-site': 'same-site' },
      { 'sec-fetch-site': 'cross-site' },
      { 'x-forwarded-for': '127.0.0.1' },
    ])
      assert.equal(await whoami({ ...billing, headers }), 'anonymous', JSON.stringify(headers))
    const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/topics/orders/subscribe`, {
      ca,
      ...billing,
      origin: OTHER_PAGE,
    })
    await assert.rejects(once(socket, 'open'), /401/)
  })

  await t.test(
    'open connections lose their rights when the certificate expires',
    { timeout: 60_000 },
    async (each) => {
      const brief = await authority.issue({ commonName: 'brief', expiresAtMs: Date.now() + 6_000 })
      const agent = new Agent({ keepAlive: true })
      each.after(() => agent.destroy())
      assert.equal(await whoami({ ...brief, agent }), 'certificate:brief read:inbox.brief')
      assert.equal(await (await openSession(brief))(), 4501)
      assert.match(await whoami({ ...brief, agent }), /client certificate expired at/)
    },
  )

  await t.test('blocking any name of a certificate ends its connections', async () => {
    const closed = await openSession(billing)
    assert.equal(await put({ blocked: ['billing.example.org'] }), 200)
    assert.equal(await closed(), 4501)
    assert.match(await whoami(billing), /has blocked 'billing'/)
  })
})
