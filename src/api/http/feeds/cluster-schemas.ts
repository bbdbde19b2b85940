import { z } from '@hono/zod-openapi'

import { brokerSchema, operationSchema } from '../api/cluster-schemas.ts'
import { brokerIdSchema, count, partitionNumber, time, topicNameSchema } from '../api/schemas.ts'
import { leadershipShape } from '../api/leadership.ts'
import { eventSchema } from './event-schemas.ts'

const cause = z
  .enum(['started', 'process-ended', 'silent'])
  .optional()
  .describe(
    '`started`: a new process runs. `process-ended`: its port refuses connections. `silent`: it does not respond, ' +
      'and may be paused or cut off.',
  )
const replicaCount = count('The number of replicas.')

const broker = brokerSchema
  .pick({ id: true, url: true, state: true, membership: true, disk: true, leaderCount: true })
  .extend({
    since: time('When the broker entered this state, if that is known.').optional(),
    cause,
    voter: z.boolean().describe('Whether the broker votes on the metadata.'),
    laggingCount: count('The number of its replicas that lag by more than MaxLag.'),
  })
  .openapi('SnapshotBroker')

const partition = z
  .strictObject({
    leader: brokerIdSchema('Omitted while the partition has no leader.').optional(),
    replicaCount,
    inSyncCount: count('0 without a leader. Omitted if the leader has not reported it.').optional(),
  })
  .openapi('SnapshotPartition')

const copies = z
  .strictObject({
    replicaCount,
    inSyncCount: count('The number of replicas that are in sync; 0 without a leader.'),
    inSyncNeeded: count(
      'Writes need this many replicas in sync: a majority, or `minInSync` if that is higher.',
    ),
    partitionCount: count('The number of partitions in this condition.'),
  })
  .openapi('SnapshotCopies')

const snapshot = eventSchema('snapshot', {
  broker: brokerIdSchema('The broker whose view this is.'),
  reset: z.boolean().describe('The recent history follows, and replaces all events that you have.'),
  controller: brokerIdSchema('The leader of the metadata. Omitted while there is none.').optional(),
  majority: z.boolean().describe('Whether this broker reaches a majority of the voters of the metadata.'),
  brokers: z.array(broker),
  topicCount: count('The number of topics that the caller may see.'),
  partitionCount: count('The number of their partitions.'),
  copies: z.array(copies).describe('These partitions, counted by their replicas in sync, fewest first.'),
  topics: z
    .array(z.strictObject({ name: topicNameSchema, partitions: z.array(partition) }).openapi('SnapshotTopic'))
    .optional()
    .describe('In name order. Omitted if there are more than 200 partitions.'),
  operations: z.array(operationSchema).describe('The running operations. They need the grant `observe`.'),
}).describe('The state of the cluster. It is the first event, and is sent again whenever it changes.')

/** The events of the feed `cluster`, by their names in the API documents. */
export const CLUSTER_EVENT_SCHEMAS = {
  SnapshotEvent: snapshot,
  BrokerEvent: eventSchema('broker', {
    broker: brokerIdSchema('The broker.'),
    state: z.enum([...brokerSchema.shape.state.options, 'removed']),
    cause,
  }).describe('A broker has a new state. For `dead`, the time is that of its last message.'),
  LeaderEvent: eventSchema('leader', {
    topic: topicNameSchema,
    partition: partitionNumber,
    ...leadershipShape,
  }).describe('A partition has elected a leader.'),
  ControllerEvent: eventSchema('controller', leadershipShape).describe(
    'The brokers have elected a controller.',
  ),
  ReplicaEvent: eventSchema('replica', {
    topic: topicNameSchema,
    partition: partitionNumber,
    broker: brokerIdSchema('The broker that holds the replica.'),
    state: z.enum(['lagging', 'in-sync']),
  }).describe('The replica of a live broker lags by more than MaxLag, or is in sync again.'),
  TopicEvent: eventSchema('topic', {
    topic: topicNameSchema,
    change: z.enum(['created', 'altered', 'deleted']),
    partitionCount: count('The number of its partitions.'),
  }).describe('A topic was created, altered or deleted.'),
  OperationEvent: eventSchema('operation', { operation: operationSchema }).describe(
    'An operation has begun or ended. It needs the grant `observe`.',
  ),
}

export type ClusterEventJson = z.infer<(typeof CLUSTER_EVENT_SCHEMAS)[keyof typeof CLUSTER_EVENT_SCHEMAS]>
