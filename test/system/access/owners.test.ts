import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import request from 'supertest'
import { KAFKA_ERROR } from '../../../src/api/kafka/wire/errors.ts'
import { startKafkaCluster } from '../../api/kafka/support/kafka-cluster.ts'
import { connectWith, newKey } from '../../api/kafka/support/logins.ts'
import { WireProducer } from '../../api/kafka/support/wire-producer.ts'
import { runHere } from '../../cli/run-command.ts'
import { startReceiver } from '../../services/webhooks/receiver.ts'
import { within } from '../../support/eventually.ts'
import { BY_OPERATOR } from '../../support/operator.ts'

async function scene(t: TestContext) {
  const cluster = await startKafkaCluster(t, 1, { 'webhooks.allow': 'loopback' })
  const keyWith = async (grants: string[], limits = {}) => {
    const key = await newKey(cluster, grants, { limits })
    const api = request.agent(cluster.url).set('authorization', `Bearer ${key.text}`)
    const synod = (...args: string[]) => runHere([...args, '--url', cluster.url], { SYNOD_API_KEY: key.text })
    return { ...key, api, synod, connect: () => connectWith(cluster, key.text) }
  }
  return { cluster, keyWith }
}

async function textsOf(api: request.Agent, topic: string): Promise<string[]> {
  const { body } = await api.get(`/v1/topics/${topic}/records?from=earliest`).expect(200)
  return body.records.map(({ text }: { text: string }) => text)
}

