export const HANDSHAKE_LIMITS = {
  /** A client can postpone the costly part of its handshake, so this many can become due at the same moment. */
  runningMax: 200,
  /** A handshake that has run this long gives way to a waiting one. */
  graceMs: 1_000,
  /** For a connection's first byte, and again for its handshake. */
  timeoutMs: 5_000,
  waitMsMax: 10_000,
}

export type HandshakeLimits = Readonly<typeof HANDSHAKE_LIMITS>

export interface HandshakeQueueOptions<Connection> {
  readonly limits: HandshakeLimits
  start(connection: Connection): void
  /** The queue has given up on the connection, and the callback must close it. */
  drop(connection: Connection): void
}

/**
 * Starts one TLS handshake per iteration of the event loop. A thousand at once would block the process for a second,
 * and the other brokers would suspect it.
 */
export class HandshakeQueue<Connection> {
  readonly #options: HandshakeQueueOptions<Connection>
  /** Each map holds the time at which a connection entered it, oldest first. */
  readonly #waiting = new Map<Connection, number>()
  readonly #running = new Map<Connection, number>()
  #isScheduled = false
  #timer: NodeJS.Timeout | undefined

  constructor(options: HandshakeQueueOptions<Connection>) {
    this.#options = options
  }

  add(connection: Connection): void {
    this.#waiting.set(connection, performance.now())
    this.#schedule()
  }

  /** Call it when a handshake has completed or a connection has closed. Returns false for an unknown connection. */
  remove(connection: Connection): boolean {
    const isKnown = this.#running.delete(connection) || this.#waiting.delete(connection)
    if (isKnown) this.#schedule()
    return isKnown
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.#step()
    })
  }

  #step(): void {
    const { runningMax, graceMs, timeoutMs, waitMsMax } = this.#options.limits
    clearTimeout(this.#timer)
    while (this.#dropOldest(this.#running, timeoutMs) || this.#dropOldest(this.#waiting, waitMsMax));
    const [next] = this.#waiting.keys()
    if (next !== undefined && (this.#running.size < runningMax || this.#dropOldest(this.#running, graceMs))) {
      this.#waiting.delete(next)
      this.#running.set(next, performance.now())
      this.#options.start(next)
      return this.#schedule()
    }
    const [oldestAtMs] = this.#running.values()
    if (oldestAtMs === undefined) return
    const dueAtMs = oldestAtMs + (next === undefined ? timeoutMs : graceMs)
    this.#timer = setTimeout(() => this.#schedule(), dueAtMs - performance.now()).unref()
  }

  #dropOldest(connections: Map<Connection, number>, ageMsMin: number): boolean {
    const [oldest] = connections
    if (oldest === undefined || performance.now() - oldest[1] < ageMsMin) return false
    connections.delete(oldest[0])
    this.#options.drop(oldest[0])
    return true
  }
}
