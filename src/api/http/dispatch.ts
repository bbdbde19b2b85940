import { randomBytes } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'

import { UNKNOWN_CALLER } from '../../services/access/principal.ts'
import { SynodError } from '../../base/errors.ts'
import { Meter } from '../../services/access/limits/meter.ts'
import { withAudit } from './api/audited-endpoint.ts'
import type { Route } from './api/endpoint.ts'
import { RouteTable } from './api/route-table.ts'
import { ENDPOINTS } from './docs/endpoints.ts'
import type { Arrival, Gate } from './gate.ts'
import type { Problem } from './problem.ts'
import type { ProduceParts } from './records/append.ts'
import { namedContentType } from './records/record-draft.ts'
import { StickyPartitioner, TopicCreator } from './records/topic-lookup.ts'
import { Admission } from './server/admission.ts'
import type { BodyReader } from './server/body-reader.ts'
import type { ConnectionAccount } from './server/connection-account.ts'
import { admitAgain, rejectCredentialsInUrl } from './server/caller.ts'
import { sentToEventSource } from './server/event-stream.ts'
import type { GatewayContext, RequestContext } from './server/context.ts'
import { sendOptions, type OriginGuard } from './server/cors.ts'
import { isChange } from './server/request-audit.ts'
import { limitRequest } from './server/request-limits.ts'
import { checkEncoding, parseQuery } from './server/request.ts'
import { sendProblem, setCommonHeaders } from './server/response.ts'

export const REQUEST_HEADERS_MAX = 64
const REQUEST_ID_PREFIX = randomBytes(6).toString('base64url')

/** Each route documents one of these types and accepts both. */
const JSON_TYPES = ['application/json', 'application/merge-patch+json']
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

/** The context while the dispatcher fills it in. */
type UnroutedContext = Writable<RequestContext & Arrival>
type Writable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] }

/** Routes each request to its endpoint, and turns errors into problem documents. */
export class Dispatcher {
  readonly #gateway: GatewayContext
  readonly #bodies: BodyReader
  readonly #origins: OriginGuard
  readonly #gate: Gate
  readonly #table = new RouteTable(ENDPOINTS.map(withAudit))
  /** Shared with WebSocket sessions, which also produce. */
  readonly produceParts: ProduceParts
  #requestCount = 0

