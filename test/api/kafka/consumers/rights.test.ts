import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { startKafkaCluster } from '../support/kafka-cluster.ts'
import { connectWith, newKey } from '../support/logins.ts'
import { configure } from './configure.ts'
import { WireConsumer, WireSharer } from './wire-consumers.ts'

const { GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED } = KAFKA_ERROR

test('members need join on the group and read on each topic, and changes need manage', async (t) => {
  const own = await startKafkaCluster(t, 1, { groupShards: '1' })
  const [open, secret] = await Promise.all([own.topic('open'), own.topic('secret')])
  await newKey(own, ['admin'], { name: 'ops' })
  const key = await newKey(own, ['read:open', 'join:g*'])
  const client = await connectWith(own, key.text)

  const named = (group: string, topic: string) =>
    new WireConsumer(client, group, 'x', { subscribedTopicNames: [topic] }).beat()
  assert.deepEqual(
    [await named('other', 'open'), await named('g1', 'secret')],
    [GROUP_AUTHORIZATION_FAILED, TOPIC_AUTHORIZATION_FAILED],
  )
  const all = new WireConsumer(client, 'g1', 'x', { subscribedTopicRegex: '.*' })
  assert.deepEqual([await all.partitionsIn(open), all.owned.length], [[0], 1])
  const described = await client.call('ConsumerGroupDescribe', { groupIds: ['other', 'g1'] })
  assert.deepEqual(
    described.groups.map(({ errorCode }) => errorCode),
    [GROUP_AUTHORIZATION_FAILED, 0],
  )

  assert.equal(
    (await new WireSharer(client, 'other', 'm').fetch([[open, 0]])).errorCode,
    GROUP_AUTHORIZATION_FAILED,
  )
  const sharer = new WireSharer(client, 'g2', 'm')
  assert.equal((await sharer.join(secret)).errorCode, TOPIC_AUTHORIZATION_FAILED)
  assert.equal((await sharer.fetch([[secret, 0]])).partitions[0]!.errorCode, TOPIC_AUTHORIZATION_FAILED)
  const topics = [{ topicName: 'open', partitions: [{ partitionIndex: 0, startOffset: 0 }] }]
  const altered = await client.call('AlterShareGroupOffsets', { groupId: 'g2', topics })
  assert.equal(altered.responses[0]!.partitions[0]!.errorCode, TOPIC_AUTHORIZATION_FAILED)

  const change = (group: string) => configure(group, { 'consumer.session.timeout.ms': '9000' }, client)
  assert.deepEqual(
    [await change('g3'), await change('g1'), await change('other')],
    [0, GROUP_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED],
  )
})
