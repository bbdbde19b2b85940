// OffsetCommit and OffsetDelete.
import type { Topic } from '../../../base/topic.ts'
import {
  KAFKA_GROUP_LIMITS,
  type KafkaCommit,
  type KafkaOffset,
} from '../../../services/groups/port/kafka.ts'
import { commitKafkaOffsets, deleteKafkaOffsets } from '../../service/groups/kafka-offsets.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KAFKA_ERROR } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'
import { kafkaMemberOf } from './classic.ts'
import { checkGroupId, unlessRejected } from './group-calls.ts'
import { partitionCode, resolveOffsetTopics, type NamedTopic } from './offset-topics.ts'

type CommittedPartition = Request<'OffsetCommit'>['topics'][number]['partitions'][number]
type CommittedTopic = NamedTopic & { readonly partitions: readonly CommittedPartition[] }

/** Passes a commit's valid offsets to `store`, and returns each partition's error code. If `store` throws, all valid ones get its error. */
export async function answerCommit(
  call: KafkaCall,
  { groupId, topics }: { readonly groupId: string; readonly topics: readonly CommittedTopic[] },
  store: (topics: KafkaCommit['topics']) => Promise<unknown>,
) {
  const topicOf = await resolveOffsetTopics(call, checkGroupId(groupId), 'commit', topics)
  const codeOf = (named: NamedTopic, { partitionIndex, committedMetadata }: CommittedPartition) =>
    partitionCode(topicOf(named), partitionIndex) ||
    ((committedMetadata?.length ?? 0) > KAFKA_GROUP_LIMITS.offsetMetadataChars
      ? KAFKA_ERROR.OFFSET_METADATA_TOO_LARGE
      : 0)
  const valid = new Map<Topic, Map<number, KafkaOffset>>()
  for (const named of topics)
    for (const partition of named.partitions.filter((each) => codeOf(named, each) === 0)) {
      const topic = topicOf(named) as Topic
      const offsets = valid.get(topic) ?? new Map<number, KafkaOffset>()
      valid.set(topic, offsets.set(partition.partitionIndex, offsetOf(partition)))
    }
  let storeCode = 0
  try {
    if (valid.size > 0)
      await store(Array.from(valid, ([topic, offsets]) => ({ topic, offsets: [...offsets.values()] })))
  } catch (error) {
    storeCode = call.failure(error).errorCode
  }
  return commitResults(topics, (named, partition) => codeOf(named, partition) || storeCode)
}

export function commitResults<Partition extends { readonly partitionIndex: number }>(
  topics: readonly (NamedTopic & { readonly partitions: readonly Partition[] })[],
  codeOf: (topic: NamedTopic, partition: Partition) => number,
) {
  return topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((partition) => ({
      partitionIndex: partition.partitionIndex,
      errorCode: codeOf(topic, partition),
    })),
  }))
}

function offsetOf(committed: CommittedPartition): KafkaOffset {
  const { partitionIndex, committedOffset, committedMetadata, committedLeaderEpoch } = committed
  return {
    partition: partitionIndex,
    offset: Math.min(Math.max(-1, committedOffset), Number.MAX_SAFE_INTEGER),
    metadata: committedMetadata || undefined,
    leaderEpoch: committedLeaderEpoch < 0 ? undefined : committedLeaderEpoch,
  }
}

const offsetCommit = kafkaApi('OffsetCommit', {
  scope: 'group',
  async handle(request, call) {
    const claim = { ...kafkaMemberOf(request), generation: request.generationIdOrMemberEpoch }
    const store = async (topics: KafkaCommit['topics']) =>
      unlessRejected(await commitKafkaOffsets(call.caller, request.groupId, { ...claim, topics }))
    return { topics: await answerCommit(call, request, store) }
  },
  reject: ({ topics }, { errorCode }) => ({ topics: commitResults(topics, () => errorCode) }),
})

const offsetDelete = kafkaApi('OffsetDelete', {
  scope: 'group',
  async handle({ groupId, topics }, call) {
    const topicOf = await resolveOffsetTopics(call, checkGroupId(groupId), 'delete', topics)
    const valid = new Map<Topic, Set<number>>()
    for (const named of topics)
      for (const { partitionIndex } of named.partitions) {
        const topic = topicOf(named)
        if (typeof topic !== 'number' && partitionCode(topic, partitionIndex) === 0)
          valid.set(topic, (valid.get(topic) ?? new Set<number>()).add(partitionIndex))
      }
    const chosen = Array.from(valid, ([topic, partitions]) => ({ topic, partitions: [...partitions] }))
    const subscribed = new Set(
      unlessRejected(await deleteKafkaOffsets(call.caller, groupId, chosen)).subscribed,
    )
    const codeOf = (named: NamedTopic, { partitionIndex }: { partitionIndex: number }) =>
      partitionCode(topicOf(named), partitionIndex) ||
      (subscribed.has((topicOf(named) as Topic).id) ? KAFKA_ERROR.GROUP_SUBSCRIBED_TO_TOPIC : 0)
    return { topics: commitResults(topics, codeOf) }
  },
  reject: (_request, failure) => failure,
})

export const OFFSET_COMMIT_APIS = [offsetCommit, offsetDelete]
