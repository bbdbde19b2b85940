import { DEFAULT_TOPIC_CONFIG } from '../../../base/topic-settings.ts'
import { KafkaNodes } from '../brokers.ts'
import type { KafkaCall } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'
import { CONFIG_SOURCE, type ConfigEntry, type ConfigResource } from './config-resource.ts'
import { CONFIG_OPERATION } from './config-values.ts'
import { defaultReplicas } from './replica-counts.ts'
import { newTopicConfig } from './topic-config.ts'
import { topicConfigEntries } from './topic-resource.ts'

/** Maps Kafka's broker configs to the topic configs whose defaults they hold. Tools read them to see what a new topic would get. */
const TOPIC_DEFAULTS = {
  'compression.type': 'compression.type',
  'log.cleaner.delete.retention.ms': 'delete.retention.ms',
  'log.cleanup.policy': 'cleanup.policy',
  'log.message.timestamp.after.max.ms': 'message.timestamp.after.max.ms',
  'log.message.timestamp.before.max.ms': 'message.timestamp.before.max.ms',
  'log.message.timestamp.type': 'message.timestamp.type',
  'log.retention.bytes': 'retention.bytes',
  'log.retention.ms': 'retention.ms',
  'message.max.bytes': 'max.message.bytes',
  'min.insync.replicas': 'min.insync.replicas',
}

/** Broker configs, which are read-only. The empty resource name means cluster-wide dynamic configs, of which Synod has none. */
export const BROKER_RESOURCE: ConfigResource = {
  list({ call }) {
    call.caller.authorize({ rule: 'credentials' })
    return new KafkaNodes(call).all.map(({ nodeId }) => String(nodeId))
  },
  async describe(name, { call }) {
    call.caller.authorize({ rule: 'credentials' })
    const self = String(call.caller.ports.cluster.broker)
    if (name === '') return []
    if (name === self) return brokerEntries(call)
    throw new KafkaError('INVALID_REQUEST', `This is broker ${self}, which knows only its own settings.`)
  },
  async alter(_name, { edits }, { call }) {
    call.caller.authorize({ rule: 'operate' })
    // Accept deletions as a no-op, because Kafka's reassignment tool deletes the throttle configs of all brokers when it finishes.
    if (edits.every(({ configOperation }) => configOperation === CONFIG_OPERATION.delete)) return
    throw new KafkaError(
      'INVALID_REQUEST',
      'The settings of a broker are read-only here. Change them in its configuration file.',
    )
  },
}

function brokerEntries(call: KafkaCall): ConfigEntry[] {
  const { ports, options } = call.caller
  const { topicDefaults, offsetsExpiryMs, producerIdExpiryMs } = call.options
  const replicationFactor = defaultReplicas(call)
  const config = { ...DEFAULT_TOPIC_CONFIG, ...newTopicConfig(topicDefaults, replicationFactor) }
  const ofNewTopic = topicConfigEntries({ config, replicationFactor })
  const own = {
    'auto.create.topics.enable': options.autoCreateTopics,
    'broker.id': ports.cluster.broker,
    'default.replication.factor': replicationFactor,
    'delete.topic.enable': true,
    'node.id': ports.cluster.broker,
    'num.partitions': call.options.partitions,
    'offsets.retention.minutes': Math.ceil(offsetsExpiryMs / 60_000),
    'producer.id.expiration.ms': producerIdExpiryMs,
    'transaction.max.timeout.ms': call.options.maxTransactionTimeoutMs,
    'transactional.id.expiration.ms': call.options.transactionalIdExpiryMs,
  }
  return [
    ...Object.entries(own).map(([name, value]) => ({
      name,
      value: String(value),
      type: typeof value === 'boolean' ? ('boolean' as const) : ('int' as const),
      configSource: CONFIG_SOURCE.brokerFile,
      readOnly: true,
    })),
    ...Object.entries(TOPIC_DEFAULTS).map(([name, ofTopic]) => {
      const { value, type, configSource } = ofNewTopic.find((each) => each.name === ofTopic)!
      return { name, value, type, configSource, readOnly: true }
    }),
  ]
}
