import { setMaxListeners } from 'node:events'
import {
  createServer,
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'

import { invariant } from '../types/invariant.ts'
import { Dispatcher, REQUEST_HEADERS_MAX } from './dispatch.ts'
import { DEFAULT_GATEWAY_OPTIONS, type GatewayOptions } from './options.ts'
import type { Ports } from './ports.ts'
import { ByteBudget } from './server/byte-budget.ts'
import type { GatewayContext } from './server/context.ts'
import { OriginGuard } from './server/cors.ts'
import {
  ConnectionTracker,
  handleConnectionError,
  withdrawUpgrade,
  type ConnectionErrorParts,
} from './server/http-connection.ts'
import { BodyReader } from './server/request.ts'
import { createSubscribeUpgrade, type SubscribeUpgrade } from './ws/subscribe.ts'

/** What must be said; the rest has defaults. */
export type GatewaySettings = Partial<GatewayOptions> & Pick<GatewayOptions, 'version' | 'metrics' | 'log'>

export interface Gateway {
  /** Begins to take requests; port 0 takes any free one. Errors: those of the socket, such as EADDRINUSE. */
  listen(address: { readonly host: string; readonly port: number }): Promise<{ readonly port: number }>
  /** Takes no new connections, lets what is under way end for `drainMs`, then cuts it off. Resolves when all is closed. */
  close(options: { readonly drainMs: number }): Promise<void>
  /** Open WebSocket subscriptions. */
  readonly subscriberCount: number
  /** Bytes of request bodies that are held now, lines of ingests and frames of sessions among them. */
  readonly inFlightBytes: number
}

/** How often, while closing, connections that became idle are looked for. */
const IDLE_CHECK_MS = 50
/** After so much silence TCP itself asks whether the other side is there. */
const KEEP_ALIVE_PROBE_MS = 30_000
/** Connections that are closed at once are told so often. */
const DROPPED_TOLD_MS = 60_000

/** What the world sees of a broker: one server for HTTP and WebSocket. */
export function createGateway(ports: Ports, settings: GatewaySettings): Gateway {
  return new HttpGateway(ports, { ...DEFAULT_GATEWAY_OPTIONS, ...settings })
}

/** Newer versions of Node ask which offers to take; in older ones each comes as an upgrade, to be withdrawn. */
interface UpgradeChoice {
  readonly shouldUpgradeCallback: (request: IncomingMessage) => boolean
}

function isWebSocketUpgrade(request: IncomingMessage): boolean {
  return request.headers.upgrade?.toLowerCase() === 'websocket'
}

class HttpGateway implements Gateway {
  readonly #options: GatewayOptions
  readonly #closing = new AbortController()
  readonly #budget: ByteBudget
  readonly #ingests: ByteBudget
  readonly #bodies: BodyReader
  readonly #dispatcher: Dispatcher
  readonly #watch: ConnectionTracker
  readonly #unfinished: ByteBudget
  readonly #server: Server
  readonly #subscribe: SubscribeUpgrade
  readonly #sweep: NodeJS.Timeout
  #toldDroppedAtMs = -Infinity

  constructor(ports: Ports, options: GatewayOptions) {
    this.#options = options
    // Every stream and every wait listens here, so the usual limit of listeners does not mean a leak.
    setMaxListeners(0, this.#closing.signal)
    this.#watch = new ConnectionTracker(options.responseStallMs)
    this.#budget = new ByteBudget(options.inFlightBytesMax)
    this.#bodies = new BodyReader(options, this.#budget, () => performance.now())
    const answers = new ByteBudget(options.responseBytesMax)
    this.#ingests = new ByteBudget(options.ingestBytesMax)
    const ingests = this.#ingests
    this.#unfinished = new ByteBudget(options.sessionUnfinishedBytesMax)
    const context: GatewayContext = { ports, options, closing: this.#closing.signal, answers, ingests }
    const origins = new OriginGuard(context)
    this.#dispatcher = new Dispatcher(context, this.#bodies, origins)
    const newRequestId = (): string => this.#dispatcher.newRequestId()
    const broker = String(ports.cluster.broker)
    this.#subscribe = createSubscribeUpgrade({
      ports,
      sessions: {
        gateway: context,
        produce: this.#dispatcher.produceParts,
        budget: this.#budget,
        unfinished: this.#unfinished,
        frameBytesMax: options.sessionFrameBytesMax,
      },
      newRequestId,
      origins,
      subscribersMax: options.subscribersMax,
      headers: { 'Synod-Broker': broker, 'Cache-Control': 'no-store' },
      log: options.log,
    })
    const { headersTimeoutMs, lingerMs } = options
    this.#server = this.#createServer({
      watch: this.#watch,
      isAwaited: (request) => this.#bodies.isReading(request),
      broker,
      headersTimeoutMs,
      lingerMs,
      newRequestId,
    })
    this.#sweep = setInterval(() => {
      this.#bodies.sweep()
      this.#watch.sweep()
    }, options.sweepMs)
    this.#sweep.unref()
  }

  get subscriberCount(): number {
    return this.#subscribe.count
  }

  get inFlightBytes(): number {
    return this.#budget.takenBytes + this.#ingests.takenBytes + this.#unfinished.takenBytes
  }

  #createServer(errorParts: ConnectionErrorParts): Server {
    const options = this.#options
    const settings: ServerOptions & UpgradeChoice = {
      shouldUpgradeCallback: isWebSocketUpgrade,
      headersTimeout: options.headersTimeoutMs,
      // Bodies have a timer of their own: node's would also end streams, which have no end.
      requestTimeout: 0,
      connectionsCheckingInterval: options.sweepMs,
      keepAliveTimeout: options.keepAliveMs,
      // Node would answer without a word; the dispatcher has some.
      requireHostHeader: false,
      noDelay: true,
      // Who waits for an answer may be gone without a word.
      keepAlive: true,
      keepAliveInitialDelay: KEEP_ALIVE_PROBE_MS,
    }
    const server = createServer(settings)
    // Who ends its side after the last request still waits for the answer. Node has this without a type or an option.
    Object.assign(server, { httpAllowHalfOpen: true })
    server.maxHeadersCount = REQUEST_HEADERS_MAX
    server.maxConnections = options.connectionsMax
    server.on('drop', () => this.#tellDropped())
    server.maxRequestsPerSocket = 0
    server.on('request', (request, response) => this.#take(request, response, false))
    server.on('checkContinue', (request, response) => this.#take(request, response, true))
    // What else a client expects is not known here, and may be left out of account (RFC 9110 section 10.1.1).
    server.on('checkExpectation', (request, response) => this.#take(request, response, false))
    server.on('clientError', (error, socket) => handleConnectionError(error, socket, errorParts))
    server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
      if (this.#watch.isBroken(socket)) socket.destroy()
      else if (isWebSocketUpgrade(request)) {
        // No error of HTTP is answered on it any more.
        this.#watch.breaks(socket)
        this.#subscribe(request, socket, head)
      } else withdrawUpgrade(server, request, socket, head)
    })
    return server
  }

  /** Node closes what is beyond the bound without a word to the client. */
  #tellDropped(): void {
    const now = performance.now()
    if (now - this.#toldDroppedAtMs < DROPPED_TOLD_MS) return
    this.#toldDroppedAtMs = now
    const { connectionsMax, log } = this.#options
    log.warn(
      { connectionsMax },
      'As many clients are connected as this broker takes: more are closed at once.',
    )
  }

  #take(request: IncomingMessage, response: ServerResponse, awaitsContinue: boolean): void {
    // Read all the same: a client that sends all before it reads would not see the answer.
    if (this.#watch.isBroken(request.socket)) return void request.resume()
    const dispatch = (): void => this.#dispatcher.dispatch(request, response, awaitsContinue)
    const earlier = this.#watch.begin(request, response)
    // Produces that are pipelined share a sync. All else waits for its turn, so that a connection costs one answer.
    if (earlier === undefined || request.method === 'POST') return dispatch()
    void earlier.then(() => {
      const isRefused = this.#watch.isBroken(request.socket) && !request.complete
      if (!request.socket.destroyed && !isRefused) dispatch()
    })
  }

  listen(address: { readonly host: string; readonly port: number }): Promise<{ readonly port: number }> {
    invariant(!this.#server.listening && !this.#closing.signal.aborted, 'A gateway listens once.')
    return new Promise((resolve, reject) => {
      this.#server.once('error', reject)
      this.#server.listen({ ...address, backlog: 1_024 }, () => {
        this.#server.off('error', reject)
        this.#server.on('error', (error) => this.#options.log.error({ error }, 'The public listener failed'))
        resolve({ port: (this.#server.address() as AddressInfo).port })
      })
    })
  }

  async close({ drainMs }: { readonly drainMs: number }): Promise<void> {
    if (this.#closing.signal.aborted) return
    this.#closing.abort()
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()))
    const idleCheck = setInterval(() => this.#server.closeIdleConnections(), IDLE_CHECK_MS)
    const cutOff = setTimeout(() => this.#server.closeAllConnections(), drainMs)
    await Promise.all([closed, this.#subscribe.closeAll()])
    clearInterval(idleCheck)
    clearTimeout(cutOff)
    clearInterval(this.#sweep)
  }
}
