import type { Random } from '../../support/random.ts'
import { VirtualClock } from '../../support/virtual-clock.ts'
import type { SimulationContext } from './context.ts'

/** The wall clocks start at 2026-01-01. */
export const WALL_START_MS = 1_767_225_600_000

/** The computer of one broker. It has a drifting clock and runs one process at a time, which can be paused. */
export class Machine {
  readonly clockRate: number
  /** Increases when a process starts or ends. Callbacks of an earlier incarnation never run. */
  incarnation = 0
  readonly #context: SimulationContext
  readonly #random: Random
  readonly #clockStartMs: number
  #pausedSinceMs = 0
  #pausedUntilMs = 0
  #deferred: (() => void)[] = []

  constructor(context: SimulationContext, random: Random) {
    this.#context = context
    this.#random = random
    this.#clockStartMs = random.between(0, 1e6)
    this.clockRate = 1 + random.between(-1, 1) * context.swarm.clockDrift
  }

  /** Undefined unless the process is paused. */
  get pausedForMs(): number | undefined {
    const { nowMs } = this.#context.queue
    return this.#pausedUntilMs > nowMs ? nowMs - this.#pausedSinceMs : undefined
  }

  /** Creates the clock of the current process. */
  newClock(): VirtualClock {
    const { incarnation, clockRate } = this
    const { queue, swarm } = this.#context
    const random = this.#random.fork(`process ${incarnation}`)
    const delays = this.#random.fork(`turns ${incarnation}`)
    const after = (delayMs: number, run: () => void) =>
      queue.after(delayMs, () => this.inProcess(incarnation, run))
    return new VirtualClock({
      nowMs: () => this.#clockStartMs + queue.nowMs * clockRate,
      random: () => random.next(),
      soon: (run) => after(this.#context.isHealed ? 0 : delays.between(0, swarm.turnDelayMsMax), run),
      // Fire slightly late, so that rounding never makes a timer early.
      after: (delayMs, run) => after(delayMs / clockRate + 0.001, run),
    })
  }

  /** Runs the callback now, or after the current pause. Drops it if that process has ended. */
  inProcess(incarnation: number, run: () => void): void {
    if (this.incarnation !== incarnation) return
    if (this.#pausedUntilMs > this.#context.queue.nowMs)
      this.#deferred.push(() => this.inProcess(incarnation, run))
    else run()
  }

  /** Like SIGSTOP: the disk and the network continue to work. */
  pause(durationMs: number): void {
    const { queue } = this.#context
    if (this.pausedForMs === undefined) this.#pausedSinceMs = queue.nowMs
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, queue.nowMs + durationMs)
    queue.after(this.#pausedUntilMs - queue.nowMs, () => {
      if (this.#pausedUntilMs <= queue.nowMs) this.wake()
    })
  }

  /** Ends a pause and runs the deferred callbacks in order. */
  wake(): void {
    this.#pausedUntilMs = 0
    for (const run of this.#deferred.splice(0)) run()
  }

  endProcess(): void {
    this.incarnation++
    this.#pausedUntilMs = 0
    this.#deferred = []
  }
}
