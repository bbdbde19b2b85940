import type { Socket } from 'node:net'
import type { Writable } from 'node:stream'
import { queuedBytesOf } from '../../../base/listener/node-internals.ts'

/** A longer gap between two periodic stall checks means that this process was paused. Clients' stall timeouts then restart. */
export const SWEEP_GAP_MS_MAX = 10_000

/** Detects whether a socket is still sending, to distinguish a slow reader from a stalled one. */
export class DrainMonitor {
  readonly #socket: Socket
  #sentBytesMax = 0
  #queuedBytes = 0

  constructor(socket: Socket) {
    this.#socket = socket
  }

  /** Bytes that were written and have not left this process. */
  get waitingBytes(): number {
    return this.#socket.writableLength
  }

  /**
   * Whether any byte was sent since the last call. `ignoredBytes`: the total of bytes that do not count, such as pings.
   */
  moved(ignoredBytes = 0): boolean {
    const queuedBytes = queuedBytesOf(this.#socket)
    const sentBytes = this.#socket.bytesWritten - this.#socket.writableLength - ignoredBytes
    const hasMoved = sentBytes > this.#sentBytesMax || queuedBytes < this.#queuedBytes
    this.#sentBytesMax = Math.max(this.#sentBytesMax, sentBytes)
    this.#queuedBytes = queuedBytes
    return hasMoved
  }
}

/** Resolves when the stream has drained or closed. */
export function drained(sink: Writable): Promise<void> {
  return new Promise((resolve) => {
    const settle = (): void => {
      sink.off('drain', settle)
      sink.off('close', settle)
      resolve()
    }
    sink.on('drain', settle)
    sink.on('close', settle)
    if (sink.destroyed) settle()
  })
}
