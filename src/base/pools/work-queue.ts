import type { Timeout } from '../time/waiters.ts'
import { turnOf, type Holder } from './holder.ts'
import { FairQueue } from './fair-queue.ts'
import { Pool, type PoolOptions } from './pool.ts'

/** Runs a few jobs at once. The others wait in a pool of `capacity` slots, and their callers take turns. */
export class WorkQueue {
  readonly pool: Pool
  readonly #waiting = new FairQueue<() => void>()
  #freeCount: number

  constructor({ runningMax, ...pool }: Omit<PoolOptions, 'loser'> & { readonly runningMax: number }) {
    this.pool = new Pool({ ...pool, loser: 'newest' })
    this.#freeCount = runningMax
  }

  /** Rejects with 'overloaded' if the job did not start. `timeout` limits only the wait. */
  async run<Result>(holder: Holder, job: () => Promise<Result>, timeout?: Timeout): Promise<Result> {
    if (this.#freeCount > 0) this.#freeCount--
    else await this.#turn(holder, timeout)
    try {
      return await job()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#freeCount++
      else next()
    }
  }

  #turn(holder: Holder, timeout: Timeout | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const leave = (error?: Error): void => {
        this.#waiting.delete(leave)
        claim.release()
        timer?.cancel()
        if (error === undefined) resolve()
        else reject(error)
      }
      const claim = this.pool.take(holder, 1, leave)
      const timer = timeout?.clock.later(() => leave(timeout.error()), timeout.ms)
      this.#waiting.add(turnOf(holder), leave)
    })
  }
}
