import { setMaxListeners } from 'node:events'
import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http'
import type { Duplex } from 'node:stream'

import { Listener } from '../listener/listener.ts'
import { UsageTable } from '../limits/usage.ts'
import { SYSTEM_CLOCK } from '../time/clock.ts'
import { invariant } from '../types/invariant.ts'
import { Dispatcher, REQUEST_HEADERS_MAX } from './dispatch.ts'
import { Gate } from './gate.ts'
import { DEFAULT_GATEWAY_OPTIONS, type GatewayOptions } from './options.ts'
import type { Ports } from './ports.ts'
import { isGroupPath } from './problem.ts'
import { ByteBudget } from './server/byte-budget.ts'
import { ClientAddresses } from './server/client-address.ts'
import type { GatewayContext } from './server/context.ts'
import { OriginGuard } from './server/cors.ts'
import {
  ConnectionTracker,
  handleConnectionError,
  withdrawUpgrade,
  type ConnectionErrorParts,
} from './server/http-connection.ts'
import { refusePlaintext } from './server/plaintext.ts'
import { LongRequests } from './server/long-requests.ts'
import { BodyReader } from './server/request.ts'
import { UpgradeHandler } from './ws/subscribe.ts'

export type GatewaySettings = Partial<GatewayOptions> & Pick<GatewayOptions, 'version' | 'metrics' | 'log'>

/** How often idle connections are closed during shutdown. */
const IDLE_CHECK_MS = 50
/** The minimum interval between warnings about dropped connections. */
const DROP_WARNING_MS = 60_000

/** Newer Node versions ask which upgrades to accept. Older ones need `withdrawUpgrade`. */
interface UpgradeChoice {
  readonly shouldUpgradeCallback: (request: IncomingMessage) => boolean
}

function isWebSocketUpgrade(request: IncomingMessage): boolean {
  return request.headers.upgrade?.toLowerCase() === 'websocket'
}

/** The broker's public server for HTTP and WebSocket. */
export class Gateway {
  readonly usage = new UsageTable(SYSTEM_CLOCK)
  readonly #options: GatewayOptions
  readonly #closing = new AbortController()
  readonly #budget: ByteBudget
  readonly #ingests: ByteBudget
  readonly #bodies: BodyReader
  readonly #dispatcher: Dispatcher
  readonly #connections: ConnectionTracker
  readonly #unfinished: ByteBudget
  readonly #longRequests: LongRequests
  readonly #server: Server
  readonly #listener: Listener
  readonly #subscribe: UpgradeHandler
  readonly #sweep: NodeJS.Timeout
  #warnedAtMs = -Infinity

