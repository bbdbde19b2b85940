import { z } from '@hono/zod-openapi'

import { CLUSTER_NAME, CLUSTER_NAME_HINT } from '../../../base/ids.ts'
import type { BrokerHealth } from '../../../base/observability/health.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { INVALID_BODY, jsonResponse, UNREACHABLE } from '../api/responses.ts'
import { brokerIdSchema, count } from '../api/schemas.ts'
import { CLUSTER_FEED } from '../feeds/cluster-feed.ts'
import { clusterName, type RequestContext } from '../server/context.ts'
import { feedEndpoint } from './feeds.ts'

const clusterSchema = z
  .object({
    id: z.string().describe('The cluster’s id.'),
    name: z.string().describe('Its name for people. Until one is set, it is made from the id.'),
    controller: brokerIdSchema('The leader of the metadata group. Omitted while there is none.').optional(),
    broker: brokerIdSchema('The responding broker.'),
    version: z.string().describe('The version of the responding broker.'),
    featureLevel: count('The active feature level. Absent while the broker is starting.').optional(),
    brokerCount: count('The number of brokers.'),
    aliveCount: count('The number of live brokers.'),
    fencedBrokers: z
      .array(brokerIdSchema('A broker.'))
      .describe('Brokers that are reachable but excluded from voting. `GET /v1/brokers` gives the reasons.'),
    dev: z
      .object({
        restartAfterMs: count('How long a killed broker stays down. Omitted with `--no-restart`.').optional(),
      })
      .optional()
      .describe('Present only under `synod dev`, where `POST /v1/brokers/{broker}/kill` works.'),
  })
  .openapi('Cluster')

const clusterChangeSchema = z
  .strictObject({
    name: z
      .string()
      .regex(CLUSTER_NAME, CLUSTER_NAME_HINT.replace(/^A/, 'a').slice(0, -1))
      .describe('The new name.'),
  })
  .openapi('ClusterChange')

const conditionSchema = z
  .object({
    name: z.string().describe('Such as `disk-slow`. The manual’s page on monitoring lists the names.'),
    message: z.string().describe('What the broker has found.'),
    lastedMs: count('For how long it has lasted.'),
  })
  .openapi('HealthCondition')

const certificateSchema = z
  .object({
    listener: z.string().describe('`public` or `internal`.'),
    expiresInMs: z.number().describe('Negative after it has expired.'),
  })
  .openapi('HealthCertificate')

const reportSchema = z
  .object({
    ready: z.boolean().describe('Whether its `/readyz` passes.'),
    reason: z.string().optional().describe('Why it is not ready.'),
    controller: brokerIdSchema('Omitted if the broker reaches none.').optional(),
    unheard: z.array(brokerIdSchema('A broker.')).describe('The members whose heartbeats do not arrive.'),
    conditions: z.array(conditionSchema).describe('Its unhealthy states, except those of peers and links.'),
    fingerprints: z.array(z.string()).describe('Of its cluster secrets. It signs with the first.'),
    kafkaSettings: z
      .string()
      .optional()
      .describe('A checksum of its defaults and limits for Kafka clients, if it serves them.'),
    encryption: z
      .string()
      .describe('How it connects to other brokers: `certificates`, `secret`, `plaintext` or `loopback`.'),
    certificates: z.array(certificateSchema).describe('Of its ports that have TLS.'),
  })
  .openapi('HealthReport')

const probeSchema = z
  .object({
    peer: brokerIdSchema('The broker to which the requests were sent.'),
    outcome: z
      .enum(['no-response', 'drops-large'])
      .describe('`drops-large`: a small request passed, and one of 16 KiB did not.'),
  })
  .openapi('FailedProbe')

const brokerHealthSchema = z
  .object({
    id: brokerIdSchema('The broker’s id.'),
    report: reportSchema.optional(),
    failedProbes: z
      .array(probeSchema)
      .optional()
      .describe('Its links that carry heartbeats, but not requests. Omitted if that is unknown.'),
  })
  .openapi('BrokerHealth')

const clusterHealthSchema = z
  .object({ broker: brokerIdSchema('The responding broker.'), items: z.array(brokerHealthSchema) })
  .openapi('ClusterHealth')

