import {
  request as plainRequest,
  type ClientRequest,
  type IncomingMessage,
  type OutgoingMessage,
  type Server,
  type ServerResponse,
} from 'node:http'
import { request as tlsRequest } from 'node:https'
import type { Socket } from 'node:net'
import type { ConnectionOptions, TLSSocket } from 'node:tls'
import { invariant } from '../../base/invariant.ts'
import { createSingleRequestServer } from '../../base/listener/http-server.ts'
import { Listener } from '../../base/listener/listener.ts'
import { isChunked } from '../../base/listener/node-internals.ts'
import type { ListenerTls } from '../../base/listener/tls-front.ts'
import type { Pool } from '../../base/pools/pool.ts'
import { RequestProblem, respondWithProblem } from './http-messages.ts'
import { CONNECTIONS_CHECK_MS, CONNECTIONS_MAX, HEADERS_COUNT_MAX, HEADERS_TIMEOUT_MS } from './limits.ts'
import { brokerNames } from './shared-lookup.ts'
import type {
  BodyEvents,
  ConnectionFailure,
  HttpHeaders,
  IncomingConnection,
  InternalServer,
  OutgoingConnection,
  OutgoingRequest,
  ResponseEvents,
  Sockets,
} from './sockets.ts'
import type { PeerAddress } from './transport.ts'

/** Returns the current certificates and CAs for a connection to another broker. */
export type DialTls = () => ConnectionOptions

export interface TcpSocketsOptions {
  /** TLS for incoming connections. Undefined for plain HTTP. */
  readonly listenTls?: ListenerTls | undefined
  /** TLS for outgoing connections. Undefined for plain HTTP. A peer's certificate must name the dialled host. */
  readonly dialTls?: DialTls | undefined
  /** Lowers the limit on incoming connections, for a process with few file descriptors. */
  readonly connectionsMax?: number | undefined
}

const CRLF = Buffer.from('\r\n')
const CLOSED: ConnectionFailure = { kind: 'lost', detail: 'The connection was closed.' }

/** Connections between processes: HTTP/1.1 over TCP, with or without TLS. */
export class TcpSockets implements Sockets {
  readonly #options: TcpSocketsOptions
  /** One promise per outgoing connection, which resolves when the connection is closed. */
  readonly #dialled = new Set<Promise<void>>()
  #listening: { readonly http: Server; readonly listener: Listener } | undefined

  constructor(options: TcpSocketsOptions = {}) {
    this.#options = options
  }

