import type { Clock } from '../../base/time/clock.ts'
import { Waiters } from '../../base/time/waiters.ts'
import { REFUSALS } from '../../replication/replica/proposals.ts'

/** Counts the appends that a partition has accepted, so that a stopping leader can finish them. */
export class RunningAppends {
  #count = 0
  /** Exists from the moment at which the partition stops accepting appends. */
  #closed: Waiters<'finished'> | undefined

  /** Errors: 'no-leader' after `close`, so that the router tries again at the next leader. */
  enter(): void {
    if (this.#closed !== undefined) throw REFUSALS.transferring()
    this.#count++
  }

  leave(): void {
    if (--this.#count === 0) this.#closed?.wake('finished')
  }

  /** Rejects all further appends. If some are running, the promise resolves when they have finished, or after `waitMs`. */
  close(clock: Clock, waitMs: number): Promise<void> | undefined {
    this.#closed ??= new Waiters()
    return this.#count === 0 || waitMs <= 0 ? undefined : this.#closed.next('finished', waitMs, clock)
  }
}
