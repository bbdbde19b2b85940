import type { Socket } from 'node:net'
import type { Writable } from 'node:stream'

/** Between two looks of a process that runs far less time passes. */
const STANDSTILL_MS = 10_000

/** Finds out whether this process itself stood still (a paused machine, SIGSTOP): then all who read have their full time again. */
export class Standstill {
  #lookedAtMs: number

  constructor(nowMs: number) {
    this.#lookedAtMs = nowMs
  }

  /** Called at each look; true when it stood still since the last one. */
  isOver(nowMs: number): boolean {
    const beforeMs = this.#lookedAtMs
    this.#lookedAtMs = nowMs
    return nowMs - beforeMs >= STANDSTILL_MS
  }
}

/**
 * Whether bytes still leave a socket. A slow reader is fine as long as some do; only one that takes none is given up.
 * `writeQueueSize` is what Node's own socket timeout looks at: it falls while a single large write is taken in pieces,
 * which no public counter shows.
 */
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

  /** True if some byte left since the last call. `ignoredBytes`: written so far and no sign of life, like pings. */
  moved(ignoredBytes = 0): boolean {
    const queuedBytes = queueOf(this.#socket)
    const sentBytes = this.#socket.bytesWritten - this.#socket.writableLength - ignoredBytes
    const hasMoved = sentBytes > this.#sentBytesMax || queuedBytes < this.#queuedBytes
    this.#sentBytesMax = Math.max(this.#sentBytesMax, sentBytes)
    this.#queuedBytes = queuedBytes
    return hasMoved
  }
}

function queueOf(socket: Socket): number {
  const handle = (socket as { _handle?: { writeQueueSize?: number } | null })._handle
  return handle?.writeQueueSize ?? 0
}

/** Resolves when what was written has left the buffer, or when the reader is gone. */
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
