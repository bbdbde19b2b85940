import { SynodError } from '../../../base/errors.ts'
import { isInternalTopic, type Topic } from '../../../base/topic.ts'
import { permits } from '../../../services/access/requirements.ts'
import { ELEMENTS_PER_TURN } from '../../service/caller.ts'
import { findTopics, visibleTopics } from '../../service/topics.ts'
import { configuredReplicas, defaultReplicas } from '../admin/replica-counts.ts'
import { newTopicConfig } from '../admin/topic-config.ts'
import { KafkaNodes } from '../brokers.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { kafkaTopicId, topicOfKafkaId } from '../topic-ids.ts'
import { NO_UUID } from '../wire/codec.ts'
import { KAFKA_ERROR, KafkaError, type KafkaFailure } from '../wire/errors.ts'
import type { Request, Response } from '../wire/messages.ts'
import { KafkaLeaders, NO_LEADER } from './leaders.ts'
import { authorizedOperations } from './operations.ts'

type TopicEntry = NonNullable<Response<'Metadata'>['topics']>[number]

/** Tools expect Kafka's own internal topic to exist. */
const OFFSETS_TOPIC = '__consumer_offsets'
const PARTITIONS_PER_PAGE_MAX = 2_000
const BROKER_ENDPOINTS = 1

/** Charges the caller for the entries of a response, and returns the leaders for those that are topics. */
async function leadersOf(call: KafkaCall, asked: readonly (Topic | TopicEntry | Error)[]) {
  const topics = asked.filter((topic) => 'config' in topic)
  const count = topics.reduce((sum, { partitions }) => sum + partitions.length, asked.length)
  if (count > ELEMENTS_PER_TURN) await call.caller.spend({ items: count })
  return KafkaLeaders.renewed(call, topics)
}

function partitionsOf(leaders: KafkaLeaders, topic: Topic) {
  const { nodes } = leaders
  return topic.partitions.map((placement) => {
    const replicas = leaders.replicasOf(topic, placement)
    const leader = leaders.of(topic, placement)
    // A broker that is cut off does not know the state of the replicas.
    const isElsewhere = leader.leaderId === nodes.elsewhere?.nodeId
    return {
      errorCode: leader === NO_LEADER ? KAFKA_ERROR.LEADER_NOT_AVAILABLE : KAFKA_ERROR.NONE,
      partitionIndex: placement.partition,
      ...leader,
      replicaNodes: replicas,
      // Report all live replicas as in sync. Only the leader knows the real set, and asking every leader would be too slow.
      isrNodes: leader === NO_LEADER || isElsewhere ? [] : replicas.filter((id) => nodes.isAlive(id)),
      offlineReplicas: isElsewhere ? [] : replicas.filter((id) => !nodes.isAlive(id)),
    }
  })
}

function headOf({ caller }: KafkaCall, topic: Topic, withOperations: boolean) {
  return {
    name: topic.name,
    topicId: kafkaTopicId(topic),
    isInternal: isInternalTopic(topic.name),
    topicAuthorizedOperations: withOperations
      ? authorizedOperations(caller, 'topic', { topic: topic.name })
      : undefined,
  }
}

/** Maps a topic's error for Metadata. Transient errors become LEADER_NOT_AVAILABLE, because producers retry only after certain codes. */
function topicFailure(call: KafkaCall, error: unknown): KafkaFailure {
  const failure = call.failure(error)
  if (failure.errorCode === KAFKA_ERROR.INVALID_REQUEST)
    return { ...failure, errorCode: KAFKA_ERROR.INVALID_TOPIC_EXCEPTION }
  const isPassing = [KAFKA_ERROR.REQUEST_TIMED_OUT, KAFKA_ERROR.TOPIC_ALREADY_EXISTS].some(
    (code) => code === failure.errorCode,
  )
  return isPassing ? { ...failure, errorCode: KAFKA_ERROR.LEADER_NOT_AVAILABLE } : failure
}

async function askedTopics(
  request: Request<'Metadata'>,
  call: KafkaCall,
): Promise<readonly (Topic | TopicEntry)[]> {
  const { caller, options } = call
  if (request.topics === null || (call.version === 0 && request.topics.length === 0))
    return visibleTopics(caller)
  const names = new Set<string>()
  const entries: TopicEntry[] = []
  for (const { name, topicId } of request.topics) {
    if (topicId === NO_UUID) names.add(name ?? '')
    else {
      const found = topicOfKafkaId(caller, topicId)?.name
      if (found !== undefined && permits(caller.principal.grants, 'see-topic', { topic: found }))
        names.add(found)
      else entries.push({ name: null, topicId, errorCode: KAFKA_ERROR.UNKNOWN_TOPIC_ID })
    }
  }
  if (caller.ports.topics.known(OFFSETS_TOPIC) === undefined && names.delete(OFFSETS_TOPIC))
    entries.push({ name: OFFSETS_TOPIC, isInternal: true })
  const spec = () => ({
    partitions: options.partitions,
    replicationFactor: configuredReplicas(call),
    config: newTopicConfig(options.topicDefaults, defaultReplicas(call)),
  })
  const mayCreate = request.allowAutoTopicCreation && caller.options.autoCreateTopics
  const found = await findTopics(caller, names, mayCreate ? spec() : undefined)
  return [
    ...[...found].map(([name, topic]) =>
      topic instanceof Error ? { name, ...topicFailure(call, topic) } : topic,
    ),
    ...entries,
  ]
}

