import assert from 'node:assert/strict'

import { isSignedBy, startReceiver } from '../../../services/webhooks/receiver.ts'
import { startWebhookBroker } from '../../../services/webhooks/scene.ts'
import { within } from '../../../support/eventually.ts'
import { fields, problem } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const SECRET = `whsec_${Buffer.alloc(24, 7).toString('base64')}`

test('the routes of webhooks @long', async (t) => {
  const { api, url: brokerUrl, scene, hooked } = await startWebhookBroker(t)

  await t.test(
    'a new webhook starts at the end, and a second PUT keeps its secret, position and settings',
    async () => {
      const { topic, produce } = await scene([3])
      const [first, second] = [await startReceiver(t), await startReceiver(t)]
      const path = `${topic}/webhooks/shop`
      const { body } = await api
        .put(path)
        .send({ url: first.url, headers: { 'X-A': 'b' }, config: { maxAttempts: 3 } })
        .expect(201)
      assert.deepEqual(
        [body.config.order, body.config.timeoutMs, body.config.maxConcurrency],
        ['key', 15_000, 8],
      )
      await api.patch(`${topic}/groups/${body.group}`).send({ paused: true }).expect(200)
      await produce({ value: 1 })
      await api
        .put(path)
        .send({ url: second.url, from: 'earliest', config: { retryMs: 5 } })
        .expect(200)
        .expect(
          fields({
            secret: undefined,
            headerNames: [],
            paused: true,
            lag: 1,
            config: { ...body.config, retryMs: 5 },
          }),
        )
      await api.patch(`${topic}/groups/${body.group}`).send({ paused: false }).expect(200)
      assert.ok(isSignedBy(body.secret, await second.request(1)))
      assert.deepEqual([first.bodies(), second.bodies()], [[], ['1']])
    },
  )

  await t.test('it adopts a queue of its name, but no ordered group', async () => {
    const { topic } = await scene([3])
    const receiver = await startReceiver(t)
    await api.put(`${topic}/groups/_synod.webhook.a`).send({ mode: 'queue', from: '2' }).expect(201)
    await api.put(`${topic}/webhooks/a`).send({ url: receiver.url }).expect(201)
    assert.equal((await receiver.request(1)).body.toString(), 'job 2')
    await api.put(`${topic}/groups/_synod.webhook.b`).expect(201)
    await api.put(`${topic}/webhooks/b`).send({ url: receiver.url }).expect(problem('group-config-differs'))
  })

  await t.test('without its group it says so, until it is put again', async () => {
    const { path, group, receiver, produce } = await hooked()
    await api.delete(group).expect(204)
    assert.equal((await api.get(path).expect(200)).body.verdict.level, 'problem')
    await api.put(path).send({ url: receiver.url }).expect(200)
    await produce({ value: 1 })
    await receiver.request(1)
  })

  await t.test('bad input is rejected, and leaves no group behind', async () => {
    const { topic } = await scene([0])
    const url = 'http://127.0.0.1:1'
    const urls = [
      'ftp://a.example',
      'a.example',
      'https://u:p@a.example',
      'https://a.example/\n',
      'https://169.254.169.254',
      'http://93.184.216.34',
      brokerUrl,
    ]
    const headers = [
      { Host: 'a' },
      { 'Webhook-Id': 'a' },
      { 'a b': 'c' },
      { a: 'b\r\nc: d' },
      { a: 'x'.repeat(3_000) },
    ]
    for (const spec of [
      ...urls.map((each) => ({ url: each })),
      ...headers.map((each) => ({ url, headers: each })),
      { url, secret: 'hunter2' },
    ]) {
      const { text } = await api.put(`${topic}/webhooks/a`).send(spec).expect(problem('invalid-field'))
      assert.doesNotMatch(text, /hunter2|u:p@/)
    }
    await api
      .put(`${topic}/webhooks/a`)
      .send({ url, config: { deadLetterTopic: 'none' } })
      .expect(problem('invalid-config'))
    await api.get(`/v1/groups?topic=${topic.split('/').at(-1)}`).expect(fields({ items: [] }))
    for (const action of ['test', 'rotate'])
      await api.post(`${topic}/webhooks/a/${action}`).expect(problem('not-found'))
    await api.delete(`${topic}/webhooks/a`).expect(problem('not-found'))
  })

  await t.test('a test is signed, and reports a failure without counting it', async () => {
    const { path, receiver, secret } = await hooked()
    await api.post(`${path}/test`).expect(fields({ delivered: true, status: 204 }))
    assert.ok(isSignedBy(secret, receiver.requests[0]!))
    assert.equal(receiver.requests[0]!.headers['ce-type'], 'synod.test')
    receiver.respond = () => 410
    await api.post(`${path}/test`).expect(fields({ delivered: false, status: 410, reason: 'Status 410.' }))
    await api.get(path).expect(fields({ paused: false, failure: undefined }))
  })

  await t.test('the four latest former secrets also sign, until their time is over', async () => {
    const { path, receiver, secret } = await hooked({ secret: SECRET })
    const secrets = [secret]
    const rotate = async (rotation: object) => {
      const { body } = await api.post(`${path}/rotate`).send(rotation).expect(200)
      secrets.push(body.secret)
      return Date.parse(body.formerSecretsUntil)
    }
    const signers = async () => {
      await api.post(`${path}/test`).expect(200)
      return secrets.map((each) => Number(isSignedBy(each, receiver.requests.at(-1)!))).join('')
    }
    await api.post(`${path}/rotate`).send({ secret: SECRET }).expect(problem('invalid-field'))
    assert.equal(Math.round(((await rotate({})) - Date.now()) / 3_600_000), 24)
    for (let count = 0; count < 4; count++) await rotate({})
    assert.equal(await signers(), '011111')
    await rotate({ graceMs: 0 })
    assert.equal(await signers(), '0000001')
    await rotate({ graceMs: 100 })
    await within(30_000, async () => assert.equal(await signers(), '00000001'))
  })

  await t.test('lists come in pages', async () => {
    const { topic } = await scene([0])
    for (const name of ['c', 'a', 'b'])
      await api.put(`${topic}/webhooks/${name}`).send({ url: 'http://127.0.0.1:1' }).expect(201)
    const first = (await api.get(`/v1/webhooks?topic=${topic.split('/').at(-1)}&limit=2`).expect(200)).body
    const second = (
      await api
        .get(`/v1/webhooks?topic=${topic.split('/').at(-1)}&pageToken=${first.nextPageToken}`)
        .expect(200)
    ).body
    assert.deepEqual(
      [first, second].map(({ items }) => items.map(({ name }: { name: string }) => name)),
      [['a', 'b'], ['c']],
    )
  })
})

