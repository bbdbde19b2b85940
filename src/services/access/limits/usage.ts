import { addToSum } from '../../../base/collections.ts'
import type { Limits } from '../principal.ts'
import type { Timers } from '../../../base/time/clock.ts'

export const RATES = ['requestsPerSecond', 'produceBytesPerSecond', 'readBytesPerSecond'] as const
export type Rate = (typeof RATES)[number]
/** The limits that each broker enforces by itself. */
export type LocalLimit = Rate | 'streams'

/** A set of limits, and the id under which their use is counted. */
export interface LimitAccount {
  readonly id: string
  readonly limits: Limits
}

/** A token bucket holds the tokens of this many seconds. */
export const BURST_SECONDS = 5
/** The most callers whose buckets are remembered. Each takes about 300 bytes. */
export const CALLERS_MAX = 50_000
const NOTHING = { requestsPerSecond: 0, produceBytesPerSecond: 0, readBytesPerSecond: 0 }

/** What a token's subject has spent beyond its own buckets, and has not been charged to its API key yet. */
interface Overdraft {
  readonly key: LimitAccount
  readonly amounts: Record<Rate, number>
}

/** The three token buckets of one caller. It stores the spent tokens, so a changed limit needs no conversion. */
class Buckets {
  readonly spent: Record<Rate, number> = { ...NOTHING }
  readonly limits: { [Name in Rate]?: number | undefined } = {}
  overdraft: Overdraft | undefined
  #atMs: number

  constructor(nowMs: number) {
    this.#atMs = nowMs
  }

  get isFull(): boolean {
    return RATES.every((rate) => this.spent[rate] === 0)
  }

  refill(nowMs: number, table: UsageTable): void {
    const seconds = (nowMs - this.#atMs) / 1000
    this.#atMs = nowMs
    for (const rate of RATES) {
      const perSecond = this.limits[rate]
      this.spent[rate] = perSecond === undefined ? 0 : Math.max(0, this.spent[rate] - perSecond * seconds)
      if (this.overdraft === undefined) continue
      const { key, amounts } = this.overdraft
      const paidOff = Math.min(amounts[rate], (perSecond ?? 0) * seconds)
      amounts[rate] -= paidOff
      if (paidOff > 0) table.spent(key.id, key.limits)[rate] += paidOff
    }
  }
}

/** Each caller's usage at this broker. `Meter` compares it with the limits. */
export class UsageTable {
  readonly timers: Timers
  /** How often each limit has rejected a request or paused a stream. */
  readonly limitedCounts = new Map<LocalLimit, number>()
  /** Oldest first. A caller whose buckets are full needs no entry. */
  readonly #buckets = new Map<string, Buckets>()
  /** The number of open streams of each caller. The broker's connection limit bounds the size of this map. */
  readonly #streamCounts = new Map<string, number>()

  constructor(timers: Timers) {
    this.timers = timers
  }

  get size(): number {
    return this.#buckets.size
  }

  /** The tokens that the caller has spent, as of now. The result may be mutated, but do not keep a reference to it. */
  spent(caller: string, limits: Limits): Record<Rate, number> {
    return this.#bucketsOf(caller, limits).spent
  }

  /**
   * Charges a token's subject and its API key, which must both have this limit. The key pays at once only for what the subject's bucket
   * covers, and for the rest as the subject pays it off. So one huge record cannot empty the bucket that all subjects share.
   */
  spendShare(subject: LimitAccount, key: LimitAccount, rate: Rate, amount: number): void {
    const buckets = this.#bucketsOf(subject.id, subject.limits)
    const covered = Math.min(amount, Math.max(0, subject.limits[rate]! * BURST_SECONDS - buckets.spent[rate]))
    buckets.spent[rate] += amount
    this.spent(key.id, key.limits)[rate] += covered
    if (covered === amount) return
    buckets.overdraft = { key, amounts: buckets.overdraft?.amounts ?? { ...NOTHING } }
    buckets.overdraft.amounts[rate] += amount - covered
  }

  #bucketsOf(caller: string, limits: Limits): Buckets {
    const nowMs = this.timers.nowMs()
    let buckets = this.#buckets.get(caller)
    if (buckets === undefined) {
      if (this.#buckets.size >= CALLERS_MAX) this.#forgetOldest()
      this.#buckets.set(caller, (buckets = new Buckets(nowMs)))
    }
    // Keep the rates that these limits omit. Otherwise a subject could clear its debt with a token that names other limits.
    for (const rate of RATES) buckets.limits[rate] = limits[rate] ?? buckets.limits[rate]
    buckets.refill(nowMs, this)
    return buckets
  }

  streamCount(caller: string): number {
    return this.#streamCounts.get(caller) ?? 0
  }

  addStreams(caller: string, count: 1 | -1): void {
    addToSum(this.#streamCounts, caller, count)
  }

  countLimited(limit: LocalLimit): void {
    this.limitedCounts.set(limit, (this.limitedCounts.get(limit) ?? 0) + 1)
  }

  /** Forgets the callers whose buckets have filled up again. Call it about once per second. */
  sweep(): void {
    for (const [caller, buckets] of this.#buckets) {
      buckets.refill(this.timers.nowMs(), this)
      if (buckets.isFull) this.#buckets.delete(caller)
    }
  }

  /**
   * Evicts the oldest tenth of the callers, which resets their rate limits. Rejecting new callers instead would let a flood from many
   * addresses lock all others out. It evicts in bulk because a Map is slow to iterate after many single deletions at its start.
   */
  #forgetOldest(): void {
    for (const caller of this.#buckets.keys()) {
      if (this.#buckets.size <= CALLERS_MAX * 0.9) return
      this.#buckets.delete(caller)
    }
  }
}