const metadata = kafkaApi('Metadata', {
  scope: 'topic',
  async handle(request, call) {
    const asked = await askedTopics(request, call)
    const leaders = await leadersOf(call, asked)
    const { nodes } = leaders
    const topics = asked.map((topic) =>
      'config' in topic
        ? {
            ...headOf(call, topic, request.includeTopicAuthorizedOperations),
            partitions: partitionsOf(leaders, topic),
          }
        : topic,
    )
    return { ...clusterOf(call, nodes, request), brokers: nodes.listed, topics }
  },
  // List this broker even in an error response. Clients treat one without brokers as invalid, and would never show the error.
  reject: ({ topics }, failure, call) => ({
    brokers: [new KafkaNodes(call).self],
    topics: (topics ?? []).map(({ name, topicId }) => ({ name, topicId, ...failure })),
  }),
})

function clusterOf(
  { caller }: KafkaCall,
  nodes: KafkaNodes,
  request: { readonly includeClusterAuthorizedOperations: boolean },
) {
  const { cluster } = caller.ports
  return {
    clusterId: cluster.clusterId,
    controllerId: (nodes.elsewhere ?? nodes.for(cluster.controller())).nodeId,
    clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
      ? authorizedOperations(caller, 'cluster')
      : undefined,
  }
}

const describeCluster = kafkaApi('DescribeCluster', {
  scope: 'cluster',
  handle(request, call) {
    if (request.endpointType !== BROKER_ENDPOINTS)
      throw new KafkaError(
        'MISMATCHED_ENDPOINT_TYPE',
        'Synod has no separate controllers. Use --bootstrap-server.',
      )
    const nodes = new KafkaNodes(call)
    // Kafka calls a registered broker that is down "fenced".
    const brokers = request.includeFencedBrokers ? nodes.registered : nodes.all
    return {
      ...clusterOf(call, nodes, request),
      brokers: brokers.map((node) => ({ ...node, brokerId: node.nodeId, isFenced: !nodes.has(node.nodeId) })),
    }
  },
  reject: (_request, failure) => failure,
})

/** Unlike Metadata, this API asks the leaders which replicas are in sync, because operators read it. */
const describeTopicPartitions = kafkaApi('DescribeTopicPartitions', {
  scope: 'topic',
  async handle({ topics, responsePartitionLimit, cursor }, call) {
    const { caller } = call
    const found =
      topics.length === 0
        ? new Map(visibleTopics(caller).map((topic) => [topic.name, topic]))
        : await findTopics(caller, new Set(topics.map(({ name }) => name).sort()))
    const leaders = await leadersOf(call, [...found.values()])
    const entries = []
    let left = Math.max(1, Math.min(responsePartitionLimit, PARTITIONS_PER_PAGE_MAX))
    for (const [name, topic] of found) {
      if (cursor !== null && name < cursor.topicName) continue
      if (topic instanceof Error) {
        entries.push({ name, ...topicFailure(call, topic) })
        continue
      }
      const first = name === cursor?.topicName ? Math.max(0, cursor.partitionIndex) : 0
      if (left === 0) return { topics: entries, nextCursor: { topicName: name, partitionIndex: first } }
      if (call.signal.aborted) throw new SynodError('draining', 'The connection is closing.')
      const states = await caller.ports.topics.describe(topic)
      const partitions = partitionsOf(leaders, topic)
        .slice(first, first + left)
        .map((entry) => {
          const { leader, inSync = [] } = states[entry.partitionIndex] ?? {}
          return {
            ...entry,
            errorCode: KAFKA_ERROR.NONE,
            ...(leader === undefined && NO_LEADER),
            isrNodes: inSync,
            eligibleLeaderReplicas: [],
            lastKnownElr: [],
          }
        })
      caller.meter.payPartitions(topic.partitions.length)
      entries.push({ ...headOf(call, topic, true), partitions })
      left -= partitions.length
      const partitionIndex = first + partitions.length
      if (partitionIndex < topic.partitions.length)
        return { topics: entries, nextCursor: { topicName: name, partitionIndex } }
    }
    return { topics: entries }
  },
  reject: ({ topics }, failure) => ({ topics: topics.map(({ name }) => ({ name, ...failure })) }),
})

export const METADATA_APIS = [metadata, describeCluster, describeTopicPartitions]
