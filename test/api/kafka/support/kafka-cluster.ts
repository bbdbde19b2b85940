import assert from 'node:assert/strict'
import { Kafka, logLevel, type KafkaConfig } from 'kafkajs'
import { kafkaTopicId } from '../../../../src/api/kafka/topic-ids.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import { eventually } from '../../../support/eventually.ts'
import { flagsOf, startLocalCluster, type ClusterFlags } from '../../../support/local-broker.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { WireClient } from './wire-client.ts'
import { cleanUpAfter, type Scope } from '../../../support/runner/scope.ts'

process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1'

export type KafkaCluster = Awaited<ReturnType<typeof startKafkaCluster>>

/** Real brokers in this process, each with a Kafka port. For a cluster that a whole file shares, pass `{ after }` of node:test. */
export async function startKafkaCluster(t: Scope, size = 1, flags: ClusterFlags = {}) {
  const clients: WireClient[] = []
  cleanUpAfter(t, () => clients.forEach((client) => client.close()))
  const brokers = await startLocalCluster(t, size, (id) => ({
    'kafka.port': '0',
    leaderBalance: 'off',
    ...flagsOf(flags, id),
  }))
  await eventually(() => {
    for (const { ports } of brokers)
      assert.equal(ports.cluster.brokers().filter(({ kafka }) => kafka).length, size)
  })
  const { ports, publicUrl: url } = brokers[0]!
  return {
    brokers,
    /** Of the first broker. */
    ports,
    url,
    /** A connection to the broker with this index. */
    async connect(index = 0): Promise<WireClient> {
      const client = await WireClient.connect(brokers[index]!.kafkaPort!)
      clients.push(client)
      return client
    },
    /** A connection that many tests share. A broker would close it after 30 s if it had made no request by then. */
    async connectShared(index = 0): Promise<WireClient> {
      const client = await this.connect(index)
      await client.call('Metadata', { topics: [] })
      return client
    },
    /** Disconnect what you create with it. */
    kafka: (config: Partial<KafkaConfig> = {}) =>
      kafkaJs(
        brokers.map(({ kafkaAddress }) => kafkaAddress!),
        config,
      ),
    /** Creates a topic, and waits until all brokers know it. */
    async topic(
      name: string,
      partitions = 1,
      config: Partial<TopicConfig> = {},
    ): Promise<Topic & { readonly kafkaId: string }> {
      const { topic } = await ports.topics.create(
        name,
        { partitions, replicationFactor: undefined, config },
        BY_OPERATOR,
      )
      await eventually(() =>
        assert.ok(brokers.every((broker) => broker.ports.topics.known(name)?.id === topic.id)),
      )
      return { ...topic, kafkaId: kafkaTopicId(topic) }
    },
  }
}

/** A quiet kafkajs client that retries quickly. `synod dev` has the addresses in `broker.kafka`. */
export function kafkaJs(brokers: string[], config: Partial<KafkaConfig> = {}): Kafka {
  const retry = { initialRetryTime: 20, maxRetryTime: 500, retries: 60 }
  return new Kafka({ brokers, logLevel: logLevel.NOTHING, retry, ...config })
}
