import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { Authority } from '../../../../src/cli/tls/authority.ts'
import { runSynod } from '../../../cli/run-synod.ts'
import { within } from '../../../support/eventually.ts'
import { LOCALHOST } from '../../../support/tls/certificates.ts'
import { openHttp, openSession, receives } from '../open-connections.ts'
import { bearer, startSecured } from '../secured-cluster.ts'
import { attacksOn } from '../../../services/access/issuers/attacks.ts'
import { SigningKey, TestIssuer } from '../../../services/access/issuers/test-issuer.ts'

const BROKERS = ['1', '2', '3']

test('JWTs at real brokers', async (t) => {
  const cluster = await startSecured(t)
  const { as, admin } = cluster
  const put = (name: string, body: object, headers = {}) =>
    as(admin.key, `PUT /v1/issuers/${name}`, { body, headers })
  const whoami = (jwt: string, broker = '1') => as(jwt, 'GET /v1/whoami', { broker })
  const statuses = (jwt: string) => Promise.all(BROKERS.map(async (id) => (await whoami(jwt, id)).status))
  const corp = await TestIssuer.start(t)
  corp.keys.push(new SigningKey('rsa', 'RS256'), new SigningKey('ed', 'EdDSA'))
  const rules = [
    { claim: 'groups', value: 'platform', grants: ['admin'] },
    { claim: 'sub', grants: ['read:inbox.{sub}.*'], limits: { streams: 5 } },
    { claim: 'scope', within: ['read:chat.*', 'produce:chat.*'] },
  ]

  await t.test('the resource metadata exists only with an issuer of JWTs', async () => {
    const path = '/.well-known/oauth-protected-resource'
    assert.equal((await as(undefined, `GET ${path}`)).status, 404)
    assert.doesNotMatch((await as(undefined, 'GET /v1/topics')).headers.get('www-authenticate')!, /metadata/)
    const created = await put('corp', corp.spec({ rules }))
    assert.deepEqual([created.status, created.body['brokersBehind']], [201, []])
    const { url } = cluster.broker('1')
    assert.deepEqual((await as(undefined, `GET ${path}`)).body, {
      resource: url,
      authorization_servers: [corp.url],
      bearer_methods_supported: ['header'],
    })
    for (const credential of [undefined, 'eyJ', corp.jwt()]) {
      const challenge = (await as(credential, 'GET /v1/api-keys')).headers.get('www-authenticate')!
      assert.ok(challenge.endsWith(`, resource_metadata="${url}${path}"`), challenge)
    }
  })

  await t.test('every broker gives a JWT the grants of all matching rules', async () => {
    const jwt = corp.jwt({ scope: 'openid produce:chat.42 admin' })
    for (const broker of BROKERS) {
      const { principal, grants, limits } = (await whoami(jwt, broker)).body
      assert.deepEqual(
        [principal, grants, limits],
        ['jwt:corp/ada', ['read:inbox.ada.*', 'produce:chat.42'], { streams: 5 }],
      )
    }
    assert.equal((await as(corp.jwt({ groups: ['platform'] }), 'PUT /v1/topics/chat.42')).status, 201)
    assert.equal((await as(jwt, 'POST /v1/topics/chat.42/records', { body: 'hello' })).status, 201)
    assert.equal((await as(jwt, 'GET /v1/topics/chat.42/records')).status, 403)
    assert.equal((await as(jwt, 'POST /v1/tokens')).status, 403)
    assert.deepEqual((await whoami(corp.jwt({ sub: 'a.b' }))).body['grants'], [])
  })

  await t.test('each algorithm and type of access token works', async () => {
    const [, rsa, ed] = corp.keys as [SigningKey, SigningKey, SigningKey]
    for (const jwt of [
      rsa.sign(corp.claims()),
      new SigningKey('rsa', 'PS256', rsa).sign(corp.claims()),
      ed.sign(corp.claims()),
      ed.sign(corp.claims(), { alg: 'Ed25519', kid: undefined }),
      corp.jwt({ aud: ['account', 'synod'] }, { typ: 'at+jwt' }),
    ])
      assert.equal((await whoami(jwt)).status, 200)
  })

  await t.test('the attacks of RFC 8725 fail, and reach no other server', async () => {
    const [other, trap] = [await TestIssuer.start(t), await TestIssuer.start(t)]
    assert.equal((await put('other', other.spec())).status, 201)
    assert.equal((await whoami(other.jwt(), '3')).body['principal'], 'jwt:other/ada')
    for (const [name, jwt, detail] of attacksOn(corp, other, trap)) {
      const { status, body } = await whoami(jwt, '3')
      assert.equal(status, 401, name)
      assert.match(String(body['detail']), detail, name)
    }
    assert.deepEqual(trap.requests, [])
    assert.equal((await as(admin.key, 'DELETE /v1/issuers/other')).status, 200)
    assert.deepEqual(await statuses(other.jwt()), [401, 401, 401])
    assert.equal((await as(admin.key, 'DELETE /v1/issuers/other')).status, 404)
    assert.equal((await as(admin.key, 'GET /v1/issuers/other')).status, 404)
  })

  await t.test('a cached JWT expires', async () => {
    const jwt = corp.jwt({ exp: Date.now() / 1000 - 25 })
    assert.equal((await whoami(jwt)).status, 200)
    await within(20_000, async () => assert.equal((await whoami(jwt)).body['code'], 'token-expired'))
  })

  await t.test(
    'a change of the issuer holds for cached JWTs at every broker, even while the issuer is down',
    async () => {
      const jwt = corp.jwt()
      corp.goDown()
      const later = new Date(Date.now() + 5_000).toISOString()
      for (const change of [
        { blocked: ['ada'] },
        { issuedAfter: later },
        { audience: 'x' },
        { audienceClaim: 'azp' },
        { subjectClaim: 'oid' },
        { algorithms: ['RS256'] },
      ]) {
        assert.deepEqual(await statuses(jwt), [200, 200, 200])
        assert.equal((await put('corp', corp.spec({ rules, ...change }))).status, 200)
        assert.deepEqual(await statuses(jwt), [401, 401, 401], JSON.stringify(change))
        await put('corp', corp.spec({ rules }))
      }
      corp.respond = undefined
    },
  )

  await t.test('a changed rule, a blocked subject and a new source end open connections', async (each) => {
    const { url } = cluster.broker('2')
    const jwks = { keys: [new SigningKey('first').jwk] }
    const jwt = corp.jwt({ scope: 'read:chat.42' })
    for (const [change, code] of [
      [{ rules: [] }, 'forbidden'],
      [{ blocked: ['ada'] }, 'unauthenticated'],
      [{ jwks }, 'unauthenticated'],
    ] as const) {
      const stream = openHttp(each, `GET ${url}/v1/topics/chat.42/stream?from=earliest`, bearer(jwt))
      await receives(stream, 'hello')
      await put('corp', corp.spec({ rules, ...change }))
      await receives(stream, `"${code}"`)
      await put('corp', corp.spec({ rules }))
    }
    const session = await openSession(each, url)
    for (const id of ['first', 'renewed']) {
      session.send({ type: 'auth', id, token: corp.jwt({ jti: id }) })
      assert.equal(
        (await session.next('authenticated', (frame) => frame.id === id)).principal,
        'jwt:corp/ada',
      )
    }
  })

  await t.test('the issuer replaces its key under load, and no request fails', async () => {
    const rotating = await TestIssuer.start(t)
    await put('rotating', rotating.spec())
    const client = async (broker: string) => {
      for (let jti = 0; jti < 20; jti++) {
        if (jti === 10 && rotating.keys.length === 1) rotating.keys.unshift(new SigningKey('second'))
        assert.equal((await whoami(rotating.jwt({ jti }), broker)).status, 200)
      }
    }
    await Promise.all([...BROKERS, ...BROKERS].map(client))
    // One check of the entry, then each broker fetches at the start and for the new key.
    assert.ok(rotating.requests.filter((path) => path === '/keys').length <= 7)
  })

  await t.test('a broker follows no redirect, and says why it cannot use an issuer', async () => {
    const [odd, trap] = [await TestIssuer.start(t), await TestIssuer.start(t)]
    const replying = (body: unknown) => () =>
      (odd.respond = (_, response) => response.end(JSON.stringify(body)))
    const redirecting = () =>
      (odd.respond = (_, response) => response.writeHead(302, { location: `${trap.url}/keys` }).end())
    const direct = { jwksUrl: `${odd.url}/keys` }
    const secret = { ...odd.keys[0]!.privateKey.export({ format: 'jwk' }) }
    for (const [prepare, more, detail] of [
      [redirecting, {}, /status 302, and brokers follow no redirects/],
      [redirecting, direct, /follow no redirects/],
      [replying({ issuer: trap.url, jwks_uri: `${trap.url}/keys` }), {}, /names another issuer/],
      [replying({ issuer: odd.url, jwks_uri: 'file:///etc/passwd' }), {}, /not an HTTPS URL/],
      [replying('x'.repeat(270_000)), direct, /larger than 256 KiB/],
      [replying(null), direct, /does not return a JSON Web Key Set/],
      [replying({ keys: [secret] }), direct, /key 1 contains a secret/],
      [() => {}, { jwksUrl: 'http://192.0.2.1/keys' }, /not an HTTPS URL/],
      [() => {}, { jwks: { keys: [secret] } }, /key 1 contains a secret/],
      [() => {}, { jwks: { keys: [odd.keys[0]!.jwk] }, algorithms: ['RS256'] }, /no key for RS256/],
      [() => {}, { issuer: corp.url }, /'corp' already accepts/],
    ] as const) {
      prepare()
      const { status, body } = await put('odd', odd.spec(more))
      assert.equal(status, 422, String(detail))
      assert.match(String(body['detail']), detail)
    }
    assert.deepEqual(trap.requests, [])
    await put('odd', odd.spec({ jwks: { keys: [secret] } }), { 'if-match': 'malformed' })
    const log = readFileSync(join(cluster.folder, 'broker-1.log'), 'utf8')
    assert.deepEqual([log.includes('"putIssuer"'), log.includes(secret.d!)], [true, false])
    for (const more of [
      { audience: undefined },
      { kind: 'certificate' },
      { rules: [{ claim: 'sub' }] },
      { rules: [{ claim: 'sub', grants: ['read:inbox.{sub}*'] }] },
    ])
      assert.equal((await put('odd', odd.spec(more))).body['code'], 'invalid-field', JSON.stringify(more))
  })

  await t.test('an issuer with a private CA needs `ca`', async () => {
    const authority = await Authority.create()
    const inner = await TestIssuer.start(t, await authority.issue(LOCALHOST))
    for (const ca of [
      undefined,
      (await Authority.create()).pair.cert,
      authority.pair.cert + authority.pair.key,
    ])
      assert.equal((await put('inner', inner.spec({ ca }))).status, 422)
    assert.equal((await put('inner', inner.spec({ ca: authority.pair.cert }))).status, 201)
    assert.deepEqual(await statuses(inner.jwt()), [200, 200, 200])
  })

  await t.test('administrators see the issuers, their ETags and the age of their keys', async () => {
    const { items } = (await as(admin.key, 'GET /v1/issuers')).body as { items: { name: string }[] }
    assert.deepEqual(
      items.map(({ name }) => name),
      ['corp', 'inner', 'rotating'],
    )
    const { body, headers } = await as(admin.key, 'GET /v1/issuers/corp')
    assert.deepEqual([body['rules'], (body['keyStatus'] as { count: number }).count], [rules, 3])
    const ifMatch = { 'if-match': headers.get('etag')! }
    assert.equal((await put('corp', corp.spec({ rules, blocked: ['eve'] }), ifMatch)).status, 200)
    assert.equal((await put('corp', corp.spec({ rules }), ifMatch)).status, 412)
    assert.equal((await as(admin.key, 'DELETE /v1/issuers/corp', { headers: ifMatch })).status, 412)
    const metrics = await fetch(`${cluster.broker('1').url}/metrics`, { headers: bearer(admin.key) })
    assert.match(await metrics.text(), /^synod_issuer_keys_age_seconds\{issuer="corp"\} \d{1,3}\b/m)
  })

  await t.test('the command sets an issuer from the file that it shows', async () => {
    const synod = (...args: string[]) =>
      runSynod(['issuer', ...args], { SYNOD_URL: cluster.broker('1').url, SYNOD_API_KEY: admin.key })
    const etag = async () => (await as(admin.key, 'GET /v1/issuers/inner')).headers.get('etag')
    const [file, before] = [join(cluster.folder, 'inner.yaml'), await etag()]
    writeFileSync(file, (await synod('show', 'inner')).out)
    assert.equal((await synod('delete', 'inner')).out, 'Removed the issuer inner.\n')
    assert.match((await synod('set', 'inner', file)).out, /^Created the issuer inner/)
    assert.equal(await etag(), before)
    assert.match((await synod('list')).out, /^inner +jwt +https:\S+ +synod +1 +1, fetched /m)
  })

  await t.test(
    'issuers keep the cluster closed, and a broker that restarts without its issuer says so',
    async () => {
      const backend = new SigningKey('backend')
      await put('backend', corp.spec({ issuer: 'shop', jwks: { keys: [backend.jwk] }, rules }))
      const operator = backend.sign(corp.claims({ iss: 'shop', groups: 'platform' }))
      assert.equal((await as(operator, `DELETE /v1/api-keys/${admin.id}`)).status, 200)
      corp.goDown()
      const restart = await cluster.stopBroker('3')
      await restart()
      await within(60_000, async () => assert.equal((await whoami(operator, '3')).status, 200))
      assert.equal((await as(undefined, 'GET /v1/topics', { broker: '3' })).status, 401)
      assert.deepEqual(await statuses(corp.jwt({ jti: 'new' })), [200, 200, 503])
      const { body } = await whoami(corp.jwt(), '3')
      assert.deepEqual([body['code'], JSON.stringify(body).includes(corp.url)], ['issuer-unavailable', false])
      const shown = await as(operator, 'GET /v1/issuers/corp', { broker: '3' })
      assert.match(JSON.stringify(shown.body['keyStatus']), /"count":0.*openid-configuration/)
      const log = readFileSync(join(cluster.folder, 'broker-3.log'), 'utf8')
      assert.match(log, /Cannot fetch the keys of an issuer/)
      assert.doesNotMatch(log, /eyJ[\w-]+\.eyJ/)
    },
  )
})