test('a webhook needs the rights to read and to manage its whole topic, and its secrets stay hidden @long', async (t) => {
  const { api, scene } = await startWebhookBroker(t)
  const { name, topic } = await scene([1])
  const receiver = await startReceiver(t, () => 500)
  const keyWith = async (...grants: string[]) => ({
    authorization: `Bearer ${
      (
        await api
          .post('/v1/api-keys')
          .send({ name: grants.join('-').replaceAll(/\W/g, '.'), grants })
          .expect(201)
      ).body.secret
    }`,
  })
  api.set(await keyWith('admin'))
  const path = `${topic}/webhooks/shop`
  const spec = {
    url: `${receiver.url}/private-path`,
    from: 'earliest',
    secret: SECRET,
    headers: { 'X-Key': 'private-value' },
  }
  const [manager, worker] = [
    await keyWith(`manage:${name}`, `read:${name}/ada`),
    await keyWith('read:*', 'join:*'),
  ]
  for (const caller of [manager, worker]) await api.put(path).set(caller).send(spec).expect(403)
  await api
    .put(path)
    .set(await keyWith(`manage:${name}`, `read:${name}`))
    .send(spec)
    .expect(201)
  await api.post(`${topic}/groups/_synod.webhook.shop/fetch`).set(worker).expect(403)
  await api
    .get('/v1/webhooks')
    .set(worker)
    .expect(fields({ items: [] }))
  await within(30_000, () => api.get(path).expect(fields({ failure: 'Status 500.', owner: /^api-key:/ })))
  await api.get(path).set(manager).expect(200)

  const rotated: string = (await api.post(`${path}/rotate`).expect(200)).body.secret
  const audit = await within(30_000, async () => {
    const { text } = await api.get('/v1/topics/_synod.audit/records?from=earliest').expect(200)
    assert.match(text, /putWebhook.*X-Key.*rotateWebhookSecret/s)
    return text
  })
  assert.doesNotMatch(audit, /private-path/)
  const shown = await Promise.all([path, '/v1/webhooks'].map((each) => api.get(each).expect(200)))
  for (const text of [audit, ...shown.map((response) => response.text)])
    for (const hidden of [SECRET, rotated, 'private-value']) assert.ok(!text.includes(hidden))
})
