import { randomBytes } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'

import { UNKNOWN_CALLER } from '../../services/access/principal.ts'
import { SynodError } from '../../base/errors.ts'
import { Meter } from '../../services/access/limits/meter.ts'
import type { Exchange, NodeEndpoint } from './api/endpoint.ts'
import { createApp, decodePath, serve, type App } from './app.ts'
import { ENDPOINTS } from './routes/index.ts'
import type { Gate } from '../service/gate.ts'
import type { Problem } from './problem.ts'
import type { ProduceParts } from '../service/produce/plan.ts'
import { StickyPartitioner, TopicCreator } from '../service/topics.ts'
import { Admission } from '../service/shared/admission.ts'
import type { BodyReader } from './server/body-reader.ts'
import type { ConnectionAccount } from '../service/shared/connection-account.ts'
import { rejectCredentialsInUrl } from './server/credentials.ts'
import { sentToEventSource } from './server/event-stream.ts'
import type { GatewayContext } from './server/context.ts'
import type { OriginGuard } from './server/cors.ts'
import { sendProblem, setCommonHeaders } from './server/response.ts'
import { NO_BODY, Steps, type OpenExchange } from './steps.ts'

export const REQUEST_HEADERS_MAX = 64
const REQUEST_ID_PREFIX = randomBytes(6).toString('base64url')

