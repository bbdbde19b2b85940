import { addToSum } from '../../../base/collections.ts'
import { SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'

const RETRY_AFTER_MS = 1_000
/** A caller that has filled the write queue may use only this fraction of the queue's byte limit for the next `STRICT_MS`. */
const STRICT_SHARE = 1 / 4
const STRICT_MS = 5_000
/**
 * How much the queued bytes of other callers with the same key or issuer count against a caller's limit. A lone caller gets the whole
 * limit, a flooding caller is stopped before a modest one, and all of them together stay below 1.5 times the limit.
 */
const SAME_GROUP_WEIGHT = 2 / 3
/** How much the queued bytes of other API keys and issuers count against a caller's limit. No single one can take over 90% of it. */
const OTHER_GROUPS_WEIGHT = 3 / 5

type Writer = Pick<Holder, 'group' | 'caller'>

/**
 * Admission control for writes: limits the bytes that are waiting to be stored. Excess requests are rejected before
 * their body is parsed, because under overload rejecting must be much cheaper than storing.
 * Producers that wait for their responses stay below the limit. If it is reached, the producers are not waiting, and
 * the queue would stay long. That adds latency and lowers throughput (queued data leaves the CPU caches), so the limit
 * of that caller is reduced for a few seconds. A single large request does not trigger this.
 */
export class Admission {
  readonly #bytesMax: number
  readonly #nowMs: () => number
  readonly #bytesByCaller = new Map<string, number>()
  readonly #bytesByGroup = new Map<string, number>()
  /** For each caller whose limit is temporarily reduced, the time at which that ends. Earliest first. */
  readonly #strictUntilMs = new Map<string, number>()
  #bytes = 0
  #count = 0

  constructor(bytesMax: number, nowMs: () => number = () => performance.now()) {
    this.#bytesMax = bytesMax
    this.#nowMs = nowMs
  }

  /** Throws 'overloaded' if the write does not fit. A request larger than the limit is admitted if it is the only one. */
  check({ group, caller }: Writer, byteCount: number): void {
    const strictBytesMax = this.#bytesMax * STRICT_SHARE
    if (this.#bytes === 0 || this.#bytes + byteCount <= strictBytesMax) return
    const ownBytes = this.#bytesByCaller.get(caller) ?? 0
    const isStrict = this.#isStrict(caller)
    const groupBytes = this.#bytesByGroup.get(group) ?? 0
    const othersBytes =
      (groupBytes - ownBytes) * SAME_GROUP_WEIGHT + (this.#bytes - groupBytes) * OTHER_GROUPS_WEIGHT
    const weighted = ownBytes + byteCount + othersBytes
    if (weighted <= (isStrict ? strictBytesMax : this.#bytesMax)) return
    // Temporarily lower the limit of a caller that has filled the queue with many small writes. Rejections during that time do not extend
    // it, so a producer whose load fits the normal limit gets that back.
    const isOneOfMany = ownBytes > 0 && byteCount <= strictBytesMax
    if (!isStrict && isOneOfMany) this.#strictUntilMs.set(caller, this.#nowMs() + STRICT_MS)
    throw new SynodError('overloaded', `The write queue is full (${this.#bytes} bytes).`, {
      retryAfterMs: RETRY_AFTER_MS,
    })
  }

  /** Returns a function to call when the write has finished. Errors: 'overloaded'. */
  enter(caller: Writer, byteCount: number): () => void {
    this.check(caller, byteCount)
    this.#add(caller, byteCount)
    this.#count++
    return () => {
      this.#add(caller, -byteCount)
      this.#count--
    }
  }

  /** Grows an admitted write's reservation to `totalBytes`. Returns a function that releases the added bytes. Errors: 'overloaded'. */
  raise(caller: Writer, enteredBytes: number, totalBytes: number): () => void {
    const more = Math.max(0, totalBytes - enteredBytes)
    if (more > 0 && this.#bytes > enteredBytes) this.check(caller, more)
    this.#add(caller, more)
    return () => this.#add(caller, -more)
  }

  /** At most one write is in progress. */
  get isIdle(): boolean {
    return this.#count <= 1
  }

  #add({ group, caller }: Writer, byteCount: number): void {
    this.#bytes += byteCount
    addToSum(this.#bytesByCaller, caller, byteCount)
    addToSum(this.#bytesByGroup, group, byteCount)
  }

  #isStrict(caller: string): boolean {
    if (this.#strictUntilMs.size === 0) return false
    const nowMs = this.#nowMs()
    for (const [other, untilMs] of this.#strictUntilMs) {
      if (untilMs > nowMs) break
      this.#strictUntilMs.delete(other)
    }
    return this.#strictUntilMs.has(caller)
  }
}
