import { groupId } from '../../base/ids.ts'
import { isInternalTopic, AUDIT_TOPIC, type Topic } from '../../base/topic.ts'
import type { Caller } from '../service/caller.ts'

/** A topic's UUID for Kafka: its Synod id, followed by the Paxos group id of its first partition, which is used to look it up. */
export function kafkaTopicId(topic: Topic): string {
  return topic.id + topic.partitions[0]!.group.toString(16).padStart(16, '0')
}

/** Finds a topic by its Kafka UUID in local metadata, without authorization. If undefined, send UNKNOWN_TOPIC_ID, which clients retry. */
export function topicOfKafkaId(caller: Pick<Caller, 'ports'>, id: string): Topic | undefined {
  const group = parseInt(id.slice(16), 16)
  if (group >= 2 ** 32) return undefined
  const topic = caller.ports.topics.ofGroup(groupId(group))
  if (topic === undefined || kafkaTopicId(topic) !== id) return undefined
  return isInternalTopic(topic.name) && topic.name !== AUDIT_TOPIC ? undefined : topic
}
