import type { SynodError } from '../../../base/errors.ts'
import { sleep, type Timers } from '../../../base/time/clock.ts'

/** Each kind of work has its own budget, so that a payer's uploads never hold up its erasures or its readers. */
type StoreWork = 'uploads' | 'erasures' | 'checks' | 'deletions' | 'downloads'

/** An upload pays for the whole life of its file: the write, the deletion, and three looks at the marker. */
export const FILE_REQUESTS = 5
/** A listing, and a look at the marker. */
export const LISTING_REQUESTS = 2
/** Stores charge far less for a read than for a write or a listing, and one read brings at most a row group. */
const DOWNLOADS_PER_REQUEST = 20
const BURST_MS = 5_000
const WAIT_MS_MAX = 3_000

/** Bounds the requests that each payer causes at this broker (DESIGN.md#who-pays-for-requests). Work starts in the order in which it has paid. */
export class StoreBudget {
  readonly #clock: Timers
  readonly #perSecond: number
  readonly #limitOf: (payer: string) => number | undefined
  /** The monotonic time at which each budget is full again. A full one needs no entry. */
  readonly #fullAtMs = new Map<string, number>()
  #sweptAtMs = 0

  /** `limitOf` gives the payer's own `requestsPerSecond`, which also bounds its uploads. */
  constructor(clock: Timers, perSecond: number, limitOf: (payer: string) => number | undefined) {
    this.#clock = clock
    this.#perSecond = perSecond
    this.#limitOf = limitOf
  }

  /** How long work that pays now must wait. */
  waitMs(work: StoreWork, payer: string): number {
    const fullAtMs = this.#fullAtMs.get(`${work} ${payer}`) ?? -Infinity
    return Math.max(0, Math.ceil(fullAtMs - BURST_MS - this.#clock.nowMs()))
  }

  /** Pays for requests, and returns how long they must wait. */
  pay(work: StoreWork, payer: string, count: number): number {
    const [nowMs, key, waitMs] = [this.#clock.nowMs(), `${work} ${payer}`, this.waitMs(work, payer)]
    if (nowMs - this.#sweptAtMs > BURST_MS) {
      this.#sweptAtMs = nowMs
      for (const [each, atMs] of this.#fullAtMs) if (atMs <= nowMs) this.#fullAtMs.delete(each)
    }
    const costMs = (1_000 * count) / this.#rateOf(work, payer)
    this.#fullAtMs.set(key, Math.max(nowMs, this.#fullAtMs.get(key) ?? nowMs) + costMs)
    return waitMs
  }

  /** Pays and waits. With `refusal`, it throws that instead of waiting for long, so that concurrent callers cannot build up a debt. */
  async take(work: StoreWork, payer: string, count: number, refusal?: () => SynodError): Promise<void> {
    if (refusal !== undefined && this.waitMs(work, payer) > WAIT_MS_MAX) throw refusal()
    const waitMs = this.pay(work, payer, count)
    if (waitMs > 0) await sleep(this.#clock, waitMs)
  }

  /**
   * For a task that is polled. The function pays at its first call, and returns the time left to wait. Once it has returned 0, the
   * work must start, and the next call pays again.
   */
  turns(work: StoreWork, payer: () => string): (count: number) => number {
    let atMs: number | undefined
    return (count) => {
      const nowMs = this.#clock.nowMs()
      atMs ??= nowMs + this.pay(work, payer(), count)
      if (atMs > nowMs) return atMs - nowMs
      atMs = undefined
      return 0
    }
  }

  #rateOf(work: StoreWork, payer: string): number {
    if (work === 'downloads') return DOWNLOADS_PER_REQUEST * this.#perSecond
    const limit = work === 'uploads' ? this.#limitOf(payer) : undefined
    return Math.min(this.#perSecond, Math.max(1, limit ?? Infinity))
  }
}
