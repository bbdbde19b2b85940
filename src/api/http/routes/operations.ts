import { z } from '@hono/zod-openapi'

import { invalidField, SynodError, type ErrorCode } from '../../../base/errors.ts'
import { brokerId, BROKERS_PER_CLUSTER_MAX, type BrokerId } from '../../../base/ids.ts'
import { ERASED_KEYS_MAX, recoveryJson, type Operation } from '../../../services/metadata/port/operation.ts'
import { findOperation, startErasure } from '../../service/operations.ts'
import { operationJson, operationSchema } from '../api/cluster-schemas.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { integerParameter, partitionParams, topicParams } from '../api/parameters.ts'
import {
  INVALID_BODY,
  json,
  jsonResponse,
  PARTITION_MISSING,
  TOPIC_MISSING,
  UNREACHABLE,
} from '../api/responses.ts'
import { bounded, brokerIdSchema, count, partitionNumber } from '../api/schemas.ts'
import { parseBase64 } from '../records/record-draft.ts'
import { findTopicPartition } from './partitions.ts'

const OPERATIONS = { min: 1, max: 2_000, default: 100 }
const BROKER_ID_MAX = 65_535

export const started = {
  description: 'The operation has started. `Location` shows its progress.',
  content: json(operationSchema),
  headers: z.object({
    Location: z.string().openapi({ description: 'The URL of the operation.', example: '/v1/operations/op7' }),
  }),
}
const operationParams = z.object({
  operation: z
    .string()
    .regex(/^op\d{1,10}$/, 'expected the id of an operation, such as op7')
    .openapi({ description: 'The id of an operation.', example: 'op7' }),
})

const operationListSchema = z
  .object({ items: z.array(operationSchema).describe('Newest first.') })
  .openapi('OperationList')

const replicasSchema = z
  .strictObject({
    brokers: bounded(
      z
        .array(
          z
            .string()
            .regex(/^\d{1,5}$/)
            .openapi({ description: 'The id of a broker.', example: '1' }),
        )
        .min(1)
        .max(7),
    ).describe('The brokers that should hold the partition, preferred leader first.'),
  })
  .openapi('Replicas')

const keyList = (description: string) =>
  bounded(z.array(z.string()).max(ERASED_KEYS_MAX)).optional().describe(description)

const erasureSchema = z
  .strictObject({
    keys: keyList('The keys whose records are erased.'),
    keysBase64: keyList('More keys: any bytes, in base64.'),
  })
  .openapi('Erasure')

const topicName = z.string().openapi({ description: 'The topic, which may be internal.', example: 'orders' })
const brokers = (description: string) => z.array(brokerIdSchema('A broker.')).describe(description)

const rebalanceSchema = z
  .object({
    moves: z.array(
      z.object({
        topic: topicName,
        partition: partitionNumber,
        from: brokers('The replicas now, preferred leader first.'),
        to: brokers('The replicas afterwards, preferred leader first.'),
      }),
    ),
  })
  .openapi('RebalancePlan')

const recoveryRequestSchema = z
  .strictObject({
    dryRun: z.boolean().describe('Only shows what a recovery would do.'),
    lost: bounded(z.array(z.string().regex(/^\d{1,5}$/)).max(BROKERS_PER_CLUSTER_MAX))
      .optional()
      .describe('The ids of exactly the brokers that are lost. Only a dry run may omit them.'),
  })
  .openapi('RecoveryRequest')

const copyShape = {
  voters: brokers('The voters, of which no majority is left.'),
  broker: brokerIdSchema('The broker that continues.'),
  copyState: z
    .enum(['kept', 'none', 'damaged'])
    .describe('`none`: no copy survives, and the partition starts empty. `damaged`: it cannot be recovered.'),
  nextOffset: count('Records below this offset are kept. Later ones may be lost.').optional(),
  undecidedCount: count('Log entries that are kept although they may never have been acknowledged.'),
}

