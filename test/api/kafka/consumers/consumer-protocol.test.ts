import assert from 'node:assert/strict'
import { once } from 'node:events'
import { WebSocket } from 'ws'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { produceTo, recordBatch } from '../support/record-batches.ts'
import { WireProducer } from '../support/wire-producer.ts'
import { client, cluster } from '../support/group-cluster.ts'
import { configure } from './configure.ts'
import { WireConsumer, WireSharer } from './wire-consumers.ts'
import { test } from '../../../support/runner/tiers.ts'

test('two members share a topic through any broker, and only a current epoch reads and commits @long', async () => {
  const topic = await cluster.topic('epochs', 2)
  const subscription = { subscribedTopicNames: ['epochs', 'not-yet'] }
  const [x, y] = [
    new WireConsumer(client, 'epochs', 'x', subscription),
    new WireConsumer(client, 'epochs', 'y', subscription),
  ]
  const describe = async () =>
    (await client.call('ConsumerGroupDescribe', { groupIds: ['epochs'] })).groups[0]!
  assert.deepEqual([await x.partitionsIn(topic), await y.partitionsIn(topic)], [[0, 1], []])
  const first = x.memberEpoch
  x.client = await cluster.connect(1)
  y.client = await cluster.connect(2)
  assert.deepEqual([await x.partitionsIn(topic), await y.partitionsIn(topic)], [[0], []])
  assert.deepEqual([(await describe()).groupState, await x.commit(topic, 1, 7)], ['Reconciling', 0])
  assert.deepEqual([await x.partitionsIn(topic), await y.partitionsIn(topic)], [[0], [1]])
  assert.equal(await x.commit(topic, 1, 3, first), KAFKA_ERROR.STALE_MEMBER_EPOCH)
  const { fields } = await WireProducer.start(client, 'epochs', 2)
  for (const [version, error] of [
    [5, 'ILLEGAL_GENERATION'],
    [6, 'STALE_MEMBER_EPOCH'],
  ] as const) {
    const topics = [{ name: topic.name, topicId: topic.kafkaId, partitions: [{ partitionIndex: 1 }] }]
    const request = { ...fields, ...x.id, generationIdOrMemberEpoch: first, topics }
    const response = await client.call('TxnOffsetCommit', request, version)
    assert.equal(response.topics[0]!.partitions[0]!.errorCode, KAFKA_ERROR[error])
  }

  const offsets = async (memberId: string | null, memberEpoch: number) => {
    const topics = [{ topicId: topic.kafkaId, partitionIndexes: [0, 1] }]
    const [group] = (
      await client.call('OffsetFetch', { groups: [{ groupId: 'epochs', memberId, memberEpoch, topics }] })
    ).groups
    return (
      group!.errorCode || group!.topics[0]!.partitions.map(({ committedOffset }) => committedOffset).join()
    )
  }
  assert.deepEqual(
    [
      await offsets('y', y.memberEpoch),
      await offsets(null, -1),
      await offsets('x', first),
      await offsets('z', 1),
    ],
    ['-1,7', '-1,7', KAFKA_ERROR.STALE_MEMBER_EPOCH, KAFKA_ERROR.UNKNOWN_MEMBER_ID],
  )
  const { groupState, assignorName, members } = await describe()
  const assignments = members.map(
    ({ memberId, assignment }) => `${memberId} ${assignment.topicPartitions[0]!.partitions.join()}`,
  )
  assert.deepEqual([groupState, assignorName, ...assignments], ['Stable', 'uniform', 'x 0', 'y 1'])
  assert.deepEqual([await y.beat({ memberEpoch: -1 }), await x.partitionsIn(topic)], [0, [0, 1]])
})

test('a pattern follows topics that appear, grow and vanish @long', async () => {
  const { topics } = cluster.ports
  const [one] = await Promise.all([cluster.topic('logs-1'), cluster.topic('logs-1x')])
  const x = new WireConsumer(client, 'pattern', 'x', { subscribedTopicRegex: String.raw`logs-\d+` })
  assert.deepEqual([await x.partitionsIn(one), x.owned.length], [[0], 1])
  const two = await cluster.topic('logs-22')
  assert.deepEqual(await x.partitionsIn(two), [0])
  await topics.alter(two.name, { config: {}, partitions: 2 }, undefined, BY_OPERATOR)
  await topics.delete(one.name, undefined, BY_OPERATOR)
  await eventually(async () => assert.deepEqual([await x.partitionsIn(two), x.owned.length], [[0, 1], 1]))
  assert.deepEqual([await x.beat({ subscribedTopicRegex: '' }), x.owned], [0, []])
  assert.equal(await x.beat({ subscribedTopicRegex: 'logs-(' }), KAFKA_ERROR.INVALID_REGULAR_EXPRESSION)
  assert.equal(
    await x.beat({ subscribedTopicRegex: '(((){999}){999}){999}' }),
    KAFKA_ERROR.INVALID_REGULAR_EXPRESSION,
  )
  assert.equal(await x.beat({ serverAssignor: 'sticky' }), KAFKA_ERROR.UNSUPPORTED_ASSIGNOR)
  const subscribedTopicNames = Array.from({ length: 1_001 }, (_, index) => `t${index}`)
  assert.equal(await x.beat({ subscribedTopicNames }), KAFKA_ERROR.INVALID_REQUEST)
})

