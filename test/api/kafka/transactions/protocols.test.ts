import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { fetchFrom, produceTo, recordBatch } from '../support/record-batches.ts'
import { ConnectionClosed, frameOf } from '../support/wire-client.ts'
import { expectCommitted, WireProducer, type TestTopic } from '../support/wire-producer.ts'
import { cluster } from './cluster.ts'

async function offsetOf(groupId: string, topic: TestTopic) {
  const topics = [{ name: topic.name, partitionIndexes: [0] }]
  const response = await (
    await cluster.connect(1)
  ).call('OffsetFetch', { groupId, topics, requireStable: true }, 7)
  const { errorCode, committedOffset } = response.topics[0]!.partitions[0]!
  return [errorCode, committedOffset]
}

test('a producer without a transactional id gets a new producer id each time', async () => {
  const client = await cluster.connect()
  const init = () => client.call('InitProducerId', { transactionalId: null })
  const [one, other] = [await init(), await init()]
  assert.deepEqual([one.errorCode, one.producerEpoch, one.producerId > 0], [0, 0, true])
  assert.notEqual(one.producerId, other.producerId)
})

test('InitProducerId rejects a timeout above an hour, and an id that is empty or too long', async () => {
  const client = await cluster.connect()
  const init = async (transactionalId: string, transactionTimeoutMs = 1_000) =>
    (await client.call('InitProducerId', { transactionalId, transactionTimeoutMs })).errorCode
  assert.equal(await init('slow', 3_600_001), KAFKA_ERROR.INVALID_TRANSACTION_TIMEOUT)
  for (const id of ['', 'x'.repeat(2_049), 'a\n']) assert.equal(await init(id), KAFKA_ERROR.INVALID_REQUEST)
})

test('protocol 2: writes add their participants, keep their order, and each end raises the epoch', async () => {
  const topic = await cluster.topic('second')
  const producer = await WireProducer.start(await cluster.connect(), 'second', 2)
  const { client, fields: first } = producer
  const values = ['a', 'b', 'c', 'd', 'e']
  assert.deepEqual(await Promise.all(values.map((value) => producer.send(topic, value))), [0, 0, 0, 0, 0])
  assert.equal(await producer.commitOffset('second', topic, 7), 0)
  assert.deepEqual(await offsetOf('second', topic), [KAFKA_ERROR.UNSTABLE_OFFSET_COMMIT, -1])
  const listed = await client.call('OffsetFetch', { groupId: 'second', topics: null, requireStable: true }, 7)
  assert.equal(listed.topics[0]?.partitions[0]?.errorCode, KAFKA_ERROR.UNSTABLE_OFFSET_COMMIT)
  await expectCommitted(client, topic, [])
  assert.equal(await producer.end(true), 0)
  assert.equal(producer.fields.producerEpoch, first.producerEpoch + 1)
  assert.deepEqual(await offsetOf('second', topic), [0, 7])

  // An abort a moment after the write, and a late copy of the first commit.
  assert.equal(await producer.send(topic, 'aborted'), 0)
  const late = new WireProducer(await cluster.connect(1), first, 2)
  assert.equal(await late.send(topic, 'late'), KAFKA_ERROR.INVALID_PRODUCER_EPOCH)
  assert.equal(await late.end(true), 0)
  assert.equal(await producer.end(false), 0)
  assert.equal(await producer.end(false), 0, 'an abort needs no write')
  assert.equal(await producer.end(true), KAFKA_ERROR.INVALID_TXN_STATE)
  assert.equal((await produceTo(client, topic, recordBatch(['plain']))).baseOffset, 8, 'two markers')
  await expectCommitted(client, topic, [...values, 'plain'])
  const [all] = await fetchFrom(client, topic, [0], { isolationLevel: 0 })
  assert.deepEqual(all!.values, [...values, 'aborted', 'plain'])
})

