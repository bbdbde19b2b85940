import type { BrokerId } from '../../base/ids.ts'
import { majority } from '../../base/majority.ts'
import type { Heartbeat } from './heartbeat.ts'
import { CLOCK_SETTLE_MS, CLOCK_TOLERANCE_MS, SteadyClock, type Clocks } from './steady-clock.ts'

/** The smallest change of cluster time that counts as a jump. Delayed heartbeats alone can move a corrected clock by a few seconds. */
const STEP_MS_MIN = 5 * CLOCK_TOLERANCE_MS

/** One broker's clock: the bounds of its offset from the local monotonic clock, and any wall clock jump that it is ignoring. */
interface Reading {
  readonly min: number
  readonly max: number
  readonly jumpMs: number
  /** A majority of the clocks agrees with this one, as far as its broker knows. */
  readonly isConfirmed?: boolean
}

/** Clocks that are further apart than this do not agree. It allows for heartbeats that were held up. */
const DOUBT_MS_MAX = 5 * CLOCK_TOLERANCE_MS

/** The time by a majority of the clocks, in epoch milliseconds. If most clocks are right, the true time is within the two bounds. */
export interface AgreedTime {
  /** The lower bound. -Infinity until the clocks of a majority are known. */
  readonly earliestMs: number
  readonly latestMs: number
  /** The best estimate. Undefined if the bounds are far apart. */
  readonly nowMs: number | undefined
}

/**
 * The time used to stamp records and to expire records and idempotency keys. It follows the local clock unless a
 * majority of the cluster's clocks contradicts it, so that one wrong clock cannot delete new data.
 */
export class ClusterTime {
  readonly own: SteadyClock
  readonly #options: Clocks
  /** The latest reading of each peer's clock. Undefined until the first one arrives. */
  readonly #peers = new Map<BrokerId, Reading | undefined>()
  #earliest = -Infinity
  #latest = Infinity
  /** Cluster time minus monotonic time at the last reading, and when that last changed abruptly. */
  #offsetMs: number
  #steadySinceMs: number

  constructor(options: Clocks) {
    this.#options = options
    this.own = new SteadyClock(options)
    this.#steadySinceMs = options.nowMs()
    this.#offsetMs = this.ownMs - this.#steadySinceMs
  }

