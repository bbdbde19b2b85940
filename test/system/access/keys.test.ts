import assert from 'node:assert/strict'
import { test } from 'node:test'
import { generateKey } from '../../../src/services/access/keys.ts'
import { clusterSecretToken, signToken } from '../../../src/services/access/tokens.ts'
import { eventually, within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import type { Answer } from '../api.ts'
import { devSecret, startSecured } from './secured-cluster.ts'

const BROKERS = ['1', '2', '3']

function assertProblem({ body }: Answer, code: string, detail: RegExp = /./): void {
  assert.equal(body['code'], code, JSON.stringify(body))
  assert.match(String(body['detail']), detail)
}

function namesOf({ body }: Answer): unknown[] {
  return pluck(body['items'] as { name: string }[], 'name')
}

test('keys and tokens in a cluster of three brokers', async (t) => {
  const cluster = await startSecured(t)
  const { as, createApiKey } = cluster
  const admin = cluster.admin.key
  for (const topic of ['news', 'orders', 'orders-eu', 'orders-us', 'salaries'])
    await as(admin, `PUT /v1/topics/${topic}`)

  await t.test('the first key closes every broker, but probes and documents still respond', async () => {
    for (const broker of BROKERS) {
      const refused = await as(undefined, 'POST /v1/topics/orders/records', { broker, body: 1 })
      assertProblem(refused, 'unauthenticated')
      assert.equal(refused.headers.get('www-authenticate'), 'Bearer realm="synod", scope="produce:orders"')
    }
    assert.equal((await as('rubbish', 'GET /readyz')).status, 200)
    assert.equal((await as(undefined, 'GET /v1/whoami')).body['isOpen'], false)
  })

  await t.test('a new key works at every broker at once, and a revoked one at none', async () => {
    const { id, key } = await createApiKey(['produce:orders'])
    const { token } = (await as(key, 'POST /v1/tokens', { broker: '3' })).body as { token: string }
    const produceAll = () =>
      Promise.all(
        BROKERS.flatMap((broker) =>
          [key, token].map(
            async (each) => (await as(each, 'POST /v1/topics/orders/records', { broker, body: 1 })).status,
          ),
        ),
      )
    assert.deepEqual(await produceAll(), Array(6).fill(201))
    assert.deepEqual(
      (await as(admin, `DELETE /v1/api-keys/${id}`, { broker: '2' })).body['brokersBehind'],
      [],
    )
    assert.deepEqual(await produceAll(), Array(6).fill(401))
    assertProblem(await as(admin, `GET /v1/api-keys/${id}`), 'not-found')
  })

  await t.test('wrong credentials are explained, and never count as anonymous', async () => {
    assertProblem(await as(admin.slice(0, -1), 'GET /v1/whoami'), 'unauthenticated', /mistyped/)
    const unknown = await as(generateKey().text, 'GET /v1/whoami')
    assertProblem(unknown, 'unauthenticated', /revoked, or belongs to another cluster/)
    assert.equal(unknown.headers.get('www-authenticate'), 'Bearer realm="synod", error="invalid_token"')
    const basic = { authorization: `Basic ${btoa(`ops:${admin}`)}` }
    assertProblem(
      await as(undefined, 'GET /v1/whoami', { headers: basic }),
      'unauthenticated',
      /not an API key, a token or a JWT/,
    )
    const expired = await createApiKey(['admin'], { expiresAt: '2020-01-01T00:00:00Z' })
    assertProblem(await as(expired.key, 'GET /v1/whoami'), 'unauthenticated', /expired at 2020/)
    assertProblem(
      await as(admin, `POST /v1/topics/orders/records?key=${admin}`, { body: 1 }),
      'invalid-parameter',
    )
  })

  await t.test(
    'a stranger cannot stop a broker with text that looks like a JWT once it is escaped',
    async () => {
      assertProblem(await as(undefined, 'GET /livez?%1EyJ.eyJ=1'), 'unknown-parameter')
    },
  )

  await t.test('a rejection is the same whether or not the topic exists', async () => {
    const { key } = await createApiKey(['read:orders*'])
    const rejection = async (topic: string) => {
      const { body, headers } = await as(key, `GET /v1/topics/${topic}/records?bogus=1`)
      assert.equal(body['code'], 'forbidden')
      const { requestId: _, ...rest } = body
      return JSON.stringify([rest, headers.get('www-authenticate')]).replaceAll(topic, 'NAME')
    }
    assert.equal(await rejection('salaries'), await rejection('nonesuch'))
  })

  await t.test('lists, page tokens and suggestions contain only visible names', async () => {
    const { key } = await createApiKey([
      'read:orders-*',
      'produce:orders-eu',
      'read:new',
      'read:salarie',
      'manage:news',
    ])
    assert.deepEqual(namesOf(await as(key, 'GET /v1/topics')), ['news', 'orders-eu', 'orders-us'])
    assert.deepEqual(namesOf(await as(key, 'GET /v1/topics?prefix=orders-u')), ['orders-us'])
    const first = await as(key, 'GET /v1/topics?limit=2')
    const last = await as(key, `GET /v1/topics?limit=2&pageToken=${String(first.body['nextPageToken'])}`)
    assert.deepEqual([namesOf(last), last.body['nextPageToken']], [['orders-us'], undefined])
    assert.equal((await as(key, 'GET /v1/topics/new')).body['suggestion'], 'news')
    for (const path of ['salarie', 'salarie/records', 'salarie/stream'])
      assert.doesNotMatch(JSON.stringify((await as(key, `GET /v1/topics/${path}`)).body), /salaries/)
  })

  await t.test('a group is visible to its members, and cannot copy records past their grants', async () => {
    const { key } = await createApiKey(['read:orders', 'join:mail*', 'produce:orders-eu'])
    assert.equal((await as(admin, 'PUT /v1/topics/orders/groups/billing')).status, 201)
    const create = (by: string, deadLetterTopic: string) =>
      as(by, 'PUT /v1/topics/orders/groups/mailer', { body: { mode: 'queue', config: { deadLetterTopic } } })
    assertProblem(await create(key, 'salaries'), 'forbidden', /produce:salaries/)
    const manager = await createApiKey(['manage:orders', 'produce:news'])
    assertProblem(await create(manager.key, 'news'), 'forbidden', /read:orders/)
    const spy = { body: { selection: { filter: 'salary>100' } } }
    assertProblem(await as(manager.key, 'PUT /v1/topics/orders/groups/spy', spy), 'forbidden', /read:orders/)
    assert.equal((await create(key, 'orders-eu')).status, 201)
    assert.deepEqual(namesOf(await as(key, 'GET /v1/groups')), ['mailer'])
    assert.deepEqual(namesOf(await as(admin, 'GET /v1/groups')), ['billing', 'mailer'])
  })

  await t.test('producing creates a topic only with manage', async () => {
    const producer = await createApiKey(['produce:fresh'])
    const missing = await as(producer.key, 'POST /v1/topics/fresh/records', { body: 1 })
    assertProblem(missing, 'topic-not-found')
    const owner = await createApiKey(['produce:fresh', 'manage:fresh'])
    assert.equal((await as(owner.key, 'POST /v1/topics/fresh/records', { body: 1 })).status, 201)
  })

  await t.test('a token never allows more than its key does now', async () => {
    const { id, key } = await createApiKey(['read:orders*', 'produce:orders'])
    assertProblem(await as(key, 'POST /v1/tokens', { body: { grants: ['read:*'] } }), 'forbidden', /read:\*/)
    const created = await as(key, 'POST /v1/tokens', { body: { grants: ['read:orders-*'], subject: 'ada' } })
    const token = String(created.body['token'])
    assertProblem(await as(token, 'POST /v1/tokens'), 'forbidden', /Only an API key/)
    await as(admin, `PATCH /v1/api-keys/${id}`, { body: { grants: ['read:orders-eu', 'read:news'] } })
    const { body } = await as(token, 'GET /v1/whoami', { broker: '2' })
    assert.deepEqual([body['name'], body['grants']], ['app/ada', ['read:orders-eu']])
  })

  await t.test('the cluster secret is an administrator for one minute at most', async () => {
    const secret = devSecret(cluster.folder)
    assert.equal((await as(clusterSecretToken(secret), 'GET /v1/api-keys')).status, 200)
    const until = (expiresAtMs: number) => signToken(secret, { kind: 'cluster-secret', expiresAtMs })
    assertProblem(await as(until(Date.now() + 600_000), 'GET /v1/api-keys'), 'unauthenticated', /one minute/)
    assertProblem(await as(until(Date.now() - 60_000), 'GET /v1/api-keys'), 'token-expired')
    assertProblem(await as(clusterSecretToken(Buffer.alloc(32)), 'GET /v1/api-keys'), 'unauthenticated')
  })

  await t.test('anonymous callers can be given read and produce, and nothing else', async () => {
    const alter = (body: object) => as(admin, 'PATCH /v1/api-keys/anonymous', { body })
    for (const grant of ['admin', 'manage:news', 'read:_synod.audit'])
      assertProblem(await alter({ grants: [grant] }), 'invalid-config')
    assertProblem(await as(admin, 'DELETE /v1/api-keys/anonymous'), 'invalid-config')
    assert.equal((await alter({ grants: ['read:news'] })).status, 200)
    assert.equal((await as(undefined, 'GET /v1/topics/news/records', { broker: '3' })).status, 200)
    assertProblem(await as(undefined, 'GET /v1/topics/orders/records'), 'unauthenticated')
    await alter({ grants: [] })
  })

  await t.test('a change is a merge patch, and honours If-Match', async () => {
    const more = { limits: { streams: 5, partitions: 9 }, expiresAt: '2099-01-01T00:00:00Z' }
    const { id } = await createApiKey(['read:news'], more)
    const headers = { 'if-match': (await as(admin, `GET /v1/api-keys/${id}`)).headers.get('etag')! }
    const patch = { body: { limits: { streams: null }, expiresAt: null }, headers }
    const { body } = await as(admin, `PATCH /v1/api-keys/${id}`, patch)
    assert.deepEqual(
      [body['grants'], body['limits'], body['expiresAt']],
      [['read:news'], { partitions: 9 }, undefined],
    )
    assertProblem(await as(admin, `DELETE /v1/api-keys/${id}`, { headers }), 'etag-mismatch')
  })

  await t.test('pages of keys list each key once, without secrets', async () => {
    const all = (await as(admin, 'GET /v1/api-keys')).body['items'] as object[]
    const paged: object[] = []
    for (let query: string | undefined = ''; query !== undefined;) {
      const { body } = await as(admin, `GET /v1/api-keys?limit=1${query}`)
      paged.push(...(body['items'] as object[]))
      query = typeof body['nextPageToken'] === 'string' ? `&pageToken=${body['nextPageToken']}` : undefined
    }
    assert.deepEqual(paged, all)
    assert.doesNotMatch(JSON.stringify(all), /synod_key_|hash/)
  })

  await t.test('only the caller’s own cache may keep its records', async () => {
    const { headers } = await as(admin, 'GET /v1/topics/orders/partitions/0/records/0')
    assert.equal(headers.get('cache-control'), 'no-store')
  })

  await t.test(
    'a broker that was down during a revocation is named, and rejects the key when it returns',
    async () => {
      const { id, key } = await createApiKey(['read:news'])
      const restart = await cluster.stopBroker('3')
      // The stopped broker may have been the controller.
      await eventually(async () =>
        assert.equal((await as(admin, 'GET /v1/topics/news?consistency=linearizable')).status, 200),
      )
      assert.deepEqual((await as(admin, `DELETE /v1/api-keys/${id}`)).body['brokersBehind'], ['3'])
      await restart()
      const first = await within(30_000, async () => {
        const answer = await as(key, 'GET /v1/whoami', { broker: '3' })
        assert.notEqual(answer.status, 503)
        return answer
      })
      assertProblem(first, 'unauthenticated')
    },
  )
})