test('work that outlives its request has an owner', async (t) => {
  const { cluster, keyWith } = await scene(t)
  const admin = await keyWith(['admin'])

  await t.test(
    'a revocation says what it ends and ends it, and another key takes the rest over',
    async () => {
      const [topic, receiver] = [await cluster.topic('mails'), await startReceiver(t)]
      const grants = ['produce:mails', 'read:mails', 'manage:mails', 'join:mailer']
      const [old, successor, weak] = [
        await keyWith(grants),
        await keyWith(grants),
        await keyWith(['produce:*']),
      ]
      const [hook, schedule] = ['/v1/topics/mails/webhooks/out', '/v1/topics/mails/schedules/later']
      await old.api.put(hook).send({ url: receiver.url }).expect(201)
      await old.api.put(schedule).send({ delay: '1h', text: 'scheduled' }).expect(201)
      const producer = await WireProducer.start(await old.connect(), 'mailer', 2)
      assert.equal(await producer.send(topic, 'undecided'), 0)
      await admin.api.post('/v1/topics/mails/records').type('text').send('plain').expect(201)
      const owned = '1 schedule (of mails) and 1 webhook (mails/out)'
      assert.ok((await admin.synod('api-key', 'show', old.id)).out.includes(`1 open transaction, ${owned}`))

      const { err } = await admin.synod('api-key', 'revoke', old.id)
      assert.ok(err.includes('aborted 1 open transaction') && err.includes(`stopped ${owned}`), err)
      await within(10_000, async () => assert.deepEqual(await textsOf(admin.api, 'mails'), ['plain']))
      const stopped = (await admin.api.get(hook).expect(200)).body
      assert.deepEqual([stopped.verdict.state, stopped.lag > 0], ['blocked', true])
      assert.match((await admin.api.get(schedule).expect(200)).body.problem, /was revoked/)
      await admin.api.post(`${schedule}/run`).expect(403)
      await WireProducer.start(await successor.connect(), 'mailer', 2)
      assert.deepEqual(receiver.bodies(), [])

      assert.match(
        (await admin.synod('api-key', 'take-over', weak.id, `api-key:${old.id}`)).err,
        /lacks read:mails/,
      )
      assert.ok(
        (await admin.synod('api-key', 'take-over', successor.id, `api-key:${old.id}`)).out.includes(owned),
      )
      assert.equal((await admin.api.get(schedule).expect(200)).body.owner, `api-key:${successor.id}`)
      await admin.api.post(`${schedule}/run`).expect(202)
      await receiver.request(2)
      assert.deepEqual(receiver.bodies().sort(), ['plain', 'scheduled'])
    },
  )

  await t.test('a transaction is aborted when its owner loses the grant for one of its topics', async () => {
    const topic = await cluster.topic('ledger')
    const key = await keyWith(['produce:ledger', 'produce:other', 'join:*'])
    const producer = await WireProducer.start(await key.connect(), 'ledger', 2)
    assert.equal(await producer.send(topic, 'undecided'), 0)
    const alter = async (...grants: string[]) =>
      (await admin.api.patch(`/v1/api-keys/${key.id}`).send({ grants }).expect(200)).body.ended
    assert.equal(await alter('produce:ledger', 'join:*'), undefined)
    assert.deepEqual(await alter('produce:other', 'join:*'), {
      transactions: 1,
      schedules: [],
      webhooks: [],
      deadLetters: [],
    })
    assert.equal(await producer.end(true), KAFKA_ERROR.PRODUCER_FENCED)
    assert.deepEqual(await textsOf(admin.api, 'ledger'), [])
  })

  await t.test(
    'running a schedule counts against the limit of the caller, also if another owns it',
    async () => {
      const path = '/v1/topics/reports/schedules/big'
      await cluster.topic('reports')
      await admin.api
        .put(path)
        .send({ cron: '0 0 1 1 *', text: 'x'.repeat(100_000) })
        .expect(201)
      const limited = await keyWith(['produce:reports'], { produceBytesPerSecond: 100 })
      await limited.api.post(`${path}/run`).expect(202)
      await limited.api.post(`${path}/run`).expect(429)
    },
  )

  await t.test('manage alone cannot change which records a webhook or a dead-letter topic gets', async () => {
    await Promise.all([cluster.topic('orders'), cluster.topic('failed')])
    const [manager, receiver] = [await keyWith(['manage:orders', 'read:failed']), await startReceiver(t)]
    const kafka = await manager.connect()
    await admin.api.put('/v1/topics/orders/webhooks/ada').send({ url: receiver.url }).expect(201)
    const copying = { mode: 'queue', config: { deadLetterTopic: 'failed' } }
    await admin.api.put('/v1/topics/orders/groups/copying').send(copying).expect(201)
    for (const groupId of ['_synod.webhook.ada', 'copying']) {
      const group = `/v1/topics/orders/groups/${groupId}`
      await manager.api.post(`${group}/seek`).send({ to: 'earliest' }).expect(403)
      await manager.api
        .patch(group)
        .send({ config: { maxAttempts: 1 } })
        .expect(403)
      await manager.api.post(`${group}/records`).send({ action: 'park', state: 'running' }).expect(403)
      const topics = [{ topicName: 'orders', partitions: [{ partitionIndex: 0, startOffset: 0 }] }]
      await manager.api.patch(group).send({ paused: true }).expect(200)
      await manager.api.patch(group).send({ paused: false }).expect(403)
      const { errorCode, responses } = await kafka.call('AlterShareGroupOffsets', { groupId, topics })
      assert.notEqual(errorCode || responses[0]!.partitions[0]!.errorCode, 0)
    }
    await manager.api.delete('/v1/topics/orders/groups/_synod.webhook.ada').expect(204)
    await manager.api.put('/v1/topics/orders/groups/_synod.webhook.ada').send({ mode: 'queue' }).expect(403)
    await manager.api.put('/v1/topics/orders/groups/plain').expect(201)
    await manager.api.post('/v1/topics/orders/groups/plain/seek').send({ to: 'earliest' }).expect(200)
  })

  await t.test(
    'dead letters stay parked while the caller that has set their topic lacks a right',
    async () => {
      await Promise.all([cluster.topic('jobs'), cluster.topic('dead')])
      const grants = ['manage:jobs', 'read:jobs', 'produce:dead']
      const [creator, changer, hooker] = [await keyWith(grants), await keyWith(grants), await keyWith(grants)]
      const [group, config] = ['/v1/topics/jobs/groups/mailer', { deadLetterTopic: 'dead' }]
      const verdictOf = async (path: string) => (await admin.api.get(path).expect(200)).body.verdict.message
      const keepOnly = (id: string, kept: string) =>
        admin.api
          .patch(`/v1/api-keys/${id}`)
          .send({ grants: [kept] })
          .expect(200)
      const park = async (text: string) => {
        await admin.api.post('/v1/topics/jobs/records').type('text').send(text).expect(201)
        const { delivery } = (await admin.api.post(`${group}/fetch?wait=10s`).expect(200)).body
        await admin.api.post(`${group}/settle`).send({ delivery, rest: 'failed' }).expect(200)
      }

      await creator.api
        .put(group)
        .send({ mode: 'queue', config: { ...config, maxAttempts: 1 } })
        .expect(201)
      await keepOnly(creator.id, 'read:jobs')
      await admin.api
        .patch(group)
        .send({ config: { retryMs: 100 } })
        .expect(200)
      await park('first')
      assert.match(
        await verdictOf(group),
        /stay parked.*no longer has produce:dead.*synod group set jobs mailer/,
      )
      assert.deepEqual(await textsOf(admin.api, 'dead'), [])

      await changer.synod('group', 'set', 'jobs', 'mailer', 'deadLetterTopic=dead')
      await within(20_000, async () => assert.deepEqual(await textsOf(admin.api, 'dead'), ['first']))
      await keepOnly(changer.id, 'produce:dead')
      assert.match(await verdictOf(group), /no longer has read:jobs/)
      const copying = /the copying of dead letters \(of jobs\/mailer\)/
      assert.match((await admin.synod('api-key', 'show', changer.id)).out, copying)
      assert.match((await admin.synod('api-key', 'revoke', changer.id)).err, copying)
      await park('second')
      assert.match(await verdictOf(group), /stay parked.*was revoked/)

      const { url } = await startReceiver(t)
      await hooker.api.put('/v1/topics/jobs/webhooks/out').send({ url, config }).expect(201)
      await keepOnly(hooker.id, 'read:jobs')
      assert.match(await verdictOf('/v1/topics/jobs/groups/_synod.webhook.out'), /no longer has produce:dead/)
      assert.deepEqual(await textsOf(admin.api, 'dead'), ['first'])

      const takeOver = (id: string) => admin.synod('api-key', 'take-over', id, `api-key:${changer.id}`)
      assert.match((await takeOver(hooker.id)).err, /lacks produce:dead/)
      assert.match((await takeOver((await keyWith(grants)).id)).out, copying)
      await within(20_000, async () =>
        assert.deepEqual(await textsOf(admin.api, 'dead'), ['first', 'second']),
      )
    },
  )

  await t.test(
    'the subject of an issuer owns work beyond its certificate, while the rules allow it',
    async () => {
      const { access } = cluster.ports
      const spec = {
        kind: 'certificate',
        rules: [{ claim: 'dns', value: 'shop.*', grants: ['produce:a'] }],
        blocked: [],
      } as const
      const put = (change: object) => access.putIssuer('corp', { ...spec, ...change }, undefined, BY_OPERATOR)
      await put({})
      const claims = { cn: 'shop', dns: ['shop.example', 'www.example'] }
      const statement = { subject: 'shop', claims, issuedAtMs: 5, expiresAtMs: Date.now() + 60_000 }
      const owner = access.ownerOf(access.resolve({ kind: 'certificate', issuerName: 'corp', ...statement }))
      const rights = () => JSON.stringify(access.rightsOf(JSON.parse(JSON.stringify(owner))))
      assert.match(rights(), /produce:a/)
      const changes = [
        [{ rules: [{ ...spec.rules[0], grants: ['produce:b'] }] }, /\["produce:b"\]/],
        [{ blocked: ['www.example'] }, /blocked/],
        [{ issuedAfterMs: 6 }, /issued after/],
      ] as const
      for (const [change, expected] of changes) assert.match(await put(change).then(rights), expected)
      await admin.api.delete('/v1/issuers/corp').expect(200)
      assert.match(rights(), /was removed/)
    },
  )
})

