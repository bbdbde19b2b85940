/** Wall clocks this close to each other count as equal: a heartbeat may take as long to arrive. */
export const CLOCK_TOLERANCE_MS = 1_000
/** How long a new clock setting must last before it is believed. */
export const CLOCK_SETTLE_MS = 5 * 60_000
/** 1 January 2020. A clock that shows an earlier date was never set. */
const EARLIEST_DATE_MS = 1_577_836_800_000

export interface Clocks {
  /** Monotonic milliseconds. */
  readonly nowMs: () => number
  /** This machine's wall clock, epoch milliseconds. */
  readonly wallMs: () => number
  /** Milliseconds since boot. Unlike the monotonic clock, it keeps counting while the machine is suspended. */
  readonly uptimeMs?: (() => number) | undefined
}

export interface ClockJump {
  /** The size of the jump; negative if the clock went backward. */
  readonly byMs: number
  /** When the clock jumped, in monotonic milliseconds. */
  readonly atMs: number
}

/**
 * This machine's wall clock without its glitches. After a jump, time continues on the monotonic clock until the new setting has
 * lasted `CLOCK_SETTLE_MS` or is evidently a correction. An offset here is wall time minus monotonic time.
 */
export class SteadyClock {
  readonly #clocks: Clocks
  readonly #startedAtMs: number
  #offsetMs: number
  #previousOffsetMs = Infinity
  #rawOffsetMs: number
  #suspendedMs: number
  #storedDateMs = EARLIEST_DATE_MS
  #lastJump: ClockJump | undefined

  constructor(clocks: Clocks) {
    this.#clocks = clocks
    this.#startedAtMs = clocks.nowMs()
    this.#offsetMs = this.#rawOffsetMs = clocks.wallMs() - this.#startedAtMs
    this.#suspendedMs = this.#readSuspendedMs()
  }

  get lastJump(): ClockJump | undefined {
    return this.#lastJump
  }

  /** How far the wall clock was ahead of this one at the last reading; 0 unless a jump is being ignored. */
  get ignoredMs(): number {
    return this.#rawOffsetMs - this.#offsetMs
  }

  /** Notes the newest timestamp in the store. A clock that was behind that time and jumps past it counts as corrected, and is trusted. */
  noteStoredDate(dateMs: number): void {
    this.#storedDateMs = Math.max(this.#storedDateMs, dateMs)
  }

  /** Follows the wall clock's present setting from now on. */
  accept(): void {
    this.#previousOffsetMs = this.#offsetMs
    this.#offsetMs = this.#rawOffsetMs
  }

  /** The current time in epoch milliseconds, without any jump that is being ignored. */
  nowMs(): number {
    const beforeMs = this.#clocks.nowMs()
    const wallMs = this.#clocks.wallMs()
    const nowMs = this.#clocks.nowMs()
    // Skip this sample if the process paused between the clock readings, because the pause would look like a jump.
    if (nowMs - beforeMs < CLOCK_TOLERANCE_MS / 2) this.#observe(wallMs - nowMs, nowMs)
    return Math.round(nowMs + this.#offsetMs)
  }

  #observe(offsetMs: number, nowMs: number): void {
    if (!isNear(offsetMs, this.#rawOffsetMs)) this.#addSuspendedTime()
    if (!isNear(offsetMs, this.#rawOffsetMs))
      this.#lastJump = { byMs: offsetMs - this.#rawOffsetMs, atMs: nowMs }
    this.#rawOffsetMs = offsetMs
    const hasLasted = nowMs - (this.#lastJump?.atMs ?? nowMs) >= CLOCK_SETTLE_MS
    if (isNear(offsetMs, this.#offsetMs)) this.#offsetMs = offsetMs
    else if (hasLasted || this.#isCorrection(nowMs)) this.accept()
  }

  #isCorrection(nowMs: number): boolean {
    const fromMs = nowMs + this.#offsetMs
    const toMs = nowMs + this.#rawOffsetMs
    if (toMs < EARLIEST_DATE_MS) return false
    if (isNear(this.#rawOffsetMs, this.#previousOffsetMs)) return true
    if (toMs > fromMs) return fromMs < this.#storedDateMs && toMs >= this.#storedDateMs
    // Accept a backward jump soon after startup. The initial setting is no more trustworthy, and an earlier time cannot expire data.
    return nowMs - this.#startedAtMs < CLOCK_SETTLE_MS
  }

  /** Advances this clock by the time that the machine was suspended. That time has really passed, so it is not a jump. */
  #addSuspendedTime(): void {
    const sleptMs = this.#readSuspendedMs() - this.#suspendedMs
    if (sleptMs <= CLOCK_TOLERANCE_MS) return
    this.#suspendedMs += sleptMs
    this.#offsetMs += sleptMs
    this.#rawOffsetMs += sleptMs
  }

  #readSuspendedMs(): number {
    const { uptimeMs, nowMs } = this.#clocks
    return uptimeMs === undefined ? 0 : uptimeMs() - nowMs()
  }
}

function isNear(aMs: number, bMs: number): boolean {
  return Math.abs(aMs - bMs) <= CLOCK_TOLERANCE_MS
}
