import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { textRecord } from '../../support/cluster.ts'
import { within } from '../../support/eventually.ts'
import { isSignedBy, startReceiver } from './receiver.ts'
import { startWebhookBroker } from './scene.ts'
import { test } from '../../support/runner/tiers.ts'

const TRACE = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'
const numbered = (count: number) => Array.from({ length: count }, (_, value) => ({ value }))

test('what a receiver gets @long', async (t) => {
  const { broker, api, hooked } = await startWebhookBroker(t)

  await t.test('the value as it was stored, signed, with the key, the trace and CloudEvents', async () => {
    const { name, topic, receiver, secret } = await hooked({ headers: { Authorization: 'Bearer abc' } })
    const given = {
      traceparent: TRACE,
      tracestate: 'a=b',
      'ce-type': 'order.paid',
      'Record-Header-Shop': 'eu',
    }
    await api.post(`${topic}/records?key=a%20b`).set(given).type('json').send('{ "id": 1.0 }').expect(201)
    const request = await receiver.request(1)
    assert.equal(request.body.toString(), '{ "id": 1.0 }')
    assert.ok(isSignedBy(secret, request))
    assert.ok(!isSignedBy(secret, { ...request, body: Buffer.from('{ "id": 1.1 }') }))
    const expected = {
      'content-type': 'application/json',
      authorization: 'Bearer abc',
      traceparent: TRACE,
      tracestate: 'a=b',
      'ce-specversion': '1.0',
      'ce-type': 'order.paid',
      'ce-id': request.headers['webhook-id'],
      'ce-source': `/v1/topics/${name}`,
      'record-key': 'a%20b',
      'record-offset': '0',
      'record-attempt': '1',
      'record-header-shop': 'eu',
    }
    assert.deepEqual(request.headers, { ...request.headers, ...expected })
  })

  await t.test('bytes and tombstones, whose signature covers exactly the body', async () => {
    const { produce, receiver, secret } = await hooked()
    await produce({ key: 'k', base64: '/wD+' }, { key: 'k' })
    await receiver.request(2)
    assert.deepEqual(
      receiver.requests.map(({ body }) => body.toString('base64')),
      ['/wD+', ''],
    )
    for (const { headers, body } of receiver.requests) {
      const hmac = createHmac('sha256', Buffer.from(secret.slice(6), 'base64'))
      hmac
        .update(`${headers['webhook-id'] as string}.${headers['webhook-timestamp'] as string}.`)
        .update(body)
      assert.equal(headers['webhook-signature'], `v1,${hmac.digest('base64')}`)
    }
  })

  await t.test('a valid request, whatever the headers of the record are', async () => {
    const { name, receiver, secret } = await hooked({ headers: { Authorization: 'mine' } })
    const evil = 'x\r\nInjected: 1\r\n\r\nGET / HTTP/1.1'
    const forged = ['webhook-id', 'Authorization', 'Host', 'Content-Length', '__proto__'].map(
      (own) => [own, '1'] as const,
    )
    const drafts = [
      {
        contentType: evil,
        key: evil,
        headers: [
          ['a', evil],
          [evil, 'b'],
          ['ce-type', evil],
          [`ce-${evil}`, 'c'],
          ['n', null],
        ],
      },
      { headers: [...forged, ['ce-id', 'first'], ['CE-ID', 'second'], ['tracestate', '€']] },
      {
        key: '€'.repeat(1_300),
        headers: [
          ['big', 'x'.repeat(8_000)],
          ['traceparent', TRACE],
        ],
      },
    ] as const
    for (const [index, draft] of drafts.entries()) {
      const records = [{ ...textRecord('1'), ...draft }]
      const topic = broker.ports.topics.known(name)!
      await broker.ports.log.append({
        topic,
        partition: 0,
        records,
        idempotency: undefined,
        expectedOffset: undefined,
        acks: 'majority',
      })
      const request = await receiver.request(index + 1)
      assert.ok(isSignedBy(secret, request))
      const { injected, authorization, 'ce-type': type } = request.headers
      assert.deepEqual([injected, authorization, type], [undefined, 'mine', 'synod.record'])
    }
    const [, twice, large] = receiver.requests.map(({ headers }) => headers)
    assert.equal(twice!['ce-id'], 'first')
    assert.deepEqual([large!['record-omitted'], large!['traceparent']], ['key, headers', TRACE])
  })

  await t.test('a CloudEvent in structured mode gets no second identity', async () => {
    const { topic, receiver } = await hooked({})
    const event = '{"specversion":"1.0","id":"8","source":"/shop","type":"order.paid"}'
    await api.post(`${topic}/records`).type('application/cloudevents+json').send(event).expect(201)
    const { headers } = await receiver.request(1)
    assert.deepEqual([headers['content-type'], headers['ce-id']], ['application/cloudevents+json', undefined])
  })

  await t.test('only the records of its selection', async () => {
    const { produce, receiver, shows } = await hooked({ selection: { filter: 'total>100' } })
    await produce({ value: { total: 5 } }, { value: { total: 500 } })
    await receiver.request(1)
    await shows({ lag: 0 })
    assert.deepEqual(receiver.bodies(), ['{"total":500}'])
  })
})

