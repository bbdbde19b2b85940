// ConsumerGroupHeartbeat and ConsumerGroupDescribe: the protocol of KIP-848.
import { randomUUID } from 'node:crypto'
import { RegexSyntaxError } from '../../../base/filter/name-regex.ts'
import { ASSIGNORS, type NamedPartitions } from '../../../services/groups/port/kafka-consumers.ts'
import { describeConsumerGroup } from '../../service/groups/kafka-consumer-admin.ts'
import { heartbeatAsConsumer, leaveAsConsumer } from '../../service/groups/kafka-consumers.ts'
import { groupOperations } from '../cluster/operations.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { kafkaTopicId, topicOfKafkaId } from '../topic-ids.ts'
import { KafkaError } from '../wire/errors.ts'
import type { Request, Response } from '../wire/messages.ts'
import { answerGroups, unlessRejected } from './group-calls.ts'

export const MEMBER_EPOCH = { join: 0, leave: -1, away: -2 } as const
const MEMBER_TYPE_CONSUMER = 1
/** The most partitions listed when describing a share group. The count grows fast, as each member has all partitions of its topics. */
const DESCRIBED_PARTITIONS_MAX = 500_000

type Heartbeat = Request<'ConsumerGroupHeartbeat'>

function checkHeartbeat(request: Heartbeat): void {
  const { memberEpoch, instanceId, serverAssignor } = request
  const invalid = (detail: string) => new KafkaError('INVALID_REQUEST', detail)
  if (memberEpoch < MEMBER_EPOCH.away) throw invalid(`${memberEpoch} is not a member's epoch.`)
  if (instanceId === '' || (memberEpoch === MEMBER_EPOCH.away && instanceId === null))
    throw invalid('A static member needs an instance id.')
  const isComplete =
    request.rebalanceTimeoutMs >= 0 &&
    (request.subscribedTopicNames ?? request.subscribedTopicRegex) !== null &&
    request.topicPartitions?.length === 0
  if (memberEpoch === MEMBER_EPOCH.join && !isComplete)
    throw invalid(
      'To join, a member needs a rebalance timeout, a subscription, and an empty list of partitions.',
    )
  if (serverAssignor !== null && !ASSIGNORS.some((known) => known === serverAssignor))
    throw new KafkaError('UNSUPPORTED_ASSIGNOR', `group.remote.assignor must be ${ASSIGNORS.join(' or ')}.`)
}

/** The partitions that the member says it owns. Refreshes the metadata for an unknown topic id, or its partitions would seem given up. */
async function ownedBy({ topicPartitions }: Heartbeat, { caller }: KafkaCall) {
  if (topicPartitions?.some(({ topicId }) => !topicOfKafkaId(caller, topicId)))
    await caller.ports.topics.catchUp()
  return topicPartitions?.flatMap(({ topicId, partitions }) => {
    const topic = topicOfKafkaId(caller, topicId)
    return topic === undefined ? [] : [{ topicId: topic.id, partitions }]
  })
}

const consumerGroupHeartbeat = kafkaApi('ConsumerGroupHeartbeat', {
  scope: 'group',
  async handle(request, call) {
    const { caller, clientId, version } = call
    const { groupId, memberEpoch: epoch, rebalanceTimeoutMs } = request
    caller.authorize({ rule: 'join', group: groupId })
    checkHeartbeat(request)
    const memberId = request.memberId || (version === 0 && epoch === MEMBER_EPOCH.join ? randomUUID() : '')
    const id = { member: memberId, instance: request.instanceId ?? undefined }
    if (epoch < 0) {
      unlessRejected(await leaveAsConsumer(caller, groupId, id, epoch === MEMBER_EPOCH.away))
      return { memberId, memberEpoch: epoch }
    }
    const changes = {
      clientId,
      clientHost: `/${caller.address}`,
      rack: request.rackId ?? undefined,
      topicNames: request.subscribedTopicNames ?? undefined,
      regex: request.subscribedTopicRegex ?? undefined,
      assignor: ASSIGNORS.find((known) => known === request.serverAssignor),
      rebalanceMs: rebalanceTimeoutMs < 0 ? undefined : rebalanceTimeoutMs,
    }
    const beat = { ...id, protocol: 'consumer', epoch, changes, owned: await ownedBy(request, call) } as const
    const state = unlessRejected(await heartbeatAsConsumer(caller, groupId, beat).catch(explainRegex))
    const owned = new Map(state.assignment.map(({ topicId, partitions }) => [topicId, partitions]))
    // Clients ignore an unchanged assignment. Sending it every time makes up for any response that was lost.
    const topicPartitions = state.topics
      .filter((topic) => owned.has(topic.id))
      .map((topic) => ({ topicId: kafkaTopicId(topic), partitions: owned.get(topic.id) }))
    return {
      memberId,
      memberEpoch: state.epoch,
      heartbeatIntervalMs: state.heartbeatMs,
      assignment: { topicPartitions },
    }
  },
  reject: (_request, failure) => failure,
})