  constructor(ports: Ports, settings: GatewaySettings) {
    const options = { ...DEFAULT_GATEWAY_OPTIONS, ...settings }
    this.#options = options
    // Every stream and long poll listens to this signal, so many listeners do not indicate a leak.
    setMaxListeners(0, this.#closing.signal)
    this.#connections = new ConnectionTracker(options.responseStallMs)
    this.#budget = new ByteBudget(options.inFlightBytesMax)
    this.#bodies = new BodyReader(options, this.#budget, () => performance.now())
    const responses = new ByteBudget(options.responseBytesMax)
    this.#ingests = new ByteBudget(options.ingestBytesMax)
    const ingests = this.#ingests
    this.#unfinished = new ByteBudget(options.sessionUnfinishedBytesMax)
    const longRequests = (this.#longRequests = new LongRequests(ports))
    const closing = this.#closing.signal
    const callers = {
      longRequests,
      addresses: new ClientAddresses(options.trustedProxies),
      usage: this.usage,
    }
    const context: GatewayContext = { ports, options, closing, responses, ingests, ...callers }
    const origins = new OriginGuard(context)
    const gate = new Gate(options.connectionsMax)
    this.#dispatcher = new Dispatcher(context, this.#bodies, origins, gate)
    const newRequestId = (): string => this.#dispatcher.newRequestId()
    const broker = String(ports.cluster.broker)
    const produce = this.#dispatcher.produceParts
    const sessions = { gateway: context, produce, budget: this.#budget, unfinished: this.#unfinished }
    this.#subscribe = new UpgradeHandler({ sessions, origins, gate, newRequestId })
    this.#server = this.#createServer({
      connections: this.#connections,
      bodies: this.#bodies,
      broker,
      options,
      newRequestId,
      pace: () => gate.pace(),
    })
    this.#listener = new Listener({
      http: this.#server,
      tls: options.tls,
      connectionsMax: options.connectionsMax,
      refusePlaintext: (request, response) =>
        void Promise.resolve(gate.pace()).then(() =>
          refusePlaintext(request, response, { requestId: newRequestId(), broker }),
        ),
      onDrop: () => this.#warnDropped(),
      onError: (error) => options.log.error({ error }, 'The public listener failed'),
    })
    this.#sweep = setInterval(() => {
      this.#bodies.sweep()
      this.usage.sweep()
      this.#connections.sweep()
      longRequests.sweep()
    }, options.sweepMs)
    this.#sweep.unref()
  }

  /** Open WebSocket subscriptions. */
  get subscriberCount(): number {
    return this.#subscribe.subscribers.count
  }

  /** Bytes of request bodies, ingest lines and session frames that are currently in memory. */
  get inFlightBytes(): number {
    return this.#budget.takenBytes + this.#ingests.takenBytes + this.#unfinished.takenBytes
  }

  #createServer(errorParts: ConnectionErrorParts): Server {
    const options = this.#options
    const settings: ServerOptions & UpgradeChoice = {
      shouldUpgradeCallback: isWebSocketUpgrade,
      headersTimeout: options.headersTimeoutMs,
      // Twice Node's default, so that the longest JWT fits.
      maxHeaderSize: 32 * 1024,
      // Node's timeout would also end long-running ingests. BodyReader times out all other bodies.
      requestTimeout: 0,
      connectionsCheckingInterval: options.sweepMs,
      keepAliveTimeout: options.keepAliveMs,
      // Node would send an empty 400. The dispatcher sends a problem document.
      requireHostHeader: false,
    }
    const server = createServer(settings)
    // A client may half-close after its last request and still expect the response. Node has no public option for this.
    Object.assign(server, { httpAllowHalfOpen: true })
    server.maxHeadersCount = REQUEST_HEADERS_MAX
    server.maxRequestsPerSocket = 0
    server.on('request', (request, response) => this.#take(request, response, false))
    server.on('checkContinue', (request, response) => this.#take(request, response, true))
    // Other expectations may be ignored (RFC 9110, 10.1.1).
    server.on('checkExpectation', (request, response) => this.#take(request, response, false))
    server.on('clientError', (error, socket) => handleConnectionError(error, socket, errorParts))
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      if (this.#connections.isBroken(socket)) socket.destroy()
      else if (isWebSocketUpgrade(request)) {
        // HTTP errors must no longer be written to this socket.
        this.#connections.markBroken(socket)
        void this.#subscribe.upgrade(request, socket, head)
      } else withdrawUpgrade(server, request, socket, head)
    })
    return server
  }

  /** Node silently drops connections above the limit, so only the log shows them. */
  #warnDropped(): void {
    const now = performance.now()
    if (now - this.#warnedAtMs < DROP_WARNING_MS) return
    this.#warnedAtMs = now
    const { connectionsMax, log } = this.#options
    log.warn({ connectionsMax }, 'The connection limit is reached. New connections are closed immediately.')
  }

  #take(request: IncomingMessage, response: ServerResponse, awaitsContinue: boolean): void {
    // Discard the body: a client that reads only after sending everything would otherwise miss the error.
    if (this.#connections.isBroken(request.socket)) return void request.resume()
    const dispatch = (): void => this.#dispatcher.dispatch(request, response, awaitsContinue)
    const earlier = this.#connections.begin(request, response)
    // Pipelined produce requests run concurrently to share an fsync. Other requests wait for the previous response, so
    // that a connection buffers only one.
    if (earlier === undefined || (request.method === 'POST' && !isGroupPath(request.url ?? '')))
      return dispatch()
    void earlier.then(() => {
      const isRejected = this.#connections.isBroken(request.socket) && !request.complete
      if (!request.socket.destroyed && !isRejected) dispatch()
    })
  }

  /** Port 0 picks a free port. Rejects with socket errors such as EADDRINUSE. */
  async listen(address: {
    readonly host: string
    readonly port: number
  }): Promise<{ readonly port: number }> {
    invariant(!this.#closing.signal.aborted, 'A closed gateway does not listen again.')
    await this.#listener.listen(address)
    return { port: this.#listener.port }
  }

  /**
   * Stops accepting connections, waits up to `drainMs` for running requests, then closes all connections. While writes are
   * among them, it waits up to `writesMs`, because their clients would not know whether they were stored.
   */
  async close({
    drainMs,
    writesMs = drainMs,
  }: {
    readonly drainMs: number
    readonly writesMs?: number
  }): Promise<void> {
    if (this.#closing.signal.aborted) return
    this.#closing.abort()
    const closed = this.#listener.close()
    let isDraining = true
    const idleCheck = setInterval(() => {
      if (isDraining || this.#connections.hasPendingWrite) this.#server.closeIdleConnections()
      else this.#server.closeAllConnections()
    }, IDLE_CHECK_MS)
    const drained = setTimeout(() => (isDraining = false), drainMs)
    const cutOff = setTimeout(() => this.#server.closeAllConnections(), writesMs)
    await Promise.all([closed, this.#subscribe.subscribers.closeAll()])
    clearInterval(idleCheck)
    clearTimeout(drained)
    clearTimeout(cutOff)
    clearInterval(this.#sweep)
    this.#longRequests.close()
  }
}
