import { sh } from '../../../base/codec/shell-word.ts'
import type { PartitionPlacement, Topic } from '../../../base/topic.ts'
import { AdminRequest } from '../../service/administration.ts'
import { findPartition, visibleTopics } from '../../service/topics.ts'
import { KafkaLeaders } from '../cluster/leaders.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'
import { eachItem, type ItemResult } from './each-item.ts'
import { grantedReplicas } from './replica-counts.ts'
import { assignedBrokersOf } from './topics.ts'

const PREFERRED_ELECTION = 0

interface AskedPartition {
  readonly name: string
  readonly partition: number
}

/** Works on each partition, and returns the results by topic. */
async function eachPartition<Asked extends AskedPartition>(
  call: KafkaCall,
  asked: readonly Asked[],
  work: (topic: Topic, placement: PartitionPlacement, admin: AdminRequest, asked: Asked) => Promise<unknown>,
): Promise<[name: string, (ItemResult & AskedPartition)[]][]> {
  const admin = new AdminRequest(call.caller)
  const keyOf = ({ name, partition }: Asked) => `${partition} ${name}`
  const results = await eachItem(call, asked, keyOf, async (each) => {
    const topic = await admin.topic(each.name)
    if (each.partition < 0)
      throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', 'Partitions are numbered from 0.')
    await work(topic, topic.partitions[findPartition(topic, each.partition)]!, admin, each)
  })
  await admin.finish()
  const byTopic = new Map(asked.map(({ name }) => [name, [] as (ItemResult & AskedPartition)[]]))
  for (const [{ name, partition }, result] of results) byTopic.get(name)!.push({ name, partition, ...result })
  return [...byTopic]
}

const electLeaders = kafkaApi('ElectLeaders', {
  scope: 'cluster',
  async handle({ electionType, topicPartitions }, call) {
    const { caller } = call
    caller.authorize({ rule: 'operate' })
    const isPreferred = electionType === PREFERRED_ELECTION
    const { log, namedLeaders } = caller.ports
    const isNeeded = (topic: Topic, placement: PartitionPlacement): boolean => {
      const leader = log.leaderOf(topic, placement.partition)
      return isPreferred ? leader !== namedLeaders.preferred(topic, placement) : leader === undefined
    }
    const asked =
      topicPartitions?.flatMap(({ topic, partitions }) =>
        partitions.map((partition) => ({ name: topic, partition })),
      ) ??
      placementsOf(call, null).flatMap(({ topic, placements }) =>
        placements
          .filter((each) => isNeeded(topic, each))
          .map(({ partition }) => ({ name: topic.name, partition })),
      )
    const results = await eachPartition(call, asked, async (topic, placement, admin) => {
      if (!isNeeded(topic, placement))
        throw new KafkaError('ELECTION_NOT_NEEDED', 'The partition already has such a leader.')
      if (!isPreferred)
        throw new KafkaError(
          'ELIGIBLE_LEADERS_NOT_AVAILABLE',
          'Only a majority can elect a leader. If it is lost, see `synod unsafe-recover`.',
        )
      await admin.moveLeader(topic, placement.partition, namedLeaders.preferred(topic, placement))
    })
    return {
      replicaElectionResults: results.map(([topic, partitions]) => ({
        topic,
        partitionResult: partitions.map((result) => ({ ...result, partitionId: result.partition })),
      })),
    }
  },
  // Repeat the error for each partition, because version 0 has no top-level error code.
  reject: ({ topicPartitions }, failure) => ({
    ...failure,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, ...failure })),
    })),
  }),
})

