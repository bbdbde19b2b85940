import { SynodError } from '../../base/errors.ts'
import type { Timers } from '../../base/time/clock.ts'
import { Waiters } from '../../base/time/waiters.ts'

export const WAITING_MAX = 10_000

/** Requests that wait until this broker has applied the metadata log up to a slot. */
export class AppliedWaiters {
  readonly #waiters = new Waiters<number>({ total: { max: WAITING_MAX, error: overloaded } })
  #applied = 0

  applied(slot: number): void {
    this.#applied = slot
    this.#waiters.wakeThrough(slot)
  }

  /** Resolves when `slot` is applied. Errors: 'replica-behind' after `timeoutMs`, 'overloaded'. */
  reached(slot: number, timeoutMs: number, clock: Timers): Promise<void> {
    if (slot <= this.#applied) return Promise.resolve()
    return this.#waiters.wait(slot, { clock, ms: timeoutMs, error: behind })
  }
}

function overloaded(): SynodError {
  return new SynodError('overloaded', 'Too many requests are waiting for metadata.', { retryAfterMs: 1_000 })
}

function behind(): SynodError {
  return new SynodError('replica-behind', 'This broker has not received the latest metadata yet.', {
    hint: 'Try again in a moment, or ask another broker.',
    retryAfterMs: 1_000,
  })
}
