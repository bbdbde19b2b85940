import { FairQueue } from '../pools/fair-queue.ts'

export const HANDSHAKE_LIMITS = {
  /** The most handshakes in progress. Clients can delay the costly part, so this many could need the CPU at the same moment. */
  runningMax: 200,
  /** A handshake that has run this long gives up its slot to a waiting one. */
  graceMs: 1_000,
  /** The timeout for a connection's first byte, and again for its handshake. */
  timeoutMs: 5_000,
  waitMsMax: 10_000,
}

export type HandshakeLimits = Readonly<typeof HANDSHAKE_LIMITS>

export interface HandshakeQueueOptions<Connection> {
  readonly limits: HandshakeLimits
  start(connection: Connection): void
  /** Whether the rest of the handshake needs little CPU. If so, it may finish without counting towards `runningMax`. */
  isAlmostDone(connection: Connection): boolean
  /** The queue has given up on the connection, and the callback must close it. */
  drop(connection: Connection): void
}

/**
 * Starts one TLS handshake per iteration of the event loop. A thousand at once would block the process for a second,
 * and the other brokers would suspect it.
 */
export class HandshakeQueue<Connection> {
  readonly #options: HandshakeQueueOptions<Connection>
  /** Each map holds the time at which a connection began to wait or to run, oldest first. */
  readonly #waiting = new Map<Connection, number>()
  readonly #running = new Map<Connection, number>()
  readonly #finishing = new Map<Connection, number>()
  /** The order in which the waiting connections start. */
  readonly #turns = new FairQueue<Connection>()
  #isScheduled = false
  #timer: NodeJS.Timeout | undefined

  constructor(options: HandshakeQueueOptions<Connection>) {
    this.#options = options
  }

  add(connection: Connection, caller: string): void {
    this.#turns.add(caller, connection)
    this.#waiting.set(connection, performance.now())
    this.#schedule()
  }

  /** Call it when a handshake has completed or a connection has closed. Returns false for an unknown connection. */
  remove(connection: Connection): boolean {
    this.#turns.delete(connection)
    const isKnown = [this.#running, this.#finishing, this.#waiting].some((each) => each.delete(connection))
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
    const { graceMs, timeoutMs, waitMsMax } = this.#options.limits
    clearTimeout(this.#timer)
    this.#dropOlder(this.#waiting, waitMsMax)
    this.#dropOlder(this.#running, timeoutMs)
    this.#dropOlder(this.#finishing, timeoutMs)
    const isAnyWaiting = this.#waiting.size > 0
    if (isAnyWaiting && this.#freeCapacity()) {
      const next = this.#turns.shift()!
      this.#waiting.delete(next)
      this.#running.set(next, performance.now())
      this.#options.start(next)
      return this.#schedule()
    }
    const [runningAtMs = Infinity] = this.#running.values()
    const [finishingAtMs = Infinity] = this.#finishing.values()
    const dueAtMs = Math.min(runningAtMs + (isAnyWaiting ? graceMs : timeoutMs), finishingAtMs + timeoutMs)
    if (dueAtMs < Infinity)
      this.#timer = setTimeout(() => this.#schedule(), Math.max(1, dueAtMs - performance.now())).unref()
  }

  /** Frees a slot, if needed, by taking it from the oldest handshake. Returns false if even that one is still within `graceMs`. */
  #freeCapacity(): boolean {
    const { runningMax, graceMs } = this.#options.limits
    const [oldest] = this.#running
    if (oldest === undefined || this.#running.size < runningMax) return true
    const [connection, startedAtMs] = oldest
    if (performance.now() - startedAtMs < graceMs) return false
    this.#running.delete(connection)
    if (this.#options.isAlmostDone(connection)) this.#finishing.set(connection, startedAtMs)
    else this.#options.drop(connection)
    return true
  }

  #dropOlder(connections: Map<Connection, number>, ageMs: number): void {
    for (const [connection, sinceMs] of connections) {
      if (performance.now() - sinceMs < ageMs) return
      connections.delete(connection)
      this.#turns.delete(connection)
      this.#options.drop(connection)
    }
  }
}
