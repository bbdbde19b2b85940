// Looks up the topics and partitions in requests that commit, fetch or delete a group's offsets.
import type { Topic } from '../../../base/topic.ts'
import { findOffsetTopics } from '../../service/groups/kafka-offsets.ts'
import type { KafkaCall } from '../handler.ts'
import { topicOfKafkaId } from '../topic-ids.ts'
import { NO_UUID } from '../wire/codec.ts'
import { KAFKA_ERROR } from '../wire/errors.ts'

/** A topic as a request refers to it: by name, or in newer API versions by id. */
export interface NamedTopic {
  readonly name: string
  readonly topicId?: string
}

/** Finds and authorizes the requested topics. Returns a function that maps each to its `Topic`, or to a Kafka error code. */
export async function resolveOffsetTopics(
  call: KafkaCall,
  groupId: string,
  action: Parameters<typeof findOffsetTopics>[2],
  asked: readonly NamedTopic[],
): Promise<(topic: NamedTopic) => Topic | number> {
  const nameOf = ({ name, topicId = NO_UUID }: NamedTopic) =>
    topicId === NO_UUID ? name : topicOfKafkaId(call.caller, topicId)?.name
  const names = new Map(asked.map((topic) => [topic, nameOf(topic)]))
  const known = new Set([...names.values()].filter((name) => name !== undefined))
  const found = await findOffsetTopics(call.caller, groupId, action, known)
  const codes = new Map<Error, number>()
  return (named) => {
    const name = names.get(named)
    const topic = name === undefined ? undefined : found.get(name)
    if (!(topic instanceof Error)) return topic ?? KAFKA_ERROR.UNKNOWN_TOPIC_ID
    if (!codes.has(topic)) codes.set(topic, call.failure(topic).errorCode)
    const code = codes.get(topic)!
    // Report an invalid topic name as an unknown topic, since no topic can have such a name.
    return code === KAFKA_ERROR.INVALID_REQUEST ? KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION : code
  }
}

/** The error code of one partition, or 0. */
export function partitionCode(topic: Topic | number, partition: number): number {
  if (typeof topic === 'number') return topic
  return topic.partitions[partition] === undefined ? KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION : 0
}
