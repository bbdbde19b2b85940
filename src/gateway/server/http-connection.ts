import { STATUS_CODES, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

import { SynodError } from '../../errors.ts'
import { PauseDetector } from '../../time/pause-detector.ts'
import { problemHeaders, toProblem } from '../problem.ts'
import { DrainMonitor, SWEEP_GAP_MS_MAX } from './drain-monitor.ts'

/** Requests of one connection that were read and are not answered. Nobody pipelines so many in good faith. */
export const PENDING_RESPONSES_MAX = 1_000

interface Connection {
  /** Answers that are due, the oldest first. */
  readonly due: Set<ServerResponse>
  latest: ServerResponse | undefined
  readonly outflow: DrainMonitor
  /** When it was last seen that a byte had left, or that none waited. */
  movedAtMs: number
}

/**
 * Counts the answers that are due on each connection, and ends those connections whose client stopped reading. Node's
 * socket timeout does not do that: it starts anew with every byte that the client sends.
 */
export class ConnectionTracker {
  readonly #connections = new Map<Duplex, Connection>()
  readonly #broken = new WeakSet<Duplex>()
  readonly #responseStallMs: number
  readonly #pauses = new PauseDetector(SWEEP_GAP_MS_MAX, performance.now())

  constructor(responseStallMs: number) {
    this.#responseStallMs = responseStallMs
  }

  /**
   * The promise resolves when all earlier answers have left; undefined when there is none. It never does when the connection
   * ends before, and is forgotten with it.
   */
  begin(request: IncomingMessage, response: ServerResponse): Promise<void> | undefined {
    const { socket } = request
    const connection = this.#connections.get(socket) ?? this.#open(socket)
    const { due, latest } = connection
    connection.latest = response
    due.add(response)
    response.once('close', () => due.delete(response))
    if (due.size > PENDING_RESPONSES_MAX) socket.destroy()
    if (latest === undefined || !due.has(latest)) return undefined
    return new Promise((resolve) => latest.once('close', resolve))
  }

  #open(socket: Socket): Connection {
    const outflow = new DrainMonitor(socket)
    const connection = {
      due: new Set<ServerResponse>(),
      latest: undefined,
      outflow,
      movedAtMs: performance.now(),
    }
    this.#connections.set(socket, connection)
    socket.once('close', () => this.#connections.delete(socket))
    return connection
  }

  /** True at the first call for a connection: one error breaks it, and more follow from what else arrives. */
  breaks(socket: Duplex): boolean {
    if (this.#broken.has(socket)) return false
    this.#broken.add(socket)
    return true
  }

  /** What else comes on it was refused with the error: it must not be done. */
  isBroken(socket: Duplex): boolean {
    return this.#broken.has(socket)
  }

  /** The answer to the request that was understood last. */
  latestOn(socket: Duplex): ServerResponse | undefined {
    return this.#connections.get(socket)?.latest
  }

  /** The answers that are due on this connection, the oldest first. */
  dueOn(socket: Duplex): readonly ServerResponse[] {
    return [...(this.#connections.get(socket)?.due ?? [])]
  }

  /** Ends the connections of which nothing has left for too long though something waits. An answer may well wait for events. */
  sweep(): void {
    const nowMs = performance.now()
    const wasPaused = this.#pauses.check(nowMs) > 0
    for (const [socket, connection] of this.#connections) {
      const { due, outflow } = connection
      const isWaiting = due.size > 0 && outflow.waitingBytes > 0
      if (outflow.moved() || !isWaiting || wasPaused) connection.movedAtMs = nowMs
      else if (nowMs - connection.movedAtMs >= this.#responseStallMs) socket.destroy()
    }
  }
}

/**
 * Aborts when the client is gone, or has ended its side of the connection: it may still take an answer, but one that has left looks
 * the same. So nothing that may never come is waited for any more. Aborts with `closing` too, if that is given. (`AbortSignal.any` would
 * leave something behind on a signal that lives long, for each request.)
 */
export function leaving(response: ServerResponse, closing?: AbortSignal): AbortSignal {
  const { socket } = response.req
  const left = new AbortController()
  const abort = (): void => left.abort()
  if (socket.readableEnded || response.destroyed || closing?.aborted === true) abort()
  // It tells of its end no more, so what follows would stay for good.
  if (response.destroyed) return left.signal
  socket.once('end', abort)
  closing?.addEventListener('abort', abort)
  response.once('close', () => {
    socket.off('end', abort)
    closing?.removeEventListener('abort', abort)
    abort()
  })
  return left.signal
}

const URL_HINT = 'Percent-encode spaces and non-ASCII characters in the URL: a space is %20.'
/** The usual causes of the parser's errors. */
const PARSER_HINTS: Readonly<Record<string, string>> = {
  HPE_INVALID_URL: URL_HINT,
  HPE_INVALID_CONSTANT: URL_HINT,
  HPE_INVALID_HEADER_TOKEN: 'A header has a space in its name, or a control character such as a line break.',
}

/** What node's parser or its timers object to, in our words. */
function connectionError(error: ConnectionError, headersTimeoutMs: number): SynodError {
  if (error.code === 'HPE_HEADER_OVERFLOW')
    return new SynodError('headers-too-large', 'The headers have more than 16 KiB.', {
      hint:
        'In a browser the cause is usually cookies, which all ports of a host share: clear them, or use another host name ' +
        '(127.0.0.1 instead of localhost). Otherwise shorten the URL or the longest header.',
    })
  if (error.code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return new SynodError('request-timeout', `The headers did not end within ${headersTimeoutMs} ms.`, {
      hint: 'Send them at once.',
    })
  return new SynodError('malformed-request', 'The request is not valid HTTP/1.1.', {
    hint: PARSER_HINTS[error.code ?? ''] ?? 'Try the same with curl -v and compare.',
  })
}

export interface ConnectionErrorParts {
  readonly watch: ConnectionTracker
  /** Its body is still awaited, and nothing was done before that. */
  isAwaited(request: IncomingMessage): boolean
  readonly broker: string
  readonly headersTimeoutMs: number
  readonly lingerMs: number
  readonly newRequestId: () => string
}

type ConnectionError = Error & { readonly code?: string }

/**
 * Answers what never became a request, or broke inside its body, with a problem as well; after what came before it and was
 * understood: that may have changed something, and must not be told that it was malformed.
 */
export function handleConnectionError(
  error: ConnectionError,
  socket: Duplex,
  parts: ConnectionErrorParts,
): void {
  if (error.code !== 'ERR_HTTP_REQUEST_TIMEOUT') return breakOff(error, socket, parts)
  // After this process stood still node looks at the time before it reads what has come: only who is still silent then is late.
  const latest = parts.watch.latestOn(socket)
  setImmediate(() => {
    if (parts.watch.latestOn(socket) === latest) breakOff(error, socket, parts)
  })
}

function breakOff(error: ConnectionError, socket: Duplex, parts: ConnectionErrorParts): void {
  if (!parts.watch.breaks(socket)) return
  const due = parts.watch.dueOn(socket)
  const understood = due.findLast((response) => response.req.complete)
  if (understood === undefined || due.some((response) => response.headersSent)) refuse(error, socket, parts)
  else understood.once('close', () => refuse(error, socket, parts))
}

function refuse(error: ConnectionError, socket: Duplex, parts: ConnectionErrorParts): void {
  const [begun, ...more] = parts.watch.dueOn(socket)
  // Nobody is told that nothing was done of a request that is being worked on, and an answer that has begun cannot be followed by another.
  const isUnderWay =
    begun !== undefined && (more.length > 0 || begun.headersSent || !parts.isAwaited(begun.req))
  if (!socket.writable || error.code === 'ECONNRESET' || isUnderWay) {
    socket.destroy()
    return
  }
  const problem = toProblem(connectionError(error, parts.headersTimeoutMs), parts.newRequestId(), '/')
  const body = JSON.stringify(problem)
  const headers = {
    ...problemHeaders(problem),
    'Request-Id': problem.requestId,
    'Synod-Broker': parts.broker,
    'X-Content-Type-Options': 'nosniff',
    'Content-Length': Buffer.byteLength(body),
    Connection: 'close',
  }
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`)
  socket.end(
    `HTTP/1.1 ${problem.status} ${STATUS_CODES[problem.status] ?? 'Error'}\r\n${lines.join('')}\r\n${body}`,
  )
  const timer = setTimeout(() => socket.destroy(), parts.lingerMs)
  socket.once('close', () => clearTimeout(timer))
}

/**
 * Node hands any request with an Upgrade header over as an upgrade, also the offer of HTTP/2 that some clients make with
 * every first request. Such a request is put back on the connection without the offer, to be answered as usual.
 */
export function withdrawUpgrade(
  server: Server,
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
): void {
  const lines = [`${request.method ?? 'GET'} ${request.url ?? '/'} HTTP/${request.httpVersion}`]
  const { rawHeaders } = request
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index] ?? ''
    if (!/^(?:upgrade|http2-settings|connection)$/i.test(name))
      lines.push(`${name}: ${rawHeaders[index + 1] ?? ''}`)
  }
  const again = Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1')
  socket.unshift(Buffer.concat([again, head]))
  server.emit('connection', socket)
}
