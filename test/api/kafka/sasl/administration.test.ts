import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { matching, readAudit } from '../../../system/access/audit/read-audit.ts'
import { connectWith, newKey } from '../support/logins.ts'
import type { WireClient } from '../support/wire-client.ts'
import { adminKey, cluster } from './cluster.ts'

async function create(client: WireClient, counts: Record<string, number>, validateOnly = false) {
  const topics = Object.entries(counts).map(([name, numPartitions]) => ({
    name,
    numPartitions,
    replicationFactor: 1,
  }))
  return (await client.call('CreateTopics', { topics, validateOnly })).topics.map(
    ({ errorCode }) => errorCode,
  )
}

test('a key manages only its own topics, within its limit of partitions', async () => {
  const { text } = await newKey(cluster, ['manage:mine-*'], { limits: { partitions: 3 } })
  const client = await connectWith(cluster, text)
  for (const validateOnly of [true, false])
    assert.deepEqual(await create(client, { 'mine-1': 2, 'mine-2': 4, theirs: 1, orders: 1 }, validateOnly), [
      0,
      KAFKA_ERROR.POLICY_VIOLATION,
      KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED,
      KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED,
    ])
  const { results } = await client.call('CreatePartitions', {
    topics: [{ name: 'mine-1', count: 4, assignments: null }],
  })
  assert.equal(results[0]!.errorCode, KAFKA_ERROR.POLICY_VIOLATION)
})

test('observe shows the moves of partitions, and only operate elects leaders', async () => {
  const denied = KAFKA_ERROR.CLUSTER_AUTHORIZATION_FAILED
  for (const [grant, codes] of Object.entries({
    'manage:*': [denied, denied],
    observe: [0, denied],
    operate: [0, 0],
  })) {
    const client = await connectWith(cluster, (await newKey(cluster, [grant])).text)
    const listed = await client.call('ListPartitionReassignments', { topics: null })
    const elected = await client.call('ElectLeaders', { topicPartitions: null })
    assert.deepEqual([listed.errorCode, elected.errorCode], codes, grant)
  }
})

test('each change in a request counts against the rate of requests', async () => {
  const { text } = await newKey(cluster, ['manage:rated-*'], { limits: { requestsPerSecond: 1 } })
  const topics = Array.from({ length: 8 }, (_, index) => ({
    name: `rated-${index}`,
    numPartitions: 1,
    replicationFactor: 1,
  }))
  const client = await connectWith(cluster, text)
  assert.ok((await client.call('CreateTopics', { topics, validateOnly: true })).throttleTimeMs > 0)
})

test('the audit log has each change under the name of its HTTP route, and no dry run', async () => {
  const { id, text } = await newKey(cluster, ['manage:audited'])
  const client = await connectWith(cluster, text)
  await create(client, { audited: 2 }, true)
  await create(client, { audited: 2 })
  await create(client, { audited: 2 })
  const configs = [{ name: 'retention.ms', value: '5000' }]
  await client.call('AlterConfigs', { resources: [{ resourceType: 2, resourceName: 'audited', configs }] })
  await client.call('DeleteTopics', { topics: [{ name: 'audited' }] })
  const events = await eventually(async () => {
    const own = matching(await readAudit(cluster.url, adminKey.text), { principal: `api-key:${id}` })
    assert.equal(own.at(-1)?.event, 'deleteTopic')
    return own
  })
  assert.deepEqual(
    events.map(({ event, outcome, target }) => `${event} ${outcome} ${target}`),
    [
      'createTopic done /v1/topics/audited',
      'createTopic failed /v1/topics/audited',
      'updateTopic done /v1/topics/audited',
      'deleteTopic done /v1/topics/audited',
    ],
  )
  assert.deepEqual(events[2]!.changes, {
    config: { retentionMs: 5_000, retentionFrom: 'timestamp', kafkaSettings: 'retention.ms=5000' },
  })
})
