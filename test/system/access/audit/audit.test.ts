import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { generateKey } from '../../../../src/services/access/keys.ts'
import { clusterSecretToken } from '../../../../src/services/access/tokens.ts'
import { ENDPOINTS } from '../../../../src/api/http/routes/index.ts'
import { isChange } from '../../../../src/api/service/audit.ts'
import { openHttp, openSession, openSocket, receives, subscribeFrame } from '../open-connections.ts'
import { bearer, devSecret, secured } from '../secured-cluster.ts'
import { within } from '../../../support/eventually.ts'
import { startDev } from '../../../support/dev-cluster.ts'
import { awaitEvent, loggedEvents, matching, readAudit, type StoredEvent } from './read-audit.ts'

const AUDIT = '/v1/topics/_synod.audit'

test('the audit log of three brokers', async (t) => {
  const cluster = await secured(t, () => startDev(t))
  const { as, createApiKey } = cluster
  const admin = cluster.admin.key
  const { url } = cluster.broker('1')
  const event = (wanted: Partial<StoredEvent>) => awaitEvent(url, admin, wanted)
  const logged = (broker: string) =>
    loggedEvents(readFileSync(join(cluster.folder, `broker-${broker}.log`), 'utf8'))
  const metrics = async (broker: string) => String((await as(admin, 'GET /metrics', { broker })).body['text'])

  await t.test('the first key creates the topic, and is its first event', async () => {
    const first = await event({ event: 'createApiKey', principal: 'anonymous' })
    assert.deepEqual(first.changes, { name: 'ops', grants: ['admin'], apiKeyId: cluster.admin.id })
    const { body } = await as(admin, `GET ${AUDIT}`)
    assert.equal((body['partitions'] as unknown[]).length, 1)
    assert.equal((body['config'] as { retentionMs: number }).retentionMs, 90 * 86_400_000)
  })

  await t.test('a change is in the log before its response, and reaches the topic', async () => {
    const { headers } = await as(admin, 'PUT /v1/topics/orders?_=1', { broker: '2', body: { partitions: 2 } })
    const requestId = headers.get('request-id')!
    assert.equal(matching(logged('2'), { requestId }).length, 1)
    const { time, ...rest } = await event({ requestId })
    assert.ok(Date.parse(time) > 0)
    assert.deepEqual(rest, {
      broker: 2,
      event: 'createTopic',
      outcome: 'done',
      target: '/v1/topics/orders',
      principal: `api-key:${cluster.admin.id}`,
      name: 'ops',
      address: '127.0.0.1',
      requestId,
      changes: { partitions: 2 },
    })
  })

  await t.test('every operation but the routine ones records even its failures', async () => {
    const writes = ENDPOINTS.map(({ route }) => route).filter(({ method }) => method !== 'get')
    const routine =
      /^(?:produce|putValue|deleteValue|ingest|(?:put|update|run|cancel)Schedule|runTransaction|fetch|settle|createToken|createTicket|login|logout|check)/
    for (const { operationId, ...route } of writes)
      assert.equal(isChange(route), !routine.test(operationId), operationId)
    for (const { method, path, operationId } of writes.filter(isChange)) {
      const target = path.replaceAll(/\{\w+\}/g, '9')
      const { headers } = await as(admin, `${method.toUpperCase()} ${target}?typo=1`)
      const requestId = headers.get('request-id')!
      const wanted = {
        requestId,
        event: operationId,
        target,
        outcome: 'failed',
        code: 'unknown-parameter',
      } as const
      assert.equal(matching(logged('1'), wanted).length, 1, operationId)
    }
  })

  await t.test('records a topic that a produce creates, but no produces and reads', async () => {
    const { id, key } = await createApiKey(['manage:auto', 'produce:auto', 'read:auto'])
    await as(key, 'POST /v1/topics/auto/records', { body: 1 })
    await as(key, 'POST /v1/topics/auto/records', { body: 2 })
    await as(key, 'GET /v1/topics/auto/records')
    const events = matching(logged('1'), { principal: `api-key:${id}` })
    assert.deepEqual(
      events.map((each) => [each.event, each.target, each.changes]),
      [['createTopic', '/v1/topics/auto', { autoCreated: true }]],
    )
  })

  await t.test('a worker cannot fill the topic through a field that is ignored', async () => {
    const { key } = await createApiKey(['read:auto', 'join:g'])
    await as(key, 'PUT /v1/topics/auto/groups/g')
    const { headers } = await as(key, 'PUT /v1/topics/auto/groups/g', { body: { from: 'x'.repeat(60_000) } })
    const { changes } = await event({ requestId: headers.get('request-id')! })
    assert.equal(changes, undefined)
  })

  await t.test(
    'records a group that its first use creates, over HTTP and both kinds of socket',
    async (each) => {
      const { id, key } = await createApiKey(['read:auto', 'join:*'])
      await as(key, 'POST /v1/topics/auto/groups/http/next')
      await openSocket(each, `${url}/v1/topics/auto/subscribe?group=simple`, bearer(key))
      const session = await openSession(each, url, { credential: key })
      session.send(subscribeFrame('s', 'auto', { group: { name: 'session' } }))
      for (const group of ['http', 'simple', 'session'])
        await event({
          principal: `api-key:${id}`,
          event: 'createGroup',
          target: `/v1/topics/auto/groups/${group}`,
        })
    },
  )

  await t.test('no choice of a name or a spelling hides a change', async () => {
    for (const name of ['eyJa.eyJb', 'synod_token_payroll-of-the-year'])
      for (const [line, body] of [
        [`PUT /v1/topics/${name}`],
        [`POST /v1/topics/${name}/records`, 1],
        [`PUT /v1/topics/auto/groups/${name}`],
        [`POST /v1/topics/auto/groups/${name}/next`],
        ['POST /v1/api-keys', { name, grants: [] }],
        ['POST /v1/api-keys', { name: 'plain', grants: [`read:${name}`] }],
      ] as const)
        assert.match(String((await as(admin, line, { body })).body['detail']), /looks like an API key/, line)

    const long = 'o'.repeat(240)
    await as(admin, `PUT /v1/topics/${'%6f'.repeat(240)}`, { body: { partitions: 1 } })
    await event({ event: 'createTopic', target: `/v1/topics/${long}`, outcome: 'done' })
  })

  await t.test(
    'a client that resets its connection at once is recorded with its address, or does nothing',
    async () => {
      const { id, key } = await createApiKey(['manage:*'])
      const { port } = new URL(url)
      // The broker accepts the connection only after it has been reset.
      cluster.signal('1', 'SIGSTOP')
      try {
        const socket = connect(Number(port), '127.0.0.1')
        const request = `PUT /v1/topics/reset HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${key}\r\n\r\n`
        await new Promise((resolve) => socket.write(request, resolve))
        await once(socket.resetAndDestroy(), 'close')
      } finally {
        cluster.signal('1', 'SIGCONT')
      }
      await within(20_000, async () => assert.ok((await as(key, 'PUT /v1/topics/after-reset')).status < 300))
      const events = matching(logged('1'), { principal: `api-key:${id}` })
      assert.deepEqual(new Set(events.map(({ address }) => address)), new Set(['127.0.0.1']))
      const exists = (await as(key, 'GET /v1/topics/reset')).status === 200
      assert.equal(
        exists,
        events.some(({ target }) => target === '/v1/topics/reset'),
      )
    },
  )

  await t.test('records the cluster secret in a session that began as anonymous', async (each) => {
    await as(admin, 'PATCH /v1/api-keys/anonymous', { body: { grants: ['read:auto'] } })
    const session = await openSession(each, url)
    session.send({ type: 'auth', id: '1', token: clusterSecretToken(devSecret(cluster.folder)) })
    await session.next('authenticated')
    session.send(subscribeFrame('s', 'auto'))
    await event({ principal: 'cluster-secret', event: 'frame:subscribe', target: '/v1/topics/auto' })
    await as(admin, 'PATCH /v1/api-keys/anonymous', { body: { grants: [] } })
    await event({ principal: 'cluster-secret', event: 'frame:auth', outcome: 'done' })
  })

  await t.test('records every use of the cluster secret', async () => {
    await as(clusterSecretToken(devSecret(cluster.folder)), 'GET /v1/api-keys')
    await event({ principal: 'cluster-secret', event: 'listApiKeys', outcome: 'done' })
  })

  await t.test('records refused requests, handshakes and frames once, and counts them', async () => {
    const { id, key } = await createApiKey(['read:news'])
    const broker = '3'
    const third = cluster.broker(broker).url
    for (let count = 0; count < 5; count++) await as(key, 'DELETE /v1/topics/orders', { broker })
    await as(generateKey().text, 'GET /v1/topics/orders/records?from=earliest', { broker })
    const socket = new WebSocket(`${third.replace('http', 'ws')}/v1/topics/orders/subscribe`, {
      headers: bearer(key),
    })
    await once(socket, 'error')
    const session = await openSession(t, third, { credential: key })
    session.send(subscribeFrame('s', 'orders'))
    await session.next('error')
    const stranger = await openSocket(
      t,
      `${third}/v1/ws`,
      {},
      { type: 'auth', id: '1', token: generateKey().text },
    )
    await stranger.ended

    const principal = `api-key:${id}`
    await event({
      principal,
      event: 'deleteTopic',
      outcome: 'refused',
      code: 'forbidden',
      scope: 'manage:orders',
    })
    await event({
      event: 'readTopic',
      principal: undefined,
      code: 'unauthenticated',
      target: '/v1/topics/orders/records',
    })
    await event({ principal, event: 'subscribeTopic', scope: 'read:orders' })
    await event({ principal, event: 'frame:subscribe', target: '/v1/topics/orders' })
    await event({ event: 'openSession', code: 'unauthenticated' })
    const text = await metrics(broker)
    assert.match(text, /^synod_refusals_total\{right="manage"\} 5$/m)
    assert.match(text, /^synod_refusals_total\{right="read"\} 2$/m)
    assert.match(text, /^synod_authentications_total\{kind="key",outcome="rejected"\} 2$/m)
    assert.match(text, /^synod_audit_lost_total 0$/m)
  })

  await t.test('is readable in every way, but only with a grant that names it', async () => {
    const { key } = await createApiKey(['read:_synod.audit'])
    for (const way of ['stream', 'events'])
      await receives(openHttp(t, `GET ${url}${AUDIT}/${way}?from=earliest`, bearer(key)), '"createApiKey"')
    await receives(
      await openSocket(t, `${url}${AUDIT}/subscribe?from=earliest`, bearer(key)),
      '"createApiKey"',
    )
    const session = await openSession(t, url, { credential: key })
    session.send(subscribeFrame('s', '_synod.audit'))
    await session.next('records')
    const everything = await createApiKey(['read:*', 'observe'])
    assert.equal((await as(everything.key, `GET ${AUDIT}/records`)).status, 403)
  })

  await t.test('not even an administrator can write, change or delete an internal topic', async () => {
    await within(20_000, async () =>
      assert.ok(
        (await as(admin, 'PUT /v1/topics/orders/groups/g', { body: { mode: 'queue' } })).status < 300,
      ),
    )
    const attempts: [string, unknown?][] = [
      ['PUT $'],
      ['PATCH $', { config: { retentionMs: 1_000 } }],
      ['DELETE $'],
      ['POST $/records', 1],
      ['POST $/batches', { records: [{ value: 1 }] }],
      ['POST $/partitions/0/trim', { beforeOffset: 1 }],
    ]
    for (const name of ['_synod.audit', '_synod.groups', '_synod.new']) {
      const results = [
        ...attempts.map(([line, body]) => as(admin, line.replace('$', `/v1/topics/${name}`), { body })),
        as(admin, `POST /v1/topics/${name}/ingest`, {
          body: { value: 1 },
          headers: { 'content-type': 'application/x-ndjson' },
        }),
        as(admin, 'PATCH /v1/topics/orders/groups/g', { body: { config: { deadLetterTopic: name } } }),
      ]
      for (const { body } of await Promise.all(results))
        assert.match(String(body['detail']), /read-only|reserved/)
    }
    const session = await openSession(t, url, { credential: admin })
    session.send({ type: 'produce', id: '1', topic: '_synod.audit', records: [{ value: 1 }] })
    assert.match((await session.next('error')).problem.detail, /read-only/)
    assert.equal((await as(admin, 'GET /v1/topics/_synod.groups/records')).status, 400)
    assert.doesNotMatch(JSON.stringify((await as(admin, 'GET /v1/topics')).body), /_synod/)
  })

  await t.test('lastUsedAt covers all brokers, tokens and open connections', async () => {
    const { id, key } = await createApiKey(['read:orders'])
    const usedAt = async () =>
      Date.parse(String((await as(admin, `GET /v1/api-keys/${id}`)).body['lastUsedAt']))
    assert.ok(Number.isNaN(await usedAt()))
    const token = String((await as(key, 'POST /v1/tokens', { broker: '2' })).body['token'])
    const first = await usedAt()
    assert.ok(first > 0)
    await within(10_000, async () => {
      await as(token, 'GET /v1/whoami', { broker: '3' })
      assert.ok((await usedAt()) > first)
    })
    await openSocket(t, `${url}/v1/topics/orders/subscribe`, bearer(key))
    const opened = await usedAt()
    await within(10_000, async () => assert.ok((await usedAt()) > opened))
  })

  await t.test(
    'without a majority the administrator still gets in, and the events follow exactly once',
    async () => {
      for (const broker of ['2', '3']) cluster.signal(broker, 'SIGSTOP')
      const { status, headers } = await as(admin, 'PUT /v1/topics/late', { body: { partitions: 0 } })
      assert.equal(status, 422)
      // This request times out at about the same time as the append of the event above.
      const failed = await as(admin, 'POST /v1/topics/orders/records', { body: 1 })
      assert.ok(failed.status >= 503)
      assert.equal((await as(admin, 'GET /v1/api-keys')).status, 200)
      assert.match(await metrics('1'), /^synod_audit_buffered_events [1-9]/m)
      for (const broker of ['2', '3']) cluster.signal(broker, 'SIGCONT')
      await within(30_000, async () => assert.match(await metrics('1'), /^synod_audit_buffered_events 0$/m))
      await event({ requestId: headers.get('request-id')! })
      const stored = (await readAudit(url, admin)).map((each) => JSON.stringify(each))
      assert.equal(new Set(stored).size, stored.length)
    },
  )
})
