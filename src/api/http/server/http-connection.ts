import { STATUS_CODES, type OutgoingHttpHeaders, type IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

import { SynodError } from '../../../base/errors.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import { closeQueuedResponse } from '../../../base/listener/node-internals.ts'
import { disconnect } from '../../../base/listener/raw-socket.ts'
import { asPaced, socketOf } from '../../../base/listener/paced-socket.ts'
import { PauseDetector } from '../../../base/time/pause-detector.ts'
import type { GatewayOptions } from '../options.ts'
import { problemHeaders, toProblem } from '../problem.ts'
import type { AccountedRequest } from './accounted-request.ts'
import { ConnectionAccount } from '../../service/resources/connection-account.ts'
import { DrainMonitor, SWEEP_GAP_MS_MAX } from './drain-monitor.ts'
import type { BodyReader } from './body-reader.ts'
import type { Pools } from '../../service/resources/pools.ts'

/** The maximum number of pipelined requests per connection. Legitimate clients stay far below it. */
export const PENDING_RESPONSES_MAX = 1_000

/** A response that charges its unsent bytes to its connection, whichever handler writes it. */
export class AccountedResponse<
  Request extends IncomingMessage = IncomingMessage,
> extends ServerResponse<Request> {
  /** The connection's memory account, which is charged for unsent bytes. Undefined if they were reserved in another way. */
  account: ConnectionAccount | undefined

  override write(data: string | Uint8Array, ...rest: unknown[]): boolean {
    const isWritable = super.write(data, ...(rest as []))
    this.account?.wrote(data)
    return isWritable
  }

  override end(data?: unknown, ...rest: unknown[]): this {
    super.end(data, ...(rest as []))
    if (typeof data === 'string' || data instanceof Uint8Array) this.account?.wrote(data)
    return this
  }
}

interface Connection {
  readonly account: ConnectionAccount
  /** The connection's unfinished responses, oldest first. */
  readonly pending: Set<ServerResponse>
  latest: ServerResponse | undefined
  readonly drain: DrainMonitor
  /** When the connection last made progress or had nothing to send. */
  movedAtMs: number
}

/**
 * Tracks the pending responses of each connection, and closes connections whose client has stopped reading. Node's
 * socket timeout cannot do that, because every received byte restarts it.
 */
export class ConnectionTracker {
  readonly #connections = new Map<Duplex, Connection>()
  readonly #broken = new WeakSet<Duplex>()
  readonly #ignoring = new WeakSet<Duplex>()
  readonly #responseStallMs: number
  readonly #pools: Pools
  readonly #claimOf: (socket: Socket) => Claim
  readonly #pauses = new PauseDetector(SWEEP_GAP_MS_MAX, performance.now())

  constructor(responseStallMs: number, pools: Pools, claimOf: (socket: Socket) => Claim) {
    this.#responseStallMs = responseStallMs
    this.#pools = pools
    this.#claimOf = claimOf
  }

  /** A socket and its `PacedSocket` have an account each, because each has its own unsent bytes. */
  accountOf(socket: Socket): ConnectionAccount {
    return (this.#connections.get(socket) ?? this.#open(socket)).account
  }

  /**
   * Registers a response, and returns the previous one if that is still pending. Destroys the socket if its pipelined requests exceed the
   * limit per connection, or the caller's share of memory.
   */
  begin(request: AccountedRequest, response: AccountedResponse): ServerResponse | undefined {
    const { socket } = request
    const connection = this.#connections.get(socket) ?? this.#open(socket)
    const { pending, latest, account } = connection
    response.account = account
    connection.latest = response
    pending.add(response)
    response.once('close', () => {
      pending.delete(response)
      request.release()
    })
    request.chargeTo(account, pending.size > 1)
    if (pending.size === 1) return undefined
    asPaced(socket).notePipelined()
    if (pending.size > PENDING_RESPONSES_MAX) disconnect(socket)
    return latest !== undefined && pending.has(latest) ? latest : undefined
  }

  #open(socket: Socket): Connection {
    const connection: Connection = {
      account: new ConnectionAccount(socket, this.#pools, this.#claimOf(socket)),
      pending: new Set(),
      latest: undefined,
      drain: new DrainMonitor(socketOf(socket)),
      movedAtMs: performance.now(),
    }
    this.#connections.set(socket, connection)
    // Node reports no parser error after an offer of an upgrade, so a body that is cut off would be awaited forever.
    socket.once('end', () => {
      if (connection.latest?.req.complete === false && !this.isBroken(socket)) socket.destroy()
    })
    socket.once('close', () => {
      this.#connections.delete(socket)
      connection.account.close()
      for (const { req } of connection.pending) (req as AccountedRequest).release()
      for (const response of connection.pending) closeQueuedResponse(response)
    })
    return connection
  }

  /** Marks a socket as unusable for further HTTP. Returns false if it already was, so that only its first parser error is handled. */
  markBroken(socket: Duplex): boolean {
    if (this.#broken.has(socket)) return false
    this.#broken.add(socket)
    return true
  }

  /**
   * Reads and discards a request on a failed connection, so that a client that reads only after sending everything still sees the error.
   * Node keeps each request in memory until the socket closes, so a second such request destroys the socket.
   */
  ignore(request: IncomingMessage): void {
    if (this.#ignoring.has(request.socket)) request.socket.destroy()
    this.#ignoring.add(request.socket)
    request.resume()
  }

  /** Whether the connection has had a fatal HTTP error, or was upgraded. Requests that still arrive on it must not run. */
  isBroken(socket: Duplex): boolean {
    return this.#broken.has(socket)
  }

  /** The response to the most recently parsed request. */
  latestOn(socket: Duplex): ServerResponse | undefined {
    return this.#connections.get(socket)?.latest
  }

  /** The socket's unfinished responses, oldest first. */
  pendingOn(socket: Duplex): readonly ServerResponse[] {
    return [...(this.#connections.get(socket)?.pending ?? [])]
  }

  /** Whether a request that may change something still waits for its response. */
  get hasPendingWrite(): boolean {
    for (const { pending } of this.#connections.values())
      for (const { req } of pending) if (req.method !== 'GET' && req.method !== 'HEAD') return true
    return false
  }

  /** Closes stalled connections. A response that has nothing to send, such as a long poll, is not stalled. */
  sweep(): void {
    const nowMs = performance.now()
    const wasPaused = this.#pauses.check(nowMs) > 0
    for (const [socket, connection] of this.#connections) {
      const { pending, drain } = connection
      const isWaiting = pending.size > 0 && drain.waitingBytes > 0
      if (drain.moved() || !isWaiting || wasPaused) connection.movedAtMs = nowMs
      else if (nowMs - connection.movedAtMs >= this.#responseStallMs) disconnect(socket)
    }
  }
}

/** One abort reason for all requests. Every request ends with an abort, and a new reason would capture a stack trace each time. */
const ABORTED: unknown = AbortSignal.abort().reason

/** A signal that aborts when the client disconnects or half-closes, or when the response has ended. */
export function disconnectSignal(response: ServerResponse): AbortSignal {
  const left = new AbortController()
  abortOnDisconnect(response, left)
  return left.signal
}

/**
 * Aborts when the client disconnects or half-closes, or when the response has ended. A half-closed client may still read, but
 * it looks the same as one that has left, so open-ended waits must stop.
 */
export function abortOnDisconnect(response: ServerResponse, left: Pick<AbortController, 'abort'>): void {
  const { socket } = response.req
  const abort = (): void => left.abort(ABORTED)
  if (socket.readableEnded || response.destroyed) abort()
  // A destroyed response emits no more 'close' event, so the listeners below would leak.
  if (response.destroyed) return
  socket.on('end', abort)
  response.on('close', () => {
    socket.off('end', abort)
    abort()
  })
}

const URL_HINT = 'Percent-encode spaces and non-ASCII characters in the URL: a space is %20.'
/** Hints for the error codes of Node's HTTP parser, each naming the usual cause. */
const PARSER_HINTS: Readonly<Record<string, string>> = {
  HPE_INVALID_URL: URL_HINT,
  HPE_INVALID_CONSTANT: URL_HINT,
  HPE_INVALID_HEADER_TOKEN: 'A header has a space in its name, or a control character such as a line break.',
}

/** Translates an error of Node's HTTP parser or header timeout. */
function connectionError(error: ConnectionError, headersTimeoutMs: number): SynodError {
  if (error.code === 'HPE_HEADER_OVERFLOW')
    return new SynodError('headers-too-large', 'The headers exceed 32 KiB.')
  if (error.code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return new SynodError('request-timeout', `The headers did not arrive within ${headersTimeoutMs} ms.`)
  return new SynodError('malformed-request', 'The request is not valid HTTP/1.1.', {
    hint: PARSER_HINTS[error.code ?? ''],
  })
}

export interface ConnectionErrorParts {
  readonly connections: ConnectionTracker
  /** Used to check whether a request's body is still being buffered, in which case the request has had no effect yet. */
  readonly bodies: BodyReader
  readonly broker: string
  readonly options: GatewayOptions
  readonly newRequestId: () => string
  /** Applies the rate limit for unauthenticated callers. Returns a promise if the response has to wait. */
  readonly pace: (socket: Socket) => Promise<void> | undefined
}

type ConnectionError = Error & { readonly code?: string }

/**
 * Sends a problem for bytes that cannot be parsed. Earlier valid requests get their responses first: they may have
 * stored records, so they must not be reported as malformed.
 */
export function handleConnectionError(
  error: ConnectionError,
  socket: Duplex,
  parts: ConnectionErrorParts,
): void {
  if (error.code !== 'ERR_HTTP_REQUEST_TIMEOUT') return failConnection(error, socket, parts)
  // Read pending input before reporting a timeout: the headers may have arrived while the process was paused or the socket was throttled.
  const latest = parts.connections.latestOn(socket)
  asPaced(socket).afterReading(() => {
    if (parts.connections.latestOn(socket) === latest) failConnection(error, socket, parts)
  })
}

function failConnection(error: ConnectionError, socket: Duplex, parts: ConnectionErrorParts): void {
  if (!parts.connections.markBroken(socket)) return
  const pending = parts.connections.pendingOn(socket)
  const lastValid = pending.findLast((response) => response.req.complete)
  const respond = (): void => reject(error, socket, parts)
  // Normally the connection fails only after earlier requests have their responses. But if the oldest pending response is a stream in
  // progress, fail now, because it may never end. A stream further back must not cut off the responses ahead of it.
  if (pending[0]?.headersSent === true && !pending[0].writableEnded) return respond()
  if (lastValid !== undefined) return void lastValid.once('close', respond)
  const turn = parts.pace(socket as Socket)
  if (turn === undefined) respond()
  else void turn.then(respond)
}

function reject(error: ConnectionError, socket: Duplex, parts: ConnectionErrorParts): void {
  const [begun, ...more] = parts.connections.pendingOn(socket)
  // Send no error if a request is running: it would wrongly imply that the request had no effect, or corrupt a started response.
  const isRunning =
    begun !== undefined && (more.length > 0 || begun.headersSent || !parts.bodies.isReading(begun.req))
  if (!socket.writable || error.code === 'ECONNRESET' || isRunning) {
    socket.destroy()
    return
  }
  const { headersTimeoutMs, lingerMs } = parts.options
  const problem = toProblem(connectionError(error, headersTimeoutMs), parts.newRequestId(), '/')
  const headers = {
    ...problemHeaders(problem),
    'Request-Id': problem.requestId,
    'Synod-Broker': parts.broker,
  }
  endWithResponse(socket, { status: problem.status, headers, body: JSON.stringify(problem) }, lingerMs)
}

/** Responds on a socket that has no ServerResponse. The client has `lingerMs` to read before the socket is destroyed. */
export function endWithResponse(
  socket: Duplex,
  { status, headers, body }: { status: number; headers: Record<string, string>; body: string },
  lingerMs: number,
): void {
  if (!socket.writable) return void socket.destroy()
  const all = {
    ...headers,
    'X-Content-Type-Options': 'nosniff',
    'Content-Length': Buffer.byteLength(body),
    Connection: 'close',
  }
  socket.end(`${responseHead(status, all)}\r\n${body}`)
  const timer = setTimeout(() => socket.destroy(), lingerMs)
  socket.once('close', () => clearTimeout(timer))
}

/** The status line and these headers, without the empty line. No value may contain a line break. */
export function responseHead(status: number, headers: OutgoingHttpHeaders): string {
  let head = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? 'Error'}\r\n`
  for (const name in headers) head += `${name}: ${headers[name] as string}\r\n`
  return head
}
