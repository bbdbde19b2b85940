import { invariant } from '../invariant.ts'
import { FairQueue } from './fair-queue.ts'

/** With this many jobs waiting, the scheduler leaves some event loop iterations idle, as Node accepts only one connection in each. */
const CROWD_SIZE = 8
/** A long queue yields to new connections for at most this long at a time. */
const ACCEPTING_MS_MAX = 20

let acceptedCount = 0

/** Call it for each accepted connection. Busy schedulers then pause briefly, as more connections may be waiting to be accepted. */
export function noteAccepted(): void {
  acceptedCount++
}

/**
 * Spreads work over iterations of the event loop, so that heartbeats and produces do not wait behind a flood of it. Callers take
 * turns. Pools must bound how many wait.
 */
export class FairScheduler {
  readonly #budget: number
  readonly #waiting = new FairQueue<{ readonly cost: number; readonly resolve: () => void }>()
  #spent = 0
  #isScheduled = false
  #acceptedCount = 0
  #acceptingSinceMs: number | undefined

  /** `budget` is the total cost of the work admitted per event loop iteration, in any unit. */
  constructor(budget: number) {
    invariant(budget > 0, 'The budget is positive.')
    this.#budget = budget
  }

  /** Asks to run a job. Returns undefined if it may run now, or else a promise to await first. `turn` names the caller for round-robin. */
  enter(cost: number, turn: string): Promise<void> | undefined {
    if (this.#waiting.size === 0 && this.#spent < this.#budget) {
      this.#spent += cost
      this.#schedule()
      return undefined
    }
    return new Promise((resolve) => this.#waiting.add(turn, { cost, resolve }))
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => this.#next())
  }

  /** Starts waiting jobs up to the budget of one event loop iteration. The rest wait, so that Node can poll its sockets in between. */
  #next(): void {
    this.#isScheduled = false
    const isCrowded = this.#waiting.size >= CROWD_SIZE
    if (isCrowded && this.#givesWay()) return this.#schedule()
    this.#acceptingSinceMs = undefined
    this.#spent = isCrowded ? Math.max(0, this.#spent - this.#budget) : 0
    while (this.#spent < this.#budget) {
      const waiting = this.#waiting.shift()
      if (waiting === undefined) break
      this.#spent += waiting.cost
      waiting.resolve()
    }
    if (this.#spent > 0 || this.#waiting.size > 0) this.#schedule()
  }

  #givesWay(): boolean {
    if (this.#acceptedCount === acceptedCount) return false
    this.#acceptedCount = acceptedCount
    const nowMs = performance.now()
    return nowMs - (this.#acceptingSinceMs ??= nowMs) < ACCEPTING_MS_MAX
  }
}
