import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { test, type TestContext } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { startLocalBroker } from '../../support/local-broker.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import {
  openHttp,
  openSession,
  openSocket,
  receives,
  subscribeFrame,
  type Connection,
} from './open-connections.ts'
import { bearer, startSecured, type SecuredCluster } from './secured-cluster.ts'
import { replaceFile } from '../../support/tls/certificates.ts'
import { call, createTopic, produce } from '../api.ts'

const GRANTS = ['read:*', 'produce:*', 'join:*']

test('long requests on a cluster with keys', { concurrency: 4 }, async (t) => {
  const cluster = await startSecured(t)
  await Promise.all(Object.entries(CASES).map(([name, run]) => t.test(name, (each) => run(each, cluster))))
})

test('a stream ends when the cluster secret that has signed its token is removed', async (t) => {
  const clusterSecretFile = join(tempDir(t), 'secret')
  replaceFile(clusterSecretFile, randomBytes(32).toString('hex'))
  const { publicUrl, ports } = await startLocalBroker(t, { clusterSecretFile })
  await createTopic(publicUrl, 't', { partitions: 1 })
  await produce(publicUrl, 't', 'first')
  const { text } = await ports.access.createApiKey(
    { name: 'ops', grants: ['admin'], limits: {} },
    BY_OPERATOR,
  )
  const { body } = await call(publicUrl, '/v1/tokens', { method: 'POST', headers: bearer(text) })
  const stream = openHttp(
    t,
    `GET ${publicUrl}/v1/topics/t/stream?from=earliest`,
    bearer(String(body['token'])),
  )
  await receives(stream, 'first')
  replaceFile(clusterSecretFile, randomBytes(32).toString('hex'))
  await receives(stream, 'token-expired')
})

