import assert from 'node:assert/strict'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { produceTo, recordBatch } from '../support/record-batches.ts'
import { client, cluster } from '../support/group-cluster.ts'
import { configure } from './configure.ts'
import { ACK, acksOf, WireSharer, type WireTopic } from './wire-consumers.ts'
import { test } from '../../../support/runner/tiers.ts'

const LONG = { maxWaitMs: 20_000 }

/** One record for each letter. */
async function produce(topic: WireTopic, letters: string, partition = 0): Promise<void> {
  assert.equal((await produceTo(client, topic, recordBatch(letters.split('')), partition)).errorCode, 0)
}

/** A topic, and a member of the share group with the same name. */
async function scene(name: string, partitions = 1) {
  const topic = await cluster.topic(name, partitions)
  const sharer = new WireSharer(await cluster.connect(1), name, 'm')
  assert.equal((await sharer.join(topic)).errorCode, 0)
  return { topic, sharer, status: () => cluster.ports.groups.describe({ topic, name }) }
}

test('a share group begins at the end, and its members accept, release, reject and renew records', async (t) => {
  const topic = await cluster.topic('verdicts', 2)
  await produce(topic, 'old')
  const sharer = new WireSharer(await cluster.connect(2), 'verdicts', 'm')
  const { assignment } = await sharer.join(topic)
  assert.deepEqual(assignment!.topicPartitions, [{ topicId: topic.kafkaId, partitions: [0, 1] }])
  const settle = t.mock.method(cluster.brokers[2]!.ports.groups, 'settle')
  await produce(topic, 'abcde')
  const first = await sharer.fetch([[topic, 0, 1]], LONG)
  assert.deepEqual([first.records, first.acquisitionLockTimeoutMs], ['a#1 b#1 c#1 d#1 e#1', 30_000])
  assert.equal(
    await sharer.acknowledge(topic, 3, [ACK.accept, ACK.release, ACK.reject, ACK.renew, ACK.gap]),
    0,
  )
  assert.ok((await settle.mock.calls[0]!.result!).leaseMs, 'The lease was not extended.')
  await produce(topic, 'f')
  assert.equal((await sharer.fetch()).records, 'b#2 f#1')
  assert.equal(await sharer.acknowledge(topic, 3, [ACK.accept], 2 ** 52), KAFKA_ERROR.INVALID_RECORD_STATE)
  assert.equal(await sharer.acknowledge(topic, 4, [9]), KAFKA_ERROR.INVALID_REQUEST)

  // The fifth delivery is the last.
  const again = []
  for (let count = 0; count < 4; count++)
    again.push((await sharer.fetch([], { topics: acksOf(topic, 4, [ACK.release]) })).records)
  assert.deepEqual(again, ['b#3', 'b#4', 'b#5', ''])
  const { records } = await cluster.ports.groups.records(
    { topic, name: 'verdicts' },
    { state: 'parked', after: undefined, limit: 9 },
  )
  assert.deepEqual(
    records.map(({ offset, reason }) => `${offset} ${reason}`),
    ['4 A Kafka consumer released the record.', '5 A Kafka consumer rejected the record.'],
  )
  const { groups } = await client.call('DescribeShareGroupOffsets', {
    groups: [{ groupId: 'verdicts', topics: null }],
  })
  assert.deepEqual(
    groups[0]!.topics[0]!.partitions.map(({ startOffset, lag }) => [startOffset, lag]),
    [
      [6, 2],
      [0, 0],
    ],
  )
})

