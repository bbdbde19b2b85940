import type { Timers } from '../../../../base/time/clock.ts'
import { Ticker } from '../../../../base/time/ticker.ts'
import type { WebSocketConnection } from './connection.ts'
import { pingFrame } from './frame.ts'

const PINGS_PER_LEASE = 6
/** A lease can last hours, but a client that was briefly silent should not wait that long for records. */
const INTERVAL_MS_MAX = 15_000

export interface LeaseHolder {
  readonly leaseMs: number
  tick(): void
}

/**
 * The numbered pings of one socket, shared by its group subscriptions. A pong shows that the client is alive, and that
 * it has received everything that was written before the ping.
 */
export class Pings {
  readonly #connection: WebSocketConnection
  readonly #timers: Timers
  readonly #sendHeartbeat: (() => void) | undefined
  readonly #ticker: Ticker
  readonly #holders = new Set<LeaseHolder>()
  /** By ping number, in ascending order. */
  readonly #receipts = new Map<number, { readonly owner: object; readonly onReceived: () => void }>()
  #lastNumber = 0
  #heardAtMs: number

  constructor(connection: WebSocketConnection, timers: Timers, sendHeartbeat?: () => void) {
    this.#connection = connection
    this.#timers = timers
    this.#sendHeartbeat = sendHeartbeat
    this.#heardAtMs = timers.nowMs()
    this.#ticker = new Ticker(timers, Infinity, () => this.#tick())
    connection.onData(() => (this.#heardAtMs = timers.nowMs()))
    connection.onPong((data) => this.#confirm(Number(data.toString('latin1'))))
  }

  get silentMs(): number {
    if (this.#connection.isHolding) this.#heardAtMs = this.#timers.nowMs()
    return this.#timers.nowMs() - this.#heardAtMs
  }

  /** Pings often enough for the holder's lease. Call it again when the lease changes, which a heartbeat then reports. */
  watch(holder: LeaseHolder): void {
    // Without holders there were no pings, so the client had no reason to send anything.
    if (this.#holders.size === 0) this.#heardAtMs = this.#timers.nowMs()
    const isCovered = this.#holders.size > 0 && this.#ticker.intervalMs <= holder.leaseMs / PINGS_PER_LEASE
    // A heartbeat lists all subscriptions, so one for each new subscription would take quadratic time.
    const isDue = this.#holders.has(holder) || !isCovered
    this.#holders.add(holder)
    if (isDue) this.#ticker.runNow()
  }

  unwatch(holder: LeaseHolder): void {
    this.#holders.delete(holder)
    if (this.#holders.size === 0) this.#ticker.start(Infinity)
  }

  /** Calls back when the client has received everything that was written so far. */
  requestReceipt(owner: object, onReceived: () => void): void {
    this.#receipts.set(++this.#lastNumber, { owner, onReceived })
    this.#connection.write([pingFrame(String(this.#lastNumber))])
  }

  cancelReceipts(owner: object): void {
    for (const [number, receipt] of this.#receipts) if (receipt.owner === owner) this.#receipts.delete(number)
  }

  #tick(): void {
    const intervals = [...this.#holders].map(({ leaseMs }) => leaseMs / PINGS_PER_LEASE)
    this.#ticker.intervalMs = Math.min(INTERVAL_MS_MAX, ...intervals)
    this.#sendHeartbeat?.()
    this.#connection.writeHeartbeat(pingFrame(String(this.#lastNumber)))
    for (const holder of this.#holders) holder.tick()
  }

  /** RFC 6455 allows a client to reply only to the latest ping, and to send pongs of its own. */
  #confirm(pongNumber: number): void {
    if (!Number.isInteger(pongNumber) || pongNumber > this.#lastNumber) return
    for (const [number, { onReceived }] of this.#receipts) {
      if (number > pongNumber) return
      this.#receipts.delete(number)
      onReceived()
    }
  }
}
