import { z } from '@hono/zod-openapi'

import { authorOf } from '../../../services/access/principal.ts'
import { SynodError } from '../../../base/errors.ts'
import { BROKERS_PER_CLUSTER_MAX } from '../../../base/ids.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { operationJson } from '../api/operation-json.ts'
import { INVALID_BODY, json, jsonResponse, UNREACHABLE } from '../api/responses.ts'
import { bounded, brokerIdSchema, count, partitionNumber } from '../api/schemas.ts'
import { recoveryJson } from '../../../services/metadata/port/operation.ts'
import { locationOf, namedBroker, started } from '../routes/operations.ts'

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
  copy: z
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
  })
  .openapi('Recovery')

/** Changes that concern the partitions of the whole cluster. */
export const CLUSTER_CHANGE_ENDPOINTS: readonly Endpoint[] = [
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
      const moves = await c.env.ports.operations.planRebalance()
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
      const operation = await c.env.ports.operations.rebalance(authorOf(c.env.principal))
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
        throw new SynodError('invalid-field', "A recovery needs 'lost', the ids of the lost brokers.", {
          hint: 'A dry run lists them.',
        })
      const lost = named?.map((id) => namedBroker(id, 'invalid-field'))
      const recovery = await c.env.ports.operations.recover({ isDryRun, lost, by: c.env.principal.name })
      return c.json(recoveryJson(recovery), 200)
    },
  }),
]