test('a session has epochs, and gives its records back when it or its connection ends @long', async () => {
  const { topic, sharer } = await scene('sessions')
  await produce(topic, 'ab')
  assert.equal(
    (await sharer.fetch([], { shareSessionEpoch: 3 })).errorCode,
    KAFKA_ERROR.SHARE_SESSION_NOT_FOUND,
  )
  sharer.epoch = 0
  assert.equal((await sharer.fetch([[topic, 0]], LONG)).records, 'a#1 b#1')
  assert.equal(
    (await sharer.fetch([], { shareSessionEpoch: 3 })).errorCode,
    KAFKA_ERROR.INVALID_SHARE_SESSION_EPOCH,
  )
  sharer.epoch = -1
  assert.equal(await sharer.acknowledge(topic, 0, [ACK.accept]), 0)
  assert.equal((await sharer.fetch([[topic, 0]])).records, 'b#1')
  const heir = new WireSharer(await cluster.connect(2), 'sessions', 'heir').fetch([[topic, 0]], LONG)
  sharer.client.close()
  assert.equal((await heir).records, 'b#2')
})

test('a fetch takes only its partitions, waits in several topics, and keeps to its limit @long', async () => {
  const { topic, sharer, status } = await scene('several', 2)
  const other = await cluster.topic('several-other')
  await sharer.join(topic, other)
  await produce(topic, 'x', 1)
  const waiting = sharer.fetch(
    [
      [topic, 0],
      [other, 0],
    ],
    LONG,
  )
  await eventually(async () => assert.equal((await status()).fetches, 1))
  await produce(other, 'a')
  assert.equal((await waiting).records, 'a#1')
  await Promise.all([produce(topic, 'b'), produce(other, 'c')])
  const singles = [await sharer.fetch([], { maxRecords: 1 }), await sharer.fetch([], { maxRecords: 1 })]
  assert.deepEqual(singles.map(({ records }) => records).sort(), ['b#1', 'c#1'])
  const unknown = { name: '', kafkaId: 'f'.repeat(32) }
  const last = await sharer.fetch([
    [topic, 1, 7],
    [unknown, 0],
  ])
  assert.deepEqual(
    [last.records, ...last.partitions.map(({ errorCode }) => errorCode)],
    ['x#1', KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION, 0, KAFKA_ERROR.UNKNOWN_TOPIC_ID],
  )
})

test('a share consumer and an HTTP worker divide the records of one group @long', async () => {
  const { topic, sharer, status } = await scene('mixed-queue')
  await produce(topic, 'abc')
  assert.equal((await sharer.fetch([[topic, 0]], { ...LONG, maxRecords: 2 })).records, 'a#1 b#1')
  const next = async () => {
    const response = await fetch(`${cluster.url}/v1/topics/mixed-queue/groups/mixed-queue/next?wait=0s`, {
      method: 'POST',
    })
    return response.status === 200 ? response.text() : response.status
  }
  assert.deepEqual([await next(), await next()], ['c', 204])
  assert.equal(await sharer.acknowledge(topic, 0, [ACK.accept, ACK.release]), 0)
  assert.deepEqual([await next(), (await sharer.fetch()).records, (await status()).running], ['b', '', 2])
})

test("settings choose a group's start, and reach the queues that it has @long", async () => {
  const topic = await cluster.topic('settings')
  await produce(topic, 'a')
  const refused = [
    { 'share.nonsense': '1' },
    { 'share.record.lock.duration.ms': '1' },
    { 'share.auto.offset.reset': 'by_duration:P' },
  ]
  for (const settings of refused) assert.equal(await configure('aged', settings), KAFKA_ERROR.INVALID_CONFIG)
  assert.equal(
    await configure('aged', {
      'share.auto.offset.reset': 'by_duration:PT1H',
      'share.delivery.count.limit': '2',
    }),
    0,
  )
  assert.equal(
    (await client.call('ShareGroupDescribe', { groupIds: ['aged'] })).groups[0]!.errorCode,
    KAFKA_ERROR.GROUP_ID_NOT_FOUND,
  )
  const sharer = new WireSharer(await cluster.connect(1), 'aged', 'm')
  await sharer.join(topic)
  assert.equal(
    await configure('aged', { 'share.record.lock.duration.ms': '7000', 'share.auto.offset.reset': null }),
    0,
  )
  const { records, acquisitionLockTimeoutMs } = await sharer.fetch([[topic, 0]], LONG)
  const { config } = (await cluster.ports.groups.find({ topic, name: 'aged' }))!
  assert.deepEqual([records, acquisitionLockTimeoutMs, config.maxAttempts], ['a#1', 7_000, 2])
  const { results } = await client.call('DescribeConfigs', {
    resources: [{ resourceType: 32, resourceName: 'aged', configurationKeys: null }],
  })
  const changed = results[0]!.configs
    .filter(({ configSource }) => configSource === 8)
    .map(({ name, value }) => `${name}=${value}`)
  assert.deepEqual(changed, ['share.delivery.count.limit=2', 'share.record.lock.duration.ms=7000'])
})