test('the first key stops the work of anonymous callers, and says so', async (t) => {
  const { cluster } = await scene(t)
  await cluster.topic('mails')
  const path = '/v1/topics/mails/schedules/later'
  await request(cluster.url).put(path).send({ delay: '1h', text: 'a' }).expect(201)
  const { out, err } = await runHere(['api-key', 'create', 'ops', '--grant', 'admin', '--url', cluster.url])
  assert.match(err, /stopped 1 schedule \(of mails\)\.\n.*synod api-key take-over KEY anonymous/)
  const problem = async () =>
    (await request(cluster.url).get(path).set('authorization', `Bearer ${out.trim()}`).expect(200)).body
      .problem
  assert.match(await problem(), /anonymous no longer has produce:mails/)
  await runHere(['api-key', 'take-over', 'ops', 'anonymous', '--url', cluster.url], {
    SYNOD_API_KEY: out.trim(),
  })
  assert.equal(await problem(), undefined)
})

test('whatever waits for an open transaction names it, until an operator aborts it', async (t) => {
  const { cluster, keyWith } = await scene(t)
  const topic = await cluster.topic('orders', 1, { keyIndex: true })
  const [admin, writer] = [await keyWith(['admin']), await keyWith(['produce:orders', 'join:*'])]
  const { api } = admin
  await api.put('/v1/topics/orders/groups/billing').send({ mode: 'queue' }).expect(201)
  const group = async () => (await api.get('/v1/topics/orders/groups/billing').expect(200)).body
  const producer = await WireProducer.start(await writer.connect(), 'checkout', 2, 600_000)
  assert.equal(await producer.send(topic, 'undecided'), 0)
  await api.put('/v1/topics/orders/values/ada').type('text').send('hidden').expect(201)

  const listedFor = async (caller: typeof admin) =>
    (await caller.api.get('/v1/transactions').expect(200)).body.items
  const [{ name, transactionalId, owner, partitions }] = await listedFor(admin)
  assert.deepEqual(
    [transactionalId, owner, partitions],
    ['checkout', `api-key:${writer.id}`, [{ topic: 'orders', partition: 0 }]],
  )
  const [reader, observer] = [await keyWith(['read:*', 'join:*']), await keyWith(['observe'])]
  const manager = await keyWith(['manage:orders'])
  const counts = await Promise.all(
    [writer, manager, observer, reader].map(async (each) => (await listedFor(each)).length),
  )
  assert.deepEqual(counts, [1, 1, 1, 0])
  await reader.api.post(`/v1/transactions/${name}/abort`).expect(404)
  await observer.api.post(`/v1/transactions/${name}/abort`).expect(403)

  const erasure = (
    await api
      .post('/v1/topics/orders/erase')
      .send({ keys: ['ada'] })
      .expect(202)
  ).body.id
  await api.get('/v1/topics/orders/values/eve?consistency=linearizable').expect(404)
  const refused = await Promise.all([
    api.get('/v1/topics/orders/values/ada?consistency=linearizable').expect(503),
    api.put('/v1/topics/orders/values/eve').set('if-none-match', '*').type('text').send('a').expect(503),
    api.post('/v1/topics/orders/partitions/0/trim').send({ beforeOffset: 2 }),
  ])
  for (const { body } of refused) assert.ok(body.detail.includes(name), body.detail)
  await within(30_000, async () => {
    const { verdict, lag } = await group()
    assert.deepEqual([verdict.state, lag, verdict.message.includes(name)], ['held-back', 2, true])
    assert.ok((await api.get(`/v1/operations/${erasure}`)).body.problem.includes(name))
  })
  assert.match((await api.get('/metrics')).text, /^synod_held_back_records 2$/m)
  assert.ok((await admin.synod('topic', 'show', 'orders')).out.includes(name))
  assert.match(
    (await admin.synod('transaction', 'list', 'orders')).out,
    new RegExp(`^${name} +checkout +api-key:`, 'm'),
  )

  assert.equal((await manager.synod('transaction', 'abort', name)).code, 64)
  assert.equal((await manager.synod('transaction', 'abort', name, '--yes')).code, 0)
  assert.equal(await producer.end(true), KAFKA_ERROR.PRODUCER_FENCED)
  await within(30_000, async () => {
    assert.notEqual((await group()).verdict.state, 'held-back')
    assert.equal((await api.get(`/v1/operations/${erasure}`)).body.state, 'done')
    assert.deepEqual(await listedFor(admin), [])
  })
})