const alterReassignments = kafkaApi('AlterPartitionReassignments', {
  scope: 'cluster',
  async handle({ topics, allowReplicationFactorChange }, call) {
    call.caller.authorize({ rule: 'operate' })
    const asked = topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partitionIndex, replicas }) => ({ name, partition: partitionIndex, replicas })),
    )
    const leaders = new KafkaLeaders(call)
    const results = await eachPartition(call, asked, async (topic, placement, admin, { replicas }) => {
      if (replicas === null) return cancelMove(placement, admin, call)
      const target = assignedBrokersOf(call, replicas)
      if (!allowReplicationFactorChange && target.length !== placement.replicas.length)
        throw new KafkaError(
          'INVALID_REPLICATION_FACTOR',
          `The partition has ${placement.replicas.length} replicas, and the request forbids changing that.`,
        )
      // Skip an unchanged assignment, because tools resend their whole plan.
      if (target.join() === (placement.change?.target ?? leaders.replicasOf(topic, placement)).join())
        return undefined
      // Refuse instead of adding a replica. The operator may be emptying the very broker that would get it.
      if (target.length === 2 && grantedReplicas(call, 2) > 2)
        throw new KafkaError(
          'INVALID_REPLICA_ASSIGNMENT',
          'A write needs a majority of the replicas, so a partition with two would survive the loss of neither. Name three brokers.',
        )
      return admin.moveReplicas(topic, placement.partition, target)
    })
    const responses = results.map(([name, partitions]) => ({
      name,
      partitions: partitions.map((result) => ({ ...result, partitionIndex: result.partition })),
    }))
    return { allowReplicationFactorChange, errorMessage: null, responses }
  },
  reject: (_request, failure) => failure,
})

async function cancelMove({ change }: PartitionPlacement, admin: AdminRequest, { caller }: KafkaCall) {
  if (change === undefined)
    throw new KafkaError('NO_REASSIGNMENT_IN_PROGRESS', 'The partition is not being moved.')
  const operation = await caller.ports.operations.find(change.operation)
  if (operation?.subject.kind === 'move-replicas') return admin.cancelOperation(operation.id)
  throw new KafkaError(
    'REASSIGNMENT_IN_PROGRESS',
    sh`The move is one step of a larger operation. To cancel all of it: synod operation cancel ${change.operation}`,
  )
}

const listReassignments = kafkaApi('ListPartitionReassignments', {
  scope: 'cluster',
  async handle({ topics }, call) {
    call.caller.authorize({ rule: 'observe' })
    await call.caller.ports.topics.catchUp()
    const asked =
      topics?.map(({ name, partitionIndexes }) => ({ topic: name, partitions: partitionIndexes })) ?? null
    const listed = placementsOf(call, asked).map(({ topic, placements }) => ({
      name: topic.name,
      partitions: placements.flatMap(({ partition, replicas, change }) => {
        if (change === undefined) return []
        const removingReplicas = replicas.filter((id) => !change.target.includes(id))
        const addingReplicas = change.target.filter((id) => !replicas.includes(id))
        return {
          partitionIndex: partition,
          replicas: [...change.target, ...removingReplicas],
          addingReplicas,
          removingReplicas,
        }
      }),
    }))
    return { errorMessage: null, topics: listed.filter(({ partitions }) => partitions.length > 0) }
  },
  reject: (_request, failure) => failure,
})

/** The requested partitions that exist, without duplicates. Null asks for all that the caller may see. */
export function placementsOf(
  { caller }: KafkaCall,
  asked: readonly { readonly topic: string; readonly partitions: readonly number[] }[] | null,
): { readonly topic: Topic; readonly placements: readonly PartitionPlacement[] }[] {
  const wanted = asked && new Map(asked.map(({ topic, partitions }) => [topic, new Set(partitions)]))
  const topics = visibleTopics(caller).filter(({ name }) => wanted?.has(name) ?? true)
  caller.meter.payScan(topics.reduce((sum, { partitions }) => sum + partitions.length, 0))
  return topics.map((topic) => ({
    topic,
    placements: topic.partitions.filter(({ partition }) => wanted?.get(topic.name)!.has(partition) ?? true),
  }))
}

export const REPLICA_APIS = [electLeaders, alterReassignments, listReassignments]
