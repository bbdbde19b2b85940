import { addToSum } from '../../../base/collections.ts'

/** The party that is charged for memory: a group of callers, such as all users of one key, and one caller within it. */
export type Account = readonly [group: string, caller: string]

/** The capacity of each shard. Replicas must agree on it, so a change needs a feature level. */
const QUOTA_BYTES = 32 * 1024 * 1024
/** The fraction that an account may take of the capacity that the others have left, so that some always remains for the next. */
const SHARE = 7 / 8

/** Shares a shard's memory fairly. Each group of callers gets a fraction of what others leave free, as does each caller in a group. */
export class Quota {
  readonly #bytes = new Map<string, number>()
  readonly #capacity: number
  #total = 0

  constructor(capacity = QUOTA_BYTES) {
    this.#capacity = capacity
  }

  add([group, caller]: Account, bytes: number): void {
    this.#total += bytes
    addToSum(this.#bytes, group, bytes)
    addToSum(this.#bytes, accountName([group, caller]), bytes)
  }

  fits(account: Account, bytes: number): boolean {
    const [ofGroup, own] = [this.#of(account[0]), this.#of(accountName(account))]
    const forGroup = SHARE * (this.#capacity - (this.#total - ofGroup))
    return own + bytes <= SHARE * (forGroup - (ofGroup - own))
  }

  #of(name: string): number {
    return this.#bytes.get(name) ?? 0
  }
}

export function accountName(account: Account): string {
  return account.join('\n')
}
