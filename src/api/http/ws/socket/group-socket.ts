import type { Timers } from '../../../../base/time/clock.ts'
import { Ticker } from '../../../../base/time/ticker.ts'
import { SMALL_COST } from '../../../../services/access/limits/meter.ts'
import {
  idOf,
  type GroupRecord,
  type MemberEvent,
  type RecordLease,
  type WorkerLink,
} from '../../../service/groups/worker.ts'
import type { WebSocketConnection } from './connection.ts'
import { frameSizedSlices } from './frame-size.ts'
import { pingFrame } from './frame.ts'

const PINGS_PER_LEASE = 6
/** The longest ping interval, even for leases of hours. A client that went silent may get no records until it answers the next ping. */
const INTERVAL_MS_MAX = 15_000

/** The parts of a group subscription that differ between a multiplexed session and a single-subscription WebSocket. */
export interface GroupOutput extends Pick<WorkerLink, 'report' | 'fail'> {
  /** With automatic acks, a ping is sent after this many records, and its pong acks them. A slow reader thus keeps showing progress. */
  readonly recordsPerPing: number
  /** Encodes records of one partition as complete frames. */
  readonly encode: (records: readonly GroupRecord[], lease: RecordLease) => readonly Buffer[]
}

/** Carries one group subscription over a WebSocket. */
export class GroupSocket implements WorkerLink, LeaseHolder {
  leaseMs = Infinity
  tick: () => void = () => {}
  readonly #connection: WebSocketConnection
  readonly #pings: Pings
  readonly #output: GroupOutput

  constructor(connection: WebSocketConnection, pings: Pings, output: GroupOutput) {
    this.#connection = connection
    this.#pings = pings
    this.#output = output
  }

  get isOpen(): boolean {
    return this.#connection.isOpen
  }

  get silentMs(): number {
    return this.#pings.silentMs
  }

  ready(): Promise<void> | undefined {
    return this.#connection.readyForData()
  }

  /**
   * Sends records, interleaved with pings if acks are automatic. With only one ping after 1,000 records, a slow reader whose library
   * replies only when the application has read that far would lose its lease and start over forever.
   */
  send(...[records, lease, onReceived]: Parameters<WorkerLink['send']>): void {
    const { encode, recordsPerPing } = this.#output
    // Exempt two reply frames per record from the rate limit: the client may send an `ack` and a `credit` frame for each.
    this.#connection.pace.expect(2 * records.length)
    for (const slice of frameSizedSlices(records, onReceived === undefined ? Infinity : recordsPerPing)) {
      this.#connection.writeRecords(encode(slice, lease))
      // Keep only the record ids until the pong arrives, because the records would keep their batches in memory.
      if (onReceived !== undefined)
        this.#pings.requestReceipt(this, onReceived.bind(undefined, slice.map(idOf)))
    }
  }

  report(event: MemberEvent): void {
    this.#output.report(event)
  }

  keepAlive(leaseMs: number, tick: () => void): void {
    this.leaseMs = leaseMs
    this.tick = tick
    this.#pings.watch(this)
  }

  payWrite(): void {
    this.#connection.pace.pay(SMALL_COST)
  }

  fail(error: unknown): void {
    this.#output.fail(error)
  }

  release(): void {
    this.#pings.unwatch(this)
    this.#pings.cancelReceipts(this)
  }
}

interface LeaseHolder {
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
  /** The callbacks that wait for a pong, by ping number in ascending order. */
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

  /** Pings often enough for this subscription's lease. Call it again when the lease changes; a heartbeat then reports the new lease. */
  watch(holder: LeaseHolder): void {
    // Restart the silence timer for the first subscription: no pings were sent before, so the client had no reason to send anything.
    if (this.#holders.size === 0) this.#heardAtMs = this.#timers.nowMs()
    const isCovered = this.#holders.size > 0 && this.#ticker.intervalMs <= holder.leaseMs / PINGS_PER_LEASE
    // Send a heartbeat now only if a lease has changed, or the current ping interval does not suit the new subscription. A heartbeat lists
    // all subscriptions, so sending one for every new subscription would take quadratic time.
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

  /** Confirms all pings up to this number, and ignores unknown pongs. RFC 6455 allows skipped pings and unsolicited pongs. */
  #confirm(pongNumber: number): void {
    if (!Number.isInteger(pongNumber) || pongNumber > this.#lastNumber) return
    for (const [number, { onReceived }] of this.#receipts) {
      if (number > pongNumber) return
      this.#receipts.delete(number)
      onReceived()
    }
  }
}
