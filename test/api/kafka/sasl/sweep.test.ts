import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_APIS } from '../../../../src/api/kafka/apis.ts'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { LAYOUTS } from '../../../../src/api/kafka/wire/generated/layouts.ts'
import type { ApiName } from '../../../../src/api/kafka/wire/messages.ts'
import { eventually } from '../../../support/eventually.ts'
import { connectWith, newKey } from '../support/logins.ts'
import { produceTo, recordBatch } from '../support/record-batches.ts'
import { frameOf, type WireClient } from '../support/wire-client.ts'
import { adminKey, cluster } from './cluster.ts'
import { requestsAbout, type Targets } from './requests.ts'

const DENIED = new RegExp(
  `rrorCode":(?:${[
    KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED,
    KAFKA_ERROR.GROUP_AUTHORIZATION_FAILED,
    KAFKA_ERROR.CLUSTER_AUTHORIZATION_FAILED,
    KAFKA_ERROR.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
    KAFKA_ERROR.UNKNOWN_TOPIC_ID,
  ].join('|')})\\b`,
)
/** They list only what the caller may see, or have nothing to show. */
const FOR_ANY_KEY =
  /^(?:DescribeCluster|FindCoordinator|List(?:ConfigResources|Groups|Transactions)|\w+Acls|DescribeClientQuotas|DescribeUserScramCredentials)$/
/** It has no error code, and clients take an empty list for a denial. */
const WITHOUT_ERROR = 'DescribeLogDirs 1'
const GUARDED = KAFKA_APIS.filter(({ isPublic }) => isPublic !== true).map(({ name }) => name)
/** Every name, value and note of the owner contains it. */
const MARK = 'secret'

/** A topic with records, a group with an offset, and an open transaction. */
async function furnish(owner: WireClient): Promise<Targets> {
  const topic = await cluster.topic('secret-topic')
  const names = {
    topic: topic.name,
    topicId: topic.kafkaId,
    groupId: 'secret-group',
    transactionalId: 'secret-txn',
  }
  await produceTo(owner, topic, recordBatch(['secret-value', 'secret-value']))
  const partitions = [{ committedOffset: 1, committedMetadata: 'secret-note' }]
  await eventually(async () => {
    const { topics } = await owner.call('OffsetCommit', {
      ...names,
      topics: [{ topicId: topic.kafkaId, partitions }],
    })
    assert.equal(topics[0]!.partitions[0]!.errorCode, 0)
  })
  return eventually(async () => {
    const { producerId, producerEpoch } = await owner.call('InitProducerId', {
      ...names,
      transactionTimeoutMs: 600_000,
    })
    const added = await owner.call('AddOffsetsToTxn', { ...names, producerId, producerEpoch })
    assert.deepEqual([added.errorCode, producerEpoch], [0, 0])
    return { ...names, producerId }
  })
}

async function stateOf(owner: WireClient, targets: Targets) {
  const { ports } = cluster
  const { DescribeConfigs, OffsetFetch, DescribeGroups, DescribeTransactions, Fetch } = requestsAbout(targets)
  return {
    topics: ports.topics.list({ prefix: '', after: '', limit: Infinity }),
    operations: ports.operations.list(),
    configs: await owner.call('DescribeConfigs', DescribeConfigs!),
    records: await owner.call('Fetch', Fetch!),
    offsets: await owner.call('OffsetFetch', OffsetFetch!),
    group: await owner.call('DescribeGroups', DescribeGroups!),
    groups: await owner.call('ListGroups', {}),
    transaction: await owner.call('DescribeTransactions', DescribeTransactions!),
    transactions: await owner.call('ListTransactions', {}),
  }
}

/** The response as text, without the names that the request itself has sent. */
async function ask(client: WireClient, name: ApiName, version: number, targets: Targets) {
  const request = requestsAbout(targets)[name]
  assert.ok(request, `Add ${name} to requests.ts.`)
  const frame = frameOf(name, request, version)
  let text = JSON.stringify(
    await client.call(name, request, version),
    (_key, value: { type?: string; data: number[] } | null) =>
      value?.type === 'Buffer' ? Buffer.from(value.data).toString('latin1') : value,
  )
  for (const sent of [targets.topic, targets.groupId, targets.transactionalId])
    if (frame.includes(sent)) text = text.replaceAll(sent, 'NAME')
  return { text, isById: frame.includes(Buffer.from(targets.topicId, 'hex')) }
}

test('no API gives anything to a stranger or to a key without the grant, and none changes anything for them', async () => {
  assert.deepEqual(
    KAFKA_APIS.filter(({ isPublic }) => isPublic).map(({ name }) => name),
    ['ApiVersions', 'SaslHandshake', 'SaslAuthenticate'],
  )
  const owner = await connectWith(cluster, adminKey.text)
  const targets = await furnish(owner)
  const missing = {
    ...targets,
    topic: 'absent-topic',
    groupId: 'absent-group',
    transactionalId: 'absent-txn',
  }
  const neighbour = await newKey(cluster, [
    'read:own',
    'produce:own',
    'manage:own',
    'join:own',
    'read:secret-topic/ada',
    'produce:secret-topic/ada',
  ])
  const callers = { stranger: await cluster.connect(), neighbour: await connectWith(cluster, neighbour.text) }
  const before = await stateOf(owner, targets)
  const faults: string[] = []
  for (const [who, client] of Object.entries(callers))
    for (const name of GUARDED)
      for (const version of new Set(LAYOUTS[name].versions)) {
        const { text, isById } = await ask(client, name, version, targets)
        const fault = (what: string) => faults.push(`${name} ${version}, ${who}: ${what}: ${text}`)
        if (text.includes(MARK)) fault('it reveals something')
        const isDenied = DENIED.test(text) || `${name} ${version}` === WITHOUT_ERROR
        if (!isDenied && (who === 'stranger' || !FOR_ANY_KEY.test(name))) fault('it is not denied')
        if (!isById && text !== (await ask(client, name, version, missing)).text)
          fault('it reveals what exists')
      }
  assert.deepEqual(faults, [])
  assert.deepEqual(await stateOf(owner, targets), before)

  // The right to a group or a transaction gives none to their topics. A member may learn their names.
  const joiner = await connectWith(cluster, (await newKey(cluster, ['join:secret-*'])).text)
  for (const name of GUARDED)
    for (const version of new Set(LAYOUTS[name].versions)) {
      const { text } = await ask(joiner, name, version, targets)
      assert.doesNotMatch(text, /secret-(?:value|note)/, `${name} ${version}`)
    }
  const { topics, records, offsets } = await stateOf(owner, targets)
  assert.deepEqual(
    { topics, records, offsets },
    { topics: before.topics, records: before.records, offsets: before.offsets },
  )
})