test('tools describe a share group, and change its offsets once it is empty @long', async () => {
  const { topic, sharer } = await scene('tools')
  const groupId = 'tools'
  await produce(topic, 'abc')
  const describe = async () => (await client.call('ShareGroupDescribe', { groupIds: [groupId] })).groups[0]!
  const { groupState, members } = await describe()
  assert.deepEqual(
    [groupState, members[0]!.memberId, members[0]!.assignment.topicPartitions[0]!.partitions],
    ['Stable', 'm', [0]],
  )
  const topics = [{ topicName: 'tools', partitions: [{ partitionIndex: 0, startOffset: 2 }] }]
  const alter = async () => {
    const { errorCode, responses } = await client.call('AlterShareGroupOffsets', { groupId, topics })
    return errorCode || responses[0]!.partitions[0]!.errorCode
  }
  const remove = async () => {
    const { errorCode, responses } = await client.call('DeleteShareGroupOffsets', { groupId, topics })
    return errorCode || responses[0]!.errorCode
  }
  assert.deepEqual(
    [await alter(), await remove()],
    [KAFKA_ERROR.NON_EMPTY_GROUP, KAFKA_ERROR.NON_EMPTY_GROUP],
  )
  await client.call('ShareGroupHeartbeat', { ...sharer.id, memberEpoch: -1 })
  assert.deepEqual([(await describe()).groupState, await alter()], ['Empty', 0])
  assert.equal((await sharer.fetch([[topic, 0]], LONG)).records, 'c#1')
  assert.deepEqual(
    [await remove(), await remove(), await alter()],
    [0, KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION, 0],
  )
  assert.equal(await sharer.acknowledge(topic, 2, [ACK.accept]), KAFKA_ERROR.INVALID_RECORD_STATE)
  assert.equal((await sharer.fetch([], LONG)).records, 'c#1')
})

test('the acquired ranges leave out gaps, and an acknowledgement may span them @long', async () => {
  const topic = await cluster.topic('gaps')
  const ref = { topic, name: 'gaps' }
  await cluster.ports.groups.create(ref, {
    mode: 'queue',
    selection: { keys: ['in'] },
    config: {},
    starts: [],
  })
  await produceTo(
    client,
    topic,
    recordBatch(['in', 'out', 'in', 'out'].map((key, index) => ({ key, value: `${index}` }))),
  )
  const sharer = new WireSharer(await cluster.connect(1), 'gaps', 'm')
  assert.equal((await sharer.fetch([[topic, 0]], LONG)).records, '0#1 2#1')
  assert.equal(await sharer.acknowledge(topic, 0, [ACK.accept, ACK.gap, ACK.accept]), 0)
  assert.equal((await cluster.ports.groups.describe(ref)).lag, 0)
})

test('idle topics do not reduce what a fetch gets from a busy one @long', async () => {
  const { topic, sharer } = await scene('busy')
  const idle = await cluster.topic('busy-idle')
  await produce(topic, 'abc')
  const first = await sharer.fetch(
    [
      [topic, 0],
      [idle, 0],
    ],
    { maxRecords: 2 },
  )
  assert.deepEqual([first.records, (await sharer.fetch([], { maxRecords: 2 })).records], ['a#1', 'b#1 c#1'])
})