test('protocol 1: a write needs its participant in the open transaction', async () => {
  const topic = await cluster.topic('first', 2)
  await cluster.topic('refusing', 1, { transactions: false })
  const producer = await WireProducer.start(await cluster.connect(), 'first', 1)
  const { TRANSACTION_ABORTABLE, OPERATION_NOT_ATTEMPTED: SKIPPED, UNKNOWN_TOPIC_OR_PARTITION } = KAFKA_ERROR
  assert.deepEqual(await producer.add(['first', 0, 2]), [SKIPPED, UNKNOWN_TOPIC_OR_PARTITION])
  assert.deepEqual(await producer.add(['first', 0], ['refusing', 0]), [SKIPPED, KAFKA_ERROR.POLICY_VIOLATION])
  assert.equal(await producer.send(topic, 'early'), TRANSACTION_ABORTABLE)
  assert.deepEqual(await producer.add(['first', 0]), [0])
  assert.equal(await producer.send(topic, 'other', 1), TRANSACTION_ABORTABLE)
  assert.equal(await producer.commitOffset('first', topic, 3), TRANSACTION_ABORTABLE)
  const topics = [{ name: 'first', partitions: [{ committedOffset: 3 }] }]
  const older = await producer.client.call(
    'TxnOffsetCommit',
    { ...producer.fields, groupId: 'first', topics },
    3,
  )
  assert.equal(older.topics[0]!.partitions[0]!.errorCode, KAFKA_ERROR.INVALID_TXN_STATE)
  assert.equal(
    (await producer.client.call('AddOffsetsToTxn', { ...producer.fields, groupId: 'first' })).errorCode,
    0,
  )
  const stranger = { generationIdOrMemberEpoch: 1, memberId: 'gone' }
  assert.equal(await producer.commitOffset('first', topic, 3, stranger), KAFKA_ERROR.UNKNOWN_MEMBER_ID)
  assert.equal(await producer.commitOffset('first', topic, 3), 0)
  assert.equal(await producer.send(topic, 'a'), 0)
  assert.equal(await producer.end(true), 0)
  assert.equal(await producer.send(topic, 'late'), TRANSACTION_ABORTABLE)
  assert.deepEqual(await offsetOf('first', topic), [0, 3])
  await expectCommitted(producer.client, topic, ['a'])
})

test('protocol 1: a late EndTxn loses its connection, and does not end the next transaction', async () => {
  const topic = await cluster.topic('late-end')
  const late = await WireProducer.start(await cluster.connect(), 'late-end', 1)
  await late.add(['late-end', 0])
  const live = new WireProducer(await cluster.connect(1), late.fields, 1)
  assert.equal(await live.send(topic, 'a'), 0)
  assert.equal(await live.end(true), 0)
  await live.add(['late-end', 0])
  assert.equal(await live.send(topic, 'b'), 0)
  await assert.rejects(late.end(true), ConnectionClosed)
  assert.equal(await live.end(false), 0)
  await produceTo(live.client, topic, recordBatch(['c']))
  await expectCommitted(live.client, topic, ['a', 'c'])
})

test('protocol 1: an EndTxn on a new connection ends a later transaction only if its client still waits', async () => {
  const topic = await cluster.topic('moved')
  const live = await WireProducer.start(await cluster.connect(), 'moved', 1)
  const commit = { ...live.fields, committed: true }
  const write = async (value: string) => {
    await live.add(['moved', 0])
    assert.equal(await live.send(topic, value), 0)
  }
  await write('first')
  assert.equal(await live.end(true), 0)

  await write('aborted')
  const [open, closed] = [await cluster.connect(1), await cluster.connect(2)]
  assert.equal((await open.call('EndTxn', commit, 4)).errorCode, KAFKA_ERROR.CONCURRENT_TRANSACTIONS)
  closed.socket.end(frameOf('EndTxn', commit, 1))
  await closed.closed
  assert.equal(await live.end(false), 0)

  await write('repeated')
  const moved = new WireProducer(await cluster.connect(1), live.fields, 1)
  assert.deepEqual([await moved.end(true), await moved.end(true)], [KAFKA_ERROR.CONCURRENT_TRANSACTIONS, 0])
  await write('like kafkajs')
  assert.equal((await (await cluster.connect(2)).call('EndTxn', commit, 1)).errorCode, 0)
  await expectCommitted(live.client, topic, ['first', 'repeated', 'like kafkajs'])
})

