import { z } from '@hono/zod-openapi'

import type { BrokerHealth } from '../../../base/observability/health.ts'
import { endpoint } from '../api/endpoint.ts'
import { jsonResponse } from '../api/responses.ts'
import { brokerIdSchema, count } from '../api/schemas.ts'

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
    expiresInSeconds: z.number().describe('Negative after it has expired.'),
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

export const HEALTH_ENDPOINT = endpoint({
  route: {
    method: 'get',
    path: '/v1/cluster/health',
    operationId: 'getClusterHealth',
    tags: ['cluster'],
    access: 'observe',
    summary: 'Show what each broker knows about its health',
    description:
      'Asks every member for its own view, over the internal port, and has it probe its links. `report` is omitted ' +
      'if a broker does not respond, so its health is unknown. With broken links, the call can take 25 seconds. ' +
      '`synod doctor` compares and explains the views.',
    responses: { 200: jsonResponse('One entry per member.', clusterHealthSchema) },
  },
  handle: async (c) => {
    const { cluster } = c.env.ports
    return c.json({ broker: String(cluster.broker), items: (await cluster.gatherHealth()).map(toJson) }, 200)
  },
})

function toJson({ id, report, failedProbes }: BrokerHealth): z.infer<typeof brokerHealthSchema> {
  return {
    id: String(id),
    report: report && {
      ready: report.whyNotReady === undefined,
      reason: report.whyNotReady,
      controller: report.controller?.toString(),
      unheard: report.unheard.map(String),
      conditions: report.conditions.map(({ name, message, lastedMs }) => ({ name, message, lastedMs })),
      fingerprints: [...report.fingerprints],
      encryption: report.encryption,
      certificates: report.certificates.map(({ listener, expiresInMs }) => ({
        listener,
        expiresInSeconds: Math.floor(expiresInMs / 1_000),
      })),
    },
    failedProbes: failedProbes?.map(({ peer, outcome }) => ({ peer: String(peer), outcome })),
  }
}
