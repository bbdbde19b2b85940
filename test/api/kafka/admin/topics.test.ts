import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import type { Request, Sparse } from '../../../../src/api/kafka/wire/messages.ts'
import { eventually } from '../../../support/eventually.ts'
import { startKafkaCluster } from '../support/kafka-cluster.ts'
import { client, cluster } from '../support/topic-cluster.ts'

type Asked = Sparse<Request<'CreateTopics'>['topics'][number]>

const known = (name: string) => cluster.ports.topics.known(name)
const replicasOf = (name: string) => known(name)?.partitions.map(({ replicas }) => replicas)
const assigned = (...lists: number[][]) =>
  lists.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }))

async function create(topic: Asked, validateOnly = false) {
  const topics = [{ numPartitions: -1, replicationFactor: -1, ...topic }]
  return (await client.call('CreateTopics', { topics, validateOnly })).topics[0]!
}

test('kafkajs creates, grows and deletes a topic', async (t) => {
  const admin = cluster.kafka().admin()
  t.after(() => admin.disconnect())
  const topics = [{ topic: 'orders', numPartitions: 2, replicationFactor: 2 }]
  assert.equal(await admin.createTopics({ topics }), true)
  assert.equal(await admin.createTopics({ topics }), false)
  assert.equal(known('orders')!.config.partitioner, 'murmur2')
  await admin.createPartitions({ topicPartitions: [{ topic: 'orders', count: 3 }] })
  assert.deepEqual(
    replicasOf('orders')!.map(({ length }) => length),
    [3, 3, 3],
  )
  await admin.deleteTopics({ topics: ['orders'] })
  assert.ok(!(await admin.listTopics()).includes('orders'))
})

test('every broker knows a change before its response is sent', async () => {
  const everywhere = () => cluster.brokers.map(({ ports }) => ports.topics.known('seen')?.partitions.length)
  for (const index of [0, 1, 2]) {
    const at = await cluster.connect(index)
    await at.call('CreateTopics', { topics: [{ name: 'seen', numPartitions: 1, replicationFactor: 1 }] })
    assert.deepEqual(everywhere(), [1, 1, 1])
    await at.call('CreatePartitions', { topics: [{ name: 'seen', count: 2, assignments: null }] })
    assert.deepEqual(everywhere(), [2, 2, 2])
    await at.call('DeleteTopics', { topicNames: ['seen'] }, 5)
    assert.deepEqual(everywhere(), [undefined, undefined, undefined])
  }
})

test('−1 means the defaults, settings without effect are accepted, and the response has what the topic got', async () => {
  const created = await create({ name: 'plain', configs: [{ name: 'flush.ms', value: '1000' }] })
  assert.deepEqual(
    [created.errorCode, created.errorMessage, created.numPartitions, created.replicationFactor],
    [0, null, 4, 3],
  )
  const set = created.configs!.filter(({ configSource }) => configSource === 1)
  assert.deepEqual(
    set.map(({ name, value }) => `${name}=${value}`),
    ['flush.ms=1000'],
  )
  const { topics } = await client.call('Metadata', { topics: [{ name: 'plain' }] })
  assert.equal(topics[0]!.topicId, created.topicId)
})

test('the names that Kafka’s tools choose are valid', async () => {
  for (const name of ['x'.repeat(249), '__transaction_state', '_schemas', 'mm2-offsets.a.internal'])
    assert.equal((await create({ name, numPartitions: 1, replicationFactor: 1 })).errorCode, 0, name)
})

test('a client may choose the brokers, also of added partitions, and two replicas get a third', async () => {
  assert.equal(
    (await create({ name: 'placed', assignments: assigned([3, 1], [2, 3]).toReversed() })).errorCode,
    0,
  )
  await client.call('CreatePartitions', {
    topics: [{ name: 'placed', count: 3, assignments: assigned([1, 2]) }],
  })
  assert.deepEqual(replicasOf('placed'), [
    [3, 1, 2],
    [2, 3, 1],
    [1, 2, 3],
  ])
})