const CASES: Record<string, (t: TestContext, cluster: SecuredCluster) => Promise<void>> = {
  async 'a revocation ends every kind of connection before it is answered'(t, cluster) {
    const { id, key } = await cluster.createApiKey(GRANTS)
    const open = await openEveryKind(t, cluster, 'revoked', key)
    assert.deepEqual((await asAdmin(cluster, `DELETE /v1/api-keys/${id}`)).brokersBehind, [])
    await open.assertEnded({ code: 'unauthenticated', status: 401, closeCode: 4501 })
  },

  async 'a revocation frees a body that never ends'(t, cluster) {
    const { id, key } = await cluster.createApiKey(GRANTS)
    const { url } = cluster.broker('3')
    const headers = { ...bearer(key), 'content-length': '900000' }
    const upload = openHttp(t, `POST ${url}/v1/topics/unfinished/records`, headers)
    await eventually(async () => {
      const metrics = await fetch(`${url}/metrics`, { headers: bearer(cluster.admin.key) })
      assert.match(await metrics.text(), /^synod_pool_used\{pool="bodies"\} 9\d{5}$/m)
    })
    await asAdmin(cluster, `DELETE /v1/api-keys/${id}`)
    assert.equal(await upload.ended, 401)
  },

  async 'a narrowed key ends the connections of its tokens'(t, cluster) {
    const { id, key } = await cluster.createApiKey(GRANTS)
    const open = await openEveryKind(t, cluster, 'narrowed', await tokenOf(cluster, key))
    await asAdmin(cluster, `PATCH /v1/api-keys/${id}`, { grants: ['read:other'] })
    await open.assertEnded({ code: 'forbidden', status: 403, closeCode: 4503 })
  },

  async 'an expired key ends every kind of connection'(t, cluster) {
    const { id, key } = await cluster.createApiKey(GRANTS)
    const open = await openEveryKind(t, cluster, 'expired', key)
    await asAdmin(cluster, `PATCH /v1/api-keys/${id}`, {
      expiresAt: new Date(Date.now() + 3_000).toISOString(),
    })
    await open.allEnded()
    await open.assertEnded({ code: 'unauthenticated', status: 401, closeCode: 4501 })
  },

  async 'a narrowed key ends only the subscriptions that lost their grant, and their frames'(t, cluster) {
    const { id, key } = await cluster.createApiKey(GRANTS)
    for (const topic of ['kept', 'lost']) await asAdmin(cluster, `PUT /v1/topics/${topic}`)
    const { url } = cluster.broker('2')
    const stream = openHttp(t, `GET ${url}/v1/topics/kept/stream?from=earliest`, bearer(key))
    const session = await openSession(t, url, { credential: key })
    session.send(subscribeFrame('kept', 'kept'))
    session.send(subscribeFrame('lost', 'lost'))
    session.send(subscribeFrame('group', 'kept', { group: { name: 'g' } }))
    for (const sid of ['kept', 'lost', 'group'])
      await session.next('subscribed', (frame) => frame.sid === sid)
    await asAdmin(cluster, `PATCH /v1/api-keys/${id}`, { grants: ['read:kept'] })
    session.send({ type: 'seek', id: 'seek', sid: 'lost', from: 'earliest' })
    session.send({ type: 'ack', id: 'ack', sid: 'group', positions: [{ partition: 0, nextOffset: 0 }] })
    session.send(subscribeFrame('again', 'lost'))
    await asAdmin(cluster, 'POST /v1/topics/kept/records', { late: 1 })
    await receives(stream, 'late')
    await session.next('records', ({ sid }) => sid === 'kept')
    await session.settled()
    assert.deepEqual(
      session.of('error').map((error) => `${error.id} ${error.sid} ${error.problem.code}`),
      [
        'undefined lost forbidden',
        'undefined group forbidden',
        'seek undefined not-found',
        'ack undefined not-found',
        'again again forbidden',
      ],
    )
  },

  async 'a session begins with auth, and the frames behind it count'(t, cluster) {
    await asAdmin(cluster, 'PUT /v1/topics/first')
    const { id, key } = await cluster.createApiKey(GRANTS)
    for (const protocol of ['synod.v1.json', 'synod.v1.bin']) {
      const session = await openSession(t, cluster.broker('3').url, { protocol })
      session.send({ type: 'auth', id: 'a', token: key })
      const headers = { big: 'x'.repeat(7_000) }
      session.send({
        type: 'produce',
        id: 'p',
        topic: 'first',
        records: [{ headers }, { headers }, { headers }],
      })
      await session.next('produced')
      assert.equal(session.frames[0]?.type, 'welcome')
      assert.deepEqual(session.frames[1], { type: 'authenticated', id: 'a', principal: `api-key:${id}` })
    }
  },

  async 'a session without valid credentials is closed and never welcomed'(t, cluster) {
    const { url } = cluster.broker('1')
    const openings: [send: string | undefined, closeCode: number, detail: RegExp, isFinal?: boolean][] = [
      [undefined, 4103, /within 5 s/],
      ['{"type":"ping"}', 4501, /needs credentials/],
      ['{"type":"auth","id":"a","token":"synod_key_wrong"}', 4501, /mistyped/],
      [`{"type":"auth","id":"a","token":"${cluster.admin.key}"${' '.repeat(33_000)}}`, 4501, /32768 bytes/],
      [' '.repeat(1_000_000), 4501, /32768 bytes/, false],
    ]
    const check = async ([text, closeCode, detail, fin = true]: (typeof openings)[number]) => {
      const session = await openSession(t, url)
      if (text !== undefined) session.socket.send(text, { fin })
      assert.equal(await session.closed, closeCode)
      assert.equal(session.frames.length, 1)
      assert.match(session.of('error')[0]!.problem.detail, detail)
    }
    await Promise.all(openings.map(check))
  },

  async 'a session renews its token without a gap, but only for the same subject'(t, cluster) {
    await asAdmin(cluster, 'PUT /v1/topics/renewed')
    const [{ key }, other] = [await cluster.createApiKey(GRANTS), await cluster.createApiKey(GRANTS)]
    const { url } = cluster.broker('1')
    const [ada, bob, stranger] = await Promise.all([
      tokenOf(cluster, key, { subject: 'ada', grants: ['read:renewed'] }),
      tokenOf(cluster, key, { subject: 'bob' }),
      tokenOf(cluster, other.key, { subject: 'ada' }),
    ])
    const credential = await tokenOf(cluster, key, { subject: 'ada', expiresInMs: 8_000 })
    const [renewing, idle] = [
      await openSession(t, url, { credential }),
      await openSession(t, url, { credential }),
    ]
    renewing.send(subscribeFrame('s', 'renewed'))
    await renewing.next('expiring')
    for (const [id, token] of Object.entries({ bob, stranger, wrong: 'x', ada }))
      renewing.send({ type: 'auth', id, token })
    renewing.send({ type: 'produce', id: 'narrower', topic: 'renewed', records: [{ value: 1 }] })
    assert.equal(await idle.closed, 4103)
    assert.equal(idle.of('error')[0]?.problem.code, 'token-expired')
    assert.equal(idle.of('expiring').length, 1)
    await asAdmin(cluster, 'POST /v1/topics/renewed/records', { late: 1 })
    await renewing.next('records')
    assert.equal((await renewing.next('authenticated')).id, 'ada')
    assert.deepEqual(
      renewing.of('error').map(({ id, problem }) => `${id} ${problem.code}`),
      ['bob forbidden', 'stranger forbidden', 'wrong unauthenticated', 'narrower forbidden'],
    )
  },
}

