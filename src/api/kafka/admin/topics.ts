import type { BrokerId } from '../../../base/ids.ts'
import { DEFAULT_TOPIC_CONFIG, topicSettings } from '../../../base/topic-settings.ts'
import {
  isInternalTopic,
  PARTITIONS_PER_TOPIC_MAX,
  REPLICATION_FACTOR_MAX,
  replicationFactorOf,
  RESERVED_TOPIC_PREFIX,
  TOPIC_NAME,
  TOPIC_NAME_HINT,
} from '../../../base/topic.ts'
import { permits } from '../../../services/access/requirements.ts'
import { AdminRequest } from '../../service/administration.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { kafkaTopicId, topicOfKafkaId } from '../topic-ids.ts'
import { NO_UUID } from '../wire/codec.ts'
import { KafkaError } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'
import { eachItem } from './each-item.ts'
import {
  completedAssignments,
  configuredReplicas,
  defaultReplicas,
  grantedReplicas,
} from './replica-counts.ts'
import { editTopicConfig, newTopicConfig } from './topic-config.ts'
import { checkDescribedCount, checkedTopicName, topicConfigEntries } from './topic-resource.ts'

type RequestedTopic = Request<'CreateTopics'>['topics'][number]

/** The partition count or replication factor with which a client asks for the broker's default. */
const UNSET = -1

const createTopics = kafkaApi('CreateTopics', {
  scope: 'topic',
  async handle({ topics, validateOnly }, call) {
    checkDescribedCount(topics.length)
    const admin = new AdminRequest(call.caller, { isDryRun: validateOnly })
    const results = await eachItem(call, topics, nameOf, (asked) => create(asked, admin, call))
    await admin.finish()
    return { topics: results.map(([{ name }, result]) => ({ name, ...result })) }
  },
  reject: ({ topics }, failure) => ({ topics: topics.map(({ name }) => ({ name, ...failure })) }),
})

async function create(asked: RequestedTopic, admin: AdminRequest, call: KafkaCall) {
  const { caller } = call
  const { name } = asked
  caller.authorize({ rule: 'manage', topic: name })
  if (isInternalTopic(checkedTopicName(name)))
    throw new KafkaError(
      'INVALID_TOPIC_EXCEPTION',
      `Names that begin with '${RESERVED_TOPIC_PREFIX}' are reserved.`,
    )
  await admin.catchUp()
  const exists = caller.ports.topics.known(name) !== undefined
  return createAsAsked(asked, admin, call).catch((error: unknown) => {
    // Programs create their topics at each start, and ignore only this error. So it replaces one about the layout or the settings.
    throw exists ? new KafkaError('TOPIC_ALREADY_EXISTS', `Topic '${name}' already exists.`) : error
  })
}

async function createAsAsked(asked: RequestedTopic, admin: AdminRequest, call: KafkaCall) {
  const layout = asked.assignments.length > 0 ? assignedLayout(asked, call) : countedLayout(asked, call)
  const replicationFactor = layout.replicationFactor ?? defaultReplicas(call)
  const defaults = newTopicConfig(call.options.topicDefaults, replicationFactor)
  const plain = { config: { ...DEFAULT_TOPIC_CONFIG, ...defaults }, replicationFactor }
  const config = { ...defaults, ...editTopicConfig(plain, asked.configs) }
  const topic = await admin.createTopic(asked.name, { ...layout, config })
  const shape = {
    config: topic?.config ?? topicSettings.merge(DEFAULT_TOPIC_CONFIG, config),
    replicationFactor: topic === undefined ? replicationFactor : replicationFactorOf(topic.partitions[0]!),
  }
  return {
    topicId: topic && kafkaTopicId(topic),
    numPartitions: layout.partitions,
    replicationFactor: shape.replicationFactor,
    configs: topicConfigEntries(shape),
  }
}

function countedLayout({ numPartitions, replicationFactor }: RequestedTopic, call: KafkaCall) {
  if (replicationFactor !== UNSET && (replicationFactor < 1 || replicationFactor > REPLICATION_FACTOR_MAX))
    throw new KafkaError(
      'INVALID_REPLICATION_FACTOR',
      `The replication factor must be 1 to ${REPLICATION_FACTOR_MAX}, or -1 for the default, not ${replicationFactor}.`,
    )
  return {
    partitions: checkedCount(numPartitions === UNSET ? call.options.partitions : numPartitions),
    replicationFactor:
      replicationFactor === UNSET ? configuredReplicas(call) : grantedReplicas(call, replicationFactor),
  }
}

function assignedLayout({ numPartitions, replicationFactor, assignments }: RequestedTopic, call: KafkaCall) {
  if (numPartitions !== UNSET || replicationFactor !== UNSET)
    throw new KafkaError(
      'INVALID_REQUEST',
      'With assignments, the numbers of partitions and replicas must be -1.',
    )
  const partitions = checkedCount(assignments.length)
  const sorted = assignments.toSorted((a, b) => a.partitionIndex - b.partitionIndex)
  if (sorted.some(({ partitionIndex }, index) => partitionIndex !== index))
    throw new KafkaError(
      'INVALID_REPLICA_ASSIGNMENT',
      'Number the partitions from 0, without gaps or repetitions.',
    )
  const factor = sorted[0]!.brokerIds.length
  const replicas = completedAssignments(
    call,
    sorted.map(({ brokerIds }) => assignedBrokersOf(call, brokerIds, factor)),
  )
  return { partitions, replicationFactor: replicas[0]!.length, replicas }
}

