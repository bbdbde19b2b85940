import { SynodError } from '../errors.ts'
import { ANONYMOUS_GROUP, type Holder } from './holder.ts'
import { invariant } from '../invariant.ts'

/** One caller may hold this fraction of a pool. */
const CALLER_SHARE = 3 / 4
/** The fraction of a pool's capacity that is reserved for administrators. */
const ADMIN_HEADROOM = 1 / 16
/** A full pool evicts from its largest user. Anonymous usage counts this many times over, because anyone can be anonymous. */
const ANONYMOUS_WEIGHT = 8
const RETRY_AFTER_MS = 1_000

export interface PoolOptions {
  /** The pool's name in metrics and logs, such as `bodies`. */
  readonly name: string
  /** The unit of the capacity, for messages: `bytes for request bodies`. */
  readonly unit: string
  readonly capacity: number
  /**
   * What happens when the pool is full and its largest user asks for more. `newest` refuses the request, so that running work can finish.
   * `oldest` evicts that user's oldest reservation. Use it where an old reservation is likely to be stuck or unused.
   */
  readonly loser: 'newest' | 'oldest'
}

/** The share of a pool that one request, connection or message holds. */
export interface Claim {
  readonly pool: Pool
  readonly holder: Holder
  readonly amount: number
  /** Reserves `amount` more, evicting other reservations if needed. Returns false, and takes nothing, if the caller may not have more. */
  take(amount: number): boolean
  /** Returns `amount` to the pool, but never more than is reserved, so it is safe to call after an eviction. */
  give(amount: number): void
  /** Gives everything back. The claim can be used again. */
  release(): void
  /** Protects this reservation from eviction, for work that can no longer be undone. Another limit must bound such work. */
  pin(): void
  /** Makes the claim evictable, or changes what its eviction does. */
  unpin(onEvicted: (error: SynodError) => void): void
  /** Charges this reservation to another caller, as when a connection authenticates. It is evicted if it exceeds that caller's share. */
  moveTo(holder: Holder): void
}

/** The pool usage of one caller, or of all callers of a key or issuer. It exists only while that usage is above zero. */
interface Account<Part> {
  readonly name: string
  amount: number
  /** The number of claims that can be evicted. */
  evictableCount: number
  readonly parts: Part
}
type CallerAccount = Account<Set<PoolClaim>> & { readonly group: GroupAccount }
type GroupAccount = Account<Map<string, CallerAccount>>

/**
 * A limited resource that all callers share: bytes, connections or slots in a queue. Each caller holds a bounded share, and when the pool
 * is full, the caller that holds the most is evicted or refused. DESIGN.md has the rules.
 */
export class Pool {
  readonly name: string
  readonly capacity: number
  /** How many reservations were evicted, and how many requests for more capacity were refused. */
  readonly losses = { evicted: 0, refused: 0 }
  /** The caller whose reservation was most recently evicted or refused. */
  latestLoser: Holder | undefined
  readonly #options: PoolOptions
  readonly #callerMax: number
  readonly #othersMax: number
  readonly #groups = new Map<string, GroupAccount>()
  /** The callbacks that wait for free capacity. The connection limit bounds their number. */
  readonly #waiting = new Set<() => void>()
  #used = 0

  constructor(options: PoolOptions) {
    invariant(options.capacity > 0, 'A pool has a positive capacity.')
    this.#options = options
    this.name = options.name
    this.capacity = options.capacity
    this.#callerMax = Math.ceil(options.capacity * CALLER_SHARE)
    this.#othersMax = Math.ceil(options.capacity * (1 - ADMIN_HEADROOM))
  }

  get used(): number {
    return this.#used
  }

  /** Creates an empty reservation. `onEvicted` must end the work and free its resources; without it, the claim is never evicted. */
  claim(holder: Holder, onEvicted?: (error: SynodError) => void): Claim {
    return new PoolClaim(this, holder, onEvicted)
  }

  /** Reserves `amount` for a caller, or throws 'overloaded'. */
  take(holder: Holder, amount: number, onEvicted?: (error: SynodError) => void): Claim {
    const claim = this.claim(holder, onEvicted)
    if (claim.take(amount)) return claim
    throw this.overloaded()
  }

  /** The error for a caller whose claim was refused or evicted. */
  overloaded(): SynodError {
    return new SynodError(
      'overloaded',
      `This broker has ${this.capacity} ${this.#options.unit}, and this caller has used up its share.`,
      {
        hint: 'Finish or close other requests of this caller, then try again.',
        facts: { pool: this.name },
        retryAfterMs: RETRY_AFTER_MS,
      },
    )
  }

  /** Calls back once, when capacity is released. Another caller may take it first. */
  onCapacity(call: () => void): void {
    this.#waiting.add(call)
  }

  offCapacity(call: () => void): void {
    this.#waiting.delete(call)
  }

