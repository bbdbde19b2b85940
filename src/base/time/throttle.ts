import { sleep, yieldTurn, type Clock } from './clock.ts'

/** The jobs of one throttle get this share of the time. */
const SHARE = 0.1
/** After a quiet period, jobs run without a pause until they have taken this long. */
const BURST_MS = 100
/** A job that seems to take longer was probably interrupted by a pause of the process. */
const JOB_MS_MAX = 250

/**
 * Throttles monitoring work whose cost grows with the cluster. It runs one job per iteration of the event loop, and pauses in proportion to
 * the time that the jobs take. So any number of observers cannot delay writes or heartbeats.
 */
export class Throttle {
  readonly #clock: Pick<Clock, 'nowMs' | 'soon' | 'later'>
  #last: Promise<unknown> = Promise.resolve()
  /** The time at which the pauses owed for all past jobs end. */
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