async function asAdmin(cluster: SecuredCluster, request: string, body?: object) {
  const answer = await cluster.as(cluster.admin.key, request, { body })
  assert.ok(answer.status < 300, `${request}: ${JSON.stringify(answer.body)}`)
  return answer.body as Record<string, unknown>
}

async function tokenOf(cluster: SecuredCluster, key: string, body: object = {}): Promise<string> {
  return String((await cluster.as(key, 'POST /v1/tokens', { body })).body['token'])
}

interface Ending {
  readonly code: string
  readonly status: number
  readonly closeCode: number
}

/** Opens one connection of each kind, spread over the brokers, and waits until those that show it are working. */
async function openEveryKind(t: TestContext, cluster: SecuredCluster, topic: string, credential: string) {
  const path = `/v1/topics/${topic}`
  await asAdmin(cluster, `PUT ${path}`, { partitions: 1 })
  await asAdmin(cluster, `POST ${path}/records`, { early: 1 })
  const headers = bearer(credential)
  const at = (broker: string, rest: string) => `${cluster.broker(broker).url}${rest}`
  const session = (broker: string, more = {}) =>
    openSocket(t, at(broker, '/v1/ws'), headers, subscribeFrame('s', topic, more))
  const polls = [
    openHttp(t, `GET ${at('1', path)}/records?from=1&wait=30s`, headers),
    openHttp(t, `GET ${at('2', path)}/partitions/0/records?from=1&wait=30s`, headers),
    openHttp(t, `POST ${at('3', path)}/groups/poll/fetch?mode=queue&from=1&wait=30s`, headers),
  ]
  // The ingest has a topic of its own, so that its first line does not end the polls.
  await asAdmin(cluster, `PUT ${path}-in`, { partitions: 1 })
  const ingest = openHttp(t, `POST ${at('3', path)}-in/ingest`, headers)
  const streams = [
    openHttp(t, `GET ${at('2', path)}/stream?from=earliest`, headers),
    openHttp(t, `GET ${at('3', path)}/events?from=earliest`, headers),
  ]
  const simple = await Promise.all([
    openSocket(t, at('1', `${path}/subscribe?from=earliest`), headers),
    openSocket(t, at('2', `${path}/subscribe?group=simple`), headers),
  ])
  const sessions = await Promise.all([session('3'), session('1', { group: { name: 'q', mode: 'queue' } })])
  await Promise.all([...streams, ...simple, ...sessions].map((each) => receives(each, 'early')))
  ingest.send('{"value":1}\n')
  await receives(ingest, 'offset')
  await eventually(() => asAdmin(cluster, `GET ${path}/groups/poll`), { timeoutMs: 20_000 })
  // It comes last, because a body may take only a few seconds. The broker has read its head once it has answered the next request.
  const slowProduce = openHttp(t, `POST ${at('2', path)}/records`, { ...headers, 'content-length': '10' })
  await call(at('2', ''), '/livez')
  const responses: Connection[] = [...polls, ...streams, ingest]
  const all = [...responses, ...simple, ...sessions]
  return {
    allEnded: () => Promise.all(all.map(({ ended }) => ended)),
    async assertEnded({ code, status, closeCode }: Ending): Promise<void> {
      // A request that has begun may finish its body after an expiry, but not after a change.
      const isChange = topic !== 'expired'
      ingest.send('{"value":"smuggled"}\n')
      if (isChange) slowProduce.send('"smuggled"')
      for (const each of sessions)
        each.send(JSON.stringify({ type: 'produce', id: 'p', topic, records: [{ value: 'smuggled' }] }))
      await asAdmin(cluster, `POST ${path}/records`, { secret: 1 })
      for (const each of all) await receives(each, `"code":"${code}"`)
      for (const each of isChange ? [...polls, slowProduce] : polls) assert.equal(await each.ended, status)
      for (const each of code === 'forbidden' ? simple : [...simple, ...sessions])
        assert.equal(await each.ended, closeCode)
      await Promise.all(responses.map(({ ended }) => ended))
      const read = (name: string) => asAdmin(cluster, `GET ${name}/records?consistency=linearizable`)
      const stored = JSON.stringify([await read(path), await read(`${path}-in`)])
      assert.match(stored, /secret/)
      assert.doesNotMatch(stored, /smuggled/)
      for (const each of all) assert.doesNotMatch(each.text, /secret/)
    },
  }
}
