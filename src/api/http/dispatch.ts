import type { ServerResponse } from 'node:http'

import { SynodError } from '../../base/errors.ts'
import { invariant } from '../../base/invariant.ts'
import type { ConnectionAccount } from '../service/resources/connection-account.ts'
import type { DirectEndpoint } from './api/endpoint.ts'
import { createApp, serve, type App } from './app.ts'
import type { Problem } from './problem.ts'
import { ENDPOINTS } from './routes/index.ts'
import type { BodyReader } from './server/body-reader.ts'
import { Exchange, type GatewayContext } from './server/context.ts'
import type { OriginGuard } from './server/cors.ts'
import { rejectCredentialsInUrl } from './server/credentials.ts'
import { sentToEventSource } from './server/event-stream.ts'
import { rejectRequest } from './server/rejection.ts'
import { sendProblem, setCommonHeaders } from './server/response.ts'
import { Steps } from './steps.ts'

export const REQUEST_HEADERS_MAX = 64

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

/**
 * The requests that bypass the app, whose 10 microseconds would be 5% of their time or more. These patterns capture the path
 * parameters. They take only plain names, and leave all others to the app.
 */
const SHORTCUTS = {
  produceRecord: /^\/v1\/topics\/(\w[\w.-]*)\/records$/,
  produceBatch: /^\/v1\/topics\/(\w[\w.-]*)\/batches$/,
  readTopic: /^\/v1\/topics\/(\w[\w.-]*)\/records$/,
  readPage: /^\/v1\/topics\/(\w[\w.-]*)\/partitions\/(\d+)\/records$/,
  fetchNext: /^\/v1\/topics\/(\w[\w.-]*)\/groups\/(\w[\w.-]*)\/next$/,
  fetchRecords: /^\/v1\/topics\/(\w[\w.-]*)\/groups\/(\w[\w.-]*)\/fetch$/,
}

interface Shortcut {
  readonly method: string
  readonly pattern: RegExp
  readonly steps: Steps
  readonly endpoint: DirectEndpoint
}

/** Passes each request to the Hono app, or straight to a direct endpoint. Turns errors into problem documents. */
export class Dispatcher {
  readonly #gateway: GatewayContext
  readonly #origins: OriginGuard
  readonly #app: App
  readonly #shortcuts: readonly Shortcut[]

  constructor(gateway: GatewayContext, bodies: BodyReader, origins: OriginGuard) {
    this.#origins = origins
    this.#gateway = gateway
    this.#app = createApp(ENDPOINTS, bodies)
    this.#shortcuts = Object.entries(SHORTCUTS).map(([operationId, pattern]) => {
      const endpoint = ENDPOINTS.find(({ route }) => route.operationId === operationId)
      invariant(endpoint !== undefined && 'serve' in endpoint, 'A shortcut leads to a direct endpoint.')
      return {
        method: endpoint.route.method.toUpperCase(),
        pattern,
        steps: new Steps(endpoint, bodies),
        endpoint,
      }
    })
  }

  /** `awaitsContinue`: the client waits for `100 Continue` before it sends the body. Never throws. */
  dispatch(response: ServerResponse, account: ConnectionAccount, awaitsContinue: boolean): void {
    const exchange = new Exchange(this.#gateway, response, account, awaitsContinue)
    const { service, options } = this.#gateway
    if (service.closing.aborted) response.shouldKeepAlive = false
    try {
      this.#route(exchange).then(
        () => options.traffic.responded(exchange.operationId, response.statusCode),
        (error: unknown) => this.#reject(exchange, error),
      )
    } catch (error) {
      this.#reject(exchange, error)
    }
  }

  #route(exchange: Exchange): Promise<void> {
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
    for (const { method, pattern, steps, endpoint } of this.#shortcuts) {
      const match = method === request.method ? pattern.exec(exchange.path) : null
      if (match === null) continue
      // A produce writes all its headers at once, which is faster.
      if (endpoint.route.access !== 'produce') setCommonHeaders(exchange.outgoing, exchange)
      const waiting = steps.admit(exchange, match.slice(1))
      return waiting?.then(() => steps.read(exchange, endpoint.serve)) ?? steps.read(exchange, endpoint.serve)
    }
    return serve(this.#app, exchange)
  }

  #reject(exchange: Exchange, error: unknown): void {
    const { incoming, outgoing } = exchange
    void rejectRequest(exchange, incoming, {
      error,
      send: (problem) => this.#fail(exchange, problem),
      abort: () => outgoing.destroy(),
    })
  }

  /** Sends the problem, unless the client has disconnected or the response has started. */
  #fail(exchange: Exchange, problem: Problem): void {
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
