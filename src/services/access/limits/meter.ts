import type { Owner, OwnerRights } from '../owner.ts'
import { ANONYMOUS, groupOf, holderOf, UNKNOWN_CALLER, type Principal } from '../principal.ts'
import { SynodError } from '../../../base/errors.ts'
import { networkOf, type Holder } from '../../../base/pools/holder.ts'
import { sleep } from '../../../base/time/clock.ts'
import { BURST_SECONDS, type LimitAccount, type LocalLimit, type Rate, type UsageTable } from './usage.ts'

/** A slowed stream checks this often whether it has ended, or its limit was raised. */
const PAUSE_MS_MAX = 500
/** The retry delay suggested at the limit of streams. It is a guess, because the broker cannot know when a stream will close. */
const STREAM_RETRY_MS = 1_000

/** The rate limit cost, in requests, of minor work: a WebSocket frame, an extra partition, or an ack that completes no record. */
export const SMALL_COST = 0.1
/** A request may read or write this many partitions at no extra cost. */
const FREE_PARTITIONS = 10
/** Looking at this many items in memory costs as much as a request. */
const SCANNED_PER_REQUEST = 5_000

const UNITS: Readonly<Record<LocalLimit, string>> = {
  requestsPerSecond: 'requests per second',
  produceBytesPerSecond: 'produced bytes per second',
  readBytesPerSecond: 'read bytes per second',
  streams: 'open streams',
}

/**
 * Applies a caller's rate limits to one request or connection. Work may start while the token bucket is above zero, and its cost is
 * deducted afterwards, so even a record larger than the bucket gets through. Without a limit, each method returns at once.
 */
export class Meter {
  #principal: Principal
  #holder: Holder | undefined
  #checkAwaited: Holder['checkAwaited']
  readonly #usage: UsageTable
  readonly #address: string
  #stream: { readonly callerId: string; holdCount: number } | undefined

  constructor(usage: UsageTable, principal: Principal, address: string) {
    this.#usage = usage
    this.#principal = principal
    this.#address = address
  }

  /** The caller whose limits apply. A long request replaces it when the caller's rights change. */
  get principal(): Principal {
    return this.#principal
  }

  set principal(principal: Principal) {
    this.#principal = principal
    this.#holder = undefined
  }

  /** Callers with the same id share their limits. The id of an anonymous caller is its address. */
  get callerId(): string {
    const { id, isOpen, share } = this.principal
    if (share !== undefined) return share.id
    return id === ANONYMOUS && isOpen !== true ? networkOf(this.#address) : id
  }

  /** The caller's own limits, and for the subject of a token also those of its API key. */
  get #accounts(): readonly [own: LimitAccount, ...key: LimitAccount[]] {
    const { id, limits, share } = this.principal
    const own = { id: this.callerId, limits }
    return share === undefined ? [own] : [own, { id, limits: share.keyLimits }]
  }

  /** Identifies the caller for fair sharing of the write queue. All addresses of one API key or subject share one turn there. */
  get writer(): Pick<Holder, 'group' | 'caller'> {
    return { group: groupOf(this.principal), caller: this.callerId }
  }

