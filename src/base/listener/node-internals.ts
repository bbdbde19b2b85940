// The only file that may use undocumented parts of Node. Each function says why no public interface is enough, and has a test of
// its effect. Where a member can be checked, a version of Node without it causes an error, so that no limit is lost silently.
import type { IncomingMessage, OutgoingMessage, Server, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Server as TlsServer } from 'node:tls'

function expectMember(isPresent: boolean, name: string): asserts isPresent {
  if (isPresent) return
  throw new Error(
    `Synod needs ${name}, which Node ${process.version} lacks. Use an older Node, or a newer Synod.`,
  )
}

/** The TCP socket below a TLS socket, or the plain socket itself. Node has no public accessor for it. */
export function rawSocketOf(socket: Socket): Socket {
  if (!('encrypted' in socket)) return socket
  const parent = (socket as { _parent?: Socket | null })._parent
  expectMember(parent !== undefined, 'TLSSocket._parent')
  return parent ?? socket
}

/**
 * Destroys a socket with a TCP reset. `resetAndDestroy` throws on a TLS socket. Calling it on the TCP socket would make the TLS
 * socket free an HTTP parser that may still be running.
 */
export function resetSocket(socket: Socket): void {
  Object.assign(rawSocketOf(socket), { resetAndClosing: true })
  socket.destroy()
}

/** The bytes of the running write that the kernel has not taken yet. No public counter shows progress within one large write. */
export function queuedBytesOf(socket: Socket): number {
  const handle = (rawSocketOf(socket) as { _handle?: { writeQueueSize?: number } | null })._handle
  // A closed socket has no handle, and neither has another kind of stream that an HTTP server was given.
  if (handle === null || !((socket as Duplex) instanceof Socket)) return 0
  expectMember(handle?.writeQueueSize !== undefined, 'Socket._handle.writeQueueSize')
  return handle.writeQueueSize
}

/** Takes a socket read, or null for the end of the input. Returns false to stop the socket from reading. */
export type ReceiveInput = (chunk: Buffer | null) => boolean

/**
 * Gives a socket's input to `receive` instead of its stream, and returns the previous receiver. A `data` listener costs a tick for
 * each read, and cannot delay the end of the stream.
 */
export function divertInput(socket: Duplex, receive: ReceiveInput): ReceiveInput {
  const previous = socket.push.bind(socket)
  socket.push = receive
  return previous
}

/** Removes the latest `data` listener of a socket and returns it. `ws` has no other way to be given its input piece by piece. */
export function takeDataListener(socket: Duplex): (bytes: Buffer) => void {
  const listener = socket.listeners('data').at(-1) as ((bytes: Buffer) => void) | undefined
  expectMember(listener !== undefined, 'the data listener of a WebSocket')
  socket.off('data', listener)
  return listener.bind(socket)
}

/** Makes an intermediate CA a trust anchor. `tls.createServer` drops the option `allowPartialTrustChain`. */
export function allowPartialTrustChain(server: TlsServer): void {
  type Shared = { _sharedCreds?: { context?: { setAllowPartialTrustChain?: () => void } } }
  const context = (server as Shared)._sharedCreds?.context
  expectMember(context?.setAllowPartialTrustChain !== undefined, 'tls.Server._sharedCreds')
  context.setAllowPartialTrustChain()
}

/** Starts connection tracking in an HTTP server that never listens. It needs that for header timeouts and to close connections. */
export function trackConnections(server: Server): void {
  expectMember(server.emit('listening'), "the 'listening' handler of http.Server")
}

/** Lets a client half-close after its last request, and still get the response. */
export function respondAfterHalfClose(server: Server): void {
  expectMember('httpAllowHalfOpen' in server, 'http.Server.httpAllowHalfOpen')
  server.httpAllowHalfOpen = true
}

/** Call it when the socket has closed. Node 20 never closes a pipelined response that was still waiting for the socket. */
export function closeQueuedResponse(response: ServerResponse): void {
  if (response.socket === null && !response.destroyed) response.destroy().emit('close')
}

/** Whether Node sends the body in chunks. It decides that when it writes the headers. */
export function isChunked({ chunkedEncoding }: OutgoingMessage): boolean {
  expectMember(typeof chunkedEncoding === 'boolean', 'OutgoingMessage.chunkedEncoding')
  return chunkedEncoding
}