function checkedCount(count: number): number {
  if (count >= 1 && count <= PARTITIONS_PER_TOPIC_MAX) return count
  throw new KafkaError(
    'INVALID_PARTITIONS',
    `A topic has 1 to ${PARTITIONS_PER_TOPIC_MAX} partitions, not ${count}.`,
  )
}

/** Validates a partition's replica assignment. The controller does so too, but cannot report INVALID_REPLICA_ASSIGNMENT. */
export function assignedBrokersOf(
  { caller }: KafkaCall,
  ids: readonly number[],
  count = ids.length,
): readonly BrokerId[] {
  const invalid = (detail: string) => new KafkaError('INVALID_REPLICA_ASSIGNMENT', detail)
  if (ids.length < 1 || ids.length > REPLICATION_FACTOR_MAX || new Set(ids).size < ids.length)
    throw invalid(`A partition needs 1 to ${REPLICATION_FACTOR_MAX} different brokers.`)
  if (ids.length !== count)
    throw invalid(`A partition has ${ids.length} replicas, but the others have ${count}.`)
  const members = caller.ports.cluster.brokers()
  return ids.map((id) => {
    const member = members.find((each) => each.id === id)
    if (member?.membership !== 'active') throw invalid(`Broker ${id} is not a member, or is being drained.`)
    return member.id
  })
}

const createPartitions = kafkaApi('CreatePartitions', {
  scope: 'topic',
  async handle({ topics, validateOnly }, call) {
    const admin = new AdminRequest(call.caller, { isDryRun: validateOnly })
    const results = await eachItem(call, topics, nameOf, (asked) => grow(asked, admin, call))
    await admin.finish()
    return { results: results.map(([{ name }, result]) => ({ name, ...result })) }
  },
  reject: ({ topics }, failure) => ({ results: topics.map(({ name }) => ({ name, ...failure })) }),
})

async function grow(
  { name, count, assignments }: Request<'CreatePartitions'>['topics'][number],
  admin: AdminRequest,
  call: KafkaCall,
): Promise<void> {
  call.caller.authorize({ rule: 'manage', topic: name })
  const { partitions } = await admin.topic(possibleName(name))
  if (count <= partitions.length)
    throw new KafkaError(
      'INVALID_PARTITIONS',
      `Topic '${name}' already has ${partitions.length} partitions. Ask for more.`,
    )
  const added = checkedCount(count) - partitions.length
  if (assignments !== null && assignments.length !== added)
    throw new KafkaError(
      'INVALID_REPLICA_ASSIGNMENT',
      `The request adds ${added} partitions, but assigns ${assignments.length}.`,
    )
  const factor = replicationFactorOf(partitions[0]!)
  // The topic's creator may have asked for one replica less than it got, and now assigns that number again.
  const assignedCount = assignments?.[0]?.brokerIds.length ?? factor
  const isShort = assignedCount !== factor && grantedReplicas(call, assignedCount) === factor
  const assigned = assignments?.map(({ brokerIds }) =>
    assignedBrokersOf(call, brokerIds, isShort ? assignedCount : factor),
  )
  const replicas = isShort ? completedAssignments(call, assigned!) : assigned
  await admin.alterTopic(name, () => ({ partitions: count, replicas, config: {} }))
}

type DoomedTopic = Request<'DeleteTopics'>['topics'][number]

const deleteTopics = kafkaApi('DeleteTopics', {
  scope: 'topic',
  async handle(request, call) {
    const admin = new AdminRequest(call.caller)
    const keyOf = ({ name, topicId }: DoomedTopic) => `${topicId} ${name}`
    const results = await eachItem(call, doomedTopics(request), keyOf, (asked) => remove(asked, admin, call))
    await admin.finish()
    return { responses: results.map(([asked, result]) => ({ ...asked, ...result })) }
  },
  reject: (request, failure) => ({
    responses: doomedTopics(request).map((asked) => ({ ...asked, ...failure })),
  }),
})

function doomedTopics({ topics, topicNames }: Request<'DeleteTopics'>): DoomedTopic[] {
  return [...topics, ...topicNames.map((name) => ({ name, topicId: NO_UUID }))]
}

async function remove({ name, topicId }: DoomedTopic, admin: AdminRequest, { caller }: KafkaCall) {
  if ((name === null) === (topicId === NO_UUID))
    throw new KafkaError('INVALID_REQUEST', 'Name a topic either by its name or by its id.')
  if (name !== null) return { topicId: kafkaTopicId(await admin.deleteTopic(possibleName(name))) }
  await admin.catchUp()
  const topic = topicOfKafkaId(caller, topicId)
  // Report a topic that the caller may not see as unknown. Ids can be guessed, and an authorization error would reveal its name.
  if (topic === undefined || !permits(caller.principal.grants, 'see-topic', { topic: topic.name }))
    throw new KafkaError('UNKNOWN_TOPIC_ID', 'No topic has this id.')
  await admin.deleteTopic(topic.name)
  return { name: topic.name }
}

/** As in Kafka, a topic with an invalid name is just unknown. Tools that delete a topic if it exists ignore only that error. */
function possibleName(name: string): string {
  if (TOPIC_NAME.test(name)) return name
  throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `There is no such topic. ${TOPIC_NAME_HINT}`)
}

function nameOf({ name }: { readonly name: string }): string {
  return name
}

export const TOPIC_APIS = [createTopics, createPartitions, deleteTopics]
