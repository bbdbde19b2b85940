import type { Server } from 'node:http'
import { getRequestListener, type HttpBindings } from '@hono/node-server'
import { Hono, type Context } from 'hono'

import type { Pool } from '../../base/pools/pool.ts'
import { createSingleRequestServer } from '../../base/listener/http-server.ts'
import { Listener } from '../../base/listener/listener.ts'
import type { Health } from '../../base/status.ts'
import { PROBE_PATHS, probeResponse } from './routes/probes.ts'
import type { GatewayOptions } from './options.ts'
import { mayBeRebound } from './server/cors.ts'

export interface ManagementOptions
  extends Pick<GatewayOptions, 'metrics' | 'log'>, Partial<Pick<GatewayOptions, 'machine'>> {
  readonly health: () => Health
}

/** The management port's connection limit. It is low, so that this port cannot use up the file descriptors that the store needs. */
const CONNECTIONS_MAX = 64
const TIMEOUT_MS = 5_000
const NO_NAMES = { allowed: [], publicUrl: undefined }

/** The probes and /metrics on a port of their own, in plain HTTP and without a key, for kubelet and Prometheus. */
export class ManagementServer {
  readonly #server: Server
  readonly #listener: Listener

  constructor(options: ManagementOptions) {
    const timeouts = {
      headersTimeout: TIMEOUT_MS,
      requestTimeout: TIMEOUT_MS,
      connectionsCheckingInterval: 1_000,
    }
    // The broker can be embedded, so it must not replace the global Request and Response.
    const listener = getRequestListener(managementApp(options).fetch, {
      overrideGlobalObjects: false,
      // The fallback host name for HTTP/1.0 probes, which send no Host header.
      hostname: 'localhost',
    })
    this.#server = createSingleRequestServer(
      timeouts,
      (request, response) => void listener(request, response),
    )
    this.#listener = new Listener({
      name: 'management',
      http: this.#server,
      front: undefined,
      connectionsMax: CONNECTIONS_MAX,
      onError: (error) => options.log.error({ error }, 'The management listener failed.'),
    })
  }

  get connections(): Pool {
    return this.#listener.connections
  }

  /** Returns the port. Rejects with socket errors such as EADDRINUSE. */
  async listen(host: string, port: number): Promise<number> {
    await this.#listener.listen({ host, port })
    return this.#listener.port
  }

  close(): Promise<void> {
    const closed = this.#listener.close()
    this.#server.closeAllConnections()
    return closed
  }
}

function managementApp({ health, metrics, log, machine }: ManagementOptions) {
  const app = new Hono<{ Bindings: HttpBindings }>()
  app.use(async (c, next) => {
    c.header('Cache-Control', 'no-store')
    c.header('X-Content-Type-Options', 'nosniff')
    c.header('Cross-Origin-Resource-Policy', 'same-origin')
    // Prevent DNS rebinding: a web page whose host name resolves to this broker could otherwise read the names of all topics.
    if (!mayBeRebound(c.env.incoming, () => NO_NAMES)) return next()
    return reject(c, 403, 'The management port does not know this host name.', 'Use its IP address.')
  })
  app.get('/metrics', async (c) => c.text(await metrics()))
  for (const path of PROBE_PATHS)
    app.get(path, (c) => {
      // `isClosing` is always false here: during shutdown, `health()` itself reports "not ready" before the broker closes any port.
      const { status, body } = probeResponse(path, health(), { isClosing: false, isShown: true, machine })
      return c.json(body, status)
    })
  app.notFound((c) => {
    const detail = `The management port serves only GET ${PROBE_PATHS.join(', ')} and /metrics.`
    return reject(c, 404, detail, 'The API is on the public port.')
  })
  app.onError((error, c) => {
    log.error({ error }, 'A request on the management port failed.')
    return reject(c, 500, 'The broker failed to process this request.', 'See the broker’s log.')
  })
  return app
}

const TITLES = { 403: 'Forbidden', 404: 'Not found', 500: 'Internal error' }

function reject(c: Context, status: keyof typeof TITLES, detail: string, hint: string): Response {
  const problem = { status, title: TITLES[status], detail, hint }
  return c.json(problem, status, { 'Content-Type': 'application/problem+json' })
}
