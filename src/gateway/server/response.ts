import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'

import { escapeLineSeparators, jsonLine } from '../../types/json-line.ts'
import type { Topic } from '../../types/topic.ts'
import type { Ports } from '../ports.ts'
import { problemHeaders, type Problem } from '../problem.ts'
import type { RequestContext } from './context.ts'
import { choice, hasBody, type Query } from './request.ts'

export interface Answer {
  readonly status: number
  readonly headers: OutgoingHttpHeaders
  readonly body: string | Uint8Array
}

/** The headers of every response, besides CORS. A handler that allows caching replaces Cache-Control. */
export function commonHeaders({ requestId, ports }: Pick<RequestContext, 'requestId' | 'ports'>): {
  readonly [name: string]: string
} {
  return {
    'Request-Id': requestId,
    'Synod-Broker': String(ports.cluster.broker),
    'X-Content-Type-Options': 'nosniff',
    'Cache-Control': 'no-store',
  }
}

/** Sets them on the response, for whoever answers with `writeHead` or `sendResponse`. */
export function setCommonHeaders(
  response: ServerResponse,
  context: Pick<RequestContext, 'requestId' | 'ports'>,
): void {
  for (const [name, value] of Object.entries(commonHeaders(context))) response.setHeader(name, value)
}

/**
 * The answer of a produce, all headers in one piece: node takes twice the time for headers that were set before. Nothing else
 * is answered so often.
 */
export function sendProduced(
  response: ServerResponse,
  context: RequestContext,
  { status, headers, body }: Answer & { readonly body: string },
): void {
  const all = { ...commonHeaders(context), ...headers, 'Content-Type': 'application/json' }
  sendResponse(response, { status, headers: all, body })
}

/** Sends a whole answer. To HEAD node sends the headers alone. */
export function sendResponse(response: ServerResponse, { status, headers, body }: Answer): void {
  if (response.headersSent || response.destroyed) return
  if (status === 204 || status === 304) {
    response.writeHead(status, headers)
    response.end()
    return
  }
  const byteCount = typeof body === 'string' ? Buffer.byteLength(body) : body.byteLength
  response.writeHead(status, { ...headers, 'Content-Length': byteCount })
  response.end(body)
}

export function sendJson(
  response: ServerResponse,
  status: number,
  body: string,
  headers: OutgoingHttpHeaders = {},
): void {
  sendResponse(response, { status, headers: { ...headers, 'Content-Type': 'application/json' }, body })
}

export interface LingerLimits {
  readonly lingerMs: number
  readonly lingerBytesMax: number
}

/**
 * Sends a problem. A body that is still coming is refused with it: the connection ends, but only after the client had
 * time to see the answer, because closing a connection with unread bytes resets it and the answer would be lost. Who has to come
 * again later does so on the same connection, if its body ends within the limits: an overloaded broker has no time for new ones.
 */
export function sendProblem(
  request: IncomingMessage,
  response: ServerResponse,
  problem: Problem,
  limits: LingerLimits,
): void {
  if (response.headersSent || response.destroyed) return
  const body = escapeLineSeparators(JSON.stringify(problem))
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

/** Whose body is not announced, or may never be sent, could take what follows for it. */
function staysOpen(
  { headers }: IncomingMessage,
  { status }: Problem,
  { lingerBytesMax }: LingerLimits,
): boolean {
  return status === 503 && Number(headers['content-length']) <= lingerBytesMax && headers.expect === undefined
}

/** Ends an answer that is written, after a body that is still coming, within the limits; beyond them the connection ends, too. */
export function endAfterBody(request: IncomingMessage, response: ServerResponse, limits: LingerLimits): void {
  discardBody(request, limits, () => {
    response.end()
    if (!request.complete) request.socket.destroySoon()
  })
}

/** Reads and drops the rest of a request's body, then calls `done`; earlier if a limit is reached. */
export function discardBody(request: IncomingMessage, limits: LingerLimits, done: () => void): void {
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

/** `fetch` and some proxies drop what they have buffered when a connection breaks, so the problem line gets a head start. */
const ABORT_DELAY_MS = 100

/** The headers of a response that is written piece by piece: proxies must not cache, compress or buffer it. */
export function streamHeaders(type: 'application/x-ndjson' | 'text/event-stream'): OutgoingHttpHeaders {
  return { 'Content-Type': type, 'Cache-Control': 'no-store, no-transform', 'X-Accel-Buffering': 'no' }
}

/**
 * Fails an NDJSON response whose status 200 is already sent: writes the line `{"problem":…}`, then closes the connection without
 * the last chunk. Clients that never look at the lines notice the failure too.
 */
export function abortWithProblem(response: ServerResponse, problem: Problem, limits: LingerLimits): void {
  if (response.destroyed) return
  const { socket } = response.req
  // HTTP/1.0 has no last chunk to leave out. Only a reset differs from a complete response there.
  const abort = (): void => void (response.chunkedEncoding ? socket.destroy() : socket.resetAndDestroy())
  const written = new Promise((resolve) => response.write(jsonLine({ problem }), resolve))
  discardBody(response.req, limits, () => void written.then(() => setTimeout(abort, ABORT_DELAY_MS)))
}

interface Asked {
  readonly query: Query
  readonly topic: Topic
  readonly partitions: Iterable<number>
}

/** Where the same request is to be sent instead. */
interface Elsewhere {
  readonly path: string
  /** What stands behind the question mark. */
  readonly search: string
}

/**
 * `redirect=true`: the address, query included, at the broker that leads all that the request is about. Undefined when there is
 * none such, or it is this one: then the request is answered here as any other. Error: 'invalid-parameter'.
 */
export function leaderAddress(
  { log, cluster }: Pick<Ports, 'log' | 'cluster'>,
  { query, topic, partitions }: Asked,
  { path, search }: Elsewhere,
): string | undefined {
  if (choice(query, 'redirect', ['true', 'false']) !== 'true') return undefined
  const leaders = new Set([...partitions].map((partition) => log.leaderOf(topic, partition)))
  const [leader] = leaders
  if (leaders.size !== 1 || leader === undefined || leader === cluster.broker) return undefined
  const url = cluster.brokers().find(({ id }) => id === leader)?.publicUrl
  return url === undefined ? undefined : `${url.replace(/\/$/, '')}${path}?${search}`
}

/** Answers with `leaderAddress`; false when there is none. */
export function redirected(response: ServerResponse, context: RequestContext, asked: Asked): boolean {
  const location = leaderAddress(context.ports, asked, context)
  if (location === undefined) return false
  const headers = { ...commonHeaders(context), Location: location }
  sendResponse(response, { status: 307, headers, body: '' })
  return true
}

/** The same before the body was read: what comes of it is not looked at. */
export function redirectedUnread(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  asked: Asked,
): boolean {
  const location = leaderAddress(context.ports, asked, context)
  if (location === undefined) return false
  response.shouldKeepAlive = false
  response.writeHead(307, { Location: location, 'Content-Length': 0 })
  response.flushHeaders()
  endAfterBody(request, response, context.options)
  return true
}
