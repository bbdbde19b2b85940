import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'

import { escapeLineSeparators, jsonLine } from '../../../base/json.ts'
import { isChunked, resetSocket } from '../../../base/listener/node-internals.ts'
import { socketOf } from '../../../base/listener/paced-socket.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Caller } from '../../service/caller.ts'
import type { GatewayOptions } from '../options.ts'
import { problemHeaders, type Problem } from '../problem.ts'
import type { Exchange, RequestContext } from './context.ts'
import { AccountedResponse } from './http-connection.ts'
import { hasBody } from './request.ts'

export interface FullResponse<Body = string | Uint8Array> {
  readonly status: number
  readonly headers: OutgoingHttpHeaders
  readonly body: Body
}

export type TextResponse = FullResponse<string>

/** The headers of every response, besides CORS. A handler that allows caching replaces Cache-Control. */
export function commonHeaders({ requestId, ports }: Caller): OutgoingHttpHeaders {
  return {
    'Request-Id': requestId,
    'Synod-Broker': String(ports.cluster.broker),
    'X-Content-Type-Options': 'nosniff',
    'Cache-Control': 'no-store',
  }
}

/** Headers that stop other sites from embedding a response, which CORS does not. Produces omit them: only a GET can be embedded. */
const NO_EMBEDDING: OutgoingHttpHeaders = {
  'Cross-Origin-Resource-Policy': 'same-origin',
  'X-Frame-Options': 'DENY',
}

export function setCommonHeaders(response: ServerResponse, context: RequestContext): void {
  for (const headers of [commonHeaders(context), NO_EMBEDDING])
    for (const name in headers) response.setHeader(name, headers[name]!)
}

/** Builds an error response as a value, with the headers that Node's server would send. The request's body must already have arrived. */
export function problemResponse(context: RequestContext, problem: Problem): TextResponse {
  const headers = { ...commonHeaders(context), ...NO_EMBEDDING, ...problemHeaders(problem) }
  return { status: problem.status, headers, body: problemText(problem) }
}

function problemText(problem: Problem): string {
  return escapeLineSeparators(JSON.stringify(problem))
}

/** Sends a complete response, and adds its length to `headers`. For HEAD, Node omits the body. */
export function sendResponse(response: ServerResponse, { status, headers, body }: FullResponse): void {
  if (response.headersSent || response.destroyed) return
  if (status === 204 || status === 304) return void response.writeHead(status, headers).end()
  headers['Content-Length'] = Buffer.byteLength(body)
  response.writeHead(status, headers).end(body)
}

export function sendJson(
  response: ServerResponse,
  status: number,
  body: string,
  headers: OutgoingHttpHeaders = {},
): void {
  headers['Content-Type'] = 'application/json'
  sendResponse(response, { status, headers, body })
}

/** Reserves memory for a response until it is sent or aborted, so that clients that never read cannot exhaust it. Errors: 'overloaded'. */
export function reserveUntilSent({ account, outgoing }: Exchange, byteCount: number): void {
  if (outgoing.destroyed) return
  const claim = account.take('responses', byteCount)
  outgoing.once('close', () => claim.release())
  if (outgoing instanceof AccountedResponse) outgoing.account = undefined
}

/**
 * Sends a problem. If the request body is still arriving, it is discarded before the connection closes: closing with
 * unread bytes resets the connection, and the client would lose the response. After a 503 or 429 the connection stays open if
 * possible, because reconnects would add to the overload.
 */
export function sendProblem(
  request: IncomingMessage,
  response: ServerResponse,
  problem: Problem,
  limits: GatewayOptions,
): void {
  if (response.headersSent || response.destroyed) return
  const body = problemText(problem)
  const headers = problemHeaders(problem)
  const isBodyComing = hasBody(request) && !request.complete
  if (!isBodyComing) return sendResponse(response, { status: problem.status, headers, body })
  response.writeHead(problem.status, {
    ...headers,
    'Content-Length': Buffer.byteLength(body),
    ...(staysOpen(request, problem, limits) ? {} : { Connection: 'close' }),
  })
  response.write(body)
  endAfterBody(request, response, limits)
}

/** Whether to keep the connection after a 503 or 429. The unread body must be skippable: of known length, and certain to be sent. */
function staysOpen(
  { headers }: IncomingMessage,
  { status }: Problem,
  { lingerBytesMax }: GatewayOptions,
): boolean {
  return (
    (status === 503 || status === 429) &&
    Number(headers['content-length']) <= lingerBytesMax &&
    headers.expect === undefined
  )
}

/** Ends the response after discarding the request body. Closes the connection if the body exceeds the limits. */
function endAfterBody(request: IncomingMessage, response: ServerResponse, limits: GatewayOptions): void {
  discardBody(request, limits, () => {
    response.end()
    if (!request.complete) request.socket.destroySoon()
  })
}