test('when requests fail @long', async (t) => {
  const { api, hooked, measures } = await startWebhookBroker(t)

  await t.test(
    'a record holds up only its key, is parked after its attempts, and can be replayed',
    async () => {
      const { produce, receiver, shows, group } = await hooked(
        { config: { maxAttempts: 3, retryMs: 10 } },
        ({ body }, response) =>
          body.toString() === 'bad' ? void response.writeHead(500).end('no such order') : 200,
      )
      await produce({ key: 'a', text: 'bad' }, { key: 'a', text: 'next' }, { key: 'b', text: 'other' })
      await shows({ lag: 0, parked: 1, failure: 'Status 500: no such order' })
      assert.deepEqual(
        receiver.bodies().filter((body) => body !== 'other'),
        ['bad', 'bad', 'bad', 'next'],
      )
      receiver.respond = () => 200
      await api.post(`${group}/records`).send({ action: 'replay', state: 'parked' }).expect(200)
      await shows({ lag: 0, parked: 0, failure: undefined })
      const tries = receiver.requests
        .filter(({ body }) => body.toString() === 'bad')
        .map(({ headers }) => headers)
      assert.deepEqual(
        tries.map((headers) => headers['record-attempt']),
        ['1', '2', '3', '1'],
      )
      assert.equal(new Set(tries.map((headers) => headers['webhook-id'])).size, 1)
    },
  )

  await t.test('410 pauses the webhook, and it continues with that record', async () => {
    const { produce, receiver, shows, group } = await hooked({ config: { retryMs: 0 } }, () => 410)
    await produce({ text: 'a' })
    await shows({ paused: true, failure: 'Status 410.' })
    assert.match((await api.get(group)).body.verdict.message, /^Its receiver responded with 410 Gone/)
    receiver.respond = () => 200
    await api.patch(group).send({ paused: false }).expect(200)
    await shows({ lag: 0, parked: 0 })
    assert.deepEqual(receiver.bodies(), ['a', 'a'])
  })

  await t.test('Retry-After lengthens the backoff', async () => {
    const { produce, shows, group } = await hooked(
      { config: { retryMs: 0 } },
      (_, response) => void response.writeHead(429, { 'retry-after': '3000' }).end(),
    )
    await produce({ text: 'a' })
    await shows({ failure: 'Status 429.' })
    assert.equal((await api.get(group)).body.verdict.state, 'retrying')
    const [{ attempts, nextAttemptAt }] = (await api.get(`${group}/records?state=delayed`).expect(200)).body
      .items
    assert.equal(attempts, 1)
    assert.ok(Date.parse(nextAttemptAt) > Date.now() + 2_000_000)
  })

  await t.test('a short Retry-After does not shorten the backoff', async () => {
    const { produce, shows, group } = await hooked(
      { config: { retryMs: 3_000_000 } },
      (_, response) => void response.writeHead(503, { 'retry-after': '1' }).end(),
    )
    await produce({ text: 'a' })
    await shows({ failure: 'Status 503.' })
    const [{ nextAttemptAt }] = (await api.get(`${group}/records?state=delayed`).expect(200)).body.items
    assert.ok(Date.parse(nextAttemptAt) > Date.now() + 2_000_000)
  })

  await t.test(
    'a webhook is failing until a request succeeds, even if it has given up on all records',
    async () => {
      const { produce, receiver, shows, path } = await hooked(
        { config: { retryMs: 0, maxAttempts: 10 } },
        () => 500,
      )
      const state = async () => (await api.get(path).expect(200)).body.verdict.state
      await produce({ text: 'a' })
      await shows({ parked: 1 })
      assert.equal(await state(), 'failing')
      receiver.respond = () => 200
      await produce({ text: 'b' })
      await shows({ lag: 0 })
      assert.equal(await state(), 'parked')
    },
  )

  await t.test('a request ends at timeoutMs', async () => {
    const { produce, receiver, shows } = await hooked(
      { config: { timeoutMs: 500, maxAttempts: 1 } },
      () => {},
    )
    await produce({ text: 'a' })
    await shows({ parked: 1, failure: /No response within 500 ms|exceeded the time limit/ })
    await within(30_000, () => assert.equal(receiver.running().length, 0))
  })

  await t.test('after ten failures in a row, one request runs at a time until one succeeds', async () => {
    const { produce, receiver, group } = await hooked(
      { config: { retryMs: 3_600_000, timeoutMs: 120_000 } },
      () => 500,
    )
    const counts = (expected: number[]) =>
      within(30_000, async () => {
        const { running, delayed } = (await api.get(group)).body
        assert.deepEqual([running, delayed, receiver.running().length], expected)
      })
    await produce(...numbered(10))
    await counts([0, 10, 0])
    await measures('webhook_failing_workers', 1)
    const held: (() => void)[] = []
    receiver.respond = (_, response) => void held.push(() => response.end())
    await produce(...numbered(20))
    await within(30_000, async () =>
      assert.deepEqual([(await api.get(group)).body.running, held.length], [1, 1]),
    )
    held[0]!()
    await within(30_000, () => assert.equal(receiver.running().length, 8))
    await measures('webhook_failing_workers', 0)
  })
})

