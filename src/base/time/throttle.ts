import { sleep, yieldTurn, type Clock } from './clock.ts'

/** The jobs of one throttle get this share of the time. */
const SHARE = 0.1
/** After a quiet period, jobs run without a pause until they have taken this long. */
const BURST_MS = 100
/** The cap on a job's measured duration. A longer one probably includes a time in which the whole process was suspended. */
const JOB_MS_MAX = 250

/**
 * Throttles monitoring work whose cost grows with the cluster. It runs one job per iteration of the event loop, and pauses in proportion to
 * the time that the jobs take. So any number of observers cannot delay writes or heartbeats.
 */
export class Throttle {
  readonly #clock: Pick<Clock, 'nowMs' | 'soon' | 'later'>
  #last: Promise<unknown> = Promise.resolve()
  /** When the time used by past jobs will have fallen to their allowed `SHARE`. The pause before the next job is derived from it. */
  #paidAtMs = -Infinity

  constructor(clock: Pick<Clock, 'nowMs' | 'soon' | 'later'>) {
    this.#clock = clock
  }

  /** Runs a job when the throttle allows. Only its synchronous part is timed, and the next job does not wait for its promise. */
  async run<Result>(job: () => Result | Promise<Result>): Promise<Result> {
    const started = this.#last.then(() => this.#pause()).then(() => ({ result: this.#timed(job) }))
    this.#last = started.catch(() => {})
    return (await started).result
  }

  #pause(): Promise<void> {
    const pauseMs = this.#paidAtMs - BURST_MS / SHARE - this.#clock.nowMs()
    return pauseMs > 0 ? sleep(this.#clock, pauseMs) : yieldTurn(this.#clock)
  }

  #timed<Result>(job: () => Result): Result {
    const beganMs = this.#clock.nowMs()
    try {
      return job()
    } finally {
      const tookMs = Math.min(JOB_MS_MAX, this.#clock.nowMs() - beganMs)
      this.#paidAtMs = Math.max(this.#paidAtMs, beganMs) + tookMs / SHARE
    }
  }
}
