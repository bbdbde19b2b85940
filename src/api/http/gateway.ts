import { createServer, type IncomingMessage, type Server } from 'node:http'
import type { Socket } from 'node:net'

import { invariant } from '../../base/invariant.ts'
import { requestClass } from '../../base/listener/http-server.ts'
import { Listener } from '../../base/listener/listener.ts'
import { respondAfterHalfClose } from '../../base/listener/node-internals.ts'
import { asPaced } from '../../base/listener/paced-socket.ts'
import type { Pool } from '../../base/pools/pool.ts'
import { newRequestId } from '../service/caller.ts'
import { paceUnauthenticated } from '../service/gate.ts'
import type { Ports } from '../service/ports.ts'
import { ApiService } from '../service/service.ts'
import { Dispatcher, REQUEST_HEADERS_MAX } from './dispatch.ts'
import { FastPath } from './fast-path/fast-path.ts'
import { DEFAULT_GATEWAY_OPTIONS, type GatewayOptions } from './options.ts'
import { AccountedRequest } from './server/accounted-request.ts'
import { BodyReader } from './server/body-reader.ts'
import { ClientAddresses } from './server/client-address.ts'
import type { GatewayContext } from './server/context.ts'
import { OriginGuard } from './server/cors.ts'
import {
  AccountedResponse,
  ConnectionTracker,
  handleConnectionError,
  type ConnectionErrorParts,
} from './server/http-connection.ts'
import { refusePlaintext } from './server/plaintext.ts'
import { hasBody } from './server/request.ts'
import { UpgradeHandler } from './ws/subscribe.ts'

export type GatewaySettings = Partial<GatewayOptions> & Pick<GatewayOptions, 'version' | 'metrics' | 'log'>

/** How often idle connections are closed during shutdown. */
const IDLE_CHECK_MS = 50

const PRODUCE_PATH = /\/v1\/topics\/[^/?]*\/(?:records|batches)(?:\?|$)/

/** The broker's public server for HTTP and WebSocket. */
export class Gateway {
  readonly service: ApiService
  readonly #options: GatewayOptions
  readonly #bodies: BodyReader
  readonly #dispatcher: Dispatcher
  readonly #fastPath: FastPath
  readonly #connections: ConnectionTracker
  readonly #server: Server
  readonly #listener: Listener
  readonly #subscribe: UpgradeHandler
  readonly #sweep: NodeJS.Timeout
  #isClosed = false

