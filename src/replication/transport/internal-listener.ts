import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import { SynodError } from '../../base/errors.ts'
import type { Pool } from '../../base/pools/pool.ts'
import { createSingleRequestServer } from '../../base/listener/http-server.ts'
import { Listener } from '../../base/listener/listener.ts'
import type { ListenerTls } from '../../base/listener/tls-front.ts'
import type { ClusterSecrets } from '../../base/cluster-secrets.ts'
import { InvariantError } from '../../base/invariant.ts'
import { FORM_PATH, HELLO_PATH, type BootstrapEndpoints } from './bootstrap-endpoints.ts'
import type { TransportCounters } from './counters.ts'
import { RequestProblem, sendJson, sendProblem } from './http-messages.ts'
import { stopProcess } from './incoming-requests.ts'
import type { IncomingLanes } from './lanes/incoming-lanes.ts'
import { LANE_PATH, HEADER, PROTOCOL_VERSION, requireVersion } from './lanes/lane-handshake.ts'
import { CONNECTIONS_CHECK_MS, HEADERS_COUNT_MAX, HEADERS_TIMEOUT_MS } from './limits.ts'
import type { QuietLog } from './quiet-log.ts'
import type { TransportHandlers } from './transport.ts'
import { handleTypedMessage, isTypedMessagePath } from './typed-messages.ts'

export interface InternalListenerOptions {
  readonly secrets: ClusterSecrets
  readonly tls: ListenerTls | undefined
  readonly connectionsMax: number
  readonly handlers: TransportHandlers
  readonly incoming: IncomingLanes
  readonly bootstrap: BootstrapEndpoints
  readonly counters: TransportCounters
  readonly log: QuietLog
}

/** The HTTP server for brokers and operators. It serves lanes, bootstrap requests and JSON messages. */
export class InternalListener {
  readonly #options: InternalListenerOptions
  readonly #server: Server
  readonly #listener: Listener

  constructor(options: InternalListenerOptions) {
    this.#options = options
    const server = createSingleRequestServer(
      {
        // Lanes never end. Finite bodies have their own timeout in `readBody`.
        requestTimeout: 0,
        headersTimeout: HEADERS_TIMEOUT_MS,
        connectionsCheckingInterval: CONNECTIONS_CHECK_MS,
      },
      (request, response) => {
        this.#handle(request, response).catch((error: unknown) => this.#onError(request, response, error))
      },
    )
    server.maxHeadersCount = HEADERS_COUNT_MAX
    this.#server = server
    this.#listener = listenerOf(server, options)
  }

  get connections(): Pool {
    return this.#listener.connections
  }

  get port(): number {
    return this.#listener.port
  }

  /** Rejects when the address cannot be bound. */
  listen(bind: { readonly host: string; readonly port: number }): Promise<void> {
    return this.#listener.listen(bind)
  }

  /** Resolves when every connection is closed. */
  close(): Promise<void> {
    const closed = this.#listener.close()
    this.#server.closeAllConnections()
    return closed
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    response.setHeader(HEADER.VERSION, PROTOCOL_VERSION)
    // Any web page can post to localhost. Without a secret, only the Origin header reveals such a request.
    if (request.headers.origin !== undefined)
      throw new RequestProblem(403, 'Not for browsers', 'The internal port does not accept browser requests.')
    const [path = '', query] = (request.url ?? '').split('?', 2)
    const isForBrokers = [LANE_PATH, HELLO_PATH, FORM_PATH].includes(path)
    if (!isForBrokers && !isTypedMessagePath(path))
      throw new RequestProblem(
        404,
        'Not found',
        `This port is for brokers, and has no endpoint ${path}. Clients use the public port.`,
      )
    if (request.method !== 'POST') {
      throw new RequestProblem(405, 'Method not allowed', `${path} takes POST, not ${request.method ?? ''}.`)
    }
    const { incoming, bootstrap, handlers, secrets } = this.#options
    if (isForBrokers) requireVersion(request)
    if (path === LANE_PATH)
      return incoming.accept(request, response, new URLSearchParams(query).get('lane'), (peer) => {
        // A peer has one proven lane of each kind, so no flood of connections needs to end one.
        const place = this.#listener.placeOf(request.socket)
        place.moveTo({ group: 'brokers', caller: String(peer), isAdmin: true })
        place.pin()
      })
    if (path === HELLO_PATH) return bootstrap.hello(request, response)
    if (path === FORM_PATH) return bootstrap.form(request, response)
    const replies = await handleTypedMessage(request, path, secrets.all(), handlers)
    sendJson(response, 200, `${JSON.stringify(replies)}\n`)
  }

  #onError(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    if (error instanceof InvariantError) return stopProcess(error)
    if (error instanceof RequestProblem) {
      if (error.status === 401) this.#onUnauthenticated(request)
      return sendProblem(request, response, error)
    }
    if (error instanceof SynodError) {
      return sendProblem(request, response, new RequestProblem(503, error.code, error.message, error.hint))
    }
    const reason = error instanceof Error ? error.message : String(error)
    this.#options.log.warnOnce(`internal ${reason}`, 'A request on the internal listener failed.', { reason })
    sendProblem(
      request,
      response,
      new RequestProblem(500, 'Internal error', 'The broker failed to handle the request.'),
    )
  }

  #onUnauthenticated(request: IncomingMessage): void {
    this.#options.counters.authenticationFailures++
    const facts = { path: request.url?.split('?', 1)[0], remoteAddress: request.socket.remoteAddress }
    this.#options.log.warnOnce(
      `unauthenticated ${facts.path} ${facts.remoteAddress}`,
      'Rejected a request without valid proof of the cluster secret.',
      facts,
    )
  }
}

function listenerOf(http: Server, { tls, connectionsMax, counters, log }: InternalListenerOptions): Listener {
  return new Listener({
    name: 'internal',
    http,
    connectionsMax,
    front: tls && {
      tls,
      refusePlaintext(request, response) {
        const setting = tls.secrets === undefined ? 'internal.tls, with the mode' : 'internal.encryption to'
        const detail = `This internal port requires TLS: on the connecting broker, set ${setting} prefer or require.`
        sendProblem(request, response, new RequestProblem(400, 'TLS required', detail))
      },
      onUntrustedClient: (reason) =>
        log.warnOnce(
          `untrusted ${reason}`,
          'Rejected a certificate that internal.tls.clientCaFile does not trust.',
          { reason },
        ),
      onUnknownSecret() {
        counters.authenticationFailures++
        log.warnOnce('unknown secret', 'Rejected a broker that encrypts with a different cluster secret.')
      },
    },
    onError: ({ message: reason }) =>
      log.warnOnce(`accept ${reason}`, 'The internal listener failed.', { reason }),
  })
}
