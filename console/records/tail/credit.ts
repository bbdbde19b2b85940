export interface Amount {
  readonly records: number
  readonly bytes: number
}

/** The most that a live tail reads in a second. */
const PER_SECOND: Amount = { records: 5_000, bytes: 4_000_000 }
/** Two seconds of reading at the rate limit: the most that a live tail may lag before it skips ahead, or may read in one burst. */
export const TWO_SECONDS: Amount = { records: 2 * PER_SECOND.records, bytes: 2 * PER_SECOND.bytes }
/** The credit of a new subscription. It bounds how much can be on its way to the worker. */
export const WINDOW: Amount = { records: 2_000, bytes: 1_000_000 }
export const NOTHING: Amount = { records: 0, bytes: 0 }

/** Gives the broker its credit back for records that the worker has processed, at a limited rate if `isPaced`. */
export class Credit {
  readonly #isPaced: boolean
  #owed = NOTHING
  #allowed = TWO_SECONDS
  #allowedAtMs = 0

  constructor(isPaced: boolean) {
    this.#isPaced = isPaced
  }

  /** Forgets the credit that was not returned yet, because a new subscription starts with its full credit. */
  reset(): void {
    this.#owed = NOTHING
  }

  consumed(amount: Amount): void {
    this.#owed = each((unit) => this.#owed[unit] + amount[unit])
  }

  /** The credit to send to the broker now. Undefined while it is too small to be worth a frame. */
  take(nowMs: number): Amount | undefined {
    const seconds = (nowMs - this.#allowedAtMs) / 1_000
    this.#allowedAtMs = nowMs
    this.#allowed = each((unit) =>
      Math.min(TWO_SECONDS[unit], this.#allowed[unit] + seconds * PER_SECOND[unit]),
    )
    const grant = each((unit) =>
      Math.floor(Math.min(this.#owed[unit], this.#isPaced ? this.#allowed[unit] : Infinity)),
    )
    if (grant.records < WINDOW.records / 8 && grant.bytes < WINDOW.bytes / 8) return undefined
    this.#owed = each((unit) => this.#owed[unit] - grant[unit])
    this.#allowed = each((unit) => this.#allowed[unit] - grant[unit])
    return grant
  }
}

export function each(amountOf: (unit: keyof Amount) => number): Amount {
  return { records: amountOf('records'), bytes: amountOf('bytes') }
}

export function exceeds(amount: Amount, limit: Amount): boolean {
  return amount.records > limit.records || amount.bytes > limit.bytes
}
