import { z } from '@hono/zod-openapi'

import { authorOf } from '../../../services/access/principal.ts'
import { SynodError, type ErrorCode } from '../../../base/errors.ts'
import { brokerId, type BrokerId } from '../../../base/ids.ts'
import type { Operation } from '../../../services/metadata/port/operation.ts'
import { operationListSchema, operationSchema, replicasSchema } from '../api/cluster-schemas.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { operationJson } from '../api/operation-json.ts'
import { brokerParams, integerParameter, partitionParams } from '../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse, PARTITION_MISSING, UNREACHABLE } from '../api/responses.ts'
import { findTopicPartition } from './partitions.ts'

const LIST_LIMIT = 100
const BROKER_ID_MAX = 65_535

export const started = {
  description: 'The operation has started. `Location` shows its progress.',
  content: json(operationSchema),
  headers: z.object({
    Location: z.string().openapi({ description: 'The URL of the operation.', example: '/v1/operations/op7' }),
  }),
}
const LEAVING_CODES = [
  'not-found',
  'reassignment-in-progress',
  'would-lose-quorum',
  'not-enough-brokers',
  ...UNREACHABLE,
] as const
const operationParams = z.object({
  operation: z
    .string()
    .regex(/^op\d{1,10}$/)
    .openapi({ description: 'The id of an operation.', example: 'op7' }),
})

