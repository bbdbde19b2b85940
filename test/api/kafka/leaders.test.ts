import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { KAFKA_ERROR } from '../../../src/api/kafka/wire/errors.ts'
import { SynodError } from '../../../src/base/errors.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { eventually } from '../../support/eventually.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import { startKafkaCluster } from './support/kafka-cluster.ts'
import { produceRequest, produceTo, recordBatch } from './support/record-batches.ts'

const cluster = await startKafkaCluster({ after }, 3)
const clients = await Promise.all([0, 1, 2].map((index) => cluster.connectShared(index)))
const client = clients[0]!

async function partitionOf(name: string, asked = client) {
  return (await asked.call('Metadata', { topics: [{ name }] })).topics[0]!.partitions[0]!
}

/** Makes this broker the leader, and waits until all brokers name it with one epoch. Returns that. */
function leadFrom(broker: number, name: string): Promise<number> {
  const { topics } = cluster.ports
  return eventually(async () => {
    await topics.moveLeader(topics.known(name)!, 0, brokerId(broker))
    const named = await Promise.all(clients.map((each) => partitionOf(name, each)))
    const epoch = named[0]!.leaderEpoch
    for (const { leaderId, leaderEpoch } of named) assert.deepEqual([leaderId, leaderEpoch], [broker, epoch])
    assert.ok(epoch > 0)
    return epoch
  })
}

test('the epoch rises with each leader and in a recreated topic, and no client sees a truncation', async () => {
  const topic = await cluster.topic('moving')
  const first = await leadFrom(1, 'moving')
  await eventually(async () =>
    assert.equal((await produceTo(client, topic, recordBatch(['a']))).errorCode, 0),
  )
  const second = await leadFrom(2, 'moving')
  assert.ok(second > first)
  await eventually(async () => {
    const described = await client.call('DescribeTopicPartitions', { topics: [{ name: 'moving' }] })
    assert.equal(described.topics[0]!.partitions[0]!.leaderEpoch, (await partitionOf('moving')).leaderEpoch)
    const partitions = [{ timestamp: -1, currentLeaderEpoch: first }]
    const { topics } = await client.call('ListOffsets', { topics: [{ name: 'moving', partitions }] })
    const { offset, leaderEpoch: ofRecords } = topics[0]!.partitions[0]!
    assert.deepEqual([offset > 0, ofRecords], [true, 0])
    for (const leaderEpoch of [0, first, second]) {
      const asked = [{ topic: 'moving', partitions: [{ leaderEpoch, currentLeaderEpoch: second }] }]
      const end = (await client.call('OffsetForLeaderEpoch', { topics: asked })).topics[0]!.partitions[0]!
      assert.deepEqual([end.leaderEpoch, end.endOffset], [leaderEpoch, offset])
    }
  })
  await cluster.ports.topics.delete('moving', undefined, BY_OPERATOR)
  await cluster.topic('moving')
  assert.ok((await leadFrom(2, 'moving')) > second)
})

test('a broker that turns a request away names the leader and its address', async (t) => {
  const topic = await cluster.topic('hinted')
  const refuse = () => Promise.reject(new SynodError('draining', 'The broker is stopping.'))
  for (const method of ['append', 'read'] as const) t.mock.method(cluster.ports.log, method, refuse)
  await eventually(async () => {
    const leaderEpoch = await leadFrom(2, 'hinted')
    const produced = await client.call('Produce', produceRequest(topic, recordBatch(['a'])))
    const partitions = [{ fetchOffset: 0, partitionMaxBytes: 1_000 }]
    const fetched = await client.call('Fetch', { topics: [{ topicId: topic.kafkaId, partitions }] })
    for (const { errorCode, currentLeader } of [
      produced.responses[0]!.partitionResponses[0]!,
      fetched.responses[0]!.partitions[0]!,
    ])
      assert.deepEqual(
        [errorCode, { ...currentLeader }],
        [KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER, { leaderId: 2, leaderEpoch }],
      )
    for (const { nodeEndpoints } of [produced, fetched])
      assert.deepEqual(
        nodeEndpoints.map(({ host, port }) => `${host}:${port}`),
        [cluster.brokers[1]!.kafkaAddress],
      )
  })
})

test('a fetch that waited at a former leader gets no records, because its client may have asked the new one too', async () => {
  const topic = await cluster.topic('twice')
  const waiting = await cluster.connect()
  const fetchWith = async (currentLeaderEpoch: number) => {
    const partitions = [{ fetchOffset: 0, partitionMaxBytes: 1_000, currentLeaderEpoch }]
    const request = { minBytes: 1, maxWaitMs: 60_000, topics: [{ topicId: topic.kafkaId, partitions }] }
    const { errorCode, records } = (await waiting.call('Fetch', request)).responses[0]!.partitions[0]!
    return [errorCode, records!.length > 0]
  }
  const outdated = fetchWith(await leadFrom(1, 'twice'))
  await leadFrom(2, 'twice')
  await eventually(async () =>
    assert.equal((await produceTo(client, topic, recordBatch(['a']))).errorCode, 0),
  )
  assert.deepEqual(await outdated, [KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER, false])
  await eventually(async () => assert.deepEqual(await fetchWith(await leadFrom(2, 'twice')), [0, true]))
  await eventually(async () => assert.deepEqual(await fetchWith(-1), [0, true]))
})

test('a stopped leader gets a successor with a higher epoch, and a partition without a majority none', async () => {
  await cluster.topic('failing')
  const alone = { partitions: 1, replicationFactor: 1, replicas: [[brokerId(1)]], config: {} }
  await cluster.ports.topics.create('alone', alone, BY_OPERATOR)
  await cluster.ports.topics.create('lost', { ...alone, replicas: [[brokerId(3)]] }, BY_OPERATOR)
  const before = await leadFrom(3, 'failing')
  await cluster.brokers[2]!.stop()
  await eventually(async () => {
    const { leaderId, leaderEpoch } = await partitionOf('failing')
    assert.ok([1, 2].includes(leaderId) && leaderEpoch > before)
    const { brokers } = await client.call('DescribeCluster', { includeFencedBrokers: true })
    assert.deepEqual(
      brokers.map(({ isFenced }) => isFenced),
      [false, false, true],
    )
  })
  await eventually(async () => {
    const { errorCode, leaderId, leaderEpoch, isrNodes } = await partitionOf('lost')
    assert.deepEqual(
      [errorCode, leaderId, leaderEpoch, isrNodes],
      [KAFKA_ERROR.LEADER_NOT_AVAILABLE, -1, -1, []],
    )
  })
  await cluster.brokers[1]!.stop()
  // No controller can record an epoch now, but this partition still has its majority.
  const { errorCode, leaderId, leaderEpoch } = await partitionOf('alone')
  assert.deepEqual([errorCode, leaderId, leaderEpoch], [0, 1, -1])
})