test('a Kafka consumer and a WebSocket member hand partitions and positions to each other @long', async (t) => {
  const topic = await cluster.topic('mixed', 2)
  await produceTo(client, topic, recordBatch(['a', 'b']), 1)
  const x = new WireConsumer(client, 'mixed', 'x', { subscribedTopicNames: ['mixed'] })
  assert.deepEqual(await x.partitionsIn(topic), [0, 1])
  const socket = new WebSocket(`${cluster.url.replace('http', 'ws')}/v1/ws`, 'synod.v1.json')
  t.after(() => socket.terminate())
  const frames: { type: string; partitions: Record<string, number>[] }[] = []
  socket.on('message', (data: Buffer) => {
    for (const line of String(data).trim().split('\n')) frames.push(JSON.parse(line) as (typeof frames)[0])
  })
  const send = (frame: object) => socket.send(JSON.stringify({ sid: 's', ...frame }))
  const next = (type: string) =>
    eventually(() => frames.find((frame) => frame.type === type) ?? assert.fail(JSON.stringify(frames)))
  await once(socket, 'open')
  send({
    type: 'subscribe',
    id: '1',
    topic: 'mixed',
    group: { name: 'mixed' },
    credit: { records: 9, bytes: 999 },
  })
  await next('subscribed')
  assert.deepEqual([await x.partitionsIn(topic), await x.commit(topic, 1, 1)], [[0], 0])
  await x.beat()
  const { partition, fence, nextOffset } = (await next('assigned')).partitions[0]!
  assert.deepEqual(
    [partition, nextOffset, await x.commit(topic, 1, 0)],
    [1, 1, KAFKA_ERROR.STALE_MEMBER_EPOCH],
  )

  await next('records')
  send({ type: 'ack', id: '2', positions: [{ partition, fence, nextOffset: 2 }] })
  await next('acked')
  send({ type: 'unsubscribe', id: '3' })
  await eventually(async () => assert.deepEqual(await x.partitionsIn(topic), [0, 1]))
  const { groups } = await client.call('OffsetFetch', { groups: [{ groupId: 'mixed', topics: null }] })
  assert.deepEqual(
    groups[0]!.topics[0]!.partitions.map((each) => [each.partitionIndex, each.committedOffset]),
    [[1, 2]],
  )
})

test('a group changes its protocol only while it is empty, and keeps its offsets and settings @long', async () => {
  const topic = await cluster.topic('switch')
  const groupId = 'switch'
  assert.equal(await configure(groupId, { 'consumer.heartbeat.interval.ms': '700' }), 0)
  const x = new WireConsumer(client, groupId, 'x', { subscribedTopicNames: ['switch'] })
  const protocols = [{ name: 'p', metadata: Buffer.alloc(0) }]
  const join = {
    groupId,
    protocolType: 'other',
    protocols,
    sessionTimeoutMs: 30_000,
    rebalanceTimeoutMs: 30_000,
  }
  assert.deepEqual([await x.beat(), await x.commit(topic, 0, 4)], [0, 0])
  assert.equal((await client.call('JoinGroup', join, 3)).errorCode, KAFKA_ERROR.INCONSISTENT_GROUP_PROTOCOL)
  assert.equal(
    (await new WireSharer(client, groupId, 's').join(topic)).errorCode,
    KAFKA_ERROR.GROUP_ID_NOT_FOUND,
  )
  await x.beat({ memberEpoch: -1 })
  const { errorCode, memberId } = await client.call('JoinGroup', join, 3)
  assert.deepEqual([errorCode, await x.beat()], [0, KAFKA_ERROR.GROUP_ID_NOT_FOUND])
  await client.call('LeaveGroup', { groupId, members: [{ memberId }] })
  assert.equal(await x.beat(), 0)
  const { heartbeatIntervalMs } = await client.call('ConsumerGroupHeartbeat', {
    ...x.id,
    memberEpoch: x.memberEpoch,
  })
  const { positions } = (await cluster.ports.groups.find({ topic, name: groupId }))!
  assert.deepEqual([heartbeatIntervalMs, positions[0]!.nextOffset], [700, 4])
})
