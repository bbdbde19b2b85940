import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { isLoopback } from '../loopback.ts'
import { resetSocket } from './node-internals.ts'
import { socketOf } from './paced-socket.ts'

/**
 * Ends a connection at once. If its client has stopped reading, it sends a reset: after a normal close, the kernel would keep
 * megabytes of unsent data for minutes, while the client returns for more.
 */
export function disconnect(stream: Duplex): void {
  const socket = socketOf(stream)
  if (socket.writableLength > 0) resetSocket(socket)
  stream.destroy()
}

/** Whether the other end is on this machine. It may be a proxy. */
export function isLocalConnection({ remoteAddress, localAddress }: Socket): boolean {
  return isLoopback(remoteAddress) || (remoteAddress !== undefined && remoteAddress === localAddress)
}
