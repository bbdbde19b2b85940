import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Pool } from '../../base/pools/pool.ts'
import { createSingleRequestServer } from '../../base/listener/http-server.ts'
import { Listener } from '../../base/listener/listener.ts'
import type { Health } from '../../base/status.ts'
import { isProbePath, probeResponse } from './routes/probes.ts'
import type { GatewayOptions } from './options.ts'
import { mayBeRebound } from './server/cors.ts'

export interface ManagementOptions extends Pick<GatewayOptions, 'metrics' | 'log'> {
  health(): Health
}

/** Few, so that this port cannot use up the file descriptors of the store. */
const CONNECTIONS_MAX = 64
const TIMEOUT_MS = 5_000
const NO_NAMES = { allowed: [], publicUrl: undefined }

/** The probes and /metrics on a port of their own, in plain HTTP and without a key, for kubelet and Prometheus. */
export class ManagementServer {
  readonly #options: ManagementOptions
  readonly #server: Server
  readonly #listener: Listener

  constructor(options: ManagementOptions) {
    this.#options = options
    const timeouts = {
      headersTimeout: TIMEOUT_MS,
      requestTimeout: TIMEOUT_MS,
      connectionsCheckingInterval: 1_000,
    }
    this.#server = createSingleRequestServer(timeouts, (request, response) => {
      this.#respond(request, response).catch((error: unknown) => {
        options.log.error({ error }, 'A request on the management port failed.')
        response.destroy()
      })
    })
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

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url = '' } = request
    const send = (status: number, type: string, body: string): void =>
      void response
        .writeHead(status, {
          'Content-Type': type,
          'Cache-Control': 'no-store',
          'X-Content-Type-Options': 'nosniff',
          'Cross-Origin-Resource-Policy': 'same-origin',
        })
        .end(body)
    const reject = (status: number, title: string, detail: string, hint: string): void =>
      send(status, 'application/problem+json', JSON.stringify({ status, title, detail, hint }))
    // A web page whose host name resolves to this broker could otherwise read the names of all topics.
    if (mayBeRebound(request, () => NO_NAMES))
      return reject(
        403,
        'Forbidden',
        'The management port does not know this host name.',
        'Use its IP address.',
      )
    const [path = ''] = url.split('?', 1)
    const isRead = method === 'GET' || method === 'HEAD'
    if (isRead && path === '/metrics')
      return send(200, 'text/plain; charset=UTF-8', await this.#options.metrics())
    if (isRead && isProbePath(path)) {
      // The broker reports that it is not ready before it closes any port.
      const { status, body } = probeResponse(path, this.#options.health(), {
        isClosing: false,
        isShown: true,
      })
      return send(status, 'application/json', JSON.stringify(body))
    }
    const detail = 'The management port serves only GET /livez, /readyz, /writez, /startupz and /metrics.'
    reject(404, 'Not found', detail, 'The API is on the public port.')
  }
}
