import assert from 'node:assert/strict'
import { KAFKA_ERROR } from '../../../src/api/kafka/wire/errors.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { generateKey } from '../../../src/services/access/keys.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { eventually, within } from '../../support/eventually.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { test } from '../../support/runner/tiers.ts'
import { call, json, produce } from '../../system/api.ts'
import { openSession, subscribe } from '../http/ws/session-client.ts'
import { startKafkaCluster } from '../kafka/support/kafka-cluster.ts'
import { fetchFrom } from '../kafka/support/record-batches.ts'

const CUT_OFF = /reaches no majority of the cluster/

test('a broker without its peers sends waiting clients away, and serves what it has', async (t) => {
  const cluster = await startKafkaCluster(t, 3)
  const { url, ports } = cluster
  const topic = await cluster.topic('t')
  const alone = { partitions: 1, replicationFactor: 1, replicas: [[brokerId(1)]], config: {} }
  await ports.topics.create('alone', alone, BY_OPERATOR)
  await eventually(async () =>
    assert.ok((await produce(url, 't', 'a', { 'idempotency-key': 'a' })).status < 300),
  )
  await within(30_000, async () => {
    for (const mode of ['queue', 'ordered'])
      assert.ok((await call(url, `/v1/topics/t/groups/${mode}`, json('PUT', { mode }))).status < 300)
  })
  const open = async (frame: Record<string, unknown>) => {
    const session = await openSession(t, { port: Number(new URL(url).port) })
    session.send(frame)
    return session
  }
  const from = 'earliest'
  const groups = [undefined, { name: 'queue' }, { name: 'ordered' }]
  const readers = await Promise.all(groups.map((group) => open(subscribe('s', { from, group }))))
  for (const reader of readers) await reader.next('records')
  const pattern = await open({ type: 'watch', id: 'w', sid: 'w', feed: 'topics', pattern: '*' })
  await pattern.next('events')
  const unaffected = await open(subscribe('s', { topic: 'alone', from }))
  const events = await fetch(`${url}/v1/topics/t/events?from=earliest`)
  const polls = ['records?from=0@1', 'partitions/0/records?from=1'].map((path) =>
    call(url, `/v1/topics/t/${path}&wait=60s`),
  )

  for (const broker of cluster.brokers.slice(1)) await broker.stop()

  await t.test('subscribers, workers and patterns are closed', async () => {
    for (const session of [...readers, pattern]) {
      assert.equal(await session.closed, 4102)
      assert.match(session.of('error')[0]!.problem.detail, CUT_OFF)
    }
  })

  await t.test('event streams and long polls end with an error', async () => {
    assert.match(await events.text(), CUT_OFF)
    for (const { status, headers } of await Promise.all(polls))
      assert.deepEqual([status, headers.get('connection')], [503, 'close'])
  })

  await t.test('producers lose their connections', async () => {
    const session = await open({ type: 'produce', id: 'p', topic: 't', records: [{ text: 'b' }] })
    assert.equal((await produce(url, 't', 'b')).headers.get('connection'), 'close')
    assert.equal(await session.closed, 4102)
  })

  await t.test('Kafka clients get other brokers as leaders and coordinators', async () => {
    const client = await cluster.connect()
    const { brokers, controllerId, topics } = await client.call('Metadata', {
      topics: [{ name: 't' }, { name: 'alone' }],
    })
    const [elsewhere, here] = topics.map(({ partitions }) => partitions[0]!.leaderId)
    assert.deepEqual([brokers.length, here], [3, 1])
    const named = [elsewhere!, controllerId]
    for (const keyType of [0, 1]) {
      const { coordinators } = await client.call('FindCoordinator', { keyType, coordinatorKeys: ['k'] })
      named.push(coordinators[0]!.nodeId)
    }
    assert.ok(
      named.every((id) => id > 1),
      named.join(),
    )
    const [fetched] = await fetchFrom(client, topic, [1], { minBytes: 1, maxWaitMs: 60_000 })
    assert.equal(fetched!.errorCode, KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER)
    await client.call('Metadata', { topics: [{ name: 'created-elsewhere' }] })
    await assert.rejects(client.call('Metadata', { topics: [] }))
  })

  await t.test('a new reader first gets the stored records', async () => {
    assert.equal((await call(url, '/v1/topics/t/records?from=earliest&wait=60s')).status, 200)
    const late = await open(subscribe('s', { from }))
    assert.equal(await late.closed, 4102)
    assert.deepEqual(late.offsets('s'), [0])
  })

  await t.test('a reader that polls with a cursor gets an error in place of an empty page', async () => {
    const { body } = await call(url, '/v1/topics/t/records?from=earliest')
    assert.equal((await call(url, `/v1/topics/t/records?from=cursor:${String(body['cursor'])}`)).status, 503)
  })

  await t.test('the commands that diagnose a cluster prefer a broker with a controller', async (each) => {
    const connected = await startKafkaCluster(each)
    for (const command of ['cluster', 'doctor']) {
      const { out } = await runSynod([command, '--url', `${url},${connected.url}`])
      assert.ok(out.includes(connected.ports.cluster.clusterId), out)
    }
  })

  await t.test('a partition that has its majority here goes on', async () => {
    assert.equal((await produce(url, 'alone', 'a')).status, 201)
    await unaffected.next('records')
  })
})

test('a broker without its peers does not finally deny a key or a grant that may be new @long', async (t) => {
  const cluster = await startKafkaCluster(t, 3)
  const { url, ports } = cluster
  const spec = { name: 'ops', grants: ['admin'], limits: {} } as const
  await ports.access.createApiKey(spec, BY_OPERATOR)
  const reader = await ports.access.createApiKey({ ...spec, name: 'reader', grants: ['read:t'] }, BY_OPERATOR)
  const unknown = generateKey().text
  const statuses = async () => {
    const senders = [unknown, reader.text].map((key) => ({ authorization: `Bearer ${key}` }))
    const responses = await Promise.all([...senders, {}].map((headers) => produce(url, 't', 'a', headers)))
    return responses.map(({ status }) => status)
  }
  assert.deepEqual(await statuses(), [401, 403, 401])

  for (const broker of cluster.brokers.slice(1)) await broker.stop()
  await within(30_000, async () => assert.deepEqual(await statuses(), [503, 503, 401]))
  const client = await cluster.connect()
  await client.call('SaslHandshake', { mechanism: 'PLAIN' })
  // A Kafka client retries after a closed connection, but not after an error of SASL.
  await assert.rejects(client.call('SaslAuthenticate', { authBytes: Buffer.from(`\0x\0${unknown}`) }))
})
