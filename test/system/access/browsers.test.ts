import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { test } from 'node:test'
import { upTo } from '../../support/lists.ts'
import { TestIssuer } from '../../services/access/issuers/test-issuer.ts'
import { openHttp, openSocket, receives } from './open-connections.ts'
import { bearer, startSecured } from './secured-cluster.ts'

const SHOP = 'https://shop.example'
const OTHER = 'https://other.example'
const EVENTS = '/v1/topics/news/events?from=earliest'

/** Unlike `fetch`, this sends any header and waits only for the status. */
async function headOf(url: string, headers: Record<string, string> = {}): Promise<IncomingMessage> {
  const [response] = (await once(get(url, { headers, agent: false }), 'response')) as [IncomingMessage]
  response.destroy()
  return response
}

test('tickets and logins', async (t) => {
  const cluster = await startSecured(t, {
    flags: { allowedOrigins: `loopback,${SHOP},${OTHER}`, anyOriginTopics: 'news' },
  })
  const { admin, as } = cluster
  const urls = ['1', '2', '3'].map((id) => cluster.broker(id).url)
  const [own = '', sister = ''] = urls
  await as(admin.key, 'PUT /v1/topics/news', { body: { partitions: 1 } })
  await as(admin.key, 'POST /v1/topics/news/records', { body: { headline: 1 } })
  const reader = await cluster.createApiKey(['read:news'])
  const ticketOf = async (options = {}, credential = reader.key) =>
    String((await as(credential, 'POST /v1/tickets', options)).body['ticket'])
  const statusOf = async (url: string, headers = {}) => (await headOf(url, headers)).statusCode
  const logIn = async (credential: string) => {
    const response = await fetch(`${own}/v1/login`, {
      method: 'POST',
      headers: { ...bearer(credential), origin: own },
    })
    assert.equal(response.status, 204)
    const header = response.headers.get('set-cookie')!
    return { header, headers: { cookie: `theme=dark; ${header.split(';')[0]}`, origin: own } }
  }

  await t.test('of 100 requests with one ticket at all brokers, exactly one wins', async () => {
    const ticket = await ticketOf()
    const statuses = await Promise.all(
      upTo(100).map((n) => statusOf(`${urls[n % 3]}${EVENTS}&ticket=${ticket}`)),
    )
    assert.deepEqual(
      statuses.toSorted((a, b) => a! - b!),
      [200, ...upTo(99).map(() => 401)],
    )
  })

  await t.test('a ticket opens events, subscriptions and sessions, which end with its key', async (each) => {
    const { id, key } = await cluster.createApiKey(['read:news'])
    const [a, b, c, late] = await Promise.all(upTo(4).map(() => ticketOf({}, key)))
    const open = [
      openHttp(each, `GET ${sister}${EVENTS}&ticket=${a}`, {}),
      await openSocket(each, `${sister}/v1/topics/news/subscribe?from=earliest&ticket=${b}`, {}),
      await openSocket(each, `${sister}/v1/ws?ticket=${c}`, {}),
    ]
    await Promise.all(open.map((connection, n) => receives(connection, n < 2 ? 'headline' : 'welcome')))
    await as(admin.key, `DELETE /v1/api-keys/${id}`)
    await Promise.all(open.map((connection) => receives(connection, 'was revoked')))
    assert.equal(await statusOf(`${own}${EVENTS}&ticket=${late}`), 401)
  })

  await t.test('a ticket works only for its page, its grants and its routes', async () => {
    const use = async (made: object, headers: object, path = EVENTS) =>
      statusOf(`${sister}${path}&ticket=${await ticketOf(made)}`, headers)
    const byPage = { headers: { origin: SHOP } }
    assert.equal(await use(byPage, { origin: SHOP }), 200)
    assert.equal(await use(byPage, { origin: OTHER }), 401)
    assert.equal(await use(byPage, {}), 401)
    assert.equal(await use({}, { origin: SHOP }), 401)
    assert.equal(await use({ body: { origin: SHOP } }, { origin: SHOP }), 200)
    assert.equal(await use({ body: { origin: sister } }, {}), 200, 'A same-origin read has no Origin.')
    assert.equal(await use({ body: { origin: 'null' } }, { origin: 'null' }), 200)
    assert.equal(await statusOf(own + EVENTS, { origin: 'null' }), 401, 'anyOriginTopics gives no grant.')
    assert.equal(await use({}, {}, '/v1/topics/secrets/events?'), 403)
    assert.equal(await use({}, {}, '/v1/topics/news/records?'), 400)
    assert.equal(await statusOf(`${own}${EVENTS}&ticket=synod_ticket_9_${'a'.repeat(43)}`), 401)
    for (const url of urls)
      assert.equal(await statusOf(`${url}${EVENTS}&redirect=true&ticket=${await ticketOf()}`), 200)
  })

  await t.test('the login cookie counts only on the broker’s own pages', async (each) => {
    const { header, headers } = await logIn(reader.key)
    assert.match(
      header,
      /^synod-\w{8}=synod_token_[\w.-]+; Max-Age=43\d{3}; Path=\/; HttpOnly; SameSite=Strict$/,
    )
    const { cookie } = headers
    const [name] = header.split('=')
    const use = (more: object) => statusOf(own + EVENTS, { cookie, ...more })
    assert.equal(await use({ origin: own }), 200)
    assert.equal(await use({ 'sec-fetch-site': 'same-origin' }), 200)
    for (const site of ['same-site', 'cross-site', 'none'])
      assert.equal(await use({ 'sec-fetch-site': site }), 401)
    for (const origin of [sister, SHOP, 'null']) assert.equal(await use({ origin }), 401)
    assert.equal(await use({}), 401)
    assert.equal(await use({ origin: own, ...bearer('synod_key_wrong') }), 401)
    assert.equal(await use({ origin: own, cookie: `${name}=${reader.key}` }), 401)
    await receives(
      await openSocket(each, `${own}/v1/topics/news/subscribe?from=earliest`, headers),
      'headline',
    )
    await assert.rejects(
      openSocket(each, `${own}/v1/topics/news/subscribe`, { cookie, origin: sister }),
      /401/,
    )
    const refused = await headOf(own + EVENTS, { cookie, origin: SHOP })
    assert.equal(refused.headers['access-control-allow-credentials'], undefined)
    assert.match(refused.headers['access-control-expose-headers']!, /WWW-Authenticate/)
    for (const path of ['login', 'logout'])
      assert.equal((await as(reader.key, `POST /v1/${path}`, { headers: { origin: sister } })).status, 403)
    const out = await fetch(`${own}/v1/logout`, {
      method: 'POST',
      headers: { origin: own, cookie: `${name}=old` },
    })
    assert.ok(out.headers.get('set-cookie')!.startsWith(`${name}=; Max-Age=0;`))
  })

  await t.test('a login creates short tokens that have no more rights, and end with it', async () => {
    const { id, key } = await cluster.createApiKey(['read:*', 'produce:*'])
    const create = async (credential: string | undefined, body: object, headers = {}) => {
      const { status, body: made } = await as(credential, 'POST /v1/tokens', { body, headers })
      return { status, token: String(made['token']), expiresAtMs: Date.parse(String(made['expiresAt'])) }
    }
    const long = await create(undefined, {}, (await logIn(key)).headers)
    assert.ok(long.expiresAtMs <= Date.now() + 600_000)
    const narrow = await create(key, { grants: ['read:*'], subject: 'ada', expiresInMs: 300_000 })
    const { headers } = await logIn(narrow.token)
    const short = await create(undefined, {}, headers)
    assert.equal(short.expiresAtMs, narrow.expiresAtMs)
    const { name, grants } = (await as(short.token, 'GET /v1/whoami', { broker: '3' })).body
    assert.deepEqual([name, grants], ['app/ada', ['read:*']])
    for (const body of [{ grants: ['produce:news'] }, { subject: 'bob' }])
      assert.equal((await create(undefined, body, headers)).status, 403)
    assert.equal((await create(short.token, {})).status, 403)
    await as(admin.key, `DELETE /v1/api-keys/${id}`)
    assert.equal((await as(undefined, 'GET /v1/whoami', { headers })).status, 401)
  })

  await t.test(
    'a JWT with many groups works as a login, a ticket and an auth frame, until it is blocked',
    async (each) => {
      const corp = await TestIssuer.start(each)
      const rules = [
        { claim: 'groups', value: 'staff', grants: ['read:news'] },
        { claim: '/realm/roles', value: 'writer', grants: ['produce:news'] },
      ]
      const put = (more = {}) =>
        as(admin.key, 'PUT /v1/issuers/corp', { body: corp.spec({ rules, ...more }) })
      await put()
      const groups = [...upTo(120).map(() => crypto.randomUUID()), 'staff']
      const jwt = corp.jwt({ groups, realm: { roles: ['writer'] } })
      const { header, headers } = await logIn(jwt)
      assert.ok(jwt.length > 6_000 && header.length < 1_000, `${jwt.length} and ${header.length} bytes`)
      const grantsOf = async (credential?: string) =>
        (await as(credential, 'GET /v1/whoami', credential === undefined ? { headers } : { broker: '2' }))
          .body['grants']
      assert.deepEqual(await grantsOf(), ['read:news', 'produce:news'])
      const { body } = await as(undefined, 'POST /v1/tokens', { headers, body: { grants: ['read:news'] } })
      const token = String(body['token'])
      assert.deepEqual(await grantsOf(token), ['read:news'])
      const open = [
        await openSocket(each, `${sister}/v1/ws`, {}, { type: 'auth', id: 'a', token: jwt }),
        await openSocket(each, `${urls[2]}/v1/ws?ticket=${await ticketOf({}, jwt)}`, {}),
        await openSocket(each, `${sister}/v1/ws`, bearer(token)),
        await openSocket(each, `${own}/v1/ws`, headers),
      ]
      await Promise.all(open.map((connection) => receives(connection, 'welcome')))
      await put({ blocked: ['ada'] })
      for (const { ended } of open) assert.equal(await ended, 4501)
    },
  )
})
