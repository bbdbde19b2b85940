import type { ApiName, Request, Sparse } from '../../../../src/api/kafka/wire/messages.ts'
import { recordBatch } from '../support/record-batches.ts'

/** What a request is about. */
export interface Targets {
  readonly topic: string
  readonly topicId: string
  readonly groupId: string
  readonly transactionalId: string
  readonly producerId: number
}

/** For each API, a request that reads or changes the targets in every version. */
export function requestsAbout(targets: Targets): { readonly [Name in ApiName]?: Sparse<Request<Name>> } {
  const { topic, topicId, groupId, transactionalId, producerId } = targets
  const named = { name: topic, topic, topicName: topic, topicId }
  const whole = [{ ...named, partitions: [0], partitionIndexes: [0] }]
  const withPartition = <Fields extends object>(fields: Fields) => [
    { ...named, partitions: [{ partition: 0, partitionIndex: 0, ...fields }] },
  ]
  const member = { groupId, memberId: 'AAAAAAAAAAAAAAAAAAAAAA' }
  const producer = { transactionalId, producerId }
  const configs = [{ name: 'retention.ms', value: '1000' }]
  const resources = [
    { resourceType: 2, resourceName: topic, configs },
    {
      resourceType: 32,
      resourceName: groupId,
      configs: [{ name: 'share.auto.offset.reset', value: 'earliest' }],
    },
  ]
  const acknowledgementBatches = [{ acknowledgeTypes: [1] }]
  return {
    Metadata: { topics: [{ name: topic }], allowAutoTopicCreation: true },
    DescribeCluster: {},
    DescribeTopicPartitions: { topics: [named] },
    CreateTopics: { topics: [{ name: topic, numPartitions: 1, replicationFactor: 1 }] },
    CreatePartitions: { topics: [{ name: topic, count: 2, assignments: null }] },
    DeleteTopics: { topics: [{ topicId }], topicNames: [topic] },
    DescribeConfigs: { resources },
    AlterConfigs: { resources },
    IncrementalAlterConfigs: { resources },
    ListConfigResources: {},
    ElectLeaders: { topicPartitions: whole },
    AlterPartitionReassignments: { topics: withPartition({ replicas: [1] }) },
    ListPartitionReassignments: { topics: whole },
    DescribeLogDirs: { topics: whole },
    DescribeQuorum: { topics: [{ topicName: '__cluster_metadata', partitions: [{}] }] },
    DescribeAcls: {},
    CreateAcls: { creations: [{ resourceName: topic }] },
    DeleteAcls: { filters: [{}] },
    DescribeClientQuotas: {},
    DescribeUserScramCredentials: { users: null },

    Produce: { acks: -1, topicData: [{ ...named, partitionData: [{ records: recordBatch(['planted']) }] }] },
    Fetch: { topics: withPartition({ partitionMaxBytes: 1_000 }) },
    ListOffsets: { topics: withPartition({ timestamp: -1 }) },
    OffsetForLeaderEpoch: { topics: withPartition({}) },
    DeleteRecords: { topics: withPartition({ offset: 1 }) },

    FindCoordinator: { key: groupId, coordinatorKeys: [groupId] },
    JoinGroup: {
      groupId,
      sessionTimeoutMs: 30_000,
      rebalanceTimeoutMs: 1_000,
      protocolType: 'other',
      protocols: [{ name: 'any' }],
    },
    SyncGroup: member,
    Heartbeat: member,
    LeaveGroup: { ...member, members: [member] },
    OffsetCommit: { groupId, topics: withPartition({ committedOffset: 0 }) },
    OffsetFetch: { groupId, topics: whole, groups: [{ groupId, topics: null }] },
    OffsetDelete: { groupId, topics: withPartition({}) },
    ListGroups: {},
    DescribeGroups: { groups: [groupId] },
    DeleteGroups: { groupsNames: [groupId] },
    ConsumerGroupHeartbeat: {
      ...member,
      rebalanceTimeoutMs: 1_000,
      subscribedTopicNames: [topic],
      topicPartitions: [],
    },
    ConsumerGroupDescribe: { groupIds: [groupId] },
    ShareGroupHeartbeat: { ...member, subscribedTopicNames: [topic] },
    ShareGroupDescribe: { groupIds: [groupId] },
    ShareFetch: { ...member, maxRecords: 1, topics: withPartition({}) },
    ShareAcknowledge: { ...member, shareSessionEpoch: 1, topics: withPartition({ acknowledgementBatches }) },
    DescribeShareGroupOffsets: { groups: [{ groupId, topics: null }] },
    AlterShareGroupOffsets: { groupId, topics: withPartition({}) },
    DeleteShareGroupOffsets: { groupId, topics: [named] },

    InitProducerId: { transactionalId, transactionTimeoutMs: 60_000 },
    AddPartitionsToTxn: {
      transactions: [{ ...producer, topics: whole }],
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowTopics: whole,
    },
    AddOffsetsToTxn: { ...producer, groupId },
    TxnOffsetCommit: { ...producer, groupId, topics: withPartition({ committedOffset: 0 }) },
    EndTxn: { ...producer, committed: true },
    DescribeProducers: { topics: whole },
    DescribeTransactions: { transactionalIds: [transactionalId] },
    ListTransactions: {},
  }
}
