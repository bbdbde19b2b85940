import {
  describeConsumers,
  onConsumerBeat,
  lookUpConsumer,
  readShareProgress,
} from './coordinator/kafka/consumer-requests.ts'
import type { KafkaGroupCalls } from './kafka-groups.ts'
import type { ConsumerProtocol, KafkaConsumers } from './port/kafka-consumers.ts'
import type { ShardRouter } from './shard-router.ts'

/** Serves the members of KIP-848 and of share groups at the client's broker. */
export function kafkaConsumerCalls(shards: ShardRouter, groups: KafkaGroupCalls): KafkaConsumers {
  const beat = shards.define('kafka.beat', 'idempotent', onConsumerBeat)
  const lookUp = shards.define(
    'kafka.lookUp',
    'read-only',
    ({ leadership }, ask: { name: string; member: string | undefined }) =>
      lookUpConsumer(leadership, ask.name, ask.member),
  )
  const describe = shards.define(
    'kafka.consumers',
    'read-only',
    ({ leadership }, ask: [string, ConsumerProtocol]) => describeConsumers(leadership, ...ask),
  )
  const progress = shards.define(
    'kafka.progress',
    'read-only',
    (coordinator, ask: [string, readonly string[]]) => readShareProgress(coordinator, ...ask),
  )
  return {
    lookUp: (ref, member) => groups.call(ref, lookUp, { name: ref.name, member }),
    async heartbeat(ref, fields, subscribed) {
      const joined = fields.protocol === 'share' ? [] : subscribed
      const topics = joined.map(({ id, partitions }) => ({ topicId: id, partitions: partitions.length }))
      return groups.call(ref, beat, { ...fields, kind: 'consumerBeat', name: ref.name, topics })
    },
    leave: (ref, { member, instance }, mayReturn) =>
      groups.submit(ref, { kind: 'consumerLeave', name: ref.name, member, instance, mayReturn }),
    describe: (ref, protocol) =>
      groups.look(ref, describe, [ref.name, protocol], { rejected: 'GROUP_ID_NOT_FOUND' }),
    progress: (ref, topics) => groups.look(ref, progress, [ref.name, topics], []),
    async configure(ref, changes) {
      await groups.submit(ref, { kind: 'configureKafkaGroup', name: ref.name, changes })
    },
  }
}
