import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { KAFKA_ERROR } from '../../../src/api/kafka/wire/errors.ts'
import { eventually } from '../../support/eventually.ts'
import { startKafkaCluster } from './support/kafka-cluster.ts'

const cluster = await startKafkaCluster({ after }, 3, { autoCreateTopics: true, 'kafka.partitions': '4' })
const startedAtMs = performance.now()
const client = await cluster.connectShared()
const orders = await cluster.topic('orders', 3)

test('kafkajs learns the brokers, and the leaders of a topic', async () => {
  const admin = cluster.kafka().admin()
  await admin.connect()
  const { brokers, clusterId } = await admin.describeCluster()
  assert.deepEqual(
    brokers.map(({ host, port }) => `${host}:${port}`),
    cluster.brokers.map(({ kafkaAddress }) => kafkaAddress),
  )
  assert.equal(clusterId, cluster.ports.cluster.clusterId)
  await admin.disconnect()
  await eventually(async () => {
    const { topics } = await client.call('Metadata', { topics: [{ name: 'orders' }] })
    assert.deepEqual(
      topics[0]!.partitions.map(({ leaderId }) => leaderId),
      [0, 1, 2].map((partition) => cluster.ports.log.leaderOf(orders, partition)),
    )
  })
})

test('each version of Metadata lists all topics, and finds one by its name or its id', async () => {
  for (let version = 0; version <= 13; version++) {
    const { topics } = await client.call('Metadata', { topics: version === 0 ? [] : null }, version)
    assert.equal(topics.find(({ name }) => name === 'orders')?.partitions.length, 3)
  }
  assert.deepEqual((await client.call('Metadata', { topics: [] })).topics, [])
  const asked = [
    { name: null, topicId: orders.kafkaId },
    { name: 'orders' },
    { name: null, topicId: 'f'.repeat(32) },
  ]
  const { topics } = await client.call('Metadata', { topics: asked })
  assert.deepEqual(
    topics.map(({ name, errorCode }) => [name, errorCode]),
    [
      ['orders', 0],
      [null, KAFKA_ERROR.UNKNOWN_TOPIC_ID],
    ],
  )
})

test('Metadata creates a topic only if the client allows that', async () => {
  const ask = async (name: string, allowAutoTopicCreation: boolean) =>
    (await client.call('Metadata', { topics: [{ name }], allowAutoTopicCreation })).topics[0]!
  assert.equal((await ask('new', false)).errorCode, KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION)
  assert.equal((await ask('new', true)).partitions.length, 4)
  assert.equal(cluster.ports.topics.known('new')?.config.partitioner, 'murmur2')
  for (const name of ['a b', '', '_synod.groups'])
    assert.equal((await ask(name, true)).errorCode, KAFKA_ERROR.INVALID_TOPIC_EXCEPTION)
  assert.equal((await ask('__consumer_offsets', true)).isInternal, true)
  assert.equal(cluster.ports.topics.known('__consumer_offsets'), undefined)
})

test('DescribeTopicPartitions pages through partitions', async () => {
  await cluster.topic('paged', 2)
  const seen: string[] = []
  let cursor = null
  do {
    const request = { topics: [{ name: 'paged' }, { name: 'orders' }], responsePartitionLimit: 2 }
    const page: Awaited<ReturnType<typeof client.call<'DescribeTopicPartitions'>>> = await client.call(
      'DescribeTopicPartitions',
      { ...request, cursor },
    )
    for (const { name, partitions } of page.topics)
      seen.push(partitions.map(({ partitionIndex }) => `${name}/${partitionIndex}`).join())
    cursor = page.nextCursor
  } while (cursor !== null)
  assert.deepEqual(seen, ['orders/0,orders/1', 'orders/2', 'paged/0', 'paged/1'])
})

test('with kafka.onlyAddress, a broker names itself as the leader of everything', async (t) => {
  const tunnelled = await startKafkaCluster(t, 3, {
    'kafka.onlyAddress': true,
    'kafka.advertised': 'localhost:7',
  })
  await tunnelled.topic('orders', 3)
  const { brokers, controllerId, topics } = await (
    await tunnelled.connect(1)
  ).call('Metadata', { topics: null })
  assert.deepEqual(brokers, [{ nodeId: 2, host: 'localhost', port: 7, rack: null }])
  assert.deepEqual([controllerId, ...topics[0]!.partitions.map(({ leaderId }) => leaderId)], [2, 2, 2, 2])
})

test('other brokers take the partitions of a stopped one at once, but it stays listed for a moment', async () => {
  const ask = async () => {
    const { brokers, topics } = await client.call('Metadata', { topics: [{ name: 'orders' }] })
    return { listed: brokers.map(({ nodeId }) => nodeId), partitions: topics[0]!.partitions }
  }
  // The brokers look at each other once per second.
  await eventually(() => assert.ok(performance.now() - startedAtMs > 1_500))
  await cluster.brokers[2]!.stop()
  await eventually(async () => {
    const { listed, partitions } = await ask()
    for (const { leaderId, offlineReplicas } of partitions) {
      assert.ok([1, 2].includes(leaderId))
      assert.deepEqual(offlineReplicas, [3])
    }
    assert.deepEqual(listed, [1, 2, 3])
  })
  await eventually(async () => assert.deepEqual((await ask()).listed, [1, 2]), { timeoutMs: 60_000 })
})
