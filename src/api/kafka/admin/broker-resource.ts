import { DEFAULT_TOPIC_CONFIG } from '../../../base/topic-settings.ts'
import { REPLICATION_FACTOR_DEFAULT } from '../../../base/topic.ts'
import { KafkaNodes } from '../brokers.ts'
import type { KafkaCall } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'
import { CONFIG_SOURCE, type ConfigEntry, type ConfigResource } from './config-resource.ts'
import { CONFIG_OPERATION } from './config-values.ts'
import { TOPIC_CONFIGS } from './topic-config-table.ts'

/** Maps Kafka's broker configs to the topic configs whose defaults they hold. Tools read them to see what a new topic would get. */
const TOPIC_DEFAULTS = {
  'compression.type': 'compression.type',
  'log.cleaner.delete.retention.ms': 'delete.retention.ms',
  'log.cleanup.policy': 'cleanup.policy',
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
  const replicationFactor = Math.min(REPLICATION_FACTOR_DEFAULT, ports.cluster.brokers().length)
  const newTopic = { config: DEFAULT_TOPIC_CONFIG, replicationFactor }
  const own = {
    'auto.create.topics.enable': options.autoCreateTopics,
    'broker.id': ports.cluster.broker,
    'default.replication.factor': replicationFactor,
    'delete.topic.enable': true,
    'node.id': ports.cluster.broker,
    'num.partitions': call.options.partitions,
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
      const row = TOPIC_CONFIGS.get(ofTopic)!
      return {
        name,
        value: row.read(newTopic),
        type: row.kind.type,
        configSource: CONFIG_SOURCE.default,
        readOnly: true,
      }
    }),
  ]
}