/** Long-running changes. Each request returns at once, with an operation that shows the progress. */
export const OPERATION_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'put',
      path: '/v1/topics/{topic}/partitions/{partition}/replicas',
      operationId: 'moveReplicas',
      tags: ['operations'],
      access: 'operate',
      summary: 'Move a partition to other brokers',
      description:
        'The new replicas first copy the partition as learners. Then they all become voters in one step, and the ' +
        'old replicas delete their data. Reads and writes continue meanwhile. Listing the same brokers in a ' +
        'different order only changes the preferred leader.',
      request: {
        params: partitionParams,
        body: { content: json(replicasSchema, { brokers: ['2', '3'] }), required: true },
      },
      responses: { 202: started },
      problems: [
        ...PARTITION_MISSING,
        ...INVALID_BODY,
        'reassignment-in-progress',
        'invalid-config',
        'not-enough-brokers',
        ...UNREACHABLE,
      ],
    },
    handle: async (c) => {
      const { operations } = c.env.ports
      const { topic, partition } = await findTopicPartition(c.env, c.req.valid('param'))
      const target = c.req.valid('json').brokers.map((id) => namedBroker(id, 'not-enough-brokers'))
      const operation = await operations.moveReplicas(topic, partition, target, authorOf(c.env.principal))
      return c.json(operationJson(operation), 202, locationOf(operation))
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: '/v1/brokers/{broker}',
      operationId: 'removeBroker',
      tags: ['operations'],
      access: 'operate',
      summary: 'Remove a broker from the cluster',
      description:
        'Moves all replicas to other brokers; then the broker shuts down. A permanently lost broker needs ' +
        '`force`: its partitions recover from their other replicas, which requires a live majority of each. If no ' +
        'spare broker exists, they have fewer replicas until one joins.',
      request: {
        params: brokerParams,
        query: z.object({
          force: z
            .enum(['true', 'false'])
            .optional()
            .describe('Confirms that the broker is permanently lost.'),
        }),
      },
      responses: { 202: started },
      problems: LEAVING_CODES,
    },
    handle: async (c) => {
      const broker = namedBroker(c.req.valid('param').broker)
      const isForced = c.req.valid('query').force === 'true'
      const operation = await c.env.ports.operations.remove(broker, isForced, authorOf(c.env.principal))
      return c.json(operationJson(operation), 202, locationOf(operation))
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/brokers/{broker}/drain',
      operationId: 'drainBroker',
      tags: ['operations'],
      access: 'operate',
      summary: 'Move all replicas off a broker',
      description:
        'The broker remains a member but receives no new replicas. You can then shut it down permanently or ' +
        'return it to service. The request is rejected if the other brokers cannot take its replicas.',
      request: { params: brokerParams },
      responses: { 202: started },
      problems: LEAVING_CODES,
    },
    handle: async (c) => {
      const broker = namedBroker(c.req.valid('param').broker)
      const operation = await c.env.ports.operations.drain(broker, authorOf(c.env.principal))
      return c.json(operationJson(operation), 202, locationOf(operation))
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: '/v1/brokers/{broker}/drain',
      operationId: 'undrainBroker',
      tags: ['operations'],
      access: 'operate',
      summary: 'Return a drained broker to service',
      description: 'Allows new replicas on the broker again. Does nothing if the broker is not drained.',
      request: { params: brokerParams },
      responses: { 204: { description: 'The broker can hold replicas again.' } },
      problems: ['not-found', 'reassignment-in-progress', ...UNREACHABLE],
    },
    handle: async (c) => {
      await c.env.ports.operations.activate(
        namedBroker(c.req.valid('param').broker),
        authorOf(c.env.principal),
      )
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/cluster/upgrade',
      operationId: 'finishUpgrade',
      tags: ['cluster'],
      access: 'operate',
      summary: 'Finish an upgrade',
      description:
        'Raises the feature level to the highest one that all brokers support. Brokers cannot be downgraded afterwards.',
      responses: { 204: { description: 'The cluster uses that level.' } },
      problems: ['upgrade-unfinished', ...UNREACHABLE],
    },
    handle: async (c) => {
      await c.env.ports.operations.finishUpgrade(authorOf(c.env.principal))
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/operations',
      operationId: 'listOperations',
      tags: ['operations'],
      access: 'observe',
      summary: 'List running and recent operations',
      description:
        'Operations are long-running changes. Lists those that the responding broker knows, newest first.',
      request: {
        query: z.object({
          limit: integerParameter('The maximum number of items.', {
            min: 1,
            max: 2_000,
            default: LIST_LIMIT,
          }),
        }),
      },
      responses: { 200: jsonResponse('The operations.', operationListSchema) },
    },
    handle: (c) => {
      const { limit = LIST_LIMIT } = c.req.valid('query')
      const found = c.env.ports.operations.list(limit)
      return c.json({ items: found.map(operationJson) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/operations/{operation}',
      operationId: 'getOperation',
      tags: ['operations'],
      access: 'observe',
      summary: 'Show the progress of an operation',
      description: 'The cluster keeps the last 1,000 finished operations.',
      request: { params: operationParams },
      responses: { 200: jsonResponse('The operation.', operationSchema) },
      problems: ['not-found', ...UNREACHABLE],
    },
    handle: async (c) => {
      const { operation: id } = c.req.valid('param')
      const operation = await c.env.ports.operations.find(id)
      if (operation !== undefined) return c.json(operationJson(operation), 200)
      throw new SynodError('not-found', `There is no operation '${id}'.`, {
        hint: 'List them with GET /v1/operations.',
      })
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/operations/{operation}/cancel',
      operationId: 'cancelOperation',
      tags: ['operations'],
      access: 'operate',
      summary: 'Cancel an operation',
      description:
        'Replicas that have already moved stay where they are. A move whose new replicas are about to vote is ' +
        'reverted, and counts as cancelled once the previous replicas vote again. A broker that was being drained ' +
        'or removed can receive replicas again.',
      request: { params: operationParams },
      responses: { 200: jsonResponse('The current state of the operation.', operationSchema) },
      problems: ['not-found', 'operation-ended', ...UNREACHABLE],
    },
    handle: async (c) => {
      const operation = await c.env.ports.operations.cancel(
        c.req.valid('param').operation,
        authorOf(c.env.principal),
      )
      return c.json(operationJson(operation), 200)
    },
  }),
]

export function locationOf({ id }: Operation) {
  return { Location: `/v1/operations/${id}` }
}

/** Throws `code` if the number is not a valid broker id. */
export function namedBroker(text: string, code: ErrorCode = 'not-found'): BrokerId {
  const id = Number(text)
  if (id >= 1 && id <= BROKER_ID_MAX) return brokerId(id)
  throw new SynodError(code, `There is no broker '${text}'.`, { hint: 'List them with GET /v1/brokers.' })
}
