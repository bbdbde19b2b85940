import { z } from '@hono/zod-openapi'

import { timeText } from '../../../base/time/timestamp.ts'
import { permits } from '../../../services/access/requirements.ts'
import type {
  BrokerSummary,
  ClusterEvent,
  ClusterSnapshot,
} from '../../../services/insight/port/cluster-events.ts'
import {
  brokerSchema,
  leadershipJson,
  leadershipShape,
  operationJson,
  operationSchema,
} from '../api/cluster-schemas.ts'
import { brokerIdSchema, count, partitionNumber, time, topicNameSchema } from '../api/schemas.ts'
import type { FeedDefinition } from './feed.ts'

/** The most events per batch. A long history is split, so that a client that does not read holds only one batch in memory. */
const PIECE_EVENTS_MAX = 250
/** One feed counts as this many readers against the broker's limit on partition readers, because it uses about as much memory. */
const READER_COST = 3

function eventSchema<Type extends string, Shape extends z.ZodRawShape>(type: Type, shape: Shape) {
  return z.strictObject({ type: z.literal(type), time: time('When it happened.'), ...shape })
}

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
const CLUSTER_EVENT_SCHEMAS = {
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

export const CLUSTER_FEED: FeedDefinition = {
  rule: 'credentials',
  schemas: CLUSTER_EVENT_SCHEMAS,
  async *open({ ports, meter, account }, { after }, signal) {
    const feed = ports.cluster.watch({
      after,
      signal,
      // Read the grants from `meter` on each call, because it always has the caller's current rights.
      seesTopic: (topic) => permits(meter.principal.grants, 'see-topic', { topic }),
      seesOperations: () => permits(meter.principal.grants, 'observe'),
    })
    const claim = account.take('readers', READER_COST)
    try {
      for await (const { events, cursor } of feed) {
        for (let start = 0; start < events.length; start += PIECE_EVENTS_MAX) {
          const end = start + PIECE_EVENTS_MAX
          // Only the last batch of a split event list carries the cursor, so a client that resumes never misses an event.
          yield {
            events: events.slice(start, end).map(eventJson),
            cursor: end < events.length ? undefined : cursor,
          }
        }
      }
    } finally {
      claim.release()
    }
  },
}

function eventJson(event: ClusterEvent): ClusterEventJson {
  const time = timeText(event.timeMs)
  const { type } = event
  switch (type) {
    case 'snapshot':
      return { type, time, ...snapshotJson(event) }
    case 'broker':
      return { type, time, broker: String(event.broker), state: event.state, cause: event.cause }
    case 'leader':
      return {
        type,
        time,
        topic: event.topic,
        partition: event.partition,
        ...leadershipJson(event.leadership),
      }
    case 'controller':
      return { type, time, ...leadershipJson(event.leadership) }
    case 'replica': {
      const { topic, partition, broker, isLagging } = event
      return {
        type,
        time,
        topic,
        partition,
        broker: String(broker),
        state: isLagging ? 'lagging' : 'in-sync',
      }
    }
    case 'topic':
      return { type, time, topic: event.topic, change: event.change, partitionCount: event.partitionCount }
    case 'operation':
      return { type, time, operation: operationJson(event.operation) }
  }
}

function snapshotJson(snapshot: ClusterSnapshot) {
  return {
    broker: String(snapshot.broker),
    reset: snapshot.isReset,
    controller: snapshot.controller?.toString(),
    majority: snapshot.hasMajority,
    brokers: snapshot.brokers.map(brokerJson),
    topicCount: snapshot.topicCount,
    partitionCount: snapshot.partitionCount,
    copies: [...snapshot.copies],
    topics: snapshot.topics?.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map((partition) => ({ ...partition, leader: partition.leader?.toString() })),
    })),
    operations: snapshot.operations.map(operationJson),
  }
}

function brokerJson({ id, publicUrl, sinceMs, isVoter, membership, ...rest }: BrokerSummary) {
  return {
    id: String(id),
    url: publicUrl,
    ...rest,
    since: sinceMs === undefined ? undefined : timeText(sinceMs),
    membership: membership === 'active' ? ('active' as const) : ('draining' as const),
    voter: isVoter,
  }
}