  /** For `PoolClaim` only. Evicts other reservations until `amount` fits. Returns false if this request must be refused instead. */
  freeCapacity(claim: PoolClaim, amount: number): boolean {
    const { holder } = claim
    const usedMax = holder.isAdmin ? this.capacity : this.#othersMax
    while (this.#used + amount > this.#callerMax) {
      const group = this.#groups.get(holder.group)
      const own = group?.parts.get(holder.caller)
      // Skip the per-caller limit if this is the caller's only reservation. Otherwise a large record might never fit into a small pool.
      const isAboveShare =
        own !== undefined && own.amount > claim.amount && own.amount + amount > this.#callerMax
      if (!isAboveShare && this.#used + amount <= usedMax) break
      const victim =
        claim.amount + amount > usedMax
          ? undefined
          : ((isAboveShare ? undefined : this.#claimOfLarger(group, own)) ?? this.#ownVictim(own, claim))
      this.latestLoser = (victim ?? claim).holder
      this.losses[victim === undefined ? 'refused' : 'evicted']++
      if (victim === undefined) return false
      victim.evict(this.overloaded())
    }
    return true
  }

  /** For `PoolClaim` only. Adds `amount`, which may be negative, to a reservation and to the totals of its caller, group and pool. */
  book(claim: PoolClaim, amount: number): void {
    const account = (claim.account ??= this.#open(claim.holder))
    const { group } = account
    claim.amount += amount
    account.amount += amount
    group.amount += amount
    this.#used += amount
    const isEvictable = claim.amount > 0 && claim.onEvicted !== undefined
    if (isEvictable !== claim.isListed) {
      claim.isListed = isEvictable
      if (isEvictable) account.parts.add(claim)
      else account.parts.delete(claim)
      account.evictableCount += isEvictable ? 1 : -1
      group.evictableCount += isEvictable ? 1 : -1
    }
    if (claim.amount === 0) claim.account = undefined
    if (account.amount === 0) group.parts.delete(account.name)
    if (group.amount === 0) this.#groups.delete(group.name)
    if (amount < 0 && this.#waiting.size > 0) this.#wake()
  }

  #open({ group: groupName, caller }: Holder): CallerAccount {
    let group = this.#groups.get(groupName)
    if (group === undefined)
      this.#groups.set(
        groupName,
        (group = { name: groupName, amount: 0, evictableCount: 0, parts: new Map() }),
      )
    let account = group.parts.get(caller)
    if (account === undefined)
      group.parts.set(
        caller,
        (account = { name: caller, amount: 0, evictableCount: 0, parts: new Set(), group }),
      )
    return account
  }

  /** Picks the oldest reservation of the heaviest caller of the heaviest key or issuer, to evict. Undefined if that is the requester. */
  #claimOfLarger(group: GroupAccount | undefined, own: CallerAccount | undefined): PoolClaim | undefined {
    const otherGroup = largest(this.#groups, group === undefined ? 0 : weightOf(group), weightOf)
    const callers = (otherGroup ?? group)?.parts
    const above = otherGroup === undefined ? (own?.amount ?? 0) : 0
    const caller = callers === undefined ? undefined : largest(callers, above, ({ amount }) => amount)
    return caller?.parts.values().next().value
  }

  #ownVictim(own: CallerAccount | undefined, claim: PoolClaim): PoolClaim | undefined {
    const oldest = this.#options.loser === 'oldest' ? own?.parts.values().next().value : undefined
    return oldest === claim ? undefined : oldest
  }

  #wake(): void {
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const call of waiting) call()
  }
}

function weightOf({ name, amount }: GroupAccount): number {
  return name === ANONYMOUS_GROUP ? amount * ANONYMOUS_WEIGHT : amount
}

/** Finds the heaviest user of the pool that holds more than `above` and has an evictable reservation. A tie goes to the oldest. */
function largest<Found extends Account<unknown>>(
  accounts: ReadonlyMap<string, Found>,
  above: number,
  sizeOf: (account: Found) => number,
): Found | undefined {
  let found: Found | undefined
  let size = above
  for (const account of accounts.values())
    if (account.evictableCount > 0 && sizeOf(account) > size) size = sizeOf((found = account))
  return found
}

class PoolClaim implements Claim {
  readonly pool: Pool
  holder: Holder
  onEvicted: ((error: SynodError) => void) | undefined
  amount = 0
  account: CallerAccount | undefined
  isListed = false

  constructor(pool: Pool, holder: Holder, onEvicted: ((error: SynodError) => void) | undefined) {
    this.pool = pool
    this.holder = holder
    this.onEvicted = onEvicted
  }

  take(amount: number): boolean {
    invariant(amount >= 0, 'A claim takes no negative amount.')
    if (amount === 0) return true
    if (!this.pool.freeCapacity(this, amount)) return false
    this.pool.book(this, amount)
    return true
  }

  give(amount: number): void {
    if (amount > 0 && this.amount > 0) this.pool.book(this, -Math.min(amount, this.amount))
  }

  release(): void {
    this.give(this.amount)
  }

  pin(): void {
    this.onEvicted = undefined
    if (this.isListed) this.pool.book(this, 0)
  }

  unpin(onEvicted: (error: SynodError) => void): void {
    this.onEvicted = onEvicted
    if (this.amount > 0) this.pool.book(this, 0)
  }

  moveTo(holder: Holder): void {
    const { amount } = this
    if (holder.caller === this.holder.caller && holder.group === this.holder.group) return
    this.release()
    this.holder = holder
    if (!this.take(amount)) this.onEvicted?.(this.pool.overloaded())
  }

  evict(error: SynodError): void {
    this.release()
    this.onEvicted?.(error)
  }
}