  constructor(gateway: GatewayContext, bodies: BodyReader, origins: OriginGuard, gate: Gate) {
    this.#origins = origins
    this.#gateway = gateway
    this.#bodies = bodies
    this.#gate = gate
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
    const context: UnroutedContext = {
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
    if (this.#gateway.closing.aborted) response.shouldKeepAlive = false
    this.#handle(request, response, { context, awaitsContinue }).then(
      () => options.traffic.responded(context.operationId, response.statusCode),
      (error: unknown) =>
        this.#gate.reject(request, context, {
          error,
          isIdempotent: (request.headers['idempotency-key'] ?? request.headers['producer-id']) !== undefined,
          send: (problem) => this.#fail(request, response, context, problem),
          abort: () => response.destroy(),
        }),
    )
  }

  async #handle(
    request: IncomingMessage,
    response: ServerResponse,
    { context, awaitsContinue }: { readonly context: UnroutedContext; readonly awaitsContinue: boolean },
  ): Promise<void> {
    if (request.rawHeaders.length > REQUEST_HEADERS_MAX * 2)
      throw new SynodError('headers-too-large', `The request has ${request.rawHeaders.length / 2} headers.`, {
        hint: `Send at most ${REQUEST_HEADERS_MAX}.`,
      })
    if (request.headers.host === undefined && request.httpVersion === '1.1')
      throw new SynodError('malformed-request', 'The request has no Host header.', {
        hint: 'HTTP/1.1 requires one, such as Host: localhost:8080.',
      })
    const method = request.method ?? 'GET'
    this.#origins.admit(request, response)
    if (method === 'OPTIONS') {
      const methods = this.#table.methods(context.path)
      if (methods.length > 0) {
        // A preflight has no credentials, so every caller is a stranger.
        await this.#gate.pace(context)
        setCommonHeaders(response, context)
        return sendOptions(request, response, methods)
      }
    }
    rejectCredentialsInUrl(request)
    const { endpoint, queryNames, params } = this.#table.match(method, context.path)
    context.operationId = endpoint.route.operationId
    // Produce handlers write all headers at once, which is faster.
    const isProduce = endpoint.body === 'record' || endpoint.body === 'batch'
    if (!isProduce) setCommonHeaders(response, context)
    // Nothing is parsed or looked up before this check, so a rejected caller learns nothing.
    const waiting = this.#gate.admit(request, context, {
      rule: endpoint.route.access,
      target: { topic: params[0], group: params[1] },
      limit: (meter) => limitRequest(meter, endpoint, response),
      audit: !isProduce && isChange(endpoint.route) ? 'change' : 'secret-use',
    })
    if (waiting !== undefined) await waiting
    const { meter } = context
    const query = parseQuery(endpoint.ignoresQuery ? '' : context.search, queryNames)
    context.params = params
    context.rule = endpoint.route.access
    const parts = this.produceParts
    if (endpoint.route.request?.body !== undefined) checkEncoding(request)
    if (endpoint.body === undefined)
      return endpoint.handle(request, response, context, { query, parts, awaitsContinue })

    if (isProduce) parts.admission.check(meter.writer, Number(request.headers['content-length'] ?? 0))
    const { changeCount } = context.longRequests
    // A client could send the headers early, and the body after its key was revoked.
    const recheck = (): void => {
      if (context.longRequests.changeCount !== changeCount) admitAgain(context)
    }
    const kind = endpoint.body
    const body = await this.#bodies.read(request, response, { kind, meter, awaitsContinue, recheck })
    let leave: (() => void) | undefined
    try {
      recheck()
      if (isProduce) leave = parts.admission.enter(meter.writer, body.bytes.length)
      if (endpoint.body !== 'record') checkJsonType(request, endpoint.route, body.bytes)
      await endpoint.handle(request, response, context, { query, parts, awaitsContinue, body: body.bytes })
    } finally {
      leave?.()
      body.claim.release()
    }
  }

  /** Sends the problem, unless the client has disconnected or the response has started. */
  #fail(
    request: IncomingMessage,
    response: ServerResponse,
    context: UnroutedContext,
    problem: Problem,
  ): void {
    if (response.destroyed) return
    if (response.headersSent) return void response.destroy()
    setCommonHeaders(response, context)
    if (EVENT_STREAMS.has(context.operationId) && sentToEventSource(request, response, problem)) return
    if (Array.isArray(problem['allow'])) response.setHeader('Allow', problem['allow'].join(', '))
    if (problem.status === 426) response.setHeader('Upgrade', 'websocket')
    sendProblem(request, response, problem, this.#gateway.options)
  }
}

/** Splits a request target, which may be an absolute URL. */
function splitTarget(target: string): [path: string, search: string] {
  const local = target.startsWith('/') ? target : target.replace(/^https?:\/\/[^/?#]*/i, '')
  const mark = local.indexOf('?')
  if (mark === -1) return [local === '' ? '/' : local, '']
  return [mark === 0 ? '/' : local.slice(0, mark), local.slice(mark + 1)]
}

/** A body without a content type, or with curl's default type, counts as JSON. */
function checkJsonType(request: IncomingMessage, route: Route, body: Buffer): void {
  const type = namedContentType(request.headers['content-type'])
  if (type === undefined || (body.length === 0 && route.request?.body?.required !== true)) return
  if (JSON_TYPES.includes((type.split(';', 1)[0] ?? '').trim().toLowerCase())) return
  const [documented] = Object.keys(route.request?.body?.content ?? {})
  throw new SynodError(
    'unsupported-media-type',
    `The content type '${type.slice(0, 100)}' is not supported.`,
    { hint: `Send JSON with Content-Type: ${documented}.` },
  )
}
