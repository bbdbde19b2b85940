import type { Socket } from 'node:net'

/**
 * The TCP socket below a TLS socket, or the plain socket itself. Only it can send a reset, and only it shows progress
 * within one large write. Node has no public accessor for it.
 */
export function rawSocketOf(socket: Socket): Socket {
  return (socket as { _parent?: Socket | null })._parent ?? socket
}
