import { SynodError } from '../../../base/errors.ts'
import type { Timers } from '../../../base/time/clock.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import type { ReadBounds } from '../port/log.ts'

/** The most readers that may wait for new records of one partition. Committed and uncommitted readers are counted separately. */
export const READERS_MAX = 100_000

/** The readers that wait until a partition's high watermark (or its `logEnd`) has passed their offset. */
export class WaitingReaders {
  readonly #waiters = new Waiters<number>({ total: { max: READERS_MAX, error: tooManyReaders } })
  #end: number

  constructor(end: number) {
    this.#end = end
  }

  get count(): number {
    return this.#waiters.count
  }

  /** Waits up to `waitMs` for a record at `fromOffset`. Fails with 'overloaded' if too many readers are waiting. */
  wait({ fromOffset, waitMs, signal }: ReadBounds, clock: Timers): Promise<void> {
    return this.#waiters.next(fromOffset, waitMs, clock, signal)
  }

  reached(end: number): void {
    if (end === this.#end) return
    this.#end = end
    this.#waiters.wakeThrough(end - 1)
  }
}

function tooManyReaders(): SynodError {
  return new SynodError('overloaded', `${READERS_MAX} readers are already waiting for this partition.`, {
    hint: 'Read from another broker, or without waiting.',
    retryAfterMs: 1_000,
  })
}
