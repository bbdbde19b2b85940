import assert from 'node:assert/strict'
import { test } from 'node:test'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { loadConfig } from '../../../../src/broker/config/config.ts'
import { within } from '../../../support/eventually.ts'
import { startKafkaCluster } from '../support/kafka-cluster.ts'
import { produceTo, recordBatch } from '../support/record-batches.ts'
import { WireProducer } from '../support/wire-producer.ts'

const [TOPIC, BROKER] = [2, 4]

test('a broker’s settings give new topics their defaults, and bound transactions', async (t) => {
  const cluster = await startKafkaCluster(t, 1, {
    autoCreateTopics: true,
    'kafka.topicDefaults': 'retention.ms=604800000 message.timestamp.type=LogAppendTime',
    'kafka.maxTransactionTimeoutMs': '7200000',
    'kafka.transactionalIdExpiryMs': '1000',
  })
  const client = await cluster.connect()
  const configOf = (name: string) => cluster.ports.topics.known(name)!.config
  /** The value, and the number of its source. */
  const described = async (resourceType: number, resourceName: string, name: string) => {
    const resources = [{ resourceType, resourceName, configurationKeys: [name] }]
    const { value, configSource } = (await client.call('DescribeConfigs', { resources })).results[0]!
      .configs[0]!
    return `${value} ${configSource}`
  }
  const configs = [{ name: 'retention.ms', value: '-1' }]
  await client.call('CreateTopics', {
    topics: [{ name: 'own', numPartitions: -1, replicationFactor: -1, configs }],
  })
  const { topics } = await client.call('Metadata', {
    topics: [{ name: 'used' }],
    allowAutoTopicCreation: true,
  })
  assert.deepEqual([configOf('own').retentionMs, configOf('used').retentionMs], [null, 604_800_000])
  assert.equal(await described(TOPIC, 'own', 'retention.ms'), '-1 1')
  assert.equal(await described(TOPIC, 'used', 'retention.ms'), '604800000 4')
  assert.equal(await described(BROKER, '1', 'log.retention.ms'), '604800000 4')
  const used = { name: 'used', kafkaId: topics[0]!.topicId }
  assert.ok((await produceTo(client, used, recordBatch(['a']))).logAppendTimeMs > 0)
  await client.call('AlterConfigs', {
    resources: [{ resourceType: TOPIC, resourceName: 'own', configs: [] }],
  })
  assert.deepEqual(configOf('own'), configOf('used'))

  await WireProducer.start(client, 'slow', 2, 7_200_000)
  const slower = { transactionalId: 'slower', transactionTimeoutMs: 7_200_001 }
  assert.equal(
    (await client.call('InitProducerId', slower)).errorCode,
    KAFKA_ERROR.INVALID_TRANSACTION_TIMEOUT,
  )
  assert.equal(await described(BROKER, '1', 'transaction.max.timeout.ms'), '7200000 4')
  // The coordinator looks for idle ids only every few seconds.
  await within(60_000, async () =>
    assert.deepEqual((await client.call('ListTransactions', {})).transactionStates, []),
  )
})

test('a broker does not start with a default that a topic could not have', () => {
  for (const defaults of ['retention=1', 'retention.ms=1d', 'retention.ms', 'flush.ms=1 flush.ms=2'])
    assert.throws(
      () =>
        loadConfig({ file: undefined, env: {}, flags: { brokerId: '1', 'kafka.topicDefaults': defaults } }),
      /kafka\.topicDefaults is not valid/,
    )
})
