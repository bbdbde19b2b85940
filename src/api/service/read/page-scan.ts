import type { Timers } from '../../../base/time/clock.ts'
import type { ReadResult } from '../../../services/log/port/log.ts'
import { SCAN_LIMITS } from '../../../services/log/port/selection.ts'

/** The scan budget of one filtered page. All its partitions together get the byte and time limits of a single scan. */
export class PageScan {
  /** The records that were looked at. */
  records = 0
  readonly #timers: Timers
  #bytes = 0
  #startedMs: number

  constructor(timers: Timers) {
    this.#timers = timers
    this.#startedMs = timers.nowMs()
  }

  get isSpent(): boolean {
    const isLate = this.#timers.nowMs() - this.#startedMs >= SCAN_LIMITS.ms
    return this.#bytes >= (isLate ? SCAN_LIMITS.bytesInAnyTime : SCAN_LIMITS.bytes)
  }

  /** The `scanBytesMax` for each of `count` concurrent scans. */
  share(count: number): number {
    return Math.max(1, Math.ceil((SCAN_LIMITS.bytes - this.#bytes) / count))
  }

  add(result: ReadResult): ReadResult {
    this.records += result.scanned?.records ?? 0
    this.#bytes += result.scanned?.bytes ?? 0
    return result
  }

  /** Restarts the clock after a wait, which does not count as scan time. */
  resume(): void {
    this.#startedMs = this.#timers.nowMs()
  }
}
