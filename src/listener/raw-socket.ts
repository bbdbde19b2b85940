import type { Socket } from 'node:net'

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
  if (socket.writableLength > 0 && !socket.destroyed) rawSocketOf(socket).resetAndDestroy()
  socket.destroy()
}