export const CLUSTER_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/cluster',
      operationId: 'getCluster',
      tags: ['cluster'],
      access: 'credentials',
      summary: 'Show the cluster and its controller',
      description: 'Returns the view of the responding broker.',
      responses: { 200: jsonResponse('The cluster.', clusterSchema) },
    },
    handle: (c) => c.json(clusterJson(c.env), 200),
  }),
  endpoint({
    route: {
      method: 'patch',
      path: '/v1/cluster',
      operationId: 'updateCluster',
      tags: ['cluster'],
      access: 'admin',
      summary: 'Name the cluster',
      description:
        'The name is only a label. The console shows it on every page, even before login, so anyone can read it.',
      request: {
        body: {
          content: {
            'application/merge-patch+json': { schema: clusterChangeSchema, example: { name: 'prod-eu' } },
          },
          required: true,
        },
      },
      responses: { 200: jsonResponse('Changed.', clusterSchema) },
      problems: [...INVALID_BODY, 'upgrade-unfinished', ...UNREACHABLE],
    },
    handle: async (c) => {
      await c.env.direct.operations.renameCluster(c.req.valid('json').name, c.env.author)
      return c.json(clusterJson(c.env), 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/cluster/health',
      operationId: 'getClusterHealth',
      tags: ['tools'],
      access: 'observe',
      summary: 'Show what each broker knows about its health',
      description:
        'Asks every member for its own view, over the internal port, and has it probe its links. `report` is omitted ' +
        'if a broker does not respond, so its health is unknown. With broken links, the call can take 25 seconds. ' +
        '`synod doctor` compares and explains the views.',
      responses: { 200: jsonResponse('One entry per member.', clusterHealthSchema) },
    },
    handle: async (c) => {
      const { cluster } = c.env.direct
      return c.json(
        { broker: String(cluster.broker), items: (await cluster.gatherHealth()).map(healthJson) },
        200,
      )
    },
  }),
  feedEndpoint(CLUSTER_FEED, {
    path: '/v1/cluster/events',
    operationId: 'followCluster',
    tags: ['tools'],
    summary: 'Follow what happens in the cluster, as server-sent events',
    description:
      'Starts with a `SnapshotEvent` and the recent history. Then come `BrokerEvent`, `LeaderEvent`, ' +
      '`ControllerEvent`, `ReplicaEvent`, `TopicEvent` and `OperationEvent`, and a new snapshot whenever the state ' +
      'changes. It covers only the topics that the caller may see, and also works without a majority.',
    problems: ['no-leader', 'draining'],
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
      await c.env.direct.operations.finishUpgrade(c.env.author)
      return c.body(null, 204)
    },
  }),
]

function clusterJson(context: RequestContext) {
  const { direct, options } = context
  const brokers = direct.cluster.brokers()
  return {
    id: direct.cluster.clusterId,
    name: clusterName(context),
    broker: String(direct.cluster.broker),
    version: options.version,
    featureLevel: direct.cluster.featureLevel(),
    brokerCount: brokers.length,
    aliveCount: brokers.filter(({ state }) => state === 'alive').length,
    dev: options.dev && { restartAfterMs: options.dev.restartAfterMs },
    fencedBrokers: brokers.filter(({ state }) => state === 'fenced').map(({ id }) => String(id)),
    controller: direct.cluster.controller()?.toString(),
  }
}

function healthJson({ id, report, failedProbes }: BrokerHealth): z.infer<typeof brokerHealthSchema> {
  return {
    id: String(id),
    report: report && {
      ready: report.whyNotReady === undefined,
      reason: report.whyNotReady,
      controller: report.controller?.toString(),
      unheard: report.unheard.map(String),
      conditions: report.conditions.map(({ name, message, lastedMs }) => ({ name, message, lastedMs })),
      fingerprints: [...report.fingerprints],
      kafkaSettings: report.kafkaSettings,
      encryption: report.encryption,
      certificates: report.certificates.map(({ listener, expiresInMs }) => ({
        listener,
        expiresInMs: Math.floor(expiresInMs),
      })),
    },
    failedProbes: failedProbes?.map(({ peer, outcome }) => ({ peer: String(peer), outcome })),
  }
}