test('a request that cannot be met gets Kafka’s error, with and without validateOnly', async () => {
  await cluster.topic('taken')
  const cases: [Asked, keyof typeof KAFKA_ERROR][] = [
    [{ name: 'taken' }, 'TOPIC_ALREADY_EXISTS'],
    [{ name: 'taken', replicationFactor: 9 }, 'TOPIC_ALREADY_EXISTS'],
    [{ name: 'taken', configs: [{ name: 'no.such', value: '1' }] }, 'TOPIC_ALREADY_EXISTS'],
    [{ name: 'a b' }, 'INVALID_TOPIC_EXCEPTION'],
    [{ name: 'x'.repeat(250) }, 'INVALID_TOPIC_EXCEPTION'],
    [{ name: '_synod.groups' }, 'INVALID_TOPIC_EXCEPTION'],
    [{ numPartitions: 0 }, 'INVALID_PARTITIONS'],
    [{ numPartitions: 2 ** 31 - 1 }, 'INVALID_PARTITIONS'],
    [{ replicationFactor: 0 }, 'INVALID_REPLICATION_FACTOR'],
    [{ replicationFactor: 4 }, 'INVALID_REPLICATION_FACTOR'],
    [{ configs: [{ name: 'no.such', value: '1' }] }, 'INVALID_CONFIG'],
    [{ configs: [{ name: 'retention.ms', value: null }] }, 'INVALID_CONFIG'],
    [{ numPartitions: 1, assignments: assigned([1]) }, 'INVALID_REQUEST'],
    [{ assignments: assigned([1], [2]).slice(1) }, 'INVALID_REPLICA_ASSIGNMENT'],
    ...[[[]], [[9]], [[1, 1]], [[1], [1, 2]]].map((lists): (typeof cases)[number] => [
      { assignments: assigned(...lists) },
      'INVALID_REPLICA_ASSIGNMENT',
    ]),
  ]
  for (const [topic, error] of cases)
    for (const validateOnly of [true, false]) {
      const { errorCode, errorMessage } = await create({ name: 'never', ...topic }, validateOnly)
      assert.equal(errorCode, KAFKA_ERROR[error], `${JSON.stringify(topic)}: ${errorMessage}`)
    }
  assert.equal((await create({ name: 'never', numPartitions: 5 }, true)).numPartitions, 5)
  assert.equal(known('never'), undefined)
})

test('partitions are only added, and validateOnly adds none', async () => {
  await cluster.topic('two', 2)
  await cluster.topic('indexed', 1, { keyIndex: true })
  const grow = async (name: string, count: number, validateOnly: boolean, lists?: number[][]) => {
    const topics = [{ name, count, assignments: lists === undefined ? null : assigned(...lists) }]
    return (await client.call('CreatePartitions', { topics, validateOnly })).results[0]!.errorCode
  }
  for (const validateOnly of [true, false]) {
    assert.equal(await grow('two', 2, validateOnly), KAFKA_ERROR.INVALID_PARTITIONS)
    assert.equal(await grow('two', 4, validateOnly, [[1, 2, 3]]), KAFKA_ERROR.INVALID_REPLICA_ASSIGNMENT)
    assert.equal(await grow('missing', 2, validateOnly), KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION)
    assert.equal(await grow('indexed', 2, validateOnly), KAFKA_ERROR.INVALID_CONFIG)
  }
  assert.equal(await grow('two', 3, true), 0)
  assert.equal(known('two')!.partitions.length, 2)
})

test('a topic with an invalid name is unknown, except to the requests for settings', async () => {
  const resources = [{ resourceType: 2, resourceName: 'a b' }]
  const results = [
    ...(await client.call('DeleteTopics', { topics: [{ name: 'a b' }] })).responses,
    ...(await client.call('CreatePartitions', { topics: [{ name: 'a b', count: 2 }] })).results,
    ...(await client.call('DescribeConfigs', { resources })).results,
    ...(await client.call('IncrementalAlterConfigs', { resources })).responses,
  ]
  const { UNKNOWN_TOPIC_OR_PARTITION: UNKNOWN, INVALID_TOPIC_EXCEPTION: INVALID } = KAFKA_ERROR
  assert.deepEqual(
    results.map(({ errorCode }) => errorCode),
    [UNKNOWN, UNKNOWN, INVALID, INVALID],
  )
})

