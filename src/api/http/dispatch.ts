import type { ServerResponse } from 'node:http'

import { SynodError } from '../../base/errors.ts'
import type { ConnectionAccount } from '../service/resources/connection-account.ts'
import type { Endpoint } from './api/endpoint.ts'
import { createApp, serve, type App } from './app.ts'
import type { Problem } from './problem.ts'
import { ENDPOINTS } from './routes/index.ts'
import type { BodyReader } from './server/body-reader.ts'
import { ApiRequest, Exchange, NO_BODY, splitTarget, type GatewayContext } from './server/context.ts'
import type { OriginGuard } from './server/cors.ts'
import { rejectCredentialsInUrl } from './server/credentials.ts'
import { sentToEventSource } from './server/event-stream.ts'
import { rejectRequest } from './server/rejection.ts'
import { rejectSecondHost, type RequestHead } from './server/request.ts'
import { problemResponse, sendProblem, setCommonHeaders, type TextResponse } from './server/response.ts'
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

/** Captures a path parameter on the fast path. Names that need decoding or further checks are left to the app. */
const NAME = String.raw`(\w[\w.-]*)`
const FAST = ENDPOINTS.filter((endpoint): endpoint is ProduceTarget['endpoint'] => 'hasFastPath' in endpoint)
const PATTERNS = FAST.map(({ route }) => new RegExp(`^${route.path.replaceAll(/\{\w+\}/g, NAME)}$`))

/** The produce endpoint that a URL names, and its path parameters. */
export interface ProduceTarget {
  readonly steps: Steps
  readonly endpoint: Extract<Endpoint, { hasFastPath: true }>
  readonly params: readonly string[]
}

/** A produce request that the fast path has read in full from the raw socket, bypassing Node's server. It must have no Origin header. */
export interface WholeRequest {
  readonly head: RequestHead
  readonly target: ProduceTarget
  readonly account: ConnectionAccount
  /** Returns the request body. Until this call, the body counts towards the connection's memory use. */
  takeBody(): Buffer
  respond(response: TextResponse): void
  /** Ends the connection without a response. */
  abort(): void
}

/** Passes the requests of Node's server to the Hono app, and those of the fast path to their handlers. Turns errors into problem documents. */
export class Dispatcher {
  readonly #gateway: GatewayContext
  readonly #origins: OriginGuard
  readonly #app: App
  readonly #fastRoutes: readonly (Omit<ProduceTarget, 'params'> & { readonly pattern: RegExp })[]

  constructor(gateway: GatewayContext, bodies: BodyReader, origins: OriginGuard) {
    this.#origins = origins
    this.#gateway = gateway
    this.#app = createApp(ENDPOINTS, bodies)
    this.#fastRoutes = FAST.map((endpoint, index) => ({
      pattern: PATTERNS[index]!,
      steps: new Steps(endpoint, bodies),
      endpoint,
    }))
  }

  /** Serves a request, and never throws. `awaitsContinue`: the client waits for `100 Continue` before it sends the body. */
  dispatch(response: ServerResponse, account: ConnectionAccount, awaitsContinue: boolean): void {
    const exchange = new Exchange(this.#gateway, response, account, awaitsContinue)
    const { service, options } = this.#gateway
    if (service.closing.aborted) response.setHeader('Connection', 'close')
    try {
      this.#route(exchange).then(
        () => options.traffic.responded(exchange.operationId, response.statusCode),
        (error: unknown) => this.#reject(exchange, error),
      )
    } catch (error) {
      this.#reject(exchange, error)
    }
  }

  /** Resolves the URL of a POST. Undefined unless it names a produce endpoint with a plain topic name. */
  produceTargetOf(url: string): ProduceTarget | undefined {
    const [path] = splitTarget(url)
    for (const { pattern, steps, endpoint } of this.#fastRoutes) {
      const match = pattern.exec(path)
      if (match !== null) return { steps, endpoint, params: match.slice(1) }
    }
    return undefined
  }

  /** Serves a produce request that bypassed Node's HTTP server, with the same checks and handler as `dispatch`. Never throws. */
  dispatchWhole(whole: WholeRequest): void {
    const { head, target, account } = whole
    const request = new ApiRequest(this.#gateway, head, account)
    this.#gateway.options.traffic.fastPathCount++
    try {
      this.#checkHead(head)
      const waiting = target.steps.admit(request, target.params)
      if (waiting === undefined) this.#handleWhole(request, whole)
      else
        waiting
          .then(() => this.#handleWhole(request, whole))
          .catch((error: unknown) => rejectWhole(request, whole, error))
    } catch (error) {
      rejectWhole(request, whole, error)
    }
  }

  #handleWhole(request: ApiRequest, whole: WholeRequest): void {
    const { steps, endpoint } = whole.target
    const claim = steps.accept(request, endpoint.body, whole.takeBody())
    const fail = (error: unknown): void => {
      claim.release()
      // Free the body now, because rate limiting may delay the error response.
      request.body = NO_BODY
      rejectWhole(request, whole, error)
    }
    try {
      endpoint.handle(request).then((response) => {
        claim.release()
        this.#gateway.options.traffic.responded(request.operationId, response.status)
        whole.respond(response)
      }, fail)
    } catch (error) {
      fail(error)
    }
  }

  #checkHead(request: RequestHead, response?: ServerResponse): void {
    if (request.rawHeaders.length > REQUEST_HEADERS_MAX * 2)
      throw new SynodError('headers-too-large', `The request has ${request.rawHeaders.length / 2} headers.`, {
        hint: `Send at most ${REQUEST_HEADERS_MAX}.`,
      })
    // Reject headers without an HTTP version (HTTP/0.9). Node would read them and a body, but a proxy would not.
    if (request.httpVersion === '0.9' && request.rawHeaders.length > 0)
      throw new SynodError('malformed-request', 'The request line has no HTTP version.')
    if (request.headers.host === undefined && request.httpVersion === '1.1')
      throw new SynodError('malformed-request', 'The request has no Host header.', {
        hint: 'HTTP/1.1 requires one, such as Host: localhost:8080.',
      })
    this.#origins.admit(request, response)
    // Reject credentials in the URL, except in a CORS preflight: if that failed, a web page could not see the error.
    if (request.method !== 'OPTIONS') rejectCredentialsInUrl(request)
  }

  #route(exchange: Exchange): Promise<void> {
    const { incoming: request } = exchange
    // Only requests from Node's server need this check, because the raw-socket fast path accepts no repeated header.
    rejectSecondHost(request)
    this.#checkHead(request, exchange.outgoing)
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
    // A load balancer can move a client to another broker only with its next connection.
    if (problem.status >= 500 && this.#gateway.service.isolation.isCutOff)
      response.setHeader('Connection', 'close')
    if (EVENT_STREAMS.has(exchange.operationId) && sentToEventSource(request, response, problem)) return
    if (Array.isArray(problem['allow'])) response.setHeader('Allow', problem['allow'].join(', '))
    if (problem.status === 426) response.setHeader('Upgrade', 'websocket')
    sendProblem(request, response, problem, this.#gateway.options)
  }
}

function rejectWhole(request: ApiRequest, whole: WholeRequest, error: unknown): void {
  void rejectRequest(request, request.incoming, {
    error,
    send: (problem) => whole.respond(problemResponse(request, problem)),
    abort: () => whole.abort(),
  })
}
