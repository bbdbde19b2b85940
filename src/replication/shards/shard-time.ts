import type { Timer, Timers } from '../../base/time/clock.ts'
import { DeadlineHeap } from '../../base/time/deadline-heap.ts'

/** While an alarm is set, the clock is read at least this often. */
const CHECK_MS = 500
/** A longer gap between two readings means that this process was paused. */
const GAP_MS_MAX = 1_000

export interface Alarm {
  /** Sets the alarm to fire after this delay, replacing any earlier setting. */
  setIn(delayMs: number): void
  clear(): void
}

/**
 * A coordinator's clock, for as long as it leads its shard. It skips pauses of this process, during which no client could reach the
 * coordinator. Pauses are detected only while an alarm is set; at other times there is no deadline that they could affect.
 */
export class ShardTime {
  readonly #clock: Timers
  readonly #machine: { readonly now: number }
  readonly #alarms = new DeadlineHeap<{ run(): void }>()
  #timer: { readonly handle: Timer; readonly dueMs: number } | undefined
  #readAtMs: number
  #ranMs = 0
  #baseMs: number
  #isStopped = false

  constructor(clock: Timers, machine: { readonly now: number }) {
    this.#clock = clock
    this.#machine = machine
    this.#readAtMs = clock.nowMs()
    this.#baseMs = machine.now
  }

  /** How long this coordinator has been running. */
  ranMs(): number {
    const nowMs = this.#clock.nowMs()
    const gapMs = nowMs - this.#readAtMs
    this.#readAtMs = nowMs
    if (gapMs <= GAP_MS_MAX || this.#timer === undefined) this.#ranMs += gapMs
    return this.#ranMs
  }

  /** The shard's time in whole milliseconds. It continues from the last entry of the previous coordinator. */
  atMs(): number {
    const ranMs = Math.floor(this.ranMs())
    this.#baseMs = Math.max(this.#baseMs, this.#machine.now - ranMs)
    return this.#baseMs + ranMs
  }

  /**
   * The offset that converts a shard time, such as a lease's expiry, to the local monotonic clock. Read it before proposing the lease.
   * Shard time never runs faster than that clock, so the lease cannot end before the converted time, whichever broker leads by then.
   */
  toClockMs(): number {
    const atMs = this.atMs()
    return Math.floor(this.#readAtMs - atMs - (this.#ranMs % 1))
  }

  /** Creates a timer whose delay excludes pauses of this process. */
  alarm(run: () => void): Alarm {
    const key = { run }
    return {
      setIn: (delayMs) => {
        this.#alarms.set(key, this.ranMs() + delayMs)
        this.#schedule()
      },
      // Leave the underlying timer running, because a busy shard sets the next alarm at once.
      clear: () => this.#alarms.delete(key),
    }
  }

  stop(): void {
    this.#isStopped = true
    this.#timer?.handle.cancel()
  }

  #schedule(): void {
    const { firstMs } = this.#alarms
    if (firstMs === undefined || this.#isStopped) return
    const dueMs = Math.min(firstMs, this.#ranMs + CHECK_MS)
    if (dueMs >= (this.#timer?.dueMs ?? Infinity)) return
    this.#timer?.handle.cancel()
    this.#timer = { dueMs, handle: this.#clock.later(() => this.#ring(), Math.max(1, dueMs - this.#ranMs)) }
  }

  #ring(): void {
    const due = [...this.#alarms.takeDue(this.ranMs())]
    this.#timer = undefined
    this.#schedule()
    for (const { run } of due) run()
  }
}
