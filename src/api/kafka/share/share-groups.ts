// The handlers for the membership and the offsets of Kafka's share groups.
import type { Topic } from '../../../base/topic.ts'
import type { ShareProgress } from '../../../services/groups/port/kafka-consumers.ts'
import { isDenial } from '../../service/audit.ts'
import {
  checkShareGroupEmpty,
  deleteShareQueue,
  readShareOffsets,
  seekShareQueue,
} from '../../service/groups/kafka-consumer-admin.ts'
import { heartbeatAsConsumer, leaveAsConsumer } from '../../service/groups/kafka-consumers.ts'
import { findOffsetTopics } from '../../service/groups/kafka-offsets.ts'
import { partitionRangeText } from '../../service/topics.ts'
import { eachItem } from '../admin/each-item.ts'
import { describeConsumersApi, MEMBER_EPOCH } from '../groups/consumers.ts'
import { answerGroups, checkGroupId, unlessRejected } from '../groups/group-calls.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { kafkaTopicId } from '../topic-ids.ts'
import { KafkaError, type KafkaFailure } from '../wire/errors.ts'
import type { Request, Response } from '../wire/messages.ts'
import { SHARE_FETCH_APIS } from './share-fetch.ts'

type AskedTopics = Request<'DescribeShareGroupOffsets'>['groups'][number]['topics']
type DescribedOffsets = NonNullable<Response<'DescribeShareGroupOffsets'>['groups']>[number]

const shareGroupHeartbeat = kafkaApi('ShareGroupHeartbeat', {
  scope: 'group',
  async handle(
    { groupId, memberId, memberEpoch: epoch, rackId, subscribedTopicNames },
    { caller, clientId },
  ) {
    if (epoch < MEMBER_EPOCH.leave || (epoch === MEMBER_EPOCH.join && !subscribedTopicNames?.length))
      throw new KafkaError(
        'INVALID_REQUEST',
        'A member joins with epoch 0 and its topics, and leaves with epoch -1.',
      )
    if (epoch === MEMBER_EPOCH.leave) {
      unlessRejected(await leaveAsConsumer(caller, groupId, { member: memberId }, false))
      return { memberId, memberEpoch: epoch }
    }
    const topicNames = subscribedTopicNames ?? undefined
    const changes = { clientId, clientHost: `/${caller.address}`, rack: rackId ?? undefined, topicNames }
    const state = unlessRejected(
      await heartbeatAsConsumer(caller, groupId, { protocol: 'share', member: memberId, epoch, changes }),
    )
    const topicPartitions = state.topics.map((topic) => ({
      topicId: kafkaTopicId(topic),
      partitions: [...topic.partitions.keys()],
    }))
    return {
      memberId,
      memberEpoch: state.epoch,
      heartbeatIntervalMs: state.heartbeatMs,
      assignment: { topicPartitions },
    }
  },
  reject: (_request, failure) => failure,
})

/** A share group's start offsets and lag. As in Kafka, an unknown topic or partition gets offset -1 instead of an error. */
async function describeOffsets(
  call: KafkaCall,
  groupId: string,
  asked: AskedTopics,
): Promise<DescribedOffsets> {
  const { caller } = call
  const progress = await readShareOffsets(
    caller,
    groupId,
    asked?.map(({ topicName }) => topicName),
  )
  const byTopic = new Map<string, ShareProgress['partitions']>(
    progress.map(({ topic, partitions }) => [topic, partitions]),
  )
  const wanted =
    asked ??
    progress.map(({ topic, partitions }) => ({ topicName: topic, partitions: [...partitions.keys()] }))
  const found = await findOffsetTopics(
    caller,
    groupId,
    'read',
    new Set(wanted.map(({ topicName }) => topicName)),
  )
  const topics = wanted.map(({ topicName, partitions }) => {
    const topic = found.get(topicName)!
    const failure = isDenial(topic) ? call.failure(topic, { scope: 'topic' }) : undefined
    return {
      topicName,
      topicId: topic instanceof Error ? undefined : kafkaTopicId(topic),
      partitions: partitions.map((partitionIndex) => {
        const { start = -1, lag = -1 } = byTopic.get(topicName)?.[partitionIndex] ?? {}
        return { partitionIndex, startOffset: start, lag, ...failure }
      }),
    }
  })
  return { groupId, topics }
}

const describeShareGroupOffsets = kafkaApi('DescribeShareGroupOffsets', {
  scope: 'group',
  async handle({ groups }, call) {
    const asked = groups.map(({ groupId, topics }) => [groupId, topics] as const)
    const answer = (groupId: string, topics: AskedTopics) => describeOffsets(call, groupId, topics)
    return {
      groups: await answerGroups(call, asked, answer, (groupId, failure) => ({ groupId, ...failure })),
    }
  },
  reject: ({ groups }, failure) => ({ groups: groups.map(({ groupId }) => ({ groupId, ...failure })) }),
})

/** Applies `change` to each requested topic of a share group, which must be empty. Each topic fails independently. */
async function changeQueues<Asked extends { readonly topicName: string }>(
  call: KafkaCall,
  { groupId, topics }: { readonly groupId: string; readonly topics: readonly Asked[] },
  change: (topic: Topic, asked: Asked) => Promise<void>,
) {
  const { caller } = call
  unlessRejected(await checkShareGroupEmpty(caller, checkGroupId(groupId)))
  const found = await findOffsetTopics(
    caller,
    groupId,
    'delete',
    new Set(topics.map(({ topicName }) => topicName)),
  )
  return eachItem(
    call,
    topics,
    ({ topicName }) => topicName,
    async (asked): Promise<Partial<KafkaFailure & { topicId: string }>> => {
      const topic = found.get(asked.topicName)!
      if (topic instanceof Error) return call.failure(topic, { scope: 'topic' })
      caller.meter.pay('requestsPerSecond', 1)
      await change(topic, asked)
      return { topicId: kafkaTopicId(topic) }
    },
  )
}

const alterShareGroupOffsets = kafkaApi('AlterShareGroupOffsets', {
  scope: 'group',
  async handle(request, call) {
    const results = await changeQueues(call, request, (topic, { partitions }) => {
      if (partitions.some(({ partitionIndex }) => topic.partitions[partitionIndex] === undefined))
        throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `The topic has ${partitionRangeText(topic)}.`)
      const starts = new Map(
        partitions.map(({ partitionIndex, startOffset }) => [partitionIndex, startOffset]),
      )
      const seek = Array.from(starts, ([partition, nextOffset]) => ({ partition, nextOffset }))
      return seekShareQueue(call.caller, request.groupId, topic, seek)
    })
    const responses = results.map(([{ topicName, partitions }, result]) => ({
      ...result,
      topicName,
      partitions: partitions.map(({ partitionIndex }) => ({ ...result, partitionIndex })),
    }))
    return { responses }
  },
  reject: (_request, failure) => failure,
})

const deleteShareGroupOffsets = kafkaApi('DeleteShareGroupOffsets', {
  scope: 'group',
  async handle(request, call) {
    const results = await changeQueues(call, request, async (topic) => {
      if (!(await deleteShareQueue(call.caller, request.groupId, topic)))
        throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', 'The share group has no offsets in this topic.')
    })
    return { responses: results.map(([{ topicName }, result]) => ({ ...result, topicName })) }
  },
  reject: (_request, failure) => failure,
})

export const SHARE_APIS = [
  shareGroupHeartbeat,
  describeConsumersApi('ShareGroupDescribe'),
  ...SHARE_FETCH_APIS,
  describeShareGroupOffsets,
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
]
