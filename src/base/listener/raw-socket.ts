import type { Socket } from 'node:net'
import { isLoopback } from '../loopback.ts'

/**
 * The TCP socket below a TLS socket, or the plain socket itself. Only it can send a reset, and only it shows progress
 * within one large write. Node has no public accessor for it.
 */
export function rawSocketOf(socket: Socket): Socket {
  return (socket as { _parent?: Socket | null })._parent ?? socket
}

/**
 * Ends a connection at once. If its client has stopped reading, it sends a reset: after a normal close, the kernel would keep
 * megabytes of unsent data for minutes, while the client returns for more.
 */
export function disconnect(socket: Socket): void {
  // `resetAndDestroy` sets this flag too. But it closes the TCP socket first, and the TLS socket then frees a parser that still runs.
  if (socket.writableLength > 0) Object.assign(rawSocketOf(socket), { resetAndClosing: true })
  socket.destroy()
}

/** Whether the other end is on this machine. It may be a proxy. */
export function isLocalConnection({ remoteAddress, localAddress }: Socket): boolean {
  return isLoopback(remoteAddress) || (remoteAddress !== undefined && remoteAddress === localAddress)
}
