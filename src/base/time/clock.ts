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
  /** Like `setTimeout`, but for delays of any length. A negative delay counts as 0, without Node's warning. */
  later(run: () => void, delayMs: number): Timer
}

/** The part of a clock that most components need. */
export type Timers = Pick<Clock, 'nowMs' | 'later'>

/** Node fires a timer immediately if its delay exceeds 24.8 days, but retention periods can last years. */
const TIMER_MS_MAX = 2 ** 31 - 1

export const SYSTEM_CLOCK: Clock = {
  nowMs: () => performance.now(),
  random: () => Math.random(),
  moment: () => ({ nowMs: performance.now(), random: Math.random() }),
  soon: (run) => void setImmediate(run),
  later(run, delayMs) {
    if (delayMs > TIMER_MS_MAX) return laterInSteps(run, delayMs)
    const timer = setTimeout(run, Math.max(0, delayMs))
    return { cancel: () => clearTimeout(timer) }
  },
}

function laterInSteps(run: () => void, delayMs: number): Timer {
  let timer = SYSTEM_CLOCK.later(
    () => (timer = SYSTEM_CLOCK.later(run, delayMs - TIMER_MS_MAX)),
    TIMER_MS_MAX,
  )
  return { cancel: () => timer.cancel() }
}

export function sleep(clock: Timers, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.later(resolve, delayMs))
}

/** Waits for `work`, but resolves after `waitMs` at the latest. The work itself goes on. */
export function waitAtMost(clock: Timers, waitMs: number, work: Promise<unknown>): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const timer = clock.later(() => resolve(undefined), waitMs)
    void work.then(resolve, reject).finally(() => timer.cancel())
  })
}

/** Resolves in the next turn of the event loop. Long work calls this, so that timers and sockets are served meanwhile. */
export function yieldTurn(clock: Pick<Clock, 'soon'>): Promise<void> {
  return new Promise((resolve) => clock.soon(resolve))
}