  get port(): number {
    invariant(this.#listening !== undefined, 'The internal port is read after it is opened.')
    return this.#listening.listener.port
  }

  get pools(): Pool[] {
    return this.#listening === undefined ? [] : [this.#listening.listener.connections]
  }

  listen(bind: PeerAddress, server: InternalServer): Promise<void> {
    const http = createSingleRequestServer(
      {
        // No request timeout, because a lane is a request that never ends. Other bodies have their own timeout in `readFiniteBody`.
        requestTimeout: 0,
        headersTimeout: HEADERS_TIMEOUT_MS,
        connectionsCheckingInterval: CONNECTIONS_CHECK_MS,
      },
      (request, response) => server.serve(incoming(request, response, listener)),
    )
    http.maxHeadersCount = HEADERS_COUNT_MAX
    const listener = listenerOf(http, this.#options, server)
    this.#listening = { http, listener }
    return listener.listen(bind)
  }

  dial(
    { host, port }: PeerAddress,
    { path, headers, body }: OutgoingRequest,
    events: ResponseEvents,
  ): OutgoingConnection {
    const tls = this.#options.dialTls
    const options = { host, port, path, headers, lookup: brokerNames.lookup, method: 'POST', agent: false }
    const request = tls === undefined ? plainRequest(options) : tlsRequest({ ...tls(), ...options })
    const reader = new BodyReading(events)
    const connection = {
      isConnected: false,
      write: write.bind(undefined, request),
      destroy() {
        reader.stop()
        request.destroy()
      },
    }
    request.setNoDelay(true)
    request.once('socket', (socket) => socket.once('connect', () => (connection.isConnected = true)))
    request.on('error', (error) => reader.end(failureOf(request, error, tls)))
    request.on('response', (response) => {
      reader.follow(response)
      events.onResponse(response.statusCode ?? 0, response.headers)
    })
    const closed = new Promise<void>((resolve) => {
      request.once('close', () => {
        this.#dialled.delete(closed)
        resolve()
        // Report the close only if the response is incomplete. A complete one may still have chunks to deliver.
        if (!reader.isComplete) reader.end(CLOSED)
      })
    })
    this.#dialled.add(closed)
    if (body === undefined) request.flushHeaders()
    else request.end(body)
    return connection
  }

  async close(): Promise<void> {
    const closed = this.#listening?.listener.close()
    this.#listening?.http.closeAllConnections()
    await closed
    await Promise.all(this.#dialled)
  }
}

/** Turns the many events of a body into `BodyEvents`, with exactly one end. */
class BodyReading {
  #events: BodyEvents | undefined
  #message: IncomingMessage | undefined

  constructor(events: BodyEvents) {
    this.#events = events
  }

  get isComplete(): boolean {
    return this.#message?.complete === true
  }

  follow(message: IncomingMessage): void {
    this.#message = message
    message.on('data', (chunk: Buffer) => this.#events?.onData(chunk))
    message.on('end', () => this.end())
    message.on('error', (error) => this.end({ kind: 'lost', detail: error.message }))
    message.on('close', () => this.end(CLOSED))
  }

  end(failure?: ConnectionFailure): void {
    const events = this.#events
    this.stop()
    events?.onEnd(failure)
  }

  stop(): void {
    this.#events = undefined
  }
}

function incoming(
  request: IncomingMessage,
  response: ServerResponse,
  listener: Listener,
): IncomingConnection {
  const { socket } = request
  let reader: BodyReading | undefined
  return {
    method: request.method ?? '',
    path: request.url ?? '',
    headers: request.headers,
    remoteAddress: socket.remoteAddress,
    read(events) {
      reader = new BodyReading(events)
      reader.follow(request)
      response.on('error', () => reader?.end(CLOSED)).on('close', () => reader?.end(CLOSED))
    },
    respond: respond.bind(undefined, request, response),
    write: write.bind(undefined, response),
    destroy() {
      reader?.stop()
      socket.destroy()
    },
    trust(peer, host) {
      if (host !== undefined && socket.remoteAddress !== undefined)
        brokerNames.heardFrom(host, socket.remoteAddress)
      // A peer has only one authenticated lane of each kind, so it is safe to exempt these connections from eviction.
      const claim = listener.claimOf(socket)
      claim.moveTo({ group: 'brokers', caller: String(peer), isAdmin: true })
      claim.pin()
    },
  }
}

function respond(
  { socket }: IncomingMessage,
  response: ServerResponse,
  status: number,
  headers: HttpHeaders,
  body?: string,
): void {
  if (response.headersSent) return void socket.destroy()
  if (body === undefined) return response.writeHead(status, headers).flushHeaders()
  // Close the socket after the response instead of reading the rest of the request's body, which may be endless.
  response.once('finish', () => socket.destroySoon())
  response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(body) }).end(body)
}

function write(message: OutgoingMessage, parts: readonly Buffer[], onTaken: () => void): void {
  const last = parts.length - 1
  const { socket } = message
  // If nothing is buffered, write the HTTP chunk straight to the socket. Node would write it as four pieces, one tick later.
  if (last === 0 && isChunked(message) && message.writableLength === 0 && socket?.writable === true)
    return writeChunk(socket, parts[0]!, onTaken)
  message.cork()
  for (let at = 0; at < last; at++) message.write(parts[at])
  message.write(parts[last], onTaken)
  message.uncork()
}

/** Writes one HTTP chunk. If the kernel takes it at once, calls `onTaken` now instead of a tick later, which saves a timeout timer. */
function writeChunk(socket: Socket, data: Buffer, onTaken: () => void): void {
  let isTaken = false
  const taken = (): void => {
    if (isTaken) return
    isTaken = true
    onTaken()
  }
  socket.write(httpChunk(data), taken)
  if (socket.writableLength === 0) taken()
}

/** One chunk of a chunked body (RFC 9112, section 7.1). `data` must not be empty, since that would end the body. */
function httpChunk(data: Buffer): Buffer {
  const sizeLine = `${data.length.toString(16)}\r\n`
  const chunk = Buffer.allocUnsafe(sizeLine.length + data.length + CRLF.length)
  for (let at = 0; at < sizeLine.length; at++) chunk[at] = sizeLine.charCodeAt(at)
  chunk.set(data, sizeLine.length)
  chunk.set(CRLF, sizeLine.length + data.length)
  return chunk
}

function listenerOf(http: Server, options: TcpSocketsOptions, { counters, log }: InternalServer): Listener {
  const { listenTls: tls, connectionsMax = CONNECTIONS_MAX } = options
  return new Listener({
    name: 'internal',
    http,
    connectionsMax: Math.min(connectionsMax, CONNECTIONS_MAX),
    front: tls && {
      tls,
      refusePlaintext(request, response) {
        const setting = tls.secrets === undefined ? 'internal.tls, with the mode' : 'internal.encryption to'
        const detail = `This internal port requires TLS: on the connecting broker, set ${setting} prefer or require.`
        const connection = { respond: respond.bind(undefined, request, response) }
        respondWithProblem(connection, new RequestProblem(400, 'TLS required', detail))
      },
      onUntrustedClient: (reason) =>
        log.warnOnce(
          `untrusted ${reason}`,
          'Rejected a certificate that internal.tls.clientCaFile does not trust.',
          { reason },
        ),
      onUnknownSecret() {
        counters.authenticationFailures++
        log.warnOnce('unknown secret', 'Rejected a broker that encrypts with a different cluster secret.')
      },
    },
    onError: ({ message: reason }) =>
      log.warnOnce(`accept ${reason}`, 'The internal listener failed.', { reason }),
  })
}

function failureOf(
  request: ClientRequest,
  error: NodeJS.ErrnoException,
  tls: DialTls | undefined,
): ConnectionFailure {
  if (error.code === 'ECONNREFUSED') return { kind: 'refused', detail: 'The connection was refused.' }
  const mismatch = tlsMismatch(request, error, tls)
  return mismatch === undefined
    ? { kind: 'lost', detail: error.message }
    : { kind: 'rejected', detail: mismatch }
}

/** Explains a dialer's error if its cause is a TLS setting. */
function tlsMismatch(
  request: ClientRequest,
  error: NodeJS.ErrnoException,
  tls: DialTls | undefined,
): string | undefined {
  const { code = '', message } = error
  const isUntrusted = Boolean((request.socket as TLSSocket | null)?.authorizationError)
  // A TLS server sends this alert if it does not know the pre-shared key that was offered, and has no certificate to use instead.
  const hasNoCertificate = message.includes('alert handshake failure')
  const isPlain = /wrong version number|packet length too long/.test(message)
  if (tls?.().pskCallback !== undefined) {
    if (isPlain)
      return 'The peer does not use TLS: set its internal.encryption to allow or higher, or to allow on this broker.'
    if (isUntrusted)
      return 'The peer requires certificates, or has another cluster secret: set its internal.tls.mode to prefer, or run `synod doctor`.'
    return hasNoCertificate
      ? 'The peer has a different cluster secret: give all brokers the same clusterSecretFile.'
      : undefined
  }
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return `The peer's certificate does not name the address that was dialled (${message.replace(/^.*?altnames: /, '').trim()}).`
  if (code === 'CERT_HAS_EXPIRED') return "The peer's certificate has expired."
  if (isUntrusted)
    return `The peer's certificate is not trusted (${message}): check internal.tls.caFile, and that the peer's certFile has its intermediate CAs.`
  if (isPlain || hasNoCertificate)
    return `The peer ${isPlain ? 'does not use TLS' : 'has no certificate'}: set its internal.tls, or set internal.tls.mode to allow on this broker.`
  return undefined
}
