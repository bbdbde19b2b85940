import { z } from '@hono/zod-openapi'

import type { BrokerId } from '../../../base/ids.ts'
import { inSyncNeeded } from '../../../base/majority.ts'
import type { PaxosState } from '../../../base/status.ts'
import { timeText } from '../../../base/time/timestamp.ts'
import type { Topic } from '../../../base/topic.ts'
import type { RecentHistory } from '../../../consensus/trace/recent-history.ts'
import { PositionSearch } from '../../service/read/position-search.ts'
import { findTarget } from '../../service/read/start.ts'
import { findPartition, findTopicWith } from '../../service/topics.ts'
import { leadershipJson, leadershipShape } from '../api/cluster-schemas.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { integerParameter, lookupConsistency, partitionParams, redirect, ticket } from '../api/parameters.ts'
import {
  ARCHIVE_CODES,
  INVALID_BODY,
  json,
  jsonResponse,
  PARTITION_MISSING,
  redirectResponse,
  UNREACHABLE,
} from '../api/responses.ts'
import { brokerIdSchema, count, partitionNumber, time, topicNameSchema } from '../api/schemas.ts'
import { PAXOS_FEED, SLOT_DESCRIPTION, SLOTS } from '../feeds/paxos-feed.ts'
import type { RequestContext } from '../server/context.ts'
import { leaderAddress } from '../server/response.ts'
import { feedEndpoint } from './feeds.ts'

const offsetsSchema = z
  .object({
    topic: topicNameSchema,
    partition: partitionNumber,
    logStart: count('The first retained offset.'),
    highWatermark: count('The offset that the next record gets.'),
    offset: count('The offset that `at` resolves to. Omitted without `at`.').optional(),
  })
  .openapi('Offsets')
const leaderMoveSchema = z
  .strictObject({
    broker: z
      .string()
      .regex(/^[1-9]\d{0,4}$/)
      .openapi({ description: 'The new leader. It must hold a replica.', example: '2' }),
  })
  .openapi('LeaderMove')

const trimSchema = z
  .strictObject({
    beforeOffset: count('The first offset to keep. At most the high watermark.'),
  })
  .openapi('Trim')

const trimmedSchema = z
  .object({
    topic: topicNameSchema,
    partition: partitionNumber,
    logStart: count('The first retained offset.'),
  })
  .openapi('Trimmed')

const replicaSchema = z
  .object({
    broker: brokerIdSchema('The broker that holds the replica.'),
    acceptedSlot: count('The last slot that the replica accepted.'),
    lagMs: count('The lag behind the leader, in milliseconds.'),
    lagSlots: count('The lag behind the leader, in log entries.'),
    inSync: z.boolean(),
    state: z.enum(['leader', 'synced', 'preparing', 'syncing', 'learner', 'unreachable']),
  })
  .openapi('Replica')

const leadershipSchema = z
  .object({ ...leadershipShape, since: time('When it was elected.') })
  .openapi('Leadership')

const slotRunSchema = z
  .object({
    firstSlot: count('The first of these slots.'),
    lastSlot: count('The last of these slots.'),
    ballot: z.string().describe('The ballot in which they were proposed.'),
    proposer: brokerIdSchema('The leader of that ballot.'),
  })
  .openapi('SlotRun')

export const paxosSchema = z
  .object({
    topic: topicNameSchema,
    partition: partitionNumber,
    answeredBy: brokerIdSchema('The broker that reported this state.'),
    ballot: z.string().describe('The current ballot.'),
    leader: brokerIdSchema('Omitted until the replicas elect a leader.').optional(),
    role: z.enum(['leader', 'candidate', 'follower', 'retired']),
    promised: z.string().describe('The highest ballot promised.'),
    accepted: z.string().describe('The ballot of the last accepted entry.'),
    acceptedSlot: count('The last slot accepted.'),
    chosen: count('The highest slot known to be chosen.'),
    highWatermark: count('The first offset that is not yet readable.'),
    replicas: z.array(replicaSchema),
    voters: z.array(brokerIdSchema('A broker whose replica votes.')).describe('A majority of them decides.'),
    inSyncNeeded: count(
      'Writes need this many replicas in sync: a majority, or `minInSync` if that is higher.',
    ),
    maxLagMs: count('A replica that lags by more milliseconds is not in sync.'),
    maxLagSlots: count('A replica that lags by more slots is not in sync.'),
    leaderships: z
      .array(leadershipSchema)
      .describe('The last 16 elections that running brokers have seen, newest first.'),
    logEnd: z
      .array(slotRunSchema)
      .describe(
        'The proposers of the last 64 chosen slots, oldest first. It omits slots that are older than all running brokers.',
      ),
  })
  .openapi('Paxos')

