import assert from 'node:assert/strict'
import { test } from '../../../support/runner/tiers.ts'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { eventually, within } from '../../../support/eventually.ts'
import { subscription, WireMember } from '../groups/wire-member.ts'
import { client, cluster } from '../support/group-cluster.ts'
import { WireConsumer, WireSharer } from './wire-consumers.ts'

test('consumers of all three protocols wait for a topic that is being restored, and create no group in it @long', async () => {
  const live = await cluster.topic('live')
  const topic = await cluster.topic('half', 1, { origin: 'a backup' })
  const path = `${cluster.url}/v1/topics/half`
  const busy = KAFKA_ERROR.COORDINATOR_LOAD_IN_PROGRESS
  const protocols = [{ name: 'range', metadata: subscription('half') }]
  const classic = new WireMember(client, 'waits-classic', { protocols })
  assert.equal((await classic.join()).errorCode, busy)
  assert.equal(await classic.commit(0, 'half'), 'COORDINATOR_LOAD_IN_PROGRESS')
  const topics = [{ name: 'half', partitionIndexes: [0] }]
  assert.equal((await client.call('OffsetFetch', { groupId: 'waits-classic', topics }, 7)).errorCode, busy)
  const consumer = new WireConsumer(client, 'waits', 'm', { subscribedTopicNames: ['half', 'live'] })
  assert.deepEqual([await consumer.partitionsIn(live), await consumer.partitionsIn(topic)], [[0], []])
  const { assignment } = await new WireSharer(client, 'waits-share', 'm').join(topic, live)
  assert.deepEqual(assignment!.topicPartitions, [{ topicId: live.kafkaId, partitions: [0] }])
  // The list needs a coordinator for every shard.
  await within(30_000, async () =>
    assert.deepEqual(await (await fetch(`${path}/copy/groups`)).json(), { items: [] }),
  )

  const headers = { 'content-type': 'application/json' }
  assert.equal(
    (await fetch(path, { method: 'PATCH', headers, body: '{"config":{"origin":null}}' })).status,
    200,
  )
  await eventually(async () => assert.deepEqual(await consumer.partitionsIn(topic), [0]))
  await new WireMember(client, 'waits-classic', { protocols }).start()
})
