import { groupId } from '../../base/ids.ts'
import { isInternalTopic, AUDIT_TOPIC, type Topic } from '../../base/topic.ts'
import type { Caller } from '../service/caller.ts'

/** The id of a topic in Kafka's protocol: its id, then the group of its first partition, by which it is found. */
export function kafkaTopicId(topic: Topic): string {
  return topic.id + topic.partitions[0]!.group.toString(16).padStart(16, '0')
}

/**
 * The topic with this id, as far as this broker knows. Respond with UNKNOWN_TOPIC_ID otherwise, which clients retry. The caller
 * is not authorized yet.
 */
export function topicOfKafkaId(caller: Pick<Caller, 'ports'>, id: string): Topic | undefined {
  const group = parseInt(id.slice(16), 16)
  if (group >= 2 ** 32) return undefined
  const topic = caller.ports.topics.ofGroup(groupId(group))
  if (topic === undefined || kafkaTopicId(topic) !== id) return undefined
  return isInternalTopic(topic.name) && topic.name !== AUDIT_TOPIC ? undefined : topic
}