test('deleting a webhook or its topic cancels its requests, and leaves nothing running @long', async (t) => {
  const { api, hooked, measures } = await startWebhookBroker(t)
  for (const what of ['path', 'topic'] as const) {
    const scene = await hooked({ config: { timeoutMs: 120_000 } }, () => {})
    await scene.produce(...numbered(20))
    await scene.receiver.request(8)
    await measures('webhook_workers', 1)
    await api.delete(scene[what]).expect(204)
    await within(30_000, () => assert.equal(scene.receiver.running().length, 0))
    for (const name of ['webhook_workers', 'webhook_request_bytes', 'group_waiting_fetches'])
      await measures(name, 0)
    await api.put(scene.topic)
    for (const gone of [scene.path, scene.group]) await api.get(gone).expect(404)
    assert.equal(scene.receiver.requests.length, 8)
  }
})

test('a broker without webhooks has no worker, and creates no shards for them @long', async (t) => {
  const { broker, api, scene, metric } = await startWebhookBroker(t)
  await scene([5])
  assert.deepEqual((await api.get('/v1/webhooks').expect(200)).body, { items: [] })
  assert.equal(await metric('webhook_workers'), 0)
  assert.equal(broker.ports.topics.known('_synod.groups'), undefined)
})

test('the hanging webhooks of one caller hold at most half of the room, and catch up afterwards @long', async (t) => {
  const { api, scene, metric } = await startWebhookBroker(t, { memory: '128MiB' })
  const { topic } = await scene([40])
  const keyWith = async (name: string) =>
    `Bearer ${
      (
        await api
          .post('/v1/api-keys')
          .send({ name, grants: ['admin'] })
          .expect(201)
      ).body.secret
    }`
  api.set('authorization', await keyWith('greedy'))
  const held: (() => void)[] = []
  const [hanging, healthy] = [
    await startReceiver(t, (_, response) => void held.push(() => response.end())),
    await startReceiver(t),
  ]
  const spec = { from: 'earliest', config: { timeoutMs: 120_000, maxConcurrency: 40 } }
  for (let index = 0; index < 12; index++)
    await api
      .put(`${topic}/webhooks/w${index}`)
      .send({ ...spec, url: `${hanging.url}/${index}` })
      .expect(201)
  await within(30_000, async () => assert.ok((await metric('webhook_waiting_workers')) > 0))
  await api
    .put(`${topic}/webhooks/other`)
    .set('authorization', await keyWith('modest'))
    .send({ ...spec, url: healthy.url })
    .expect(201)
  await healthy.request(40)
  // Half of the 20 MiB for requests, at 64 KiB each.
  assert.ok(hanging.requests.length <= 160, `${hanging.requests.length} requests hang`)
  hanging.respond = () => 200
  for (const respond of held) respond()
  await within(60_000, () =>
    assert.equal(
      new Set(hanging.requests.map(({ path, body }) => `${path} ${body.toString()}`)).size,
      12 * 40,
    ),
  )
})

test('a webhook is slowed to the present limit on read bytes of its owner @long', async (t) => {
  const { api, scene, hooked } = await startWebhookBroker(t)
  const newKey = async (name: string) =>
    (
      await api
        .post('/v1/api-keys')
        .send({ name, grants: ['admin'] })
        .expect(201)
    ).body
  api.set('authorization', `Bearer ${(await newKey('free')).secret}`)
  const free = await hooked()
  const { topic, produce } = await scene([0])
  const receiver = await startReceiver(t)
  const { id, secret: key } = await newKey('slow')
  await api
    .put(`${topic}/webhooks/slow`)
    .set('authorization', `Bearer ${key}`)
    .send({ url: receiver.url })
    .expect(201)
  await api
    .patch(`/v1/api-keys/${id}`)
    .send({ limits: { readBytesPerSecond: 1_024 } })
    .expect(200)
  const records = Array.from({ length: 3 }, () => ({ key: 'a', text: 'x'.repeat(500_000) }))
  await produce(...records)
  await receiver.request(1)
  await free.produce(...records)
  await free.receiver.request(3)
  assert.equal(receiver.requests.length, 1)
})
