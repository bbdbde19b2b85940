// OffsetFetch. A failure must always be reported as an error, never as "no committed offset", which makes a consumer reset its position.
import type { KafkaOffset, KafkaTopicOffsets } from '../../../services/groups/port/kafka.ts'
import { checkMemberEpoch } from '../../service/groups/kafka-consumers.ts'
import { fetchKafkaOffsets } from '../../service/groups/kafka-offsets.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { kafkaTopicId } from '../topic-ids.ts'
import { KAFKA_ERROR, type KafkaFailure } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'
import { answerGroups, unlessRejected } from './group-calls.ts'
import { resolveOffsetTopics, type NamedTopic } from './offset-topics.ts'

/** From this version on, a request can name several groups. */
const BATCH_VERSION = 8
/** The errors that OffsetFetch reports per topic. Clients expect all others at the group level, and retry them only there. */
const TOPIC_CODES: readonly number[] = [
  KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION,
  KAFKA_ERROR.UNKNOWN_TOPIC_ID,
  KAFKA_ERROR.TOPIC_AUTHORIZATION_FAILED,
]

/** The topics and partitions whose offsets a request asks for. Null means all topics. */
type AskedTopics = readonly (NamedTopic & { readonly partitionIndexes: readonly number[] })[] | null

function partitionOf(partitionIndex: number, errorCode: number, stored?: KafkaOffset) {
  return {
    partitionIndex,
    committedOffset: stored?.offset ?? -1,
    committedLeaderEpoch: stored?.leaderEpoch ?? -1,
    metadata: stored?.metadata ?? '',
    errorCode,
  }
}

/** The response entries of a topic's partitions that have a committed offset, or, with `requireStable`, one in an open transaction. */
function partitionsOf({ offsets, unstable }: KafkaTopicOffsets, requireStable: boolean) {
  const answers = new Map(
    offsets.map((stored) => [stored.partition, partitionOf(stored.partition, 0, stored)]),
  )
  for (const partition of requireStable ? unstable : [])
    answers.set(partition, partitionOf(partition, KAFKA_ERROR.UNSTABLE_OFFSET_COMMIT))
  return answers
}

async function allOffsets({ caller }: KafkaCall, groupId: string, requireStable: boolean) {
  const fetched = unlessRejected(await fetchKafkaOffsets(caller, groupId, undefined))
  const topics = []
  for (const stored of fetched.topics) {
    const topic = await caller.ports.topics.find(stored.topic)
    const partitions = [...partitionsOf(stored, requireStable).values()]
    if (topic !== undefined && partitions.length > 0)
      topics.push({ name: topic.name, topicId: kafkaTopicId(topic), partitions })
  }
  return { groupId, errorCode: 0, topics }
}

async function namedOffsets(
  call: KafkaCall,
  groupId: string,
  asked: NonNullable<AskedTopics>,
  requireStable: boolean,
) {
  const topicOf = await resolveOffsetTopics(call, groupId, 'read', asked)
  const results = [...new Set(asked.map(topicOf))]
  const errorCode = results
    .filter((each) => typeof each === 'number')
    .find((code) => !TOPIC_CODES.includes(code))
  if (errorCode !== undefined) return failed(groupId, { errorCode }, asked)

  const known = results.filter((topic) => typeof topic !== 'number')
  const fetched = unlessRejected(await fetchKafkaOffsets(call.caller, groupId, known))
  const byTopic = new Map(fetched.topics.map((stored) => [stored.topic, partitionsOf(stored, requireStable)]))
  const answered = new Set<object>()
  const topics = asked.map((named) => {
    const topic = topicOf(named)
    const answers = typeof topic === 'number' ? undefined : byTopic.get(topic.name)
    // As in Kafka, a topic that does not exist is reported as having no offsets, not as an error.
    const code = typeof topic !== 'number' || topic === KAFKA_ERROR.UNKNOWN_TOPIC_OR_PARTITION ? 0 : topic
    const partitions = named.partitionIndexes.flatMap((index) => {
      const answer = answers?.get(index) ?? partitionOf(index, code)
      // An offset that is asked for twice is sent once, because its metadata can be large.
      if (answered.has(answer)) return []
      answered.add(answer)
      return answer
    })
    return { ...named, partitions }
  })
  return { groupId, errorCode: 0, topics }
}

/** The error response for a group. Each partition repeats the error, because version 1 has no group-level error code. */
function failed(groupId: string, { errorCode }: Pick<KafkaFailure, 'errorCode'>, asked: AskedTopics) {
  const topics = (asked ?? []).map(({ partitionIndexes, ...named }) => ({
    ...named,
    partitions: partitionIndexes.map((index) => partitionOf(index, errorCode)),
  }))
  return { groupId, errorCode, topics }
}

function groupsOf(request: Request<'OffsetFetch'>, { version }: KafkaCall) {
  const groups = version < BATCH_VERSION ? [request] : request.groups
  return groups.map(({ groupId, topics }): [string, AskedTopics] => [groupId, topics])
}

export const offsetFetch = kafkaApi('OffsetFetch', {
  scope: 'group',
  async handle(request, call) {
    const { requireStable } = request
    const senders = new Map(request.groups.map((group) => [group.groupId, group]))
    const answer = async (groupId: string, asked: AskedTopics): Promise<ReturnType<typeof failed>> => {
      const { memberId, memberEpoch = -1 } = senders.get(groupId) ?? {}
      if (memberId && memberEpoch >= 0)
        unlessRejected(await checkMemberEpoch(call.caller, groupId, memberId, memberEpoch))
      return asked === null
        ? allOffsets(call, groupId, requireStable)
        : namedOffsets(call, groupId, asked, requireStable)
    }
    const groups = await answerGroups(call, groupsOf(request, call), answer, failed)
    return { ...groups[0], groups }
  },
  reject(request, failure, call) {
    const groups = groupsOf(request, call).map(([groupId, asked]) => failed(groupId, failure, asked))
    return { ...groups[0], groups }
  },
})
