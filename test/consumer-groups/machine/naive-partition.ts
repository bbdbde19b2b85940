import assert from 'node:assert/strict'
import type { Outcome } from '../../../src/consumer-groups/machine/runs.ts'
import type { GroupConfig } from '../../../src/types/group-settings.ts'

/** The rules of one ordered partition. The machine chooses holders and fences, and `grant` checks that it may. */
export class NaivePartition {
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

  fail({ as, delayMs }: Outcome, { attemptsMax, retryMs }: GroupConfig, now: number): void {
    if (this.next < this.start) return this.skipTrimmed()
    if (++this.attempts === attemptsMax) {
      this.parked.push(this.next)
      this.#moveTo(this.next + 1)
    } else if (as === 'abandoned') this.expiries++
    else
      this.retryAt =
        now + (delayMs ?? (this.attempts === 1 ? 0 : Math.min(300_000, retryMs * 2 ** (this.attempts - 2))))
  }

  expire(config: GroupConfig, now: number): void {
    this.fail({ as: 'abandoned' }, config, now)
    if (this.isSuspect(config)) this.#suspects.push(...this.leased)
  }

  isSuspect({ attemptsMax }: GroupConfig): boolean {
    const isLastRetry = this.attempts > 0 && this.attempts + 1 === attemptsMax
    return this.expiries >= 2 || isLastRetry || this.#suspects.includes(this.next)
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
