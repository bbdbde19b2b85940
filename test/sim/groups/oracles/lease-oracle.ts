import { CLOCK_MARGIN } from '../../../support/history/groups/record-checks.ts'
import type { BrokersContext } from '../../brokers/context.ts'

/** G9: no delivery or member of a group expires before the time that it was promised. */
export class LeaseOracle {
  /** How long the group's coordinators were paused. No client could renew then, so leases must not count that time. */
  pausedMs = 0
  readonly #group: string
  readonly #context: BrokersContext
  readonly #promisedMs = new Map<string, number>()
  readonly #expiredMs = new Map<string, number>()

  constructor(group: string, context: BrokersContext) {
    this.#group = group
    this.#context = context
  }

  get nowMs(): number {
    return this.#context.queue.nowMs - this.pausedMs
  }

  promised(holder: string, leaseMs: number, fromMs = this.nowMs): void {
    this.#promisedMs.set(holder, Math.max(this.#promisedMs.get(holder) ?? 0, fromMs + CLOCK_MARGIN * leaseMs))
    this.#check(holder)
  }

  expired(holder: string): void {
    this.#expiredMs.set(holder, this.nowMs)
    this.#check(holder)
  }

  /** A repeated join can bring back an instance that has expired, and an extension a delivery. */
  rejoined(holder: string): void {
    this.#expiredMs.delete(holder)
  }

  #check(holder: string): void {
    const earlyMs = (this.#promisedMs.get(holder) ?? 0) - (this.#expiredMs.get(holder) ?? Infinity)
    this.#context.judge.demand(
      earlyMs <= 0,
      'G9',
      () => `${holder} of ${this.#group} expired ${earlyMs.toFixed(0)} ms early`,
    )
  }
}
