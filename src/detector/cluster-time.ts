import type { BrokerId } from '../types/ids.ts'
import { majority } from '../types/majority.ts'
import { CLOCK_SETTLE_MS, CLOCK_TOLERANCE_MS, SteadyClock, type Clocks } from './steady-clock.ts'

/** Delayed heartbeats alone can move the time by a few seconds. */
const STEP_MS_MIN = 5 * CLOCK_TOLERANCE_MS

/**
 * The time that records are stamped with, and by which they and what is known of retries grow old. It is that of the own
 * clock, unless most clocks of the cluster contradict it: one that is wrong must not delete what is new. As long as most clocks
 * are right the bounds hold the right time between them, so a correction never makes it worse, whoever was heard.
 */
export class ClusterTime {
  readonly own: SteadyClock
  readonly #options: Clocks
  /** Epoch milliseconds of each peer's clock at monotonic 0, as it was last heard; undefined: never. */
  readonly #peers = new Map<BrokerId, number | undefined>()
  #earliest = -Infinity
  #latest = Infinity
  /** This time minus the monotonic one at the last reading, and when that last changed abruptly. */
  #offsetMs: number
  #steadySinceMs: number

  constructor(options: Clocks) {
    this.#options = options
    this.own = new SteadyClock(options)
    this.#steadySinceMs = options.nowMs()
    this.#offsetMs = this.ownMs - this.#steadySinceMs
  }

  /** Without the own one. A broker that is not heard counts as well: it may be one of the right ones. */
  setPeers(peers: readonly BrokerId[]): void {
    for (const known of this.#peers.keys()) if (!peers.includes(known)) this.#peers.delete(known)
    for (const peer of peers) if (!this.#peers.has(peer)) this.#peers.set(peer, undefined)
    this.#setBounds()
  }

  /** What a peer's own clock showed, epoch milliseconds. */
  heard(peer: BrokerId, wallMs: number): void {
    if (!this.#peers.has(peer)) return
    this.#peers.set(peer, wallMs - this.#options.nowMs())
    this.#setBounds()
    if (this.own.ignoredMs === 0 || this.correctionMs === 0) return
    // A jump that brings this clock into line with the majority is a correction.
    const rawMs = Math.round(this.#options.wallMs())
    if (this.#within(rawMs) === rawMs) this.own.accept()
  }

  /** This broker's steady clock, epoch milliseconds. */
  get ownMs(): number {
    return this.own.nowMs()
  }

  /** What the others add to the own clock, milliseconds; 0 unless most of them contradict it. */
  get correctionMs(): number {
    const { ownMs } = this
    return this.#within(ownMs) - ownMs
  }

  /** Epoch milliseconds. */
  nowMs(): number {
    const timeMs = this.#within(this.ownMs)
    const monotonicMs = this.#options.nowMs()
    const offsetMs = timeMs - monotonicMs
    if (Math.abs(offsetMs - this.#offsetMs) > STEP_MS_MIN) this.#steadySinceMs = monotonicMs
    this.#offsetMs = offsetMs
    return timeMs
  }

  /** How much longer `nowMs` must run without a step before anything may be deleted by it; as of its last reading. */
  get settlesInMs(): number {
    return Math.max(0, this.#steadySinceMs + CLOCK_SETTLE_MS - this.#options.nowMs())
  }

  #within(ownMs: number): number {
    const monotonicMs = this.#options.nowMs()
    const earliestMs = this.#earliest + monotonicMs - CLOCK_TOLERANCE_MS
    const latestMs = this.#latest + monotonicMs + CLOCK_TOLERANCE_MS
    return Math.round(Math.min(Math.max(ownMs, earliestMs), latestMs))
  }

  /** Of any majority of the clocks one is right: it is not before the earliest of them, nor after the latest. */
  #setBounds(): void {
    const heard = [...this.#peers.values()].filter((start) => start !== undefined).sort((a, b) => a - b)
    const quorum = majority(this.#peers.size + 1)
    this.#earliest = heard.at(-quorum) ?? -Infinity
    this.#latest = heard[quorum - 1] ?? Infinity
  }
}
