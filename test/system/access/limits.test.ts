import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openHttp, openSession, openSocket, receives, subscribeFrame } from './open-connections.ts'
import { bearer, secured } from './secured-cluster.ts'
import { within } from '../../support/eventually.ts'
import { startDev } from '../../support/dev-cluster.ts'
import type { Answer } from '../api.ts'

/** With a limit of one byte per second, one such record uses a bucket up for the rest of the test. */
const text = (mark: string) => mark.padEnd(2_000, '.')

function assertLimited({ status, body, headers }: Answer, limit: string): void {
  assert.deepEqual([status, body['code'], body['limit']], [429, 'rate-limited', limit])
  assert.deepEqual([body['retryable'], body['sideEffects']], [true, 'none'])
  assert.ok(Number(headers.get('retry-after')) >= 1)
}

test('limits in a cluster of three brokers', async (t) => {
  const cluster = await secured(t, () => startDev(t))
  const { as } = cluster
  const admin = cluster.admin.key
  const { url } = cluster.broker('1')
  let topicCount = 0
  /** A new topic, and a key with these limits. */
  async function scene(limits: object) {
    const name = `t${++topicCount}`
    const topic = `/v1/topics/${name}`
    await as(admin, `PUT ${topic}`)
    const { id, key } = await cluster.createApiKey(['read:*', 'produce:*', 'manage:*', 'join:*'], { limits })
    const produce = (mark: string, credential = admin) =>
      as(credential, `POST ${topic}/records`, { body: text(mark) })
    const alter = (changed: object) => as(admin, `PATCH /v1/api-keys/${id}`, { body: { limits: changed } })
    const remaining = async () =>
      (await as(key, 'GET /v1/whoami')).body['remaining'] as Record<string, number>
    const stored = async () =>
      ((await as(admin, `GET ${topic}/records?from=earliest`)).body['records'] as unknown[]).length
    return { id, name, topic, key, produce, alter, remaining, stored }
  }
  /** Waits until the limit has paused streams a few more times. So a record that has not arrived by then is held back. */
  async function paused(limit: string): Promise<void> {
    const count = async () => {
      const metrics = String((await as(admin, 'GET /metrics')).body['text'])
      return Number(
        new RegExp(`^synod_rate_limited_total\\{limit="${limit}"\\} (\\d+)`, 'm').exec(metrics)?.[1] ?? 0,
      )
    }
    const before = await count()
    await within(10_000, async () => {
      await new Promise((resolve) => setTimeout(resolve, 100))
      assert.ok((await count()) >= before + 2)
    })
  }

  await t.test(
    'requests: a key and its tokens share a bucket at each broker, and probes are free',
    async () => {
      const { key, remaining } = await scene({ requestsPerSecond: 1 })
      assert.equal((await remaining())['requests'], 4)
      const token = String((await as(key, 'POST /v1/tokens')).body['token'])
      const burst = await Promise.all(Array.from({ length: 30 }, () => as(token, 'GET /v1/topics')))
      const refused = burst.filter(({ status }) => status !== 200)
      assert.ok(refused.length > 0 && refused.length <= 27, String(refused.length))
      for (const answer of refused) assertLimited(answer, 'requestsPerSecond')
      for (let count = 0; count < 10; count++)
        for (const path of ['/readyz', '/problems/rate-limited'])
          assert.equal((await as(key, `GET ${path}`)).status, 200)
      assert.equal((await as(key, 'GET /v1/topics', { broker: '2' })).status, 200)
      await within(10_000, async () => assert.equal((await as(key, 'GET /v1/topics')).status, 200))
    },
  )

  await t.test(
    'produced bytes: a record larger than the bucket passes, and the next is rejected unread',
    async () => {
      const { topic, key, produce, remaining, stored } = await scene({ produceBytesPerSecond: 1 })
      assert.equal((await produce('first', key)).status, 201)
      assertLimited(await produce('second', key), 'produceBytesPerSecond')
      const unsent = openHttp(t, `POST ${url}${topic}/records`, { ...bearer(key), 'content-length': '100' })
      await receives(unsent, 'rate-limited')
      assert.deepEqual(await remaining(), { produceBytes: 0 })
      assert.equal(await stored(), 1)
    },
  )

  const tokenOf = async (key: string, subject: string, limits?: object) =>
    String((await as(key, 'POST /v1/tokens', { body: { subject, limits } })).body['token'])

  await t.test('one subject leaves room for the others, with limits of its own or without', async () => {
    for (const limits of [undefined, { streams: 1, produceBytesPerSecond: 1 }]) {
      const { topic, key, produce } = await scene({ streams: limits ? 100 : 4, produceBytesPerSecond: 20 })
      const fresh = (subject: string) => tokenOf(key, subject, limits)
      for (const subject of ['eve', 'ada']) {
        assert.equal((await produce('huge', await fresh(subject))).status, 201)
        assertLimited(await produce('more', await fresh(subject)), 'produceBytesPerSecond')
        await receives(openHttp(t, `GET ${url}${topic}/events`, bearer(await fresh(subject))), 'id:')
        const { ticket } = (await as(await fresh(subject), 'POST /v1/tickets')).body
        await receives(openHttp(t, `GET ${url}${topic}/events?ticket=${String(ticket)}`, {}), 'rate-limited')
      }
    }
  })

  await t.test(
    'a subject’s rejected requests cost its key nothing, and a login keeps its limits',
    async () => {
      const { key } = await scene({ requestsPerSecond: 4 })
      const limits = { requestsPerSecond: 1, streams: 2 }
      assert.equal((await as(key, 'POST /v1/tokens', { body: { limits } })).body['code'], 'invalid-field')
      const eve = await tokenOf(key, 'eve', limits)
      const login = /synod_token_[^;]+/.exec((await as(eve, 'POST /v1/login')).headers.get('set-cookie')!)![0]
      assert.equal((await as(login, 'POST /v1/tokens', { body: { limits: {} } })).status, 403)
      assert.deepEqual((await as(await tokenOf(login, 'eve'), 'GET /v1/whoami')).body['limits'], limits)
      const burst = await Promise.all(Array.from({ length: 40 }, () => as(eve, 'GET /v1/topics')))
      assert.ok(burst.some(({ status }) => status === 429))
      assert.equal((await as(await tokenOf(key, 'ada'), 'GET /v1/topics')).status, 200)
    },
  )

  await t.test(
    'a blocked subject loses its connections and schedules, and the others keep theirs',
    async () => {
      const { id, topic, key, produce, alter } = await scene({})
      const [ada, eve] = [await tokenOf(key, 'ada'), await tokenOf(key, 'eve')]
      const feeds = [ada, eve].map((token) => openHttp(t, `GET ${url}${topic}/events`, bearer(token)))
      for (const feed of feeds) await receives(feed, 'id:')
      await within(20_000, async () =>
        assert.ok((await as(eve, `POST ${topic}/records?delay=1h`, { body: 'x' })).status < 300),
      )
      await as(admin, `PATCH /v1/api-keys/${id}`, { body: { blocked: ['eve'] } })
      await receives(feeds[1]!, 'has blocked')
      assert.match(JSON.stringify((await as(admin, `GET ${topic}/schedules`)).body), /has blocked/)
      await alter({ streams: 100 })
      assert.equal((await produce('refused', eve)).status, 401)
      await produce('welcome', ada)
      await receives(feeds[0]!, 'welcome')
      await as(admin, `PATCH /v1/api-keys/${id}`, { body: { blocked: [] } })
      assert.equal((await produce('again', eve)).status, 201)
    },
  )

  await t.test('produced bytes: ingests and sessions are slowed, and lose nothing', async () => {
    const { name, topic, key, alter, stored } = await scene({ produceBytesPerSecond: 1 })
    const ingest = openHttp(t, `POST ${url}${topic}/ingest`, bearer(key))
    ingest.send(`{"text":"${text('a')}"}\n`)
    await receives(ingest, '"offset":0')
    ingest.send(`{"text":"${text('b')}"}\n`)
    const session = await openSession(t, url, { credential: key })
    for (const id of ['c', 'd', 'e'])
      session.send({ type: 'produce', id, topic: name, records: [{ text: text(id) }] })
    await session.next('produced')
    await paused('produceBytesPerSecond')
    assert.equal(await stored(), 2)
    await alter({ produceBytesPerSecond: null })
    await within(10_000, async () => assert.equal(await stored(), 5))
    await session.next('produced', ({ id }) => id === 'e')
    assert.deepEqual(
      session.of('produced').map(({ id }) => id),
      ['c', 'd', 'e'],
    )
  })

  await t.test('read bytes: pages are rejected, and every kind of stream is slowed', async () => {
    const { name, topic, key, produce, alter } = await scene({})
    await produce('first')
    await within(20_000, async () =>
      assert.ok((await as(admin, `PUT ${topic}/groups/queue`, { body: { mode: 'queue' } })).status < 300),
    )
    const streams = [
      openHttp(t, `GET ${url}${topic}/stream?from=earliest`, bearer(key)),
      openHttp(t, `GET ${url}${topic}/events?from=earliest`, bearer(key)),
      await openSocket(t, `${url}${topic}/subscribe?from=earliest`, bearer(key)),
      await openSocket(t, `${url}${topic}/subscribe?group=ordered&mode=ordered`, bearer(key)),
      await openSocket(t, `${url}/v1/ws`, bearer(key), subscribeFrame('s', name)),
    ]
    const queue = await openSocket(t, `${url}${topic}/subscribe?group=queue`, bearer(key))
    for (const stream of [...streams, queue]) await receives(stream, 'first')
    // The limit also reaches the connections that are already open.
    await alter({ readBytesPerSecond: 1 })
    assert.equal((await as(key, `GET ${topic}/records?from=earliest`)).status, 200)
    assertLimited(await as(key, `GET ${topic}/partitions/0/records/0`), 'readBytesPerSecond')
    assertLimited(await as(key, `POST ${topic}/groups/queue/next`), 'readBytesPerSecond')
    // A fetch or a read of a group that was already waiting delivers one more time.
    assert.equal((await produce('second', key)).status, 201)
    await paused('readBytesPerSecond')
    await produce('third')
    await paused('readBytesPerSecond')
    for (const [index, stream] of [...streams, queue].entries())
      assert.doesNotMatch(stream.text, /third/, String(index))
    await alter({ readBytesPerSecond: null })
    for (const stream of [...streams, queue]) await receives(stream, 'third')
  })

  await t.test(
    'the records of a group: their content needs the right to read, and counts as read',
    async () => {
      const { topic, key, produce } = await scene({ readBytesPerSecond: 1 })
      await produce('secret')
      await within(20_000, async () =>
        assert.match(
          JSON.stringify((await as(admin, `POST ${topic}/groups/g/fetch?mode=queue`)).body),
          /secret/,
        ),
      )
      const list = (credential: string) => as(credential, `GET ${topic}/groups/g/records?state=running`)
      const seen = JSON.stringify(
        (await list((await cluster.createApiKey(['observe', 'manage:*'])).key)).body,
      )
      assert.match(seen, /"offset":0,"hidden":true,"attempts":1/)
      assert.doesNotMatch(seen, /secret/)
      assert.match(JSON.stringify((await list(key)).body), /secret/)
      assertLimited(await list(key), 'readBytesPerSecond')
      assertLimited(await as(key, `GET ${topic}/groups/g/records?state=parked`), 'readBytesPerSecond')
    },
  )

  await t.test('requests: one that lacks a grant counts too', async () => {
    const { key } = await scene({ requestsPerSecond: 1 })
    const burst = await Promise.all(Array.from({ length: 30 }, () => as(key, 'GET /v1/api-keys')))
    assert.deepEqual(new Set(burst.map(({ status }) => status)), new Set([403, 429]))
  })

  await t.test('frames: a worker finishes its records for free, and pays for everything else', async () => {
    const { name, topic, key, alter } = await scene({ requestsPerSecond: 1 })
    const records = Array.from({ length: 301 }, () => ({ text: 'job', partition: 0 }))
    await as(admin, `POST ${topic}/batches`, { body: { records } })
    await within(20_000, async () =>
      assert.ok(
        (await as(admin, `PUT ${topic}/groups/g`, { body: { mode: 'queue', config: { leaseMs: 600_000 } } }))
          .status < 300,
      ),
    )
    const session = await openSession(t, url, { credential: key })
    session.send(subscribeFrame('s', name, { group: { name: 'g' } }))
    await within(20_000, () => assert.equal(session.offsets('s').length, 301))
    // At a tenth of a request each, these would take a minute.
    for (let offset = 0; offset < 300; offset++) {
      session.send({ type: 'ack', id: `done${offset}`, sid: 's', done: [`0@${offset}`] })
      session.send({ type: 'credit', sid: 's', records: 1, bytes: 3 })
    }
    await session.next('acked', ({ id }) => id === 'done299')
    const { delivery } = session.of('records').at(-1)!
    for (let count = 0; count < 1_000; count++)
      session.send({ type: 'ack', id: `more${count}`, sid: 's', delivery, extend: true })
    await paused('requestsPerSecond')
    assert.ok(session.of('acked').length < 300 + 500)
    await alter({ requestsPerSecond: null })
    await session.next('acked', ({ id }) => id === 'more999')
  })

  await t.test('streams: counts all kinds, and a renewed session once', async () => {
    const { topic, key, produce, remaining } = await scene({ streams: 3 })
    await produce('first')
    await receives(openHttp(t, `GET ${url}${topic}/stream?from=earliest`, bearer(key)), 'first')
    await openSocket(t, `${url}${topic}/subscribe`, bearer(key))
    const session = await openSession(t, url, { credential: key })
    session.send({ type: 'auth', id: '1', token: key })
    await session.next('authenticated')
    assert.deepEqual(await remaining(), { streams: 0 })
    assertLimited(await as(key, `GET ${topic}/events`), 'streams')
    await receives(openHttp(t, `POST ${url}${topic}/ingest`, bearer(key)), 'rate-limited')
    await assert.rejects(openSocket(t, `${url}${topic}/subscribe`, bearer(key)), /429/)
    const late = await openSocket(t, `${url}/v1/ws`, {}, { type: 'auth', id: '1', token: key })
    assert.equal(await late.ended, 4100)
    session.socket.close()
    await within(10_000, async () => assert.deepEqual(await remaining(), { streams: 1 }))
  })

  await t.test('partitions: holds across brokers, counts added ones, and frees deleted ones', async () => {
    const { topic, key, remaining } = await scene({ partitions: 3 })
    const racing = await Promise.all(
      ['1', '2', '3'].map((broker) =>
        as(key, `PUT /v1/topics/own${broker}`, { broker, body: { partitions: 2 } }),
      ),
    )
    assert.deepEqual(racing.map(({ body }) => body['code'] ?? 'created').sort(), [
      'created',
      'too-many-partitions',
      'too-many-partitions',
    ])
    assert.equal((await as(key, `PATCH ${topic}`, { body: { partitions: 3 } })).status, 409)
    assert.equal((await as(key, `PATCH ${topic}`, { body: { partitions: 2 } })).status, 200)
    assert.equal(
      (await as(key, 'POST /v1/topics/auto/records', { body: 1 })).body['code'],
      'too-many-partitions',
    )
    const own = racing.find(({ status }) => status === 201)!.body['name']
    assert.equal((await as(key, `PUT /v1/topics/${String(own)}`)).status, 200)
    await as(admin, `DELETE /v1/topics/${String(own)}`)
    assert.deepEqual(await remaining(), { partitions: 2 })
  })
})