test('an id deletes only the topic that has it', async () => {
  const { kafkaId: topicId } = await cluster.topic('reborn')
  const remove = async () => (await client.call('DeleteTopics', { topics: [{ topicId }] })).responses[0]!
  assert.deepEqual(await remove(), { name: 'reborn', topicId, errorCode: 0, errorMessage: null })
  await cluster.topic('reborn')
  assert.equal((await remove()).errorCode, KAFKA_ERROR.UNKNOWN_TOPIC_ID)
  assert.ok(known('reborn'))
})

test('each topic of a request has its own outcome, and one that is named many times is not created', async () => {
  const names = [...Array<string>(4_000).fill('twice'), ...'abcdefghij'.split(''), '!']
  const topics = names.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 }))
  const response = await client.call('CreateTopics', { topics })
  assert.deepEqual(
    response.topics.map(({ errorCode }) => errorCode),
    [42, ...Array<number>(10).fill(0), 17],
  )
  assert.equal(known('twice'), undefined)
  const tooMany = await client.call('CreateTopics', { topics: [...topics, ...topics] })
  assert.equal(tooMany.topics.at(-1)!.errorCode, KAFKA_ERROR.POLICY_VIOLATION)
})

test('leaders return to their preferred brokers', async () => {
  const topic = await cluster.topic('led')
  const [preferred, other] = topic.partitions[0]!.replicas
  const leader = () => cluster.ports.log.leaderOf(topic, 0)
  const elect = async (electionType: number) => {
    const topicPartitions = [{ topic: 'led', partitions: [0, 1, -1] }]
    const { replicaElectionResults } = await client.call('ElectLeaders', { electionType, topicPartitions })
    return replicaElectionResults[0]!.partitionResult.map(({ errorCode }) => errorCode)
  }
  await eventually(async () => {
    await cluster.ports.topics.moveLeader(topic, 0, other!)
    assert.equal(leader(), other)
  })
  assert.deepEqual(await elect(1), [KAFKA_ERROR.ELECTION_NOT_NEEDED, 3, 3])
  await eventually(async () => assert.deepEqual(await elect(0), [KAFKA_ERROR.ELECTION_NOT_NEEDED, 3, 3]))
  assert.equal(leader(), preferred)
})

test('the broker at which a topic is gathered is its first replica, and wins a preferred election', async (t) => {
  const topic = await cluster.topic('gathered')
  const [first, second, third] = topic.partitions[0]!.replicas
  t.mock.method(cluster.ports.namedLeaders, 'preferred', () => third!)
  const { topics } = await client.call('Metadata', { topics: [{ name: 'gathered' }] })
  assert.deepEqual(topics[0]!.partitions[0]!.replicaNodes, [third, first, second])
  const topicPartitions = [{ topic: 'gathered', partitions: [0] }]
  await eventually(async () => {
    await client.call('ElectLeaders', { electionType: 0, topicPartitions })
    assert.equal(cluster.ports.log.leaderOf(topic, 0), third)
  })
})

test('a reassignment of a gathered topic counts as unchanged only in the order that Kafka shows', async (t) => {
  const { replicas: stored } = (await cluster.topic('resent')).partitions[0]!
  t.mock.method(cluster.ports.namedLeaders, 'preferred', () => stored[2]!)
  const moves = t.mock.method(cluster.ports.operations, 'moveReplicas').mock
  for (const [index, replicas] of [[stored[2]!, stored[0]!, stored[1]!], [...stored]].entries()) {
    const topics = [{ name: 'resent', partitions: [{ partitionIndex: 0, replicas }] }]
    const { responses } = await client.call('AlterPartitionReassignments', { topics })
    assert.deepEqual([responses[0]!.partitions[0]!.errorCode, moves.callCount()], [0, index])
  }
})

