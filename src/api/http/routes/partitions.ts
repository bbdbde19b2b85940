import { z } from '@hono/zod-openapi'

import type { BrokerId } from '../../../base/ids.ts'
import { paxosSchema } from '../api/cluster-schemas.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { linearizable, partitionParams, redirect, ticket } from '../api/parameters.ts'
import {
  INVALID_BODY,
  json,
  jsonResponse,
  PARTITION_MISSING,
  redirectResponse,
  UNREACHABLE,
} from '../api/responses.ts'
import { leaderMoveSchema, offsetsSchema, trimmedSchema, trimSchema } from '../api/schemas.ts'
import { feedEndpoint } from './feeds.ts'
import { PAXOS_FEED, slotSchema } from '../feeds/paxos-feed.ts'
import { findTarget } from '../follow/target.ts'
import { findPartition, findTopic } from '../records/topic-lookup.ts'
import { logOf, type RequestContext } from '../server/context.ts'
import { leaderAddress } from '../server/response.ts'
import { paxosJson } from '../admin/to-json.ts'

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
        'unless `linearizable` is set.',
      request: {
        params: partitionParams,
        query: z.object({
          at: z
            .string()
            .max(8_200)
            .optional()
            .openapi({
              description:
                'The position to resolve: `earliest`, `latest`, an offset, `-N` (the last N records), `time:RFC3339` ' +
                '(the first record appended at or after that time), or `cursor:…`.',
              example: 'time:2026-01-31T12:00:00Z',
            }),
          linearizable,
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
      ],
    },
    handle: async (c) => {
      const { ports, path, search } = c.env
      const log = logOf(c.env)
      const { at, linearizable } = c.req.valid('query')
      const { topic: topicName, partition: partitionText } = c.req.valid('param')
      const wanted = { topicName, partition: partitionText, from: at, fallback: 'latest' } as const
      const { topic, plan } = await findTarget(c.env, wanted)
      const partition = findPartition(topic, partitionText)
      const query = new Map(Object.entries({ redirect: c.req.valid('query').redirect ?? 'false' }))
      const location = leaderAddress(ports, { query, topic, partitions: [partition] }, { path, search })
      if (location !== undefined) return c.body(null, 307, { Location: location })
      const position = plan.get(partition)
      const freshness = { consistency: linearizable === 'true' ? 'linearizable' : 'local' } as const
      const [earliest, latest, offset] = await Promise.all([
        log.resolve(topic, partition, { kind: 'earliest' }, freshness),
        log.resolve(topic, partition, { kind: 'latest' }, freshness),
        at === undefined || position === undefined
          ? undefined
          : log.resolve(topic, partition, position, freshness),
      ])
      const body = { topic: topic.name, partition, earliest, latest }
      return c.json(offset === undefined ? body : { ...body, offset }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/partitions/{partition}/paxos',
      operationId: 'getPaxos',
      tags: ['topics'],
      access: 'observe',
      summary: 'Show the live Paxos state of a partition',
      description: 'Returns the leader’s view, or the responding broker’s view if the leader is unreachable.',
      request: { params: partitionParams },
      responses: { 200: jsonResponse('The state of the Paxos group.', paxosSchema) },
      problems: [...PARTITION_MISSING, 'no-leader'],
    },
    handle: async (c) => {
      const { topic, partition } = await findTopicPartition(c.env, c.req.valid('param'))
      const state = await c.env.ports.topics.paxos(topic, partition)
      return c.json(paxosJson(topic, partition, state), 200)
    },
  }),
  feedEndpoint(PAXOS_FEED, {
    path: '/v1/topics/{topic}/partitions/{partition}/paxos/events',
    operationId: 'followPaxos',
    tags: ['topics'],
    summary: 'Follow the Paxos messages of a partition, as server-sent events',
    description:
      'Each `PaxosEvent` has the messages and disk writes of all replicas for one election, one catch-up or one ' +
      'slot, on one clock. The stream starts with what the brokers have kept. Then it adds each election and ' +
      'catch-up, and about one slot per second. It never contains the contents of records.',
    request: { params: partitionParams, query: z.object({ slot: slotSchema, ticket }) },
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
      await c.env.ports.topics.moveLeader(topic, partition, Number(broker) as BrokerId)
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
        'The offset is rounded down to the start of a batch. Disk space is reclaimed in the background, up to the ' +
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
      const logStart = await c.env.ports.topics.trim(topic, partition, beforeOffset)
      return c.json({ topic: topic.name, partition, logStart }, 200)
    },
  }),
]

export async function findTopicPartition(
  context: RequestContext,
  params: { topic: string; partition: string },
) {
  const topic = await findTopic(context, params.topic)
  return { topic, partition: findPartition(topic, params.partition) }
}
