import { z } from '@hono/zod-openapi'
import { authorOf } from '../../../services/access/principal.ts'
import { permits } from '../../../services/access/requirements.ts'
import { SynodError } from '../../../base/errors.ts'
import { CLUSTER_NAME, CLUSTER_NAME_HINT } from '../../../base/ids.ts'
import { brokerListSchema, brokerSchema, clusterSchema, healthSchema } from '../api/cluster-schemas.ts'
import { endpoint, type Endpoint, type Route } from '../api/endpoint.ts'
import { brokerParams } from '../api/parameters.ts'
import { INVALID_BODY, jsonResponse, textResponse, UNREACHABLE } from '../api/responses.ts'
import { RequestCaller } from '../server/caller.ts'
import { clusterName, type RequestContext } from '../server/context.ts'
import { probeResponse, type ProbePath } from './probes.ts'
import { brokerJson } from '../admin/to-json.ts'

const clusterChangeSchema = z
  .strictObject({
    name: z
      .string()
      .regex(CLUSTER_NAME, CLUSTER_NAME_HINT.replace(/^A/, 'a').slice(0, -1))
      .describe('The new name.'),
  })
  .openapi('ClusterChange')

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
      operationId: 'alterCluster',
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
      await c.env.ports.operations.renameCluster(c.req.valid('json').name, authorOf(c.env.principal))
      return c.json(clusterJson(c.env), 200)
    },
  }),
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
    handle: async (c) => {
      return c.json(namedMember(await describeBrokers(c.env), c.req.valid('param').broker), 200)
    },
  }),
  probe({
    path: '/livez',
    operationId: 'getLive',
    summary: 'Check whether the broker is alive',
    description: 'The liveness probe. A slow or isolated broker still counts as alive.',
  }),
  probe({
    path: '/readyz',
    operationId: 'getReady',
    summary: 'Check whether the broker accepts requests',
    description:
      'The readiness probe. It passes if the broker has recovered, has reached a controller, and is not ' +
      'shutting down. It still passes without a majority, because reads continue.',
  }),
  probe({
    path: '/writez',
    operationId: 'getWritable',
    summary: 'Check whether the broker can store records',
    description:
      'The probe for load balancers. It passes if the broker is ready, has working links to a majority whose ' +
      'disks respond, and reaches a disk that is not full. A single partition may still lack its own majority.',
  }),
  probe({
    path: '/startupz',
    operationId: 'getStarted',
    summary: 'Check whether the broker has started',
    description:
      'The startup probe. It fails while the broker recovers its data from disk, which can take a while.',
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/metrics',
      operationId: 'getMetrics',
      tags: ['management'],
      access: 'observe',
      summary: 'Show metrics in the Prometheus text format',
      description: 'Returns the counters, gauges and histograms of this broker only.',
      responses: { 200: textResponse('The metrics.', 'text/plain') },
    },
    handle: async (c) => c.text(await c.env.options.metrics(), 200),
  }),
]

function clusterJson(context: RequestContext) {
  const { ports, options } = context
  const controller = ports.cluster.controller()
  const brokers = ports.cluster.brokers()
  const body = {
    id: ports.cluster.clusterId,
    name: clusterName(context),
    broker: String(ports.cluster.broker),
    version: options.version,
    featureLevel: ports.cluster.featureLevel(),
    brokerCount: brokers.length,
    aliveCount: brokers.filter(({ state }) => state === 'alive').length,
    dev: options.dev && { restartAfterMs: options.dev.restartAfterMs },
    fencedBrokers: brokers.filter(({ state }) => state === 'fenced').map(({ id }) => String(id)),
  }
  return controller === undefined ? body : { ...body, controller: String(controller) }
}

async function describeBrokers({ ports, principal }: RequestContext) {
  const [stats, brokers] = await Promise.all([ports.statistics.brokers(), ports.cluster.describe()])
  // Rate and latency reveal the traffic of all topics.
  const hidden = permits(principal.grants, 'observe')
    ? {}
    : { recordsPerSecond: undefined, latency: undefined }
  return brokers.map((broker) => ({ ...brokerJson(broker, stats.get(broker.id)), ...hidden }))
}

/** Error: 'not-found'. */
export function namedMember<Broker extends { readonly id: string | number }>(
  brokers: readonly Broker[],
  id: string,
): Broker {
  const broker = brokers.find((candidate) => String(candidate.id) === id)
  if (broker !== undefined) return broker
  throw new SynodError('not-found', `There is no broker '${id}'.`, {
    hint: 'List them with GET /v1/brokers.',
  })
}

interface Probe extends Pick<Route, 'operationId' | 'summary' | 'description'> {
  readonly path: ProbePath
}

function probe(route: Probe): Endpoint {
  const headers = z.object({
    'Synod-Cluster': z.string().describe('The id of the broker’s cluster. Empty until it has joined one.'),
  })
  return endpoint({
    route: {
      ...route,
      method: 'get',
      tags: ['management'],
      access: 'public',
      responses: {
        200: { ...jsonResponse('The check passed.', healthSchema), headers },
        503: { ...jsonResponse('The check failed. See `reason`.', healthSchema), headers },
      },
    },
    handle: (c) => {
      // The texts name other brokers. A starting broker knows no keys, so it also shows them to its own machine.
      const isShown =
        new RequestCaller(c.env.incoming, c.env.address).isLocal || permits(c.env.principal.grants, 'observe')
      const { status, body } = probeResponse(route.path, c.env.ports.cluster.health(), {
        isClosing: c.env.closing.aborted,
        isShown,
      })
      return c.json(body, status, { 'Synod-Cluster': c.env.ports.cluster.clusterId })
    },
  })
}
