import type { Moment } from '../../src/consensus/paxos/effects.ts'
import type { Clock, Timer } from '../../src/base/time/clock.ts'
import { EventQueue } from './event-queue.ts'

/** Lets a simulator control a clock, so that it can drift, pause and stop with its process. */
interface SimulatedProcess extends Pick<Clock, 'nowMs' | 'random' | 'soon'> {
  after(delayMs: number, run: () => void): void
}

/** The clock of all tests. Time passes only when the test calls `advance` or a simulator runs the queue. */
export class VirtualClock implements Clock {
  /** Timers that have neither fired nor been cancelled. */
  timerCount = 0
  readonly #queue = new EventQueue()
  readonly #process: SimulatedProcess | undefined
  #seed = 1

  constructor(process?: SimulatedProcess) {
    this.#process = process
    this.#queue.nowMs = 1_000
  }

  nowMs(): number {
    return this.#process?.nowMs() ?? this.#queue.nowMs
  }

  /** Returns the same sequence in every run. */
  random(): number {
    if (this.#process !== undefined) return this.#process.random()
    this.#seed = (Math.imul(this.#seed, 1_664_525) + 1_013_904_223) >>> 0
    return this.#seed / 2 ** 32
  }

  moment(): Moment {
    return { nowMs: this.nowMs(), random: this.random() }
  }

  soon(run: () => void): void {
    if (this.#process === undefined) setImmediate(run)
    else this.#process.soon(run)
  }

  later(run: () => void, delayMs: number): Timer {
    let isPending = true
    this.timerCount++
    const cancel = (): void => {
      if (isPending) this.timerCount--
      isPending = false
    }
    const fire = (): void => {
      if (!isPending) return
      cancel()
      run()
    }
    const scheduler = this.#process ?? this.#queue
    if (delayMs !== Infinity) scheduler.after(Math.max(0, delayMs), fire)
    return { cancel }
  }

  /** Advances the time without firing timers, as if the process were paused. */
  standStill(ms: number): void {
    this.#queue.nowMs += ms
  }

  /** Advances the time and fires the due timers in order. */
  advance(ms: number): void {
    this.#queue.runUntil(this.#queue.nowMs + ms)
  }
}

/** Waits for `count` turns of the event loop. */
export async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await new Promise((resolve) => setImmediate(resolve))
}
