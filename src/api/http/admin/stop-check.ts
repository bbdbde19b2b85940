import { z } from '@hono/zod-openapi'

import { IMPACTS } from '../../../base/status.ts'
import { endpoint } from '../api/endpoint.ts'
import { brokerParams } from '../api/parameters.ts'
import { jsonResponse } from '../api/responses.ts'
import { count, partitionNumber, topicNameSchema } from '../api/schemas.ts'
import { namedMember } from '../routes/cluster.ts'

const impactSchema = z.enum(IMPACTS).openapi('StopImpact', {
  description:
    'How stopping the broker would affect writes. `none`: the broker is not a voter. `spare`: writes continue, even if another broker ' +
    'fails. `no-spare`: writes continue, but not if another broker fails. `unknown`: there is no leader, or it did not ' +
    'respond. `stops`: too few replicas are in sync to accept writes.',
})

const stopCheckSchema = z
  .object({
    safe: z.boolean().describe('`true` if no impact is `stops` or `unknown`.'),
    metadata: impactSchema,
    internalTopics: impactSchema,
    partitions: z
      .object({
        spare: count('Partitions with the impact `spare`.'),
        noSpare: count('Partitions with the impact `no-spare`.'),
        unknown: count('Partitions with the impact `unknown`.'),
        stops: count('Partitions with the impact `stops`.'),
      })
      .openapi('StopImpactCounts'),
    examples: z
      .array(
        z
          .object({
            topic: topicNameSchema,
            partition: partitionNumber,
            impact: impactSchema,
            replicaCount: count('The number of its replicas.'),
          })
          .openapi('StopExample'),
      )
      .describe('Up to ten partitions that make a stop unsafe.'),
  })
  .openapi('StopCheck')

export const STOP_CHECK_ENDPOINT = endpoint({
  route: {
    method: 'get',
    path: '/v1/brokers/{broker}/stop-check',
    operationId: 'checkBrokerStop',
    tags: ['cluster'],
    access: 'observe',
    summary: 'Check whether writes would continue without a broker',
    description:
      'Asks all leaders which replicas are in sync. Without the broker, the metadata and each partition need a ' +
      'majority in sync, and at least `minInSync`. `internalTopics` is the worst impact on the topics that store ' +
      'consumer groups and the audit log. The result reserves nothing: check and stop one broker at a time.',
    request: { params: brokerParams },
    responses: { 200: jsonResponse('The result.', stopCheckSchema) },
    problems: ['not-found'],
  },
  handle: async (c) => {
    const { cluster } = c.env.ports
    const { id } = namedMember(cluster.brokers(), c.req.valid('param').broker)
    const { isSafe, metadata, internalTopics, partitionCounts, examples } = await c.env.queues.stopChecks.run(
      c.env.meter.holder,
      () => cluster.checkStop(id),
    )
    const { spare, 'no-spare': noSpare, unknown, stops } = partitionCounts
    const partitions = { spare, noSpare, unknown, stops }
    return c.json({ safe: isSafe, metadata, internalTopics, partitions, examples: [...examples] }, 200)
  },
})