/** The target of a POST that produces a record or a batch. Captures the topic and the last segment. */
export const PRODUCE_TARGET = /^(?:https?:\/\/[^/?#]*)?\/v1\/topics\/([^/?]+)\/(records|batches)(?:\?|$)/
const NO_QUERY: Exchange['query'] = new Map()
const NO_PARAMS: readonly string[] = []
/** The operations that respond with server-sent events. */
const EVENT_STREAMS = new Set(
  ENDPOINTS.flatMap(
    ({
      route: {
        operationId,
        responses: { 200: ok },
      },
    }) =>
      ok !== undefined && 'content' in ok && ok.content?.['text/event-stream'] !== undefined
        ? operationId
        : [],
  ),
)

/** Passes each request to the Hono app or, if it produces, straight to its handler. Turns errors into problem documents. */
export class Dispatcher {
  readonly #gateway: GatewayContext
  readonly #origins: OriginGuard
  readonly #gate: Gate
  readonly #app: App
  readonly #record: Shortcut
  readonly #batch: Shortcut
  /** Shared with WebSocket sessions, which also produce. */
  readonly produceParts: ProduceParts
  #requestCount = 0

  constructor(gateway: GatewayContext, bodies: BodyReader, origins: OriginGuard, gate: Gate) {
    this.#origins = origins
    this.#gateway = gateway
    this.#gate = gate
    this.#app = createApp(ENDPOINTS, { gate, bodies })
    this.#record = shortcut('record', gate, bodies)
    this.#batch = shortcut('batch', gate, bodies)
    const admission = new Admission(gateway.options.storingBytesMax)
    this.produceParts = {
      creator: new TopicCreator(),
      sticky: new StickyPartitioner(() => admission.isIdle),
      admission,
    }
  }

  newRequestId(): string {
    return `${REQUEST_ID_PREFIX}-${(++this.#requestCount).toString(36)}`
  }

  /** `awaitsContinue`: the client waits for `100 Continue` before it sends the body. Never throws. */
  dispatch(
    request: IncomingMessage,
    response: ServerResponse,
    account: ConnectionAccount,
    awaitsContinue: boolean,
  ): void {
    const requestId = this.newRequestId()
    const [path, search] = splitTarget(request.url ?? '/')
    const { ports, options, closing, pools, queues, longRequests, addresses, usage } = this.#gateway
    const host = request.headers.host ?? 'localhost'
    const address = addresses.of(request)
    // No spread here: copying objects cost 5% of the leader's CPU time.
    const exchange: OpenExchange = {
      incoming: request,
      outgoing: response,
      awaitsContinue,
      query: NO_QUERY,
      body: NO_BODY,
      parts: this.produceParts,
      ports,
      options,
      closing,
      pools,
      queues,
      longRequests,
      addresses,
      usage,
      requestId,
      path,
      search,
      params: NO_PARAMS,
      principal: UNKNOWN_CALLER,
      rule: 'public',
      host,
      address,
      peer: addresses.peerOf(request),
      meter: new Meter(usage, UNKNOWN_CALLER, address),
      account,
      changes: undefined,
      operationId: '',
    }
    if (closing.aborted) response.shouldKeepAlive = false
    try {
      this.#route(exchange).then(
        () => options.traffic.responded(exchange.operationId, response.statusCode),
        (error: unknown) => this.#reject(exchange, error),
      )
    } catch (error) {
      this.#reject(exchange, error)
    }
  }

  #route(exchange: OpenExchange): Promise<void> {
    const { incoming: request } = exchange
    if (request.rawHeaders.length > REQUEST_HEADERS_MAX * 2)
      throw new SynodError('headers-too-large', `The request has ${request.rawHeaders.length / 2} headers.`, {
        hint: `Send at most ${REQUEST_HEADERS_MAX}.`,
      })
    if (request.headers.host === undefined && request.httpVersion === '1.1')
      throw new SynodError('malformed-request', 'The request has no Host header.', {
        hint: 'HTTP/1.1 requires one, such as Host: localhost:8080.',
      })
    this.#origins.admit(request, exchange.outgoing)
    // The preflight passes, so that a page gets to see this error.
    if (request.method !== 'OPTIONS') rejectCredentialsInUrl(request)
    // A small produce request is cheap enough that the app's 10 microseconds would show.
    const target = request.method === 'POST' ? PRODUCE_TARGET.exec(request.url ?? '') : null
    if (target === null) return serve(this.#app, exchange)
    const { steps, handle } = target[2] === 'records' ? this.#record : this.#batch
    const waiting = steps.admit(exchange, [decodePath(target[1]!)])
    return waiting === undefined
      ? steps.read(exchange, handle)
      : waiting.then(() => steps.read(exchange, handle))
  }

  #reject(exchange: OpenExchange, error: unknown): void {
    const { incoming, outgoing } = exchange
    void this.#gate.reject(incoming, exchange, {
      error,
      isIdempotent: (incoming.headers['idempotency-key'] ?? incoming.headers['producer-id']) !== undefined,
      send: (problem) => this.#fail(exchange, problem),
      abort: () => outgoing.destroy(),
    })
  }

  /** Sends the problem, unless the client has disconnected or the response has started. */
  #fail(exchange: OpenExchange, problem: Problem): void {
    const { incoming: request, outgoing: response } = exchange
    if (response.destroyed) return
    if (response.headersSent) return void response.destroy()
    setCommonHeaders(response, exchange)
    if (EVENT_STREAMS.has(exchange.operationId) && sentToEventSource(request, response, problem)) return
    if (Array.isArray(problem['allow'])) response.setHeader('Allow', problem['allow'].join(', '))
    if (problem.status === 426) response.setHeader('Upgrade', 'websocket')
    sendProblem(request, response, problem, this.#gateway.options)
  }
}

/** The way to a produce handler that bypasses the app. */
interface Shortcut {
  readonly steps: Steps
  readonly handle: (exchange: Exchange) => Promise<void>
}

function shortcut(kind: 'record' | 'batch', gate: Gate, bodies: BodyReader): Shortcut {
  const endpoint = ENDPOINTS.find(({ body }) => body === kind) as NodeEndpoint
  return {
    steps: new Steps(endpoint, { gate, bodies }),
    handle: (exchange) => endpoint.handle(exchange.incoming, exchange.outgoing, exchange, exchange),
  }
}

/** Splits a request target, which may be an absolute URL. */
function splitTarget(target: string): [path: string, search: string] {
  const local = target.startsWith('/') ? target : target.replace(/^https?:\/\/[^/?#]*/i, '')
  const mark = local.indexOf('?')
  if (mark === -1) return [local === '' ? '/' : local, '']
  return [mark === 0 ? '/' : local.slice(0, mark), local.slice(mark + 1)]
}
