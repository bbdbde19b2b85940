import { performance } from 'node:perf_hooks'

export interface Timer {
  cancel(): void
}

/** The source of time and randomness. It is injected, so that tests can run whole brokers in virtual time. */
export interface Clock {
  /** Monotonic milliseconds. */
  nowMs(): number
  /** A number in [0, 1). */
  random(): number
  /** The time and a random number, as one step of the Paxos core needs them. */
  moment(): { readonly nowMs: number; readonly random: number }
  /** Like `setImmediate`. */
  soon(run: () => void): void
  /** Like `setTimeout`, but for delays of any length. */
  later(run: () => void, delayMs: number): Timer
}

/** The part of a clock that most components need. */
export type Timers = Pick<Clock, 'nowMs' | 'later'>

/** Node fires a timer immediately if its delay exceeds 24.8 days, but retention periods can last years. */
const TIMER_MS_MAX = 2 ** 31 - 1

class SystemTimer implements Timer {
  #timeout: NodeJS.Timeout

  constructor(run: () => void, delayMs: number) {
    this.#timeout = delayMs > TIMER_MS_MAX ? this.#inSteps(run, delayMs) : setTimeout(run, delayMs)
  }

  cancel(): void {
    clearTimeout(this.#timeout)
  }

  #inSteps(run: () => void, leftMs: number): NodeJS.Timeout {
    if (leftMs <= TIMER_MS_MAX) return setTimeout(run, leftMs)
    return setTimeout(() => (this.#timeout = this.#inSteps(run, leftMs - TIMER_MS_MAX)), TIMER_MS_MAX)
  }
}

export const SYSTEM_CLOCK: Clock = {
  nowMs: () => performance.now(),
  random: () => Math.random(),
  moment: () => ({ nowMs: performance.now(), random: Math.random() }),
  soon: (run) => void setImmediate(run),
  later: (run, delayMs) => new SystemTimer(run, delayMs),
}

export function sleep(clock: Timers, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.later(resolve, delayMs))
}
