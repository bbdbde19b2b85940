// Checks the meaning of PUT in docs/reference/conventions.md, for every resource that has one.
import assert from 'node:assert/strict'
import { test } from 'node:test'

import { openapiDocument } from '../../../src/api/http/docs/document.ts'
import { ENDPOINTS } from '../../../src/api/http/routes/index.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { checkedApi, fields, problem } from '../http/support/open-gateway.ts'

const TOPIC = '/v1/topics/{topic}'
const HOOK = 'https://receiver.invalid/a'
const issuer = (grant: string) => ({ kind: 'certificate', rules: [{ claim: 'cn', grants: [grant] }] })

/** By path: two bodies, and the field in which a GET shows their difference. */
const RESOURCES: Readonly<Record<string, readonly [object, object, string]>> = {
  [TOPIC]: [{ config: { keyIndex: true } }, { config: { maxLagMs: 500 } }, 'config'],
  [`${TOPIC}/groups/{group}`]: [{ mode: 'queue' }, { config: { retryMs: 5 } }, 'config'],
  [`${TOPIC}/webhooks/{webhook}`]: [{ url: HOOK }, { url: `${HOOK}b` }, 'url'],
  [`${TOPIC}/schedules/{schedule}`]: [
    { cron: '@yearly', key: 'k', value: 1 },
    { cron: '@yearly', key: 'k', value: 2 },
    'value',
  ],
  [`${TOPIC}/values/{key}`]: [{ n: 1 }, { n: 2 }, 'n'],
  '/v1/issuers/{issuer}': [issuer('observe'), issuer('operate'), 'rules'],
}

test('PUT has one meaning', async (t) => {
  const { publicUrl } = await startLocalBroker(t)
  const api = checkedApi(publicUrl)
  const keyWith = async (...grants: string[]) =>
    `Bearer ${(await api.post('/v1/api-keys').send({ name: 'k', grants })).body.secret}`
  api.set('Authorization', await keyWith('admin'))

  await t.test('the table has every PUT, except the one that starts a move', () => {
    const { paths } = openapiDocument(ENDPOINTS) as { paths: Record<string, object> }
    const found = Object.keys(paths).filter((path) => 'put' in paths[path]! && !path.endsWith('/replicas'))
    assert.deepEqual(found.sort(), Object.keys(RESOURCES).sort())
  })

  for (const [template, [first, second, field]] of Object.entries(RESOURCES))
    await t.test(template, async () => {
      const path = template.replaceAll(/\{\w+\}/g, 'a')
      const create = (body: object) => api.put(path).set('If-None-Match', '*').send(body)
      const show = async () => (await api.get(path).expect(200)).body[field]
      await create(first).expect(201)
      const before = await show()
      await create(first).expect(412)
      assert.ok([409, 412].includes((await create(second)).status))
      assert.deepEqual(await show(), before)
      assert.ok((await api.put(path).send(second)).ok)
      const after = await show()
      assert.notDeepEqual(after, before)
      assert.ok((await api.put(path).send(second)).ok)
      assert.deepEqual(await show(), after)
    })

  await t.test('omitted settings stay, and a repetition keeps the ETag', async () => {
    for (const path of ['/v1/topics/a', '/v1/topics/a/groups/a']) {
      const { body, headers } = await api.get(path)
      for (const spec of [undefined, { config: {} }, { config: body.config }])
        await api
          .put(path)
          .send(spec)
          .expect(200)
          .expect('ETag', headers['etag']!)
          .expect(fields({ config: body.config }))
    }
  })

  await t.test('copies of a service that start together all succeed', async () => {
    const put = () =>
      api
        .put('/v1/topics/a')
        .send({ config: { maxLagMs: 5_000 } })
        .expect(200)
    await Promise.all([put(), put(), put(), put()])
  })

  await t.test('If-Match is obeyed', async () => {
    for (const [path, config] of [
      ['/v1/topics/a', { maxLagMs: 600 }],
      ['/v1/topics/a/groups/a', { retryMs: 6 }],
    ] as const) {
      const etag = (await api.get(path)).headers['etag']!
      await api.put(path).set('If-Match', etag).send({ config }).expect(200)
      await api.put(path).set('If-Match', etag).send({ config }).expect(problem('etag-mismatch'))
    }
  })

  await t.test('what cannot change, or could delete records, gets 409', async () => {
    const put = (body: object) => api.put('/v1/topics/b').send(body)
    await put({ partitions: 2, config: { retentionMs: 60_000 } }).expect(201)
    await put({ partitions: 3, config: { retentionMs: 90_000 } }).expect(200)
    const configs = [
      { retentionMs: 60_000 },
      { cleanup: 'compact' },
      { dedupWindowCount: 1 },
      { origin: 'x' },
    ]
    for (const body of [
      { partitions: 2 },
      { replicationFactor: 3 },
      ...configs.map((config) => ({ config })),
    ])
      await put(body).expect(problem('topic-config-differs'))
    const order = { config: { order: 'key' } }
    for (const body of [{ mode: 'ordered' }, { selection: { keys: ['k'] } }, order])
      await api.put('/v1/topics/a/groups/a').send(body).expect(problem('group-config-differs'))
    await api
      .put('/v1/topics/a/webhooks/a')
      .send({ url: HOOK, config: { order: 'none' } })
      .expect(problem('group-config-differs'))
  })

  await t.test('a caller that may only create a group cannot change one', async () => {
    const worker = checkedApi(publicUrl).set('Authorization', await keyWith('read:a', 'join:*'))
    const put = (retryMs: number) => worker.put('/v1/topics/a/groups/own').send({ config: { retryMs } })
    await put(1).expect(201)
    await put(1).expect(200)
    await put(2).expect(problem('forbidden', { scope: 'manage:a' }))
  })
})