/**
 * Extends a class of requests in two ways:
 * - `isUpgrade` decides, once for each request, whether the HTTP server gives up the socket. Node 20 has no option for that.
 * - A body that Node discards after its response still passes through `push`, so that its chunks can be counted.
 */
export function withParserHooks(
  Base: typeof IncomingMessage,
  isUpgrade: (request: IncomingMessage, isOffered: boolean) => boolean,
): typeof IncomingMessage {
  expectMember('_dump' in Base.prototype, 'IncomingMessage._dump')
  // The fields cannot be private: Node's constructor sets `upgrade` before they would exist.
  return class extends Base {
    declare isUpgradeOffered: boolean | null
    declare isUpgradeTaken: boolean | undefined

    /** Decided once and cached, because Node reads this property again after parsing, and must get the same answer. */
    get upgrade(): boolean {
      return (this.isUpgradeTaken ??= isUpgrade(this, this.isUpgradeOffered === true))
    }

    set upgrade(isOffered: boolean | null) {
      this.isUpgradeOffered = isOffered
      this.isUpgradeTaken ??= undefined
    }

    _dump(): void {
      this.removeAllListeners('data').resume()
    }
  }
}

/**
 * Node pauses its parser while a client that pipelines does not read. TLS still delivers the rest of its read, which the parser
 * then drops with an error. A `data` listener makes Node pass the bytes through the socket's buffer instead.
 */
export function bufferEncryptedInput(server: Server): void {
  const ignore = (): void => {}
  server.on('connection', (socket: Socket) => {
    if ('encrypted' in socket) socket.on('data', ignore).off('data', ignore)
  })
}

/**
 * Stops an HTTP server from reading a socket, until the returned function is called. A plain `pause` is not enough, because the
 * server resumes the socket whenever a request wants more of its body.
 */
export function suspendReading(socket: Socket): () => void {
  let isWanted = !socket.isPaused()
  const pauseAgain = (): void => {
    isWanted = true
    // Emit 'pause' explicitly: the HTTP server stops reading at that event, and an already paused stream does not emit it.
    socket.pause().emit('pause')
  }
  socket.pause().on('resume', pauseAgain)
  return () => {
    socket.off('resume', pauseAgain)
    // Do not resume if Node has paused its parser for backpressure, as new data would trip an assertion. Node resumes it later.
    if (isWanted && (socket as { _paused?: boolean })._paused !== true) socket.resume()
  }
}

/** Restarts reading before an upgrade. `resume` emits its event a tick later, when the HTTP server no longer listens for it. */
export function resumeBeforeUpgrade(socket: Socket): void {
  socket.emit('resume')
}

type Parser = Record<number, (...lines: unknown[]) => unknown> & {
  readonly constructor: { readonly kOnHeaders?: number }
  readonly socket: Socket
}
const headerObservers = new WeakMap<Socket, (socket: Socket) => void>()
const observedParsers = new WeakSet<Parser>()

/**
 * Calls back for every 32 headers that an HTTP server parses from this socket. No public event reports headers that never end,
 * and one read can hold 16,000. Node reuses its parsers, so each is wrapped only once.
 */
export function observeHeaders(socket: Socket, onHeaders: (socket: Socket) => void): void {
  const { parser, _paused: isPaused } = socket as { parser?: Parser | null; _paused?: boolean }
  // The HTTP server has already detached its parser from this socket, so there is nothing to observe.
  if (parser === null) return
  const index = parser?.constructor.kOnHeaders
  expectMember(parser !== undefined && index !== undefined, 'HTTPParser.kOnHeaders')
  // Check early for `_paused`, which `suspendReading` needs. That runs only during a flood, too late to find the member missing.
  expectMember(isPaused !== undefined, 'Socket._paused')
  headerObservers.set(socket, onHeaders)
  if (observedParsers.has(parser)) return
  observedParsers.add(parser)
  const original = parser[index]!
  parser[index] = (...lines) => {
    headerObservers.get(parser.socket)?.(parser.socket)
    return original.apply(parser, lines)
  }
}