test('user interfaces get the sizes of a broker’s replicas, the quorum, and an answer about ACLs', async () => {
  await create({ name: 'sized', assignments: assigned([1], [2], [1]) })
  const body = 'x'.repeat(10_000)
  assert.ok((await fetch(`${cluster.url}/v1/topics/sized/records?partition=2`, { method: 'POST', body })).ok)
  const { results } = await client.call('DescribeLogDirs', {
    topics: [{ topic: 'sized', partitions: [0, 1, 2, 7] }],
  })
  const sizes = results[0]!.topics.flatMap(({ partitions }) => partitions)
  assert.deepEqual(
    sizes.map((each) => [each.partitionIndex, each.partitionSize > body.length]),
    [
      [0, false],
      [2, true],
    ],
  )
  assert.ok((await client.call('DescribeLogDirs', { topics: null })).results[0]!.topics.length > 1)

  const { topics } = await client.call('DescribeQuorum', {
    topics: [{ topicName: '__cluster_metadata', partitions: [{}] }],
  })
  const { leaderId, currentVoters, highWatermark } = topics[0]!.partitions[0]!
  assert.equal(leaderId, cluster.ports.cluster.controller())
  assert.deepEqual(
    currentVoters.map(({ replicaId }) => replicaId).sort((a, b) => a - b),
    [1, 2, 3],
  )
  assert.ok(currentVoters.some(({ logEndOffset }) => logEndOffset >= highWatermark))

  const acls = await client.call('DescribeAcls', {})
  assert.equal(acls.errorCode, KAFKA_ERROR.SECURITY_DISABLED)
  assert.match(acls.errorMessage!, /synod api-key/)
  assert.deepEqual((await client.call('DescribeClientQuotas', {})).entries, [])
  assert.deepEqual((await client.call('DescribeUserScramCredentials', { users: null })).results, [])
})

test('a reassignment moves replicas, is listed while it waits, and can be cancelled', async (t) => {
  const own = await startKafkaCluster(t, 3)
  const at = await own.connect()
  const placed = () => own.ports.topics.known('moved')!.partitions[0]!.replicas
  await at.call('CreateTopics', {
    topics: [{ name: 'moved', numPartitions: -1, replicationFactor: -1, assignments: assigned([1]) }],
  })
  const reassign = async (replicas: number[] | null, allowReplicationFactorChange = true) => {
    const topics = [{ name: 'moved', partitions: [{ partitionIndex: 0, replicas }] }]
    const { responses } = await at.call('AlterPartitionReassignments', {
      topics,
      allowReplicationFactorChange,
    })
    return responses[0]!.partitions[0]!.errorCode
  }
  const listed = async () => (await at.call('ListPartitionReassignments', {})).topics
  assert.equal(await reassign([1, 2], false), KAFKA_ERROR.INVALID_REPLICATION_FACTOR)
  for (const target of [[9], [1, 2]])
    assert.equal(await reassign(target), KAFKA_ERROR.INVALID_REPLICA_ASSIGNMENT)
  assert.equal(await reassign(null), KAFKA_ERROR.NO_REASSIGNMENT_IN_PROGRESS)
  assert.equal(await reassign([2]), 0)
  await eventually(async () => assert.deepEqual(await listed(), []))
  assert.deepEqual(placed(), [2])

  // Without its only replica, the partition cannot be copied.
  await own.brokers[1]!.stop()
  await eventually(async () => assert.equal(await reassign([3]), 0))
  const partitions = [{ partitionIndex: 0, replicas: [3, 2], addingReplicas: [3], removingReplicas: [2] }]
  assert.deepEqual(await listed(), [{ name: 'moved', partitions }])
  assert.equal(await reassign(null), 0)
  assert.deepEqual(await listed(), [])
  assert.deepEqual(placed(), [2])
})
