import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { TestIssuer } from '../../../services/access/issuers/test-issuer.ts'
import { openHttp, openSession, openSocket, receives, subscribeFrame } from '../open-connections.ts'
import { bearer } from '../secured-cluster.ts'
import type { Shop } from './shop.ts'

const TOPIC = '/v1/topics/orders'
const PAGE = `${TOPIC}/records?from=earliest`

export async function testReading(t: TestContext, shop: Shop): Promise<void> {
  const { as, admin, url, keysAt } = shop
  await shop.createTopic('orders', { keyIndex: true })
  const places = await shop.store('orders', ['ada', 'bob', 'adam', undefined, 'eu.1', 'eu.2', 'eu*', 'a/b%'])
  await as(admin.key, `POST ${TOPIC}/records?keyBase64=%2FwA%3D`)
  const ada = await shop.token(['read:orders/ada', 'read:ord*/eu.*', 'produce:orders/bob', 'read:other/bob'])

  await t.test('a read without keys gets those of the grants', async () => {
    assert.deepEqual(await keysAt(ada, PAGE), ['ada', 'eu.1', 'eu.2'])
    assert.deepEqual(await keysAt(ada, `${PAGE}&filter=bob`), [])
    assert.deepEqual(await keysAt(ada, `${PAGE}&filter=eu.2`), ['eu.2'])
    const odd = await shop.token(['read:orders/eu%2A', 'read:orders/a%2Fb%25', 'read:orders/%FF%00'])
    assert.deepEqual(await keysAt(odd, PAGE), ['/wA=', 'a/b%', 'eu*'])
  })

  await t.test('a selection within the grants is served, and any other is refused', async () => {
    assert.deepEqual(await keysAt(ada, `${PAGE}&key=ada&keyPrefix=eu.2`), ['ada', 'eu.2'])
    const beyond = {
      'key=ada&key=bob': 'bob',
      'keyPrefix=ada': 'ada*',
      'keyPrefix=eu': 'eu*',
      'key=eu*': 'eu%2A',
    }
    for (const [query, missing] of Object.entries(beyond)) {
      const { status, body } = await as(ada, `GET ${PAGE}&${query}`)
      assert.deepEqual([status, body['scope']], [403, `read:orders/${missing}`])
    }
  })

  await t.test('a record of another key looks like one that was removed', async () => {
    const at = (index: number) =>
      as(ada, `GET ${TOPIC}/partitions/${places[index]!.partition}/records/${places[index]!.offset}`, {
        headers: index === 0 ? {} : { 'if-none-match': '*' },
      })
    assert.equal((await at(0)).body['text'], 'of ada')
    for (const index of [1, 2, 3]) assert.equal((await at(index)).body['code'], 'record-removed')
  })

  await t.test('the table, latest values and conditions cover only the keys of the grants', async () => {
    assert.deepEqual(await keysAt(ada, `${TOPIC}/values`), ['ada', 'eu.1', 'eu.2'])
    assert.deepEqual(await keysAt(ada, `${TOPIC}/values?keyPrefix=eu.1`), ['eu.1'])
    const put = (key: string) => as(ada, `PUT ${TOPIC}/values/${key}`, { headers: { 'if-none-match': '*' } })
    for (const path of ['values?keyPrefix=a', 'values/bob', 'values/unused'])
      assert.equal((await as(ada, `GET ${TOPIC}/${path}`)).status, 403)
    for (const key of ['ada', 'unused']) assert.equal((await put(key)).status, 403)
    const { status, body } = await put('bob')
    assert.deepEqual([status, body['keyOffset']], [412, places[1]!.offset])
    assert.doesNotMatch(JSON.stringify(body), /of bob/)
  })

  await t.test('logins, tickets, JWTs and anonymous callers are kept to their keys too', async () => {
    const login = await as(ada, 'POST /v1/login')
    const headers = { cookie: login.headers.get('set-cookie')!.split(';')[0]!, origin: url }
    assert.equal((await as(undefined, `GET ${PAGE}&key=ada`, { headers })).status, 200)
    assert.equal((await as(undefined, `GET ${PAGE}&key=bob`, { headers })).status, 403)
    assert.equal(
      (await as(undefined, 'POST /v1/tokens', { headers, body: { grants: ['read:orders'] } })).status,
      403,
    )

    const { ticket } = (await as(ada, 'POST /v1/tickets')).body
    assert.equal((await as(undefined, `GET ${TOPIC}/events?key=bob&ticket=${String(ticket)}`)).status, 403)

    const issuer = await TestIssuer.start(t)
    const body = issuer.spec({ rules: [{ claim: 'sub', grants: ['read:orders/{sub}'] }] })
    await as(admin.key, 'PUT /v1/issuers/corp', { body })
    for (const sub of ['ada', 'eu*', 'a/b%']) assert.deepEqual(await keysAt(issuer.jwt({ sub }), PAGE), [sub])

    await as(admin.key, 'PATCH /v1/api-keys/anonymous', { body: { grants: ['read:orders/ada'] } })
    const { partition, offset } = places[0]!
    const open = await as(
      undefined,
      `GET ${TOPIC}/partitions/${partition}/records?from=0&until=${offset + 1}`,
    )
    // Other callers get more records from this URL.
    assert.deepEqual([open.status, open.headers.get('cache-control')], [200, 'no-store'])
    await as(admin.key, 'PATCH /v1/api-keys/anonymous', { body: { grants: [] } })
  })

  await t.test('a long read ends when it loses one of its keys, and only then', async () => {
    const key = await shop.createApiKey(['read:orders/ada', 'read:orders/bob'])
    const whole = await shop.createApiKey(['read:orders'])
    const open = async (credential: string, query: string, more: object) => {
      const headers = bearer(credential)
      const all = [
        openHttp(t, `GET ${url}${TOPIC}/stream?from=earliest${query}`, headers),
        openHttp(t, `GET ${url}${TOPIC}/events?from=earliest${query}`, headers),
        await openSocket(t, `${url}${TOPIC}/subscribe?from=earliest${query}`, headers),
        await openSocket(t, `${url}/v1/ws`, headers, subscribeFrame('s', 'orders', more)),
      ]
      for (const connection of all) await receives(connection, 'of ada')
      return all
    }
    const { cursor } = (await as(key.key, `GET ${PAGE}`)).body
    const poll = openHttp(
      t,
      `GET ${url}${TOPIC}/records?from=cursor:${String(cursor)}&wait=60s`,
      bearer(key.key),
    )
    const losers = [poll, ...(await open(key.key, '', {})), ...(await open(whole.key, '', {}))]
    const keepers = await open(whole.key, '&key=ada', { selection: { keys: ['ada'] } })
    for (const { id } of [key, whole])
      await as(admin.key, `PATCH /v1/api-keys/${id}`, { body: { grants: ['read:orders/ada'] } })
    const records = ['bob', 'ada'].map((each) => ({ key: each, text: `later ${each}` }))
    await as(admin.key, `POST ${TOPIC}/batches`, { body: { records } })
    for (const connection of keepers) await receives(connection, 'later ada')
    for (const connection of losers) await receives(connection, '"code":"forbidden"')
    for (const { text } of [...losers, ...keepers]) assert.doesNotMatch(text, /later bob/)
  })

  await t.test('a session that is renewed with a token for another key loses its subscription', async () => {
    const session = await openSession(t, url, { credential: ada })
    session.send(subscribeFrame('s', 'orders'))
    await session.next('records')
    session.send({ type: 'auth', id: 'again', token: await shop.token(['read:orders/bob']) })
    assert.equal((await session.next('error', ({ sid }) => sid === 's')).problem.code, 'forbidden')
  })
}
