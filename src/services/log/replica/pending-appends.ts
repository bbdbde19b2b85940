import type { Timers } from '../../../base/time/clock.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import { invariant } from '../../../base/invariant.ts'
import type { SynodError } from '../../../base/errors.ts'
import { outcomeUnknown, REFUSALS } from '../../../replication/replica/proposals.ts'

/** The limit of concurrent `acks=all` appends per partition. */
export const ALL_ACKS_MAX = 10_000

/** Appends with `acks=all` that wait for all in-sync replicas (docs/protocol.md#accept). */
export class AllInSyncAcks {
  readonly #waiters = new Waiters<number>()
  readonly #clock: Timers
  #reservedCount = 0

  constructor(clock: Timers) {
    this.#clock = clock
  }

  get count(): number {
    return this.#waiters.count
  }

  /** Call this before proposing, so that the error 'overloaded' guarantees that nothing was stored. */
  reserve(): void {
    if (this.#reservedCount >= ALL_ACKS_MAX) throw REFUSALS.full()
    this.#reservedCount++
  }

  release(): void {
    invariant(this.#reservedCount > 0, 'A reservation is released once.')
    this.#reservedCount--
  }

  /** Resolves when the slot is durable on all in-sync replicas. Error: 'outcome-unknown'. */
  wait(slot: number, timeoutMs: number): Promise<void> {
    const error = () => onlyOnMajority('The request timed out')
    return this.#waiters.wait(slot, { clock: this.#clock, ms: timeoutMs, error })
  }

  /** All slots up to `slot` are durable on all in-sync replicas. */
  reached(slot: number): void {
    this.#waiters.wakeThrough(slot)
  }

  /** This replica lost leadership or stopped, so it no longer tracks the followers. */
  giveUp(): void {
    this.#waiters.rejectAll(onlyOnMajority('The leader changed'))
  }
}

function onlyOnMajority(cause: string): SynodError {
  return outcomeUnknown(`${cause} before all in-sync replicas had the records; a majority has them.`)
}
