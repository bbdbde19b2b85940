import { sleep, type Clock, type Timers } from '../../../base/time/clock.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import { invariant } from '../../../base/invariant.ts'
import type { SynodError } from '../../../base/errors.ts'
import type { AnyReplica } from '../../../replication/hosting/group-kind.ts'
import { outcomeUnknown, REFUSALS } from '../../../replication/replica/proposals.ts'

/** The limit of concurrent `acks=all` appends per partition. */
export const ALL_ACKS_MAX = 10_000

const DECISION_POLL_MS = 10

/** Leader only. Waits until all entries now in the log are applied, even those whose callers gave up. Errors: 'overloaded'. */
export async function proposalsDecided(replica: AnyReplica, clock: Clock, timeoutMs: number): Promise<void> {
  const deadlineMs = clock.nowMs() + timeoutMs
  await replica.readBarrier()
  for (const { lastSlot } = replica.paxos; replica.appliedSlot < lastSlot; await replica.readBarrier()) {
    if (clock.nowMs() >= deadlineMs) throw REFUSALS.full()
    await sleep(clock, DECISION_POLL_MS)
  }
}

/** Counts the appends that a partition has accepted, so that a stopping leader can finish them. */
export class RunningAppends {
  #count = 0
  /** Exists from the moment at which the partition stops accepting appends. */
  #closed: Waiters<'finished'> | undefined

  /** Counts a new append. After `close` it throws 'no-leader', so that the router tries again at the next leader. */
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

/** Appends with `acks=all` that wait for all in-sync replicas (docs/explanation/protocol.md#accept). */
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

  /** Counts an append against the limit. Call it before proposing, so that 'overloaded' guarantees that nothing was stored. */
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

  /** Fails all waiting appends with 'outcome-unknown'. Call it when this replica has lost leadership or stopped. */
  giveUp(): void {
    this.#waiters.rejectAll(onlyOnMajority('The leader changed'))
  }
}

function onlyOnMajority(cause: string): SynodError {
  return outcomeUnknown(`${cause} before all in-sync replicas had the records; a majority has them.`)
}