  /** Sets the other brokers. Silent ones count towards the size of the majority too, because their clocks may be right. */
  setPeers(peers: readonly BrokerId[]): void {
    for (const known of this.#peers.keys()) if (!peers.includes(known)) this.#peers.delete(known)
    for (const peer of peers) if (!this.#peers.has(peer)) this.#peers.set(peer, undefined)
    this.#setBounds()
  }

  /**
   * Records a peer's clock reading, in epoch milliseconds, that was taken at most `ageMaxMs` ago. Without its age, a reading
   * that waited in a buffer during a network failure would look like a clock that is behind.
   */
  heard(peer: BrokerId, wallMs: number, ageMaxMs: number, jumpMs = 0, isConfirmed = false): void {
    if (!this.#peers.has(peer)) return
    const min = wallMs - this.#options.nowMs()
    this.#peers.set(peer, { min, max: min + ageMaxMs, jumpMs, isConfirmed })
    this.#setBounds()
    if (this.own.ignoredMs === 0 || this.correctionMs === 0) return
    // Stop ignoring a jump of the local wall clock if the new setting agrees with the majority of the clocks.
    const rawMs = Math.round(this.#options.wallMs())
    if (this.#within(rawMs) === rawMs) this.own.accept()
  }

  /** This broker's own time in epoch milliseconds: without wall clock jumps, but not corrected by the peers' clocks. */
  get ownMs(): number {
    return this.own.nowMs()
  }

  /** The clock fields for this broker's heartbeats. */
  reading(): Pick<Heartbeat, 'wallMs' | 'jumpMs' | 'isClockConfirmed'> {
    const wallMs = this.ownMs
    const jumpMs = Math.round(this.own.ignoredMs)
    return {
      wallMs,
      ...(jumpMs !== 0 && { jumpMs }),
      ...(this.#isConfirmed(wallMs) && { isClockConfirmed: true }),
    }
  }

  /** Whether the clocks of a majority certainly agree with this broker's. Of two brokers, neither can outvote the other. */
  #isConfirmed(ownMs: number): boolean {
    const offsetMs = ownMs - this.#options.nowMs()
    let agreeing = 1
    for (const peer of this.#peers.values())
      if (peer !== undefined && Math.max(offsetMs - peer.min, peer.max - offsetMs) <= CLOCK_TOLERANCE_MS)
        agreeing++
    return this.#peers.size > 1 && agreeing >= majority(this.#peers.size + 1)
  }

  /** The correction applied to the local clock; 0 unless a majority contradicts it. */
  get correctionMs(): number {
    const { ownMs } = this
    return this.#within(ownMs) - ownMs
  }

  /** The cluster time, in epoch milliseconds. */
  nowMs(): number {
    const timeMs = this.#within(this.ownMs)
    const monotonicMs = this.#options.nowMs()
    const offsetMs = timeMs - monotonicMs
    if (Math.abs(offsetMs - this.#offsetMs) > STEP_MS_MIN) this.#steadySinceMs = monotonicMs
    this.#offsetMs = offsetMs
    return timeMs
  }

  /**
   * The time to use for actions that must not happen early. `nowMs` will not do for that: it follows a wrong clock that is only a second
   * ahead, or that too few peers contradict. A clock that has jumped counts with both its settings, until it is known which one is right.
   */
  agreed(): AgreedTime {
    const [ownMs, monotonicMs] = [this.ownMs, this.#options.nowMs()]
    const readings = [{ min: ownMs - monotonicMs, max: ownMs - monotonicMs, jumpMs: this.own.ignoredMs }]
    for (const reading of this.#peers.values()) if (reading !== undefined) readings.push(reading)
    const last = majority(this.#peers.size + 1) - 1
    const lows = readings.map(({ min, jumpMs }) => min + Math.min(0, jumpMs)).sort((a, b) => b - a)
    const highs = readings.map(({ max, jumpMs }) => max + Math.max(0, jumpMs)).sort((a, b) => a - b)
    const earliestMs = Math.round(monotonicMs + (lows[last] ?? -Infinity))
    const latestMs = Math.max(earliestMs, Math.round(monotonicMs + (highs[last] ?? Infinity)))
    if (latestMs - earliestMs > DOUBT_MS_MAX) return { earliestMs, latestMs, nowMs: undefined }
    // If the local clock is outside the bounds, use the upper bound instead, so that a delay counted from now never ends early.
    const isOwnWrong = ownMs < earliestMs - CLOCK_TOLERANCE_MS / 10 || ownMs > latestMs
    return { earliestMs, latestMs, nowMs: isOwnWrong ? latestMs : Math.max(ownMs, earliestMs) }
  }

  /** How long until data may be expired by cluster time, which must first run for `CLOCK_SETTLE_MS` without a jump. */
  get settlesInMs(): number {
    return Math.max(0, this.#steadySinceMs + CLOCK_SETTLE_MS - this.#options.nowMs())
  }

  #within(ownMs: number): number {
    const monotonicMs = this.#options.nowMs()
    const earliestMs = this.#earliest + monotonicMs - CLOCK_TOLERANCE_MS
    const latestMs = this.#latest + monotonicMs + CLOCK_TOLERANCE_MS
    return Math.round(Math.min(Math.max(ownMs, earliestMs), latestMs))
  }

  /** Recomputes the bounds of the true time from the peers' clocks. If most clocks are right, every majority includes a right one. */
  #setBounds(): void {
    let heard = [...this.#peers.values()].filter((range) => range !== undefined)
    let quorum = majority(this.#peers.size + 1)
    // A broker that starts while a peer is down hears too few clocks. The others may still know that peer's, so their verdict counts.
    if (heard.length < quorum) {
      heard = heard.filter(({ isConfirmed }) => isConfirmed)
      quorum = heard.length
    }
    this.#earliest = heard.map(({ min }) => min).sort((a, b) => b - a)[quorum - 1] ?? -Infinity
    this.#latest = heard.map(({ max }) => max).sort((a, b) => a - b)[quorum - 1] ?? Infinity
  }
}