test('changes whose client has closed the connection undo nothing', async () => {
  const topic = await cluster.topic('given-up')
  const live = await WireProducer.start(await cluster.connect(), 'given-up', 1)
  const fields = { ...live.fields, groupId: 'given-up' }
  const older = { ...fields, topics: [{ name: topic.name, partitions: [{ committedOffset: 3 }] }] }
  const abandon = async (frame: Buffer) => {
    const client = await cluster.connect(1)
    client.socket.end(frame)
    await client.closed
  }
  await live.client.call('AddOffsetsToTxn', fields)
  assert.equal(await live.commitOffset('given-up', topic, 7), 0)
  await abandon(frameOf('TxnOffsetCommit', older, 3))
  await abandon(frameOf('InitProducerId', { transactionalId: 'given-up', transactionTimeoutMs: 1_000 }))
  assert.equal(await live.end(true), 0)
  await abandon(frameOf('OffsetCommit', older, 8))
  await abandon(frameOf('DeleteTopics', { topicNames: [topic.name] }, 5))
  await eventually(async () => assert.deepEqual(await offsetOf('given-up', topic), [0, 7]))
})

for (const protocol of [1, 2] as const)
  test(`protocol ${protocol}: like Flink, a new connection commits with a saved epoch, and may repeat that`, async () => {
    const topic = await cluster.topic(`resumed-${protocol}`)
    const producer = await WireProducer.start(await cluster.connect(), topic.name, protocol)
    await producer.add([topic.name, 0])
    assert.equal(await producer.send(topic, 'a'), 0)
    const resume = async (at: number) =>
      new WireProducer(await cluster.connect(at), producer.fields, protocol)
    for (const at of [1, 2]) assert.equal(await (await resume(at)).end(true), 0)
    assert.equal(await (await resume(0)).end(false), KAFKA_ERROR.INVALID_TXN_STATE)
    await expectCommitted(producer.client, topic, ['a'])
  })

test('a new producer aborts the transaction of the old one, which cannot come back', async () => {
  const topic = await cluster.topic('fenced')
  const old = await WireProducer.start(await cluster.connect(), 'fenced', 2)
  assert.equal(await old.send(topic, 'old'), 0)
  const next = await WireProducer.start(await cluster.connect(), 'fenced', 2)
  assert.equal(await old.send(topic, 'cached'), KAFKA_ERROR.NOT_ENOUGH_REPLICAS, 'the partition rejects it')
  assert.equal(await old.send(topic, 'retried'), KAFKA_ERROR.INVALID_PRODUCER_EPOCH)
  assert.equal(await old.commitOffset('fenced', topic, 1), KAFKA_ERROR.INVALID_PRODUCER_EPOCH)
  assert.equal(await old.end(true), KAFKA_ERROR.PRODUCER_FENCED)
  const codeOf = async (call: Promise<{ errorCode: number }>) => (await call).errorCode
  assert.equal(await codeOf(old.client.call('EndTxn', old.fields, 1)), KAFKA_ERROR.INVALID_PRODUCER_EPOCH)
  const recovery = old.client.call('InitProducerId', { ...old.fields, transactionTimeoutMs: 1_000 })
  assert.equal(await codeOf(recovery), KAFKA_ERROR.PRODUCER_FENCED)
  const unknown = old.client.call('EndTxn', { ...old.fields, transactionalId: 'never' })
  assert.equal(await codeOf(unknown), KAFKA_ERROR.INVALID_PRODUCER_ID_MAPPING)
  assert.equal(await next.send(topic, 'new'), 0)
  assert.equal(await next.end(true), 0)
  await expectCommitted(next.client, topic, ['new'])
})

