import type { IncomingMessage } from 'node:http'
import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import type { Health } from '../../../base/status.ts'
import { seesBrokerDetails } from '../../service/statistics.ts'
import { endpoint, type Endpoint, type Route } from '../api/endpoint.ts'
import { jsonResponse, textResponse } from '../api/responses.ts'
import type { GatewayOptions, SharedMachine } from '../options.ts'
import { RequestCredentials } from '../server/credentials.ts'

interface Verdict {
  readonly isOk: boolean
  readonly reason: string | undefined
  readonly clockWarning?: string | undefined
}

const CLOSING: Verdict = { isOk: false, reason: 'the broker is shutting down' }

const CHECKS = {
  '/livez': ({ live, reason }) => ({ isOk: live, reason }),
  '/readyz': ({ ready, reason, clockWarning }, isClosing) =>
    isClosing ? CLOSING : { isOk: ready, reason, clockWarning },
  '/writez': ({ writeBlocker }, isClosing) =>
    isClosing ? CLOSING : { isOk: writeBlocker === undefined, reason: writeBlocker },
  '/startupz': ({ started, reason }) => ({ isOk: started, reason }),
} satisfies Record<string, (health: Health, isClosing: boolean) => Verdict>

type ProbePath = keyof typeof CHECKS

export const PROBE_PATHS = Object.keys(CHECKS) as ProbePath[]

const healthSchema = z
  .object({
    status: z.enum(['ok', 'unavailable']),
    reason: z.string().optional().describe('Why the broker is unavailable.'),
    clockWarning: z
      .string()
      .optional()
      .describe('Only from `/readyz`: a current or recent problem with the broker’s clock.'),
  })
  .openapi('Health')

export const PROBE_ENDPOINTS: readonly Endpoint[] = [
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
      'shutting down. It still passes without a majority, because reads continue. On a port that several ' +
      'processes share, it passes only if all of them are ready.',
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
      description:
        'Returns the counters, gauges and histograms of this broker only. A port that several processes share has no metrics.',
      responses: { 200: textResponse('The metrics.', 'text/plain') },
      problems: ['not-found'],
    },
    handle: async (c) => {
      const machine = machineBehind(c.env.options, c.env.incoming)
      if (machine === undefined) return c.text(await c.env.options.metrics(), 200)
      // Refuse metrics on the shared port: each scrape could reach a different broker process, so the counters would jump.
      throw new SynodError('not-found', 'Several processes share this port, and each has its own metrics.', {
        hint: `Collect /metrics from the port of each process: ${machine.sharedPort + 1} and up.`,
      })
    },
  }),
]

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
      // The reason for a failed probe may name other brokers, so only authorized callers see it. Callers on this machine see it too,
      // because a starting broker cannot check credentials yet.
      const isShown =
        new RequestCredentials(c.env.incoming, c.env.address).isLocal || seesBrokerDetails(c.env)
      const { status, body } = probeResponse(route.path, c.env.direct.cluster.health(), {
        isClosing: c.env.service.closing.aborted,
        isShown,
        machine: machineBehind(c.env.options, c.env.incoming),
      })
      return c.json(body, status, { 'Synod-Cluster': c.env.direct.cluster.clusterId })
    },
  })
}

/** Returns the machine if the request arrived on the port that its broker processes share, and otherwise undefined. */
function machineBehind({ machine }: GatewayOptions, { socket }: IncomingMessage): SharedMachine | undefined {
  return machine !== undefined && socket.localPort === machine.sharedPort ? machine : undefined
}

interface ProbeCircumstances {
  readonly isClosing: boolean
  /** Whether the response may include the reason for a failed probe, and clock warnings. */
  readonly isShown: boolean
  /** Set if `/readyz` answers for all processes of this machine. */
  readonly machine: SharedMachine | undefined
}

/** Builds the response to a probe, for both the public port and the management port. */
export function probeResponse(
  path: ProbePath,
  health: Health,
  { isClosing, isShown, machine }: ProbeCircumstances,
) {
  const ofOthers = path === '/readyz' && health.ready ? machine?.whyNotReady() : undefined
  const judged = ofOthers === undefined ? health : { ...health, ready: false, reason: ofOthers }
  const { isOk, reason, clockWarning }: Verdict = CHECKS[path](judged, isClosing)
  return isOk
    ? ({ status: 200, body: { status: 'ok', ...(isShown && { clockWarning }) } } as const)
    : ({ status: 503, body: { status: 'unavailable', ...(isShown && { reason, clockWarning }) } } as const)
}
