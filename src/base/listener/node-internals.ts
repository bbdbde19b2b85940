// The only file that may use undocumented parts of Node or of a library. Each function says why no public interface is enough, and has a test of
// its effect. Where a member can be checked, a version of Node without it causes an error, so that no limit is lost silently.
import type { IncomingMessage, OutgoingMessage, Server, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { Server as TlsServer } from 'node:tls'

const observers = new WeakMap<Duplex, (chunk: Buffer) => void>()
/** The sockets whose input waits in the kernel because of `suspendInput`. */
export const suspendedSockets = new WeakSet<Socket>()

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
 * Destroys a socket with a TCP reset. `resetAndDestroy` throws on a TLS socket. Calling it on the TCP socket leaves the TLS
 * socket open, and destroying that one then runs its `close` listeners at once, in the middle of the caller's work.
 */
export function resetSocket(socket: Socket): void {
  Object.assign(rawSocketOf(socket), { resetAndClosing: true })
  socket.destroy()
}

/**
 * The bytes of the running write that the kernel has not taken yet. No public counter shows progress within one large write, and
 * splitting such writes would cost every fast reader more system calls.
 */
export function queuedBytesOf(socket: Socket): number {
  const handle = (rawSocketOf(socket) as { _handle?: { writeQueueSize?: number } | null })._handle
  // A closed socket has no handle, and neither has another kind of stream that an HTTP server was given.
  if (handle === null || !((socket as Duplex) instanceof Socket)) return 0
  expectMember(handle?.writeQueueSize !== undefined, 'Socket._handle.writeQueueSize')
  return handle.writeQueueSize
}

/**
 * Gives a socket's reads to `receive` instead of its stream, which still reports their end. If `receive` returns false, the socket
 * stops reading until `continueInput`. A `data` listener would cost a tick for each read, and a paused socket goes on reading
 * until its buffer is full. Returns the function that ends the diversion.
 */
export function divertInput(socket: Duplex, receive: (chunk: Buffer) => boolean): () => void {
  const buffered = socket.read() as Buffer | null
  receiveWith(socket, receive)
  if (buffered !== null) receive(buffered)
  return () => receiveWith(socket, Duplex.prototype.push.bind(socket))
}

export function continueInput(socket: Duplex): void {
  Duplex.prototype.push.call(socket, Buffer.alloc(0))
}

/** Shows each of a socket's reads to `observe`, also while they are diverted. A `data` listener would miss those. */
export function observeInput(socket: Duplex, observe: (chunk: Buffer) => void): void {
  observers.set(socket, observe)
  receiveWith(socket, Duplex.prototype.push.bind(socket))
}

function receiveWith(socket: Duplex, receive: (chunk: Buffer) => boolean): void {
  const observe = observers.get(socket)
  socket.push = (chunk: Buffer | null) => {
    if (chunk === null) return Duplex.prototype.push.call(socket, null)
    observe?.(chunk)
    return receive(chunk)
  }
}

/** Leaves a socket's input in the kernel until the returned function is called. After `pause`, the socket would still read ahead. */
export function suspendInput(socket: Socket): () => void {
  type Handle = { reading?: boolean; readStart: () => number; readStop?: () => number }
  const handle = (socket as { _handle?: Handle | null })._handle
  if (handle === null) return () => {}
  expectMember(handle?.readStop !== undefined, 'Socket._handle.readStop')
  const { readStart } = handle
  suspendedSockets.add(socket)
  handle.readStop()
  // The socket's user may pause and resume it meanwhile. That only sets `reading`.
  handle.readStart = () => 0
  return () => {
    suspendedSockets.delete(socket)
    handle.readStart = readStart
    if (handle.reading === true && !socket.destroyed) handle.readStart()
  }
}

/** Gives bytes to the listeners of a flowing stream at once. `push` may buffer them, and costs a tick for each call. */
export function emitInput(stream: Duplex, bytes: Buffer): void {
  stream.emit('data', bytes)
}

/**
 * Removes the latest `data` listener of a socket and returns it, so that `ws` can be given its input piece by piece. The only
 * other way is a second stream for each WebSocket, which would also have to forward writes, pauses and the end.
 */
export function takeDataListener(socket: Duplex): (bytes: Buffer) => void {
  const listener = socket.listeners('data').at(-1) as ((bytes: Buffer) => void) | undefined
  expectMember(listener !== undefined, 'the data listener of a WebSocket')
  socket.off('data', listener)
  return listener.bind(socket)
}

/**
 * Initializes a decoder of `zstddec`, and returns the functions of its WebAssembly module. The package's own streaming loop never ends
 * on invalid input, and leaks its buffers if it is abandoned.
 */
export async function zstdExportsOf(decoder: { init(): Promise<void> }): Promise<unknown> {
  type Source = { readonly instance: { readonly exports: unknown } }
  const hooked = decoder as { _init?: (source: Source) => void }
  const { _init: finish } = hooked
  let exports: unknown
  hooked._init = (source) => {
    finish?.(source)
    exports = source.instance.exports
  }
  await decoder.init()
  expectMember(exports !== undefined, 'ZSTDDecoder._init')
  return exports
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

/**
 * Lets a client half-close after its last request, and still get the response. Hiding the end of the input from the server is
 * not enough: it must see the end to reject a request that is cut off, while earlier requests may still need their responses.
 */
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

/** Lets `isUpgrade` decide, once for each request, whether the HTTP server gives up the socket. Node 20 has no option for that. */
export function withUpgradeChoice(
  Base: typeof IncomingMessage,
  isUpgrade: (request: IncomingMessage, isOffered: boolean) => boolean,
): typeof IncomingMessage {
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
  }
}