test('a transaction that is never ended frees its readers and offsets at its timeout, and its producer can recover', async () => {
  const topic = await cluster.topic('abandoned')
  const producer = await eventually(async () => {
    const started = await WireProducer.start(await cluster.connect(), 'abandoned', 2, 500)
    assert.equal(await started.commitOffset('abandoned', topic, 5), 0)
    assert.equal(await started.send(topic, 'lost'), 0)
    return started
  })
  const { client, fields } = producer
  await produceTo(client, topic, recordBatch(['behind']))
  await expectCommitted(client, topic, ['behind'])
  await eventually(async () => assert.deepEqual(await offsetOf('abandoned', topic), [0, -1]))
  assert.equal(await producer.end(true), KAFKA_ERROR.PRODUCER_FENCED)
  const recovered = await client.call('InitProducerId', { ...fields, transactionTimeoutMs: 500 })
  assert.deepEqual([recovered.errorCode, recovered.producerEpoch], [0, fields.producerEpoch + 1])
})

test('tools see transactions and producers, and all brokers together list each id once', async () => {
  const topic = await cluster.topic('described', 2)
  await WireProducer.start(await cluster.connect(), 'described-idle', 2)
  const producer = await WireProducer.start(await cluster.connect(), 'described-open', 2)
  const { client, fields } = producer
  await produceTo(client, topic, recordBatch(['plain']), 1)
  assert.equal(await producer.send(topic, 'a', 1), 0)

  const transactionalIds = ['described-open', 'described-idle', 'described-never']
  const { transactionStates } = await client.call('DescribeTransactions', { transactionalIds })
  assert.deepEqual(
    transactionStates.map(({ errorCode, transactionState, topics }) => [errorCode, transactionState, topics]),
    [
      [0, 'Ongoing', [{ topic: 'described', partitions: [1] }]],
      [0, 'Empty', []],
      [KAFKA_ERROR.TRANSACTIONAL_ID_NOT_FOUND, '', []],
    ],
  )
  const { topics } = await client.call('DescribeProducers', {
    topics: [{ name: 'described', partitionIndexes: [1] }],
  })
  const { producerId, currentTxnStartOffset } = topics[0]!.partitions[0]!.activeProducers[0]!
  assert.deepEqual([producerId, currentTxnStartOffset], [fields.producerId, 1])

  const clients = await Promise.all([0, 1, 2].map((at) => cluster.connect(at)))
  const list = async (filters: object) => {
    const request = { transactionalIdPattern: 'described-.*', ...filters }
    const responses = await Promise.all(clients.map((each) => each.call('ListTransactions', request)))
    return responses
      .flatMap((each) => each.transactionStates.map(({ transactionalId }) => transactionalId))
      .sort()
  }
  await eventually(async () => assert.deepEqual(await list({}), ['described-idle', 'described-open']))
  assert.deepEqual(await list({ stateFilters: ['Empty'] }), ['described-idle'])
  assert.deepEqual(await list({ producerIdFilters: [producerId] }), ['described-open'])
  assert.deepEqual(await list({ durationFilter: 3_600_000 }), [])
  const invalid = await client.call('ListTransactions', { transactionalIdPattern: '(' })
  assert.equal(invalid.errorCode, KAFKA_ERROR.INVALID_REGULAR_EXPRESSION)
})

test('a producer goes on with its sequence numbers after its topic was deleted and created again', async () => {
  const producer = await WireProducer.start(await cluster.connect(), 'outlives', 1)
  for (const value of ['old', 'new']) {
    const topic = await cluster.topic('recreated')
    await eventually(async () => assert.deepEqual(await producer.add(['recreated', 0]), [0]))
    await eventually(async () => assert.equal(await producer.send(topic, value), 0))
    assert.equal(await producer.end(true), 0)
    await expectCommitted(producer.client, topic, [value])
    await producer.client.call('DeleteTopics', { topicNames: ['recreated'] }, 5)
  }
})