  constructor(ports: Ports, settings: GatewaySettings) {
    const options = { ...DEFAULT_GATEWAY_OPTIONS, ...settings }
    this.#options = options
    const service = (this.service = new ApiService(ports, options))
    const { pools } = service
    this.#connections = new ConnectionTracker(options.responseStallMs, pools, (socket) =>
      this.#listener.claimOf(socket),
    )
    this.#bodies = new BodyReader(options, pools.bodies)
    const context: GatewayContext = {
      service,
      ports,
      options,
      addresses: new ClientAddresses(options.trustedProxies),
    }
    const origins = new OriginGuard(context)
    const pace = ({ remoteAddress: address = '' }: Socket) =>
      paceUnauthenticated(service, { address, isProbe: false })
    this.#dispatcher = new Dispatcher(context, this.#bodies, origins)
    this.#fastPath = new FastPath(this.#dispatcher, service, options)
    const broker = String(ports.cluster.broker)
    this.#subscribe = new UpgradeHandler(context, origins)
    this.#server = this.#createServer({
      connections: this.#connections,
      bodies: this.#bodies,
      broker,
      options,
      newRequestId,
      pace,
    })
    this.#listener = new Listener({
      name: 'public',
      http: this.#server,
      connectionsMax: options.connectionsMax,
      intercept: options.fastPath
        ? (socket, serveHttp) => this.#fastPath.take(socket, this.#connections.accountOf(socket), serveHttp)
        : undefined,
      front: options.tls && {
        tls: options.tls,
        refusePlaintext: (request, response) =>
          void Promise.resolve(pace(request.socket)).then(() =>
            refusePlaintext(request, response, { requestId: newRequestId(), broker }),
          ),
      },
      onError: (error) => options.log.error({ error }, 'The public listener failed'),
    })
    this.#sweep = setInterval(() => {
      this.#bodies.sweep()
      this.#connections.sweep()
      this.#fastPath.sweep()
      service.sweep()
    }, options.sweepMs)
    this.#sweep.unref()
  }

  /** Open WebSocket subscriptions. */
  get subscriberCount(): number {
    return this.#subscribe.subscribers.count
  }

  /** Bytes of request bodies, ingest lines and session frames that are currently in memory. */
  get inFlightBytes(): number {
    const { bodies, ingests, frames } = this.service.pools
    return bodies.used + ingests.used + frames.used
  }

  get connections(): Pool {
    return this.#listener.connections
  }

  get pools(): Pool[] {
    return [
      this.connections,
      ...Object.values(this.service.pools),
      ...Object.values(this.service.queues).map(({ pool }) => pool),
    ]
  }

  #createServer(errorParts: ConnectionErrorParts): Server {
    const options = this.#options
    const server = createServer({
      IncomingMessage: requestClass((request) => this.#takesUpgrade(request), AccountedRequest),
      ServerResponse: AccountedResponse,
      headersTimeout: options.headersTimeoutMs,
      // Twice Node's default, so that the longest JWT fits.
      maxHeaderSize: 32 * 1024,
      // Disabled, because it would also end long-running streaming uploads. `BodyReader` times out all other bodies.
      requestTimeout: 0,
      connectionsCheckingInterval: options.sweepMs,
      keepAliveTimeout: options.keepAliveMs,
      // Let the dispatcher reject a missing Host with a problem document. Node would send an empty 400.
      requireHostHeader: false,
    })
    respondAfterHalfClose(server)
    server.maxHeadersCount = REQUEST_HEADERS_MAX
    server.maxRequestsPerSocket = 0
    server.on('request', (request, response) => this.#take(request, response, false))
    server.on('checkContinue', (request, response) => this.#take(request, response, true))
    // Ignore `Expect` values other than 100-continue, as RFC 9110, 10.1.1 allows.
    server.on('checkExpectation', (request, response) => this.#take(request, response, false))
    server.on('clientError', (error, socket) => handleConnectionError(error, socket, errorParts))
    server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
      // If the request has an unfinished body, some versions of Node pass a stream of their own, which no WebSocket can use.
      if (socket !== request.socket) return void request.socket.destroy()
      // Marking the socket keeps HTTP errors from being written to it.
      if (socket.destroyed || !this.#connections.markBroken(socket)) return void socket.destroy()
      // A WebSocket paces its own frames, so it uses the socket directly.
      request.socket = asPaced(socket).release()
      void this.#subscribe.upgrade(request, this.#connections.accountOf(request.socket), head)
    })
    return server
  }

  /** A WebSocket needs the socket to itself, so a handshake behind a pending response or with a body is served as plain HTTP. */
  #takesUpgrade(request: IncomingMessage): boolean {
    return (
      request.headers.upgrade?.toLowerCase() === 'websocket' &&
      // Node hides the headers beyond its limit, and one of them could announce a body.
      request.rawHeaders.length <= 2 * REQUEST_HEADERS_MAX &&
      !hasBody(request) &&
      this.#connections.pendingOn(request.socket).length === 0
    )
  }

  #take(request: IncomingMessage, response: AccountedResponse, awaitsContinue: boolean): void {
    const { socket } = request
    if (this.#connections.isBroken(socket)) return this.#connections.ignore(request)
    const earlier = this.#connections.begin(request as AccountedRequest, response)
    const dispatch = (): void => {
      const isRejected = this.#connections.isBroken(socket) && !request.complete
      if (!socket.destroyed && !isRejected)
        this.#dispatcher.dispatch(response, this.#connections.accountOf(socket), awaitsContinue)
    }
    // Pipelined produce requests run concurrently to share an fsync. Other requests wait for the previous response, so that a connection
    // buffers only one response.
    if (earlier === undefined || (request.method === 'POST' && PRODUCE_PATH.test(request.url ?? '')))
      dispatch()
    else earlier.once('close', dispatch)
  }

  /** Starts listening. Port 0 picks a free port. Rejects with socket errors such as EADDRINUSE. */
  async listen(address: {
    readonly host: string
    readonly port: number
  }): Promise<{ readonly port: number }> {
    invariant(!this.#isClosed, 'A closed gateway does not listen again.')
    await this.#listener.listen(address)
    return { port: this.#listener.port }
  }

  /** Takes over a connection that arrived on the port shared by this machine's broker processes. False if the gateway has closed. */
  adopt(socket: Socket): boolean {
    return this.#listener.adopt(socket)
  }

  /**
   * Stops accepting connections, waits up to `drainMs` for running requests, then closes all connections. While a write is still running,
   * it waits up to `writesMs`, because the client would not know whether its records were stored.
   */
  async close({
    drainMs,
    writesMs = drainMs,
  }: {
    readonly drainMs: number
    readonly writesMs?: number
  }): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    this.service.drain()
    this.#fastPath.closeIdleConnections()
    const closed = this.#listener.close()
    const servers = [this.#fastPath, this.#server]
    const closeAll = (): void => servers.forEach((server) => server.closeAllConnections())
    let isDraining = true
    const idleCheck = setInterval(() => {
      if (isDraining || this.#connections.hasPendingWrite || this.#fastPath.hasPendingWrite)
        for (const server of servers) server.closeIdleConnections()
      else closeAll()
    }, IDLE_CHECK_MS)
    const drained = setTimeout(() => (isDraining = false), drainMs)
    const cutOff = setTimeout(closeAll, writesMs)
    await Promise.all([closed, this.#subscribe.subscribers.closeAll()])
    clearInterval(idleCheck)
    clearTimeout(drained)
    clearTimeout(cutOff)
    clearInterval(this.#sweep)
    this.service.close()
  }
}