function explainRegex(error: unknown): never {
  if (!(error instanceof RegexSyntaxError)) throw error
  throw new KafkaError(
    'INVALID_REGULAR_EXPRESSION',
    `The pattern of topics cannot be used: ${error.message}.`,
  )
}

function describedAssignment({ caller }: KafkaCall, all: readonly NamedPartitions[]) {
  const topicPartitions = all.flatMap(({ topic: topicName, partitions }) => {
    const topic = caller.ports.topics.known(topicName)
    return topic === undefined ? [] : [{ topicId: kafkaTopicId(topic), topicName, partitions }]
  })
  return { topicPartitions }
}

/** Defines ConsumerGroupDescribe or ShareGroupDescribe. They have the same request, and the latter's response just has fewer fields. */
export function describeConsumersApi(name: 'ConsumerGroupDescribe' | 'ShareGroupDescribe') {
  type Described = NonNullable<Response<'ConsumerGroupDescribe'>['groups']>[number]
  const protocol = name === 'ShareGroupDescribe' ? 'share' : 'consumer'
  return kafkaApi(name, {
    scope: 'group',
    async handle({ groupIds, includeAuthorizedOperations }, call) {
      const { caller } = call
      const describe = async (groupId: string): Promise<Described> => {
        const found = unlessRejected(await describeConsumerGroup(caller, groupId, protocol))
        let partitionCount = 0
        const allOf = (topic: string): NamedPartitions => {
          const partitions = [...(caller.ports.topics.known(topic)?.partitions.keys() ?? [])]
          if ((partitionCount += 1 + partitions.length) <= DESCRIBED_PARTITIONS_MAX)
            return { topic, partitions }
          throw new KafkaError(
            'POLICY_VIOLATION',
            'The members of this group have too many partitions to list them.',
          )
        }
        const members = found.members.map(({ member, instance, epoch, profile, held, kept }) => ({
          memberId: member,
          instanceId: instance,
          rackId: profile.rack,
          memberEpoch: epoch,
          clientId: profile.clientId,
          clientHost: profile.clientHost,
          subscribedTopicNames: profile.topicNames,
          subscribedTopicRegex: profile.regex ?? '',
          assignment: describedAssignment(call, protocol === 'share' ? profile.topicNames.map(allOf) : held),
          targetAssignment: describedAssignment(call, kept),
          memberType: MEMBER_TYPE_CONSUMER,
        }))
        return {
          groupId,
          groupState: found.state,
          groupEpoch: found.epoch,
          assignmentEpoch: found.epoch,
          assignorName: protocol === 'share' ? 'simple' : found.assignor,
          members,
          authorizedOperations: includeAuthorizedOperations ? groupOperations(caller, found) : undefined,
        }
      }
      const asked = groupIds.map((groupId) => [groupId, null] as const)
      return {
        groups: await answerGroups(call, asked, describe, (groupId, failure) => ({ groupId, ...failure })),
      }
    },
    reject: ({ groupIds }, failure) => ({ groups: groupIds.map((groupId) => ({ groupId, ...failure })) }),
  })
}

export const CONSUMER_APIS = [consumerGroupHeartbeat, describeConsumersApi('ConsumerGroupDescribe')]
