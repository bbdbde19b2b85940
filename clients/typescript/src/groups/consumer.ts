import type { ServerFrame } from '../frames.ts'
import type { Reachability } from '../reachability.ts'
import { SID } from '../socket.ts'
import type { Lease } from './lease.ts'
import { Link, type LinkOptions } from './link.ts'
import type { Mode, Send } from './mode.ts'
import { OrderedMode } from './ordered.ts'
import { QueueMode } from './queue.ts'

const TICK_MS = 200
/** How long the last acks may take. This covers a failover. */
const CLOSE_MS = 10_000

/** Hands the records of a group to any number of handlers. Each calls `next` and `finish` in turn. */
export class Consumer {
  readonly #options: LinkOptions
  readonly #warn: (message: string) => void
  readonly #link: Link
  readonly #timer: ReturnType<typeof setInterval>
  readonly #idle: ((lease: Lease | undefined) => void)[] = []
  readonly #running = new Set<Lease>()
  /** Known once the broker has answered. */
  #mode: Mode | undefined
  #tickedAtMs = performance.now()
  #isStopping = false
  #error: Error | undefined
  #closing: { readonly resolve: (isConfirmed: boolean) => void; readonly untilMs: number } | undefined
  #hasUnsubscribed = false

  constructor(options: LinkOptions, reachability: Reachability) {
    this.#options = options
    this.#warn = reachability.warn
    this.#link = new Link(options, reachability, {
      onFrame: (frame) => this.#receive(frame),
      onDisconnected: (safeUntilMs) => {
        this.#hasUnsubscribed = false
        this.#mode?.onDisconnected(safeUntilMs)
      },
      onFailed: (error) => this.#fail(error),
    })
    this.#timer = setInterval(() => this.#tick(), TICK_MS)
    this.#isStopping = options.signal?.aborted === true
    options.signal?.addEventListener('abort', this.stop)
  }

  /** Waits for a record. Returns undefined once the consumer is stopping. */
  next(): Promise<Lease | undefined> {
    return new Promise((resolve) => {
      this.#idle.push(resolve)
      this.#advance()
    })
  }

  finish(lease: Lease): void {
    this.#running.delete(lease)
    this.#mode?.finish(lease)
    this.#advance()
  }

  /** Hands out no more records. The leases of running ones are still extended. */
  readonly stop = (): void => {
    this.#isStopping = true
    this.#advance()
  }

  /** Waits until the acks are durable, and leaves the group. Throws the error that stopped the consumer, if one did. */
  async close(): Promise<void> {
    this.#loseAll('the consumer was closed')
    if (this.#mode !== undefined && this.#error === undefined) {
      const isConfirmed = await new Promise<boolean>((resolve) => {
        this.#closing = { resolve, untilMs: performance.now() + CLOSE_MS }
        this.stop()
      })
      if (!isConfirmed)
        this.#warn(`No broker confirmed the last acks of group '${this.#options.group}'. Some records may be delivered again.`)
    }
    clearInterval(this.#timer)
    this.#options.signal?.removeEventListener('abort', this.stop)
    this.#link.close()
    if (this.#error !== undefined) throw this.#error
  }

  #receive(frame: ServerFrame): void {
    if (frame.type === 'subscribed') {
      const send: Send = (each) => {
        if (!this.#hasUnsubscribed) this.#link.send(each)
      }
      this.#mode ??= frame.mode === 'queue' ? new QueueMode(send) : new OrderedMode(send)
    } else if (frame.type === 'end') this.#closing?.resolve(true)
    else if (frame.type === 'reset')
      this.#warn(`${frame.lost} records of '${this.#options.topic}' were trimmed before group '${this.#options.group}' read them.`)
    this.#mode?.onFrame(frame, performance.now())
    // Browsers slow down the timers of hidden pages, but not their sockets.
    if (this.#isTickOverdue()) this.#tick()
    else this.#advance()
  }

  #tick(): void {
    this.#link.dropIfSilent()
    this.#tickedAtMs = performance.now()
    this.#mode?.tick(this.#tickedAtMs)
    if (this.#closing !== undefined && this.#tickedAtMs >= this.#closing.untilMs) this.#closing.resolve(false)
    this.#advance()
  }

  #advance(): void {
    if (this.#isStopping) return this.#windDown()
    // After a freeze the leases may be over. Handlers that never wait for I/O must also let the heartbeats in.
    if (this.#mode === undefined || this.#isTickOverdue()) return
    while (this.#idle.length > 0) {
      const lease = this.#mode.take()
      if (lease === undefined) return this.#link.request(this.#mode.creditFor(this.#idle.length))
      this.#running.add(lease)
      this.#idle.shift()?.(lease)
    }
  }

  #windDown(): void {
    for (const resolve of this.#idle.splice(0)) resolve(undefined)
    this.#mode?.releaseIdle()
    if (this.#closing === undefined || this.#hasUnsubscribed) return
    if (!this.#link.isSubscribed || this.#mode?.isFlushed !== true) return
    this.#hasUnsubscribed = true
    // A record that made its loop throw must count as an attempt, or it would never be parked.
    const hasAbandoned = [...this.#running].some(({ isSettled }) => !isSettled)
    this.#link.send({ type: 'unsubscribe', id: 'end', sid: SID, rest: hasAbandoned ? undefined : 'released' })
  }

  #fail(error: Error): void {
    this.#error = error
    this.stop()
    this.#loseAll('the subscription failed')
    this.#closing?.resolve(false)
  }

  #loseAll(why: string): void {
    for (const lease of this.#running) lease.lose(why)
  }

  #isTickOverdue(): boolean {
    return performance.now() - this.#tickedAtMs > 2 * TICK_MS
  }
}
