import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import { IMPACTS, type BrokerStatus } from '../../../base/status.ts'
import { hostAndPort } from '../../../base/topic.ts'
import type { BrokerStats } from '../../../services/insight/port/statistics.ts'
import { checkBrokerStop, seesBrokerDetails } from '../../service/statistics.ts'
import { brokerSchema, operationJson } from '../api/cluster-schemas.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { brokerParams } from '../api/parameters.ts'
import { jsonResponse, UNREACHABLE } from '../api/responses.ts'
import { count, partitionNumber, rateJson, topicNameSchema } from '../api/schemas.ts'
import type { RequestContext } from '../server/context.ts'
import { locationOf, namedBroker, noSuchBroker, started } from './operations.ts'

const brokerListSchema = z.object({ items: z.array(brokerSchema) }).openapi('BrokerList')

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

const LEAVING_CODES = [
  'not-found',
  'reassignment-in-progress',
  'would-lose-quorum',
  'not-enough-brokers',
  ...UNREACHABLE,
] as const

export const BROKER_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/brokers',
      operationId: 'listBrokers',
      tags: ['cluster'],
      access: 'credentials',
      summary: 'List the brokers',
      description:
        'Lists all members, sorted by id. Removed brokers are not included. Each broker reports its own disk space, ' +
        'rate and latency, so these are omitted if it does not respond. Rate and latency need the right `observe`.',
      responses: { 200: jsonResponse('The brokers.', brokerListSchema) },
    },
    handle: async (c) => c.json({ items: await describeBrokers(c.env) }, 200),
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/brokers/{broker}',
      operationId: 'getBroker',
      tags: ['cluster'],
      access: 'credentials',
      summary: 'Show a broker',
      description: 'Returns one entry of the broker list.',
      request: {
        params: brokerParams,
      },
      responses: { 200: jsonResponse('The broker.', brokerSchema) },
      problems: ['not-found'],
    },
    handle: async (c) => c.json(namedMember(await describeBrokers(c.env), c.req.valid('param').broker), 200),
  }),
  endpoint({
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
        'consumer groups and the audit log. The result reserves nothing: check and stop one broker at a time. ' +
        'If the broker is one of several processes of a machine, the check is for all of them together.',
      request: { params: brokerParams },
      responses: { 200: jsonResponse('The result.', stopCheckSchema) },
      problems: ['not-found'],
    },
    handle: async (c) => {
      const { cluster } = c.env.direct
      const { id } = namedMember(cluster.brokers(), c.req.valid('param').broker)
      const { isSafe, metadata, internalTopics, partitionCounts, examples } = await checkBrokerStop(c.env, id)
      const { spare, 'no-spare': noSpare, unknown, stops } = partitionCounts
      const partitions = { spare, noSpare, unknown, stops }
      return c.json({ safe: isSafe, metadata, internalTopics, partitions, examples: [...examples] }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/brokers/{broker}/kill',
      operationId: 'killBroker',
      tags: ['tools'],
      access: 'operate',
      summary: 'Kill a broker of a development cluster',
      description:
        'Sends SIGKILL to the broker’s process, so that you can watch a failover. This exists only under ' +
        '`synod dev`, which starts the broker again after 5 seconds. `GET /v1/cluster` then has the field `dev`.',
      request: { params: brokerParams },
      responses: { 202: { description: 'The broker is about to be killed.' } },
      problems: ['not-found'],
    },
    handle: (c) => {
      const { dev } = c.env.options
      if (dev === undefined)
        throw new SynodError('not-found', 'Only the brokers of `synod dev` can be killed through the API.', {
          hint: 'Stop the broker’s process on its machine.',
        })
      const { id } = namedMember(c.env.direct.cluster.brokers(), c.req.valid('param').broker)
      // Send the response first, because this broker may be the one that is killed.
      c.env.outgoing.once('finish', () => dev.kill(String(id)))
      return c.body(null, 202, { 'Content-Length': '0' })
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
      const operation = await c.env.direct.operations.remove(broker, isForced, c.env.author)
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
      const operation = await c.env.direct.operations.drain(broker, c.env.author)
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
      await c.env.direct.operations.activate(namedBroker(c.req.valid('param').broker), c.env.author)
      return c.body(null, 204)
    },
  }),
]

async function describeBrokers(context: RequestContext) {
  const { direct } = context
  const [stats, brokers] = await Promise.all([direct.statistics.brokers(), direct.cluster.describe()])
  // Hide rate and latency from callers without the right to see them, because they reveal the traffic of all topics.
  const hidden = seesBrokerDetails(context) ? {} : { recordsPerSecond: undefined, latency: undefined }
  return brokers.map((broker) => ({ ...brokerJson(broker, stats.get(broker.id)), ...hidden }))
}

/** Finds the broker with this id. Errors: 'not-found'. */
function namedMember<Broker extends { readonly id: string | number }>(
  brokers: readonly Broker[],
  id: string,
): Broker {
  const broker = brokers.find((candidate) => String(candidate.id) === id)
  if (broker !== undefined) return broker
  throw noSuchBroker(id)
}

function brokerJson(broker: BrokerStatus, stats: Partial<BrokerStats> = {}): z.infer<typeof brokerSchema> {
  return {
    id: String(broker.id),
    url: broker.publicUrl,
    kafka: broker.kafka && hostAndPort(broker.kafka),
    kafkaSecond: broker.kafkaSecond && hostAndPort(broker.kafkaSecond),
    state: broker.state,
    membership: broker.membership === 'active' ? 'active' : 'draining',
    version: broker.version,
    maxFeatureLevel: broker.levels.max,
    failureDomain: broker.failureDomain,
    leaderCount: broker.leaderCount,
    replicaCount: broker.replicaCount,
    diskFreeBytes: stats.diskFreeBytes,
    diskSizeBytes: stats.diskSizeBytes,
    recordsPerSecond: stats.recordsPerSecond && rateJson(stats.recordsPerSecond),
    latency: stats.stages,
    disk: broker.disk,
    lag: broker.lag,
    reason: broker.reason,
    pendingStore: broker.pendingStore,
  }
}
