import assert from 'node:assert/strict'
import { backoffMs } from '../../../../src/services/groups/machine/policy.ts'
import type { RecordOutcome } from '../../../../src/services/groups/machine/runs.ts'
import type { Silence } from '../../../../src/services/groups/port/groups.ts'
import type { GroupConfig } from '../../../../src/services/groups/port/settings.ts'

/** The rules of one ordered partition. The machine chooses holders and fences, and `grant` checks that it may. */
export class NaivePartition {
  readonly #index: number
  next = 0
  start = 0
  lost = 0
  attempts = 0
  expiries = 0
  retryAt = 0
  parked: number[] = []
  /** A member's name or a delivery's id. It may be working until `until`. */
  holder: string | number | undefined
  until = Infinity
  /** The only fence that may change the partition. */
  fence: number | undefined
  /** The offsets that the delivery with that fence may acknowledge. */
  leased: number[] = []
  /** The offsets of a delivery that kept expiring. */
  #suspects: number[] = []
  #highestFence = 0
  /** What the member with `fence` held when it fell silent. */
  silence: (Silence & { fence: number; next: number }) | undefined

  constructor(index: number) {
    this.#index = index
  }

  grant(holder: string | number, fence: number): void {
    assert.ok(this.holder === undefined || this.holder === holder, 'a partition has two holders')
    assert.ok(fence > this.#highestFence, 'a fence was used again')
    this.holder = holder
    this.fence = this.#highestFence = fence
  }

  free(): void {
    if (typeof this.holder === 'string') this.fence = undefined
    this.holder = undefined
    this.until = Infinity
    this.skipTrimmed()
  }

  commit(next: number): void {
    if (next > this.next) this.#moveTo(next)
  }

  fail({ as, delayMs, park }: RecordOutcome, config: GroupConfig, now: number): void {
    if (this.next < this.start) return this.skipTrimmed()
    if (as === 'released') return void (this.retryAt = now + (delayMs ?? 0))
    if (++this.attempts === config.maxAttempts || park === true) {
      this.parked.push(this.next)
      return this.#moveTo(this.next + 1)
    }
    this.expiries = as === 'abandoned' ? this.expiries + 1 : 0
    const retry = (as === 'abandoned' ? this.expiries : this.attempts) - 1
    const backoff = retry === 0 ? 0 : backoffMs(config, retry, { partition: this.#index, offset: this.next })
    this.retryAt = now + (as === 'abandoned' ? backoff : (delayMs ?? backoff))
  }

  expire(config: GroupConfig, now: number): void {
    this.fail({ as: 'abandoned' }, config, now)
    if (this.isSuspect(config)) this.#suspects.push(...this.leased)
  }

  /** The member that owns the partition will not return. */
  crash(config: GroupConfig, now: number): void {
    const { silence, next } = this
    this.silence = undefined
    if (silence === undefined || silence.fence !== this.fence || silence.next !== next) return
    const wouldParkInnocent = !silence.isAlone && this.attempts + 1 === config.maxAttempts
    if (!wouldParkInnocent) this.fail({ as: 'abandoned' }, config, now)
    if (
      wouldParkInnocent ||
      (this.next === next && (this.expiries >= 2 || this.attempts + 1 === config.maxAttempts))
    )
      for (let offset = next; offset < silence.endOffset; offset++) this.#suspects.push(offset)
  }

  isSuspect({ maxAttempts }: GroupConfig): boolean {
    const isLastRetry = this.expiries > 0 && this.attempts + 1 === maxAttempts
    return this.expiries >= 2 || isLastRetry || this.#suspects.includes(this.next)
  }

  /** An operator parks the record at the position. Its holder may go on working, but nothing that it sends counts. */
  park(): void {
    if (this.next < this.start) return
    this.fence = undefined
    this.parked.push(this.next)
    this.#moveTo(this.next + 1)
  }

  seek(next: number): void {
    this.fence = undefined
    this.parked = this.parked.filter((offset) => offset < next)
    this.#suspects = []
    this.#moveTo(next)
    this.skipTrimmed()
  }

  trim(start: number): void {
    this.start = start
    this.lost += this.parked.filter((offset) => offset < start).length
    this.parked = this.parked.filter((offset) => offset >= start)
    if (this.holder === undefined) this.skipTrimmed()
  }

  skipTrimmed(): void {
    this.lost += Math.max(0, this.start - this.next)
    this.commit(this.start)
  }

  #moveTo(next: number): void {
    Object.assign(this, { next, attempts: 0, expiries: 0, retryAt: 0 })
  }
}
