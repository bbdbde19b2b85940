// The members of KIP-848 and of share groups. They need `join` on the group's name, and `read` on each of their topics.
import { invalidField, SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import {
  CONSUMER_LIMITS,
  type ConsumerBeat,
  type ConsumerProfile,
  type ConsumerState,
} from '../../../services/groups/port/kafka-consumers.ts'
import {
  shareQueueConfig,
  shareQueueStart,
  type KafkaGroupSettings,
} from '../../../services/groups/port/kafka-settings.ts'
import {
  isKafkaRejection,
  KAFKA_GROUP_LIMITS,
  type KafkaGroupRef,
  type KafkaMemberId,
  type KafkaRejection,
} from '../../../services/groups/port/kafka.ts'
import { auditSuccess } from '../audit.ts'
import type { Caller } from '../caller.ts'
import { findTopics } from '../topics.ts'
import { creationBy, kafkaGroupRef, chargeGroupData } from './kafka-members.ts'
import { groupChange } from './kafka-offsets.ts'
import { consumeNeed, createOnFirstUse } from './lookup.ts'
import { topicsMatching } from './topic-regex.ts'

export interface ConsumerHeartbeat extends Omit<ConsumerBeat, 'profile' | 'mayCreate'> {
  /** The member's properties that this heartbeat changes. An empty `regex` ends its subscription by topic pattern. */
  readonly changes: Pick<ConsumerProfile, 'clientId' | 'clientHost'> & {
    readonly [Field in keyof ConsumerProfile]?: ConsumerProfile[Field] | undefined
  }
}

/** Checks that the caller may join the group. Throws 'invalid-field' if the member id is empty or too long. */
export function authorizeMember(caller: Caller, group: string, member: string): KafkaGroupRef {
  caller.authorize({ rule: 'join', group })
  if (member === '' || Buffer.byteLength(member) > KAFKA_GROUP_LIMITS.textBytes)
    throw new SynodError('invalid-field', `A member's id has 1 to ${KAFKA_GROUP_LIMITS.textBytes} bytes.`)
  return kafkaGroupRef(caller, group)
}

/** Handles a member's heartbeat. Its topics are looked up and authorized each time, to notice new, grown and deleted topics. */
export async function heartbeatAsConsumer(
  caller: Caller,
  group: string,
  { changes, ...beat }: ConsumerHeartbeat,
): Promise<(ConsumerState & { readonly topics: readonly Topic[] }) | KafkaRejection> {
  const { kafkaConsumers } = caller.ports
  const ref = authorizeMember(caller, group, beat.member)
  const known = await kafkaConsumers.lookUp(ref, beat.member)
  const profile = changedProfile(beat.epoch === 0 ? undefined : known.member?.profile, changes)
  const topics = await subscribedTopics(caller, group, profile)
  caller.meter.payPartitions(topics.length)
  if (chargeGroupData(caller, [known, beat, profile]) > KAFKA_GROUP_LIMITS.groupBytes)
    throw new SynodError('invalid-field', `The heartbeat to group '${group}' is too large.`)
  const state = await kafkaConsumers.heartbeat(ref, { ...beat, profile, ...creationBy(caller) }, topics)
  if (isKafkaRejection(state)) return state
  chargeGroupData(caller, state)
  caller.meter.payScan(topics.reduce((sum, { partitions }) => sum + partitions.length, 0))
  const [created, queues] = [new Set(state.created), new Set(known.queues)]
  for (const topic of topics) {
    if (created.has(topic.id))
      auditSuccess(caller, groupChange('createGroup', topic.name, group, { autoCreated: true }))
    if (beat.protocol === 'share' && !queues.has(topic.name))
      await createShareQueue(caller, group, topic, known.settings)
  }
  return { ...state, topics }
}

export function leaveAsConsumer(caller: Caller, group: string, id: KafkaMemberId, mayReturn: boolean) {
  return caller.ports.kafkaConsumers.leave(authorizeMember(caller, group, id.member), id, mayReturn)
}

/** Checks the epoch of a member that reads its offsets. */
export async function checkMemberEpoch(
  caller: Caller,
  group: string,
  id: string,
  epoch: number,
): Promise<object | KafkaRejection> {
  const { protocol, member } = await caller.ports.kafkaConsumers.lookUp(
    authorizeMember(caller, group, id),
    id,
  )
  if (protocol !== 'consumer') return {}
  if (member === undefined) return { rejected: 'UNKNOWN_MEMBER_ID' }
  return member.epoch === epoch ? {} : { rejected: 'STALE_MEMBER_EPOCH' }
}

/** Creates the queue-mode consumer group that holds a share group's state in one topic. The caller must already be authorized. */
export async function createShareQueue(
  caller: Caller,
  group: string,
  topic: Topic,
  known?: KafkaGroupSettings,
): Promise<void> {
  const ref = kafkaGroupRef(caller, group)
  const settings = known ?? (await caller.ports.kafkaConsumers.lookUp(ref)).settings
  const from = shareQueueStart(settings, caller.wallMs())
  caller.meter.pay('requestsPerSecond', 1)
  await createOnFirstUse(caller, { ...ref, topic }, { mode: 'queue', from }, shareQueueConfig(settings))
}

function changedProfile(
  before: ConsumerProfile | undefined,
  changes: ConsumerHeartbeat['changes'],
): ConsumerProfile {
  const topicNames = changes.topicNames ?? before?.topicNames ?? []
  checkTopicCount(topicNames.length)
  return {
    clientId: changes.clientId,
    clientHost: changes.clientHost,
    rack: changes.rack ?? before?.rack,
    topicNames: [...new Set(topicNames)].sort(),
    regex: (changes.regex ?? before?.regex) || undefined,
    assignor: changes.assignor ?? before?.assignor,
    rebalanceMs: changes.rebalanceMs ?? before?.rebalanceMs ?? 0,
  }
}

/**
 * Resolves a member's subscription to topics. As in Kafka, naming an unreadable topic is an error, and a regex matches only readable ones.
 * A topic that is being restored counts as missing, so the member goes on with its other topics.
 */
async function subscribedTopics(
  caller: Caller,
  group: string,
  { topicNames, regex }: ConsumerProfile,
): Promise<Topic[]> {
  for (const topic of topicNames) caller.authorize(consumeNeed({ topic, group }))
  const names = new Set(topicNames.concat(regex === undefined ? [] : await topicsMatching(caller, regex)))
  checkTopicCount(names.size)
  return [...(await findTopics(caller, names)).values()].filter(
    (found): found is Topic => !(found instanceof Error) && found.config.origin === null,
  )
}

function checkTopicCount(count: number): void {
  const { topicsPerMember } = CONSUMER_LIMITS
  if (count > topicsPerMember)
    throw invalidField(
      `The member subscribes to ${count} topics, and the limit is ${topicsPerMember}.`,
      'Divide the topics among several consumers.',
    )
}
