import { groupId } from '../../base/ids.ts'
import { isInternalTopic, AUDIT_TOPIC, type Topic } from '../../base/topic.ts'
import type { Caller } from '../service/caller.ts'

type WithPorts = Pick<Caller, 'ports'>

/** The id of a topic in Kafka's protocol: half of the cluster's id, then the group of the first partition, which is never reused. */
export function kafkaTopicId(caller: WithPorts, topic: Topic): string {
  return prefixOf(caller) + topic.partitions[0]!.group.toString(16).padStart(16, '0')
}

/**
 * The topic with this id, as far as this broker knows. Respond with UNKNOWN_TOPIC_ID otherwise, which clients retry. The caller
 * is not authorized yet.
 */
export function topicOfKafkaId(caller: WithPorts, id: string): Topic | undefined {
  const group = parseInt(id.slice(16), 16)
  if (!id.startsWith(prefixOf(caller)) || group >= 2 ** 32) return undefined
  const topic = caller.ports.topics.ofGroup(groupId(group))
  if (topic?.partitions[0]!.group !== group) return undefined
  return isInternalTopic(topic.name) && topic.name !== AUDIT_TOPIC ? undefined : topic
}

function prefixOf({ ports: { cluster } }: WithPorts): string {
  return cluster.clusterId.replaceAll('-', '').slice(0, 16)
}
