/** An attempt loses half of its weight in this time. */
const HALF_LIFE_MS = 30_000
const DECAY_STEP_MS = 1_000
/** Fewer attempts than this may have failed by chance. The weights never decay below it, so that a slow queue has a share too. */
export const TELLING_ATTEMPTS = 20
/** A group counts as failing only after this many failures. */
export const FAILURES_MIN = 10
/** The share of failures becomes high at `from`, and stays so down to `until`. With one threshold, a share near it would flap. */
const HIGH_SHARE = { from: 0.5, until: 0.25 }

export interface FailureTrend {
  /** From 0 to 1. */
  readonly share: number
  readonly isHigh: boolean
  /** The weight of the attempts behind `share`. */
  readonly attempts: number
  readonly doneInARow: number
  readonly sinceFailureMs: number
}

/**
 * The share of a group's recent attempts that have failed. It is not stored, and no rule of the machine reads it. Every replica counts
 * for itself, so a new coordinator continues with the same verdict. Times are shard time.
 */
export class RecentAttempts {
  #attempts = 0
  #failed = 0
  #doneInARow = 0
  #decayedAt = 0
  #failedAt: number | undefined
  #isHigh = false

  add(outcome: 'done' | 'failed', count: number, at: number): void {
    if (at - this.#decayedAt >= DECAY_STEP_MS) this.#decay(at)
    this.#attempts += count
    if (outcome === 'done') this.#doneInARow += count
    else {
      this.#failed += count
      this.#doneInARow = 0
      this.#failedAt = at
    }
    this.#isHigh = this.#isHigh
      ? this.#failed >= this.#attempts * HIGH_SHARE.until
      : this.#failed >= Math.max(FAILURES_MIN, this.#attempts * HIGH_SHARE.from)
  }

  /** Undefined if this replica has seen no failure. */
  trend(at: number): FailureTrend | undefined {
    if (this.#failedAt === undefined) return undefined
    return {
      share: this.#failed / this.#attempts,
      isHigh: this.#isHigh,
      attempts: this.#attempts,
      doneInARow: this.#doneInARow,
      sinceFailureMs: at - this.#failedAt,
    }
  }

  #decay(at: number): void {
    const byAge = 0.5 ** ((at - this.#decayedAt) / HALF_LIFE_MS)
    const factor = Math.min(1, Math.max(byAge, TELLING_ATTEMPTS / this.#attempts))
    this.#attempts *= factor
    this.#failed *= factor
    this.#decayedAt = at
  }
}