  /** The identity that this request or connection is accounted to in shared resources, such as memory and queues. */
  get holder(): Holder {
    return (this.#holder ??= this.#newHolder())
  }

  /** Gives `holder` this check from now on. */
  requireAwaited(check: () => void): void {
    this.#checkAwaited = check
    this.#holder = undefined
  }

  #newHolder(): Holder {
    let holder = holderOf(this.#principal, this.#address)
    if (this.#checkAwaited !== undefined) holder = { ...holder, checkAwaited: this.#checkAwaited }
    if (this.#principal.limits.readBytesPerSecond === undefined) return holder
    return { ...holder, payForDownload: (bytes) => this.pay('readBytesPerSecond', bytes) }
  }

  /** Throws 'rate-limited' if the caller's token bucket for this rate is empty. */
  check(rate: Rate): void {
    const waitMs = this.waitMs(rate)
    if (waitMs > 0) throw this.#exceeded(rate, waitMs)
  }

  /** Checks the rate of requests, and pays for one. Errors: 'rate-limited'. */
  admitRequest(): void {
    this.check('requestsPerSecond')
    this.pay('requestsPerSecond', 1)
  }

  pay(rate: Rate, amount: number): void {
    if (this.principal.limits[rate] === undefined) return
    const [own, key] = this.#accounts
    if (key?.limits[rate] === undefined) this.#usage.spent(own.id, own.limits)[rate] += amount
    else this.#usage.spendShare(own, key, rate, amount)
  }

  /** Pays for a request that reads or writes this many partitions. */
  payPartitions(count: number): void {
    if (count > FREE_PARTITIONS) this.pay('requestsPerSecond', (count - FREE_PARTITIONS) * SMALL_COST)
  }

  /** Charges the request rate limit for looking at this many consumer groups or unfinished records. */
  payScan(count: number): void {
    this.pay('requestsPerSecond', Math.floor(count / SCANNED_PER_REQUEST))
  }

  /**
   * Waits until the caller's overdrawn token bucket has refilled to zero, or returns undefined if it has tokens. The wait is fixed at the
   * call, so a connection that keeps overdrawing the bucket cannot starve the caller's other connections.
   */
  payOff(rate: Rate, isWanted: () => boolean): Promise<void> | undefined {
    const waitMs = this.waitMs(rate)
    return waitMs === 0 ? undefined : this.#pauseFor(waitMs, rate, isWanted)
  }

  /** Undefined if the caller is within this rate limit. Otherwise a short pause, after which it should check again. */
  pause(rate: Rate): Promise<void> | undefined {
    const waitMs = this.waitMs(rate)
    if (waitMs === 0) return undefined
    this.#usage.countLimited(rate)
    return sleep(this.#usage.timers, Math.min(waitMs, PAUSE_MS_MAX))
  }

  /** Errors: 'rate-limited' if the caller may not open another stream. */
  checkStreams(): void {
    if (this.left('streams') === 0) throw this.#exceeded('streams', STREAM_RETRY_MS)
  }

  /**
   * Counts a stream until the returned function is called. Streams count even without a limit, because the caller may
   * get one later. A session that renews its credentials calls this again, and still counts once. Errors: 'rate-limited'.
   */
  openStream(): () => void {
    const { callerId } = this
    const accounts = this.#accounts
    if (this.#stream?.callerId !== callerId || this.#stream.holdCount === 0) {
      this.checkStreams()
      for (const { id } of accounts) this.#usage.addStreams(id, 1)
      this.#stream = { callerId, holdCount: 0 }
    }
    const stream = this.#stream
    stream.holdCount++
    return () => {
      if (--stream.holdCount === 0) for (const { id } of accounts) this.#usage.addStreams(id, -1)
    }
  }

  /** The tokens or streams that are left. Undefined without a limit. */
  left(name: LocalLimit): number | undefined {
    if (this.principal.limits[name] === undefined) return undefined
    return Math.max(0, Math.floor(Math.min(...this.#accounts.map((each) => this.#balance(each, name)))))
  }

  /** What is left of one account's limit. A debt is negative. */
  #balance({ id, limits }: LimitAccount, name: LocalLimit): number {
    const limit = limits[name]
    if (limit === undefined) return Infinity
    if (name === 'streams') return limit - this.#usage.streamCount(id)
    return limit * BURST_SECONDS - this.#usage.spent(id, limits)[name]
  }

  async #pauseFor(waitMs: number, rate: Rate, isWanted: () => boolean): Promise<void> {
    for (
      let leftMs = waitMs;
      leftMs > 0 && isWanted();
      leftMs = Math.min(leftMs - PAUSE_MS_MAX, this.waitMs(rate))
    ) {
      this.#usage.countLimited(rate)
      await sleep(this.#usage.timers, Math.min(leftMs, PAUSE_MS_MAX))
    }
  }

  /** The time until the caller's token bucket for this rate has tokens again, or 0 if it has some now. */
  waitMs(rate: Rate): number {
    if (this.principal.limits[rate] === undefined) return 0
    let waitMs = 0
    for (const account of this.#accounts) {
      const debt = -this.#balance(account, rate)
      if (debt >= 0) waitMs = Math.max(waitMs, Math.floor((debt / account.limits[rate]!) * 1000) + 1)
    }
    return waitMs
  }

  #exceeded(limit: LocalLimit, retryAfterMs: number): SynodError {
    this.#usage.countLimited(limit)
    const [own, key] = this.#accounts
    const isShared = key?.limits[limit] !== undefined && this.#balance(own, limit) >= 1
    const who = `${isShared ? 'The API key of ' : ''}'${this.principal.name}'`
    return new SynodError(
      'rate-limited',
      `${who} has reached its limit of ${(isShared ? key : own).limits[limit]} ${UNITS[limit]}.`,
      {
        hint:
          limit === 'streams' ? 'Close a stream, or put several subscriptions on one session.' : undefined,
        facts: { limit },
        retryAfterMs,
      },
    )
  }
}

/** A meter for background work, such as a webhook, which applies the current limits of the caller that owns the work. */
export function ownerMeter(usage: UsageTable, { id, group }: Owner, { limits, share }: OwnerRights): Meter {
  // The work outlives its token and that token's limits, so it is counted apart from the subject's requests.
  const apart = share && { ...share, id: `${share.id} work` }
  return new Meter(usage, { ...UNKNOWN_CALLER, id, limits, share: apart }, group)
}