/** Reads and drops the rest of a request's body, then calls `done`; earlier if a limit is reached. */
function discardBody(request: IncomingMessage, limits: GatewayOptions, done: () => void): void {
  if (request.readableEnded) return done()
  let bytesLeft = limits.lingerBytesMax
  const finish = (): void => {
    clearTimeout(timer)
    request.off('data', discard).off('end', finish).off('close', finish)
    done()
  }
  const discard = (chunk: Buffer): void => {
    bytesLeft -= chunk.byteLength
    if (bytesLeft < 0) finish()
  }
  const timer = setTimeout(finish, limits.lingerMs)
  request.on('data', discard).on('end', finish).on('close', finish)
}

/** The delay between writing an error line and aborting the connection, because `fetch` and some proxies drop buffered data on abort. */
const ABORT_DELAY_MS = 100

/** The headers of a response that is written piece by piece: proxies must not cache, compress or buffer it. */
export function streamHeaders(type: 'application/x-ndjson' | 'text/event-stream'): OutgoingHttpHeaders {
  return { 'Content-Type': type, 'Cache-Control': 'no-store, no-transform', 'X-Accel-Buffering': 'no' }
}

/**
 * Fails an NDJSON response after status 200 was sent: writes the line `{"problem":…}`, then closes the connection
 * without the final chunk. Even clients that do not parse the lines notice the failure.
 */
export function abortWithProblem(response: ServerResponse, problem: Problem, limits: GatewayOptions): void {
  if (response.destroyed) return
  const { socket } = response.req
  // HTTP/1.0 has no last chunk to leave out. Only a reset differs from a complete response there.
  const abort = (): void => (isChunked(response) ? void socket.destroy() : resetSocket(socketOf(socket)))
  const written = new Promise((resolve) => response.write(jsonLine({ problem }), resolve))
  discardBody(response.req, limits, () => void written.then(() => setTimeout(abort, ABORT_DELAY_MS)))
}

export interface RedirectQuery {
  readonly redirect?: 'true' | 'false' | undefined
  readonly ticket?: string | undefined
}

/**
 * For `redirect=true`: the request's URL on the broker that leads all its partitions. Undefined if that is this broker,
 * or if there is no single known leader.
 */
export function leaderAddress(
  { ports: { log, cluster }, path, search }: RequestContext,
  { redirect, ticket }: RedirectQuery,
  topic: Topic,
  partitions: Iterable<number>,
): string | undefined {
  // Never redirect a request with a ticket. A ticket works only once, so the other broker would reject it.
  if (redirect !== 'true' || ticket !== undefined) return undefined
  const leaders = new Set([...partitions].map((partition) => log.leaderOf(topic, partition)))
  const [leader] = leaders
  if (leaders.size !== 1 || leader === undefined || leader === cluster.broker) return undefined
  const urlOf = (broker: number) => cluster.brokers().find(({ id }) => id === broker)?.publicUrl
  const url = urlOf(leader)
  // Do not redirect to this broker's own URL, which would loop. Behind a proxy, all broker processes of a machine share one URL.
  return url === undefined || url === urlOf(cluster.broker)
    ? undefined
    : `${url.replace(/\/$/, '')}${path}?${search}`
}

/** The 307 response that points to the partitions' leader. Undefined if this broker should serve the request itself. */
export function redirection(
  context: RequestContext,
  query: RedirectQuery,
  topic: Topic,
  partitions: Iterable<number>,
): TextResponse | undefined {
  const location = leaderAddress(context, query, topic, partitions)
  if (location === undefined) return undefined
  return { status: 307, headers: { ...commonHeaders(context), Location: location }, body: '' }
}

/** Redirects the client to the partitions' leader. Returns false, without responding, if this broker should serve the request. */
export function redirected(
  exchange: Exchange,
  query: RedirectQuery,
  topic: Topic,
  partitions: Iterable<number>,
): boolean {
  const response = redirection(exchange, query, topic, partitions)
  if (response !== undefined) sendResponse(exchange.outgoing, response)
  return response !== undefined
}

/** Redirects to the partitions' leader, and discards the unread request body. Returns false if no redirect applies. */
export function redirectedUnread(
  exchange: Exchange,
  query: RedirectQuery,
  topic: Topic,
  partitions: Iterable<number>,
): boolean {
  const { incoming, outgoing, options } = exchange
  const location = leaderAddress(exchange, query, topic, partitions)
  if (location === undefined) return false
  outgoing.writeHead(307, { Location: location, 'Content-Length': 0, Connection: 'close' })
  outgoing.flushHeaders()
  endAfterBody(incoming, outgoing, options)
  return true
}