const slot = integerParameter(SLOT_DESCRIPTION, SLOTS)

export const PARTITION_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/partitions/{partition}/offsets',
      operationId: 'getOffsets',
      tags: ['topics'],
      access: 'read',
      summary: 'Show the offset range of a partition, and resolve a position',
      description:
        'Both ends can change at any time. A replica responds with the offsets that it knows are committed, ' +
        'unless `consistency` is `linearizable`.',
      request: {
        params: partitionParams,
        query: z.object({
          at: z
            .string()
            .max(8_200)
            .optional()
            .openapi({
              description:
                'The position to resolve: `earliest`, `latest`, an offset, `-N` (the last N records), a time, an age such as `2h` ' +
                '(the first record appended at or after that time), or `cursor:…`.',
              example: '2026-01-31T12:00:00Z',
            }),
          consistency: lookupConsistency,
          redirect,
        }),
      },
      responses: {
        200: jsonResponse('The offsets.', offsetsSchema),
        307: redirectResponse,
      },
      problems: [
        ...PARTITION_MISSING,
        'invalid-offset',
        'invalid-cursor',
        'no-leader',
        'no-quorum',
        'replica-behind',
        ...ARCHIVE_CODES,
      ],
    },
    handle: async (c) => {
      const { log } = c.env
      const query = c.req.valid('query')
      const { at, consistency = 'local' } = query
      const { topic: topicName, partition } = c.req.valid('param')
      const { topic, plan } = await findTarget(c.env, {
        topicName,
        partitions: [partition],
        from: at,
        fallback: 'latest',
      })
      const location = leaderAddress(c.env, query, topic, [partition])
      if (location !== undefined) return c.body(null, 307, { Location: location })
      const position = plan.get(partition)
      const freshness = { consistency }
      const [logStart, highWatermark, offset] = await Promise.all([
        log.resolve(topic, partition, { kind: 'earliest' }, freshness),
        log.resolve(topic, partition, { kind: 'latest' }, freshness),
        at === undefined || position === undefined
          ? undefined
          : new PositionSearch(c.env, topic, undefined).offsetOf(partition, position, freshness),
      ])
      const body = { topic: topic.name, partition, logStart, highWatermark }
      return c.json(offset === undefined ? body : { ...body, offset }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/partitions/{partition}/paxos',
      operationId: 'getPaxos',
      tags: ['tools'],
      access: 'observe',
      summary: 'Show the live Paxos state of a partition',
      description: 'Returns the leader’s view, or the responding broker’s view if the leader is unreachable.',
      request: { params: partitionParams },
      responses: { 200: jsonResponse('The state of the Paxos group.', paxosSchema) },
      problems: [...PARTITION_MISSING, 'no-leader'],
    },
    handle: async (c) => {
      const { topic, partition } = await findTopicPartition(c.env, c.req.valid('param'))
      const state = await c.env.direct.topics.paxos(topic, partition)
      return c.json(paxosJson(topic, partition, state), 200)
    },
  }),
  feedEndpoint(PAXOS_FEED, {
    path: '/v1/topics/{topic}/partitions/{partition}/paxos/events',
    operationId: 'followPaxos',
    tags: ['tools'],
    summary: 'Follow the Paxos messages of a partition, as server-sent events',
    description:
      'Each `PaxosEvent` has the messages and disk writes of all replicas for one election, one catch-up or one ' +
      'slot, on one clock. The stream starts with what the brokers have kept. Then it adds each election and ' +
      'catch-up, and about one slot per second. It never contains the contents of records.',
    request: { params: partitionParams, query: z.object({ slot, ticket }) },
    problems: [...PARTITION_MISSING, 'no-leader', 'draining'],
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/partitions/{partition}/leader',
      operationId: 'moveLeader',
      tags: ['topics'],
      access: 'operate',
      summary: 'Transfer the leadership of a partition',
      description:
        'Responds once the transfer has started. The transfer takes milliseconds, and requests wait for it ' +
        'instead of failing. Does nothing if the target already leads. Returns 503 if the target is out of sync ' +
        'or shutting down.',
      request: {
        params: partitionParams,
        body: { content: json(leaderMoveSchema, { broker: '2' }), required: true },
      },
      responses: { 202: jsonResponse('The transfer has started.', leaderMoveSchema) },
      problems: [
        ...PARTITION_MISSING,
        ...INVALID_BODY,
        'not-a-replica',
        'not-enough-in-sync',
        'overloaded',
        ...UNREACHABLE,
      ],
    },
    handle: async (c) => {
      const { topic, partition } = await findTopicPartition(c.env, c.req.valid('param'))
      const { broker } = c.req.valid('json')
      await c.env.direct.topics.moveLeader(topic, partition, Number(broker) as BrokerId)
      return c.json({ broker }, 202)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/partitions/{partition}/trim',
      operationId: 'trimPartition',
      tags: ['topics'],
      access: 'manage',
      summary: 'Delete the oldest records of a partition',
      description:
        'Makes the records below the offset unreadable on all brokers. The remaining records keep their offsets. ' +
        'Disk space is reclaimed in the background, up to the ' +
        'last checkpoint below the offset; each trim adds a checkpoint at the end of the log.',
      request: {
        params: partitionParams,
        body: { content: json(trimSchema, { beforeOffset: 17 }), required: true },
      },
      responses: { 200: jsonResponse('Trimmed.', trimmedSchema) },
      problems: [
        ...PARTITION_MISSING,
        ...INVALID_BODY,
        'offset-out-of-range',
        'not-enough-in-sync',
        'overloaded',
        'draining',
        'replica-damaged',
        ...UNREACHABLE,
      ],
    },
    handle: async (c) => {
      const { topic, partition } = await findTopicPartition(c.env, c.req.valid('param'))
      const { beforeOffset } = c.req.valid('json')
      const logStart = await c.env.direct.topics.trim(topic, partition, beforeOffset)
      return c.json({ topic: topic.name, partition, logStart }, 200)
    },
  }),
]