const recoverySchema = z
  .object({
    lost: brokers('The brokers that do not respond, or have lost their store.'),
    metadata: z.object(copyShape).optional().describe('Omitted if the metadata has a majority.'),
    partitions: z
      .array(z.object({ topic: topicName, partition: partitionNumber, ...copyShape }))
      .describe('The partitions without a majority.'),
    healthyCount: count('The number of partitions that have a majority. They lose nothing.'),
    operation: z
      .string()
      .optional()
      .describe('The operation that records the recovery. Omitted in a dry run.'),
    deletionsPaused: z
      .boolean()
      .optional()
      .describe('True if deletions in the archive are paused, which a recovery causes. Otherwise omitted.'),
  })
  .openapi('Recovery')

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
      const { operations } = c.env.direct
      const { topic, partition } = await findTopicPartition(c.env, c.req.valid('param'))
      const target = c.req.valid('json').brokers.map((id) => namedBroker(id, 'not-enough-brokers'))
      const operation = await operations.moveReplicas(topic, partition, target, c.env.author)
      return c.json(operationJson(operation), 202, locationOf(operation))
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/partitions/{partition}/reset',
      operationId: 'resetPartition',
      tags: ['operations'],
      access: 'admin',
      summary: 'Empty a stopped partition of an internal topic',
      description:
        'This is the last resort after `partition-stopped`, and cannot be undone. It discards the consumer groups, ' +
        'transactions, schedules or audit events of that partition. It rejects a partition that has not stopped.',
      request: { params: partitionParams },
      responses: { 204: { description: 'The partition is empty, and works again.' } },
      problems: ['partition-not-found', ...UNREACHABLE],
    },
    handle: async (c) => {
      const { topic, partition } = c.req.valid('param')
      await c.env.direct.topics.resetPartition(topic, partition, c.env.author)
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/erase',
      operationId: 'eraseRecords',
      tags: ['topics'],
      access: 'manage',
      summary: 'Erase the records of some keys from all disks',
      description:
        'Erases the records of these keys that are stored by now, in every partition. All other records keep their ' +
        'offsets. The operation is done when no file of any broker holds them, nor any record that was trimmed from ' +
        'this topic or deleted with a topic. So it waits for brokers that are down. Without keys it erases only what ' +
        'was trimmed or deleted, and the topic may already be deleted.',
      request: {
        params: topicParams,
        body: { content: json(erasureSchema, { keys: ['customer-42'] }), required: true },
      },
      responses: { 202: started },
      problems: [
        ...TOPIC_MISSING,
        ...INVALID_BODY,
        'topic-restoring',
        'overloaded',
        'upgrade-unfinished',
        ...UNREACHABLE,
      ],
    },
    hidesBody: true,
    handle: async (c) => {
      const { topic: name } = c.req.valid('param')
      const keys = keysOf(c.req.valid('json'))
      c.env.changes?.set('keyCount', keys.length)
      const operation = await startErasure(c.env, name, keys)
      c.env.changes?.set('operation', operation.id)
      return c.json(operationJson(operation), 202, locationOf(operation))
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
          limit: integerParameter('The maximum number of items.', OPERATIONS),
        }),
      },
      responses: { 200: jsonResponse('The operations.', operationListSchema) },
    },
    handle: (c) => {
      const { limit = OPERATIONS.default } = c.req.valid('query')
      const found = c.env.direct.operations.list(limit)
      return c.json({ items: found.map(operationJson) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/operations/{operation}',
      operationId: 'getOperation',
      tags: ['operations'],
      access: 'anyone',
      summary: 'Show the progress of an operation',
      description:
        'Needs the grant `observe`, or for an erasure `manage` on its topic. The cluster keeps the last 1,000 ' +
        'finished operations.',
      request: { params: operationParams },
      responses: { 200: jsonResponse('The operation.', operationSchema) },
      problems: ['not-found', 'unauthenticated', 'forbidden', ...UNREACHABLE],
    },
    handle: async (c) => {
      const { operation: id } = c.req.valid('param')
      const operation = await findOperation(c.env, id)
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
      const operation = await c.env.direct.operations.cancel(c.req.valid('param').operation, c.env.author)
      return c.json(operationJson(operation), 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/cluster/rebalance',
      operationId: 'planRebalance',
      tags: ['operations'],
      access: 'operate',
      summary: 'Show what a rebalance would move',
      description: 'A dry run. The list is empty if the cluster is balanced.',
      responses: { 200: jsonResponse('The moves.', rebalanceSchema) },
      problems: ['not-enough-brokers', ...UNREACHABLE],
    },
    handle: async (c) => {
      const moves = await c.env.direct.operations.planRebalance()
      const texts = moves.map((move) => ({ ...move, from: move.from.map(String), to: move.to.map(String) }))
      return c.json({ moves: texts }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/cluster/rebalance',
      operationId: 'rebalance',
      tags: ['operations'],
      access: 'operate',
      summary: 'Spread replicas and leaders evenly',
      description:
        'Moves replicas from brokers with many to brokers with few, such as a new one, and evens out the ' +
        'preferred leaders. No partition ends in fewer failure domains. Reads and writes continue meanwhile.',
      responses: { 202: started },
      problems: ['not-enough-brokers', 'reassignment-in-progress', 'upgrade-unfinished', ...UNREACHABLE],
    },
    handle: async (c) => {
      const operation = await c.env.direct.operations.rebalance(c.env.author)
      return c.json(operationJson(operation), 202, locationOf(operation))
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/cluster/recovery',
      operationId: 'recoverCluster',
      tags: ['operations'],
      access: 'admin',
      summary: 'Recover from a permanently lost majority',
      description:
        'Each partition without a majority, and the metadata if it has none, continues with its best surviving ' +
        'copy. **Data that only the lost brokers held is lost, even if it was acknowledged.** The lost brokers are ' +
        'removed, and their stores can never rejoin. It needs no controller, and responds when the partitions work.',
      request: { body: { content: json(recoveryRequestSchema, { dryRun: true }), required: true } },
      responses: { 200: jsonResponse('What was recovered, or would be.', recoverySchema) },
      problems: [...INVALID_BODY, 'would-lose-quorum', 'replica-damaged', ...UNREACHABLE],
    },
    handle: async (c) => {
      const { dryRun: isDryRun, lost: named } = c.req.valid('json')
      if (!isDryRun && named === undefined)
        throw invalidField("A recovery needs 'lost', the ids of the lost brokers.", 'A dry run lists them.')
      const lost = named?.map((id) => namedBroker(id, 'invalid-field'))
      const recovery = await c.env.direct.operations.recover({ isDryRun, lost, by: c.env.principal.name })
      return c.json(recoveryJson(recovery), 200)
    },
  }),
]

/** Decodes the record keys to erase. Its errors never quote a key, because clients log errors. */
function keysOf({ keys = [], keysBase64 = [] }: z.infer<typeof erasureSchema>): (string | Buffer)[] {
  const count = keys.length + keysBase64.length
  if (count > ERASED_KEYS_MAX)
    throw invalidField(
      `An erasure takes up to ${ERASED_KEYS_MAX} keys, not ${count}.`,
      'Start several erasures.',
    )
  const decode = (text: string, index: number) =>
    parseBase64(text, (_, hint) => invalidField(`keysBase64[${index}] is not base64.`, hint))
  return [...keys, ...keysBase64.map(decode)]
}

export function locationOf({ id }: Operation) {
  return { Location: `/v1/operations/${id}` }
}

/** Parses a broker id. Throws an error with `code` if the number is out of range. */
export function namedBroker(text: string, code?: ErrorCode): BrokerId {
  const id = Number(text)
  if (id >= 1 && id <= BROKER_ID_MAX) return brokerId(id)
  throw noSuchBroker(text, code)
}

export function noSuchBroker(id: string, code: ErrorCode = 'not-found'): SynodError {
  return new SynodError(code, `There is no broker '${id}'.`, { hint: 'List them with GET /v1/brokers.' })
}
