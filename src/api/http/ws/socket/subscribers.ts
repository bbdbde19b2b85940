import { SynodError } from '../../../../base/errors.ts'
import type { Timers } from '../../../../base/time/clock.ts'
import { Ticker } from '../../../../base/time/ticker.ts'
import { draining } from '../../../service/service.ts'
import { CLOSE_CODE } from './close-code.ts'

const HANDSHAKE_MS_MAX = 5_000
const SWEEP_MS = 5_000
/** The time between `goaway` and the close, in which a client can open a session on another broker. */
const GOAWAY_MS = 1_000
/** How long clients have to answer the close frame when this broker stops. */
const CLOSE_MS_MAX = 2_000

/** The server's view of an open socket. */
export interface ServedSocket {
  /** Serves until the socket is closed and its groups have been left. Never rejects. */
  run(): Promise<void>
  /** Checks timeouts and sends keepalives. Called every few seconds. */
  sweep(nowMs: number): void
  /** Sends `goaway`. Returns false if the protocol has no such frame or the socket is closing. */
  announceClose(closeInMs: number): boolean
  close(code: number, reason: string): void
  terminate(): void
}

/** Tracks a gateway's open WebSockets and pending handshakes, enforces their timeouts, and closes them when the broker stops. */
export class Subscribers {
  readonly #timers: Timers
  readonly #sessions = new Set<ServedSocket>()
  /** For each pending handshake, the function that fails it. */
  readonly #handshakes = new Set<(error: SynodError) => void>()
  #isClosing = false
  #sweeps: Ticker | undefined
  #whenEmpty: (() => void) | undefined

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Open sockets and pending handshakes. */
  get count(): number {
    return this.#sessions.size + this.#handshakes.size
  }

  /**
   * Runs a handshake, and serves the socket that `accept` opens. The handshake fails if it is still waiting for the log after
   * the timeout, or when the broker shuts down.
   */
  async open<Prepared>(
    prepare: () => Promise<Prepared>,
    accept: (prepared: Prepared, serve: (session: ServedSocket) => void) => void,
  ): Promise<void> {
    if (this.#isClosing) throw draining()
    try {
      accept(await this.#withTimeout(prepare), (session) => this.#add(session))
    } finally {
      this.#settle()
    }
  }

  /** Rejects new handshakes, sends `goaway` and closes all sockets. Destroys those that do not respond. */
  async closeAll(): Promise<void> {
    this.#isClosing = true
    for (const fail of this.#handshakes) fail(draining())
    const notified = [...this.#sessions].filter((session) => session.announceClose(GOAWAY_MS))
    const isNotified = new Set(notified)
    for (const session of this.#sessions)
      if (!isNotified.has(session)) session.close(CLOSE_CODE.STOPPING, 'The broker is shutting down')
    if (this.count === 0) return
    const closeTimer = this.#timers.later(
      () => {
        for (const session of notified) session.close(CLOSE_CODE.GOING_AWAY, 'The broker is shutting down')
      },
      notified.length === 0 ? 0 : GOAWAY_MS,
    )
    const timer = this.#timers.later(() => {
      for (const session of this.#sessions) session.terminate()
      // Stop waiting for coordinators to confirm acks. If an ack was lost, the lease expires and its records are delivered again.
      this.#sessions.clear()
      this.#settle()
    }, GOAWAY_MS + CLOSE_MS_MAX)
    await new Promise<void>((resolve) => (this.#whenEmpty = resolve))
    timer.cancel()
    closeTimer.cancel()
  }

  #withTimeout<Prepared>(prepare: () => Promise<Prepared>): Promise<Prepared> {
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => {
        timer.cancel()
        this.#handshakes.delete(fail)
        reject(error instanceof Error ? error : new Error('A handshake failed.', { cause: error }))
      }
      const timer = this.#timers.later(() => {
        fail(
          new SynodError('overloaded', 'The start position was not found in time.', {
            hint: 'Subscribe again.',
          }),
        )
      }, HANDSHAKE_MS_MAX)
      this.#handshakes.add(fail)
      prepare().then((prepared) => {
        timer.cancel()
        this.#handshakes.delete(fail)
        resolve(prepared)
      }, fail)
    })
  }

  #add(session: ServedSocket): void {
    this.#sessions.add(session)
    if (this.#sweeps === undefined) this.#scheduleSweep()
    void session.run().then(() => {
      this.#sessions.delete(session)
      this.#settle()
    })
    if (this.#isClosing) session.close(CLOSE_CODE.STOPPING, 'The broker is shutting down')
  }

  /** Starts the one timer that checks all open sockets for timeouts. It runs only while there are any. */
  #scheduleSweep(): void {
    this.#sweeps = new Ticker(this.#timers, SWEEP_MS, () => {
      const nowMs = this.#timers.nowMs()
      for (const session of this.#sessions) session.sweep(nowMs)
    })
    this.#sweeps.start()
  }

  #settle(): void {
    if (this.#sessions.size === 0) {
      this.#sweeps?.stop()
      this.#sweeps = undefined
    }
    if (this.count === 0) this.#whenEmpty?.()
  }
}