test('a transaction that has only sent offsets is named, listed and aborted like any other', async (t) => {
  const { cluster, keyWith } = await scene(t)
  const [admin, topic] = [await keyWith(['admin']), await cluster.topic('in')]
  const [manager, stranger] = [await keyWith(['manage:in']), await keyWith(['manage:other'])]
  const path = '/v1/topics/in/groups/app'
  await admin.api.post('/v1/topics/in/records').type('text').send('waits').expect(201)
  await admin.api.put(path).send({}).expect(201)
  const fetch = async () => (await admin.api.post(`${path}/fetch?wait=0`).accept('json').expect(200)).body
  const sendOffsets = async (id: string, protocol: 1 | 2) => {
    const key = await keyWith(['read:in', 'join:app', `transact:${id}`])
    const producer = await WireProducer.start(await key.connect(), id, protocol, 600_000)
    if (protocol === 1) await producer.client.call('AddOffsetsToTxn', { ...producer.fields, groupId: 'app' })
    assert.equal(await producer.commitOffset('app', topic, 1), 0)
    return { key, producer }
  }

  const { producer } = await sendOffsets('held', 1)
  assert.equal((await fetch()).why, 'held-back')
  const [{ name }] = (await manager.api.get('/v1/transactions?topic=in').expect(200)).body.items
  assert.match((await manager.synod('transaction', 'list')).out, /the offsets of in\/app/)
  await within(30_000, async () => {
    // Sending the offsets again must not make the transaction look young.
    assert.equal(await producer.commitOffset('app', topic, 1), 0)
    const { verdict } = (await admin.api.get(path).expect(200)).body
    assert.deepEqual([verdict.state, verdict.message.includes(name)], ['held-back', true])
  })
  await stranger.api.post(`/v1/transactions/${name}/abort`).expect(404)
  await manager.api.post(`/v1/transactions/${name}/abort`).expect(200)
  assert.equal(await producer.end(true), KAFKA_ERROR.PRODUCER_FENCED)

  for (const [id, kept] of [
    ['no-read', 'join:app'],
    ['no-join', 'read:in'],
  ] as const) {
    const sent = await sendOffsets(id, 2)
    const grants = [kept, `transact:${id}`]
    const { body } = await admin.api.patch(`/v1/api-keys/${sent.key.id}`).send({ grants }).expect(200)
    assert.equal(body.ended.transactions, 1)
    assert.equal(await sent.producer.end(true), KAFKA_ERROR.PRODUCER_FENCED)
  }
  await within(10_000, async () => assert.equal((await fetch()).records.length, 1))
})