export async function findTopicPartition(
  context: RequestContext,
  params: { topic: string; partition: number },
) {
  const topic = await findTopicWith(context, params.topic, params.partition)
  return { topic, partition: findPartition(topic, params.partition) }
}

function paxosJson(
  topic: Topic,
  partition: number,
  state: PaxosState & RecentHistory,
): z.infer<typeof paxosSchema> {
  return {
    topic: topic.name,
    partition,
    answeredBy: String(state.answeredBy),
    ballot: state.ballot,
    leader: state.leader?.toString(),
    role: state.role,
    promised: state.promised,
    accepted: state.accepted,
    acceptedSlot: state.acceptedSlot,
    chosen: state.chosen,
    highWatermark: state.highWatermark,
    replicas: state.replicas.map((replica) => ({
      ...replica,
      broker: String(replica.broker),
      lagMs: Math.round(replica.lagMs),
    })),
    voters: state.voters.map(({ broker }) => String(broker)),
    inSyncNeeded: inSyncNeeded(state.voters.length || 1, topic.config.minInSync),
    maxLagMs: topic.config.maxLagMs,
    maxLagSlots: topic.config.maxLagSlots,
    leaderships: state.leaderships.map((leadership) => ({
      ...leadershipJson(leadership),
      since: timeText(leadership.sinceMs),
    })),
    logEnd: state.logEnd.map((run) => ({ ...run, proposer: run.ballot.split('.')[2]! })),
  }
}
