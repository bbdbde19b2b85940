import { hasCode } from '../../../base/errors.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { trustedInMs } from '../retention/checkpoint-ages.ts'
import { ageLimit } from '../retention/retention.ts'
import { offsetAtTimestamp } from '../retention/timestamp-ages.ts'
import type { ArchiveParts } from './uploads.ts'

/** The longest time between two searches for expired records. A search reads at most one row group. */
const CHECK_MS_MAX = 5 * 60_000
const RETRY_MS = 1_000

/** Removes the records below the offset, as an operator's trim does. */
export type HistoryTrimmer = (beforeOffset: number) => Promise<unknown>

/**
 * Applies `retentionMs` and `retentionBytes` to the whole history of an archived partition, at its leader. `Trimming` looks only at the disks
 * of such a partition, and removes nothing.
 */
export class HistoryRetention {
  /** The monotonic time of the next check. */
  dueMs = Infinity
  readonly #parts: ArchiveParts
  readonly #trim: HistoryTrimmer
  readonly #task: BackgroundTask
  #checkAtMs = 0

  constructor(parts: ArchiveParts, trim: HistoryTrimmer) {
    this.#parts = parts
    this.#trim = trim
    const pauseMs = { min: RETRY_MS, max: 4 * RETRY_MS }
    this.#task = parts.addTask('retention', () => this.#bySize() ?? this.#byAge(), pauseMs)
  }

  configure(): void {
    this.#checkAtMs = 0
  }

  turnEnded(isLeader: boolean): void {
    this.dueMs = Infinity
    const { config, machine } = this.#parts
    const hasArchive = config().archive || machine.archive.list.length > 0
    if (isLeader && hasArchive && config().cleanup === 'delete') this.#task.poll()
    else this.#task.recovered()
  }

  /** A record counts with its size in a file, which is unknown until it is archived. So an outage delays this trim, and never causes one. */
  #bySize(): Promise<unknown> | undefined {
    const { machine, config } = this.#parts
    const { retentionBytes, onFull } = config()
    if (retentionBytes === null || onFull !== 'trim') return undefined
    let [surplus, beforeOffset] = [machine.archive.bytes - retentionBytes, 0]
    for (const { bytes, next } of machine.archive.list) {
      if ((surplus -= bytes) < 0) break
      beforeOffset = next
    }
    return beforeOffset > 0 ? this.#trim(beforeOffset) : undefined
  }

  #byAge(): Promise<unknown> | undefined {
    const { machine, bounds, time, host, config } = this.#parts
    const limit = ageLimit(config())
    if (limit === undefined || bounds.logStart >= machine.stableOffset) return undefined
    const waitMs = Math.ceil(trustedInMs(time, limit.ms))
    if (waitMs > 0) this.#checkAtMs = host.loop.clock.nowMs() + waitMs
    if (!this.#isDue(Math.min(limit.segmentMs, CHECK_MS_MAX))) return undefined
    const timeMs = time.nowMs() - limit.ms
    if (config().retentionFrom === 'append') return this.#trimUpTo(() => this.#offsetAt(timeMs))
    return this.#trimUpTo(() =>
      offsetAtTimestamp(bounds.timestampBlocks, timeMs, (atMs) => this.#offsetAt(atMs)),
    )
  }

  /** Whether a check by age is due. If so, the next one is due after `pauseMs`. */
  #isDue(pauseMs: number): boolean {
    const nowMs = this.#parts.host.loop.clock.nowMs()
    const isDue = this.#checkAtMs <= nowMs
    if (isDue) this.#checkAtMs = nowMs + pauseMs
    this.dueMs = Math.min(this.dueMs, this.#checkAtMs)
    return isDue
  }

  async #trimUpTo(find: () => Promise<number>): Promise<void> {
    const { machine, config } = this.#parts
    const settings = config()
    const beforeOffset = Math.min(await find(), machine.stableOffset)
    // The offset may not fit settings that have changed during the search.
    if (config() === settings) await this.#trim(beforeOffset)
  }

  /** The first offset that was appended at or after the time. If its file cannot be read, that file's first offset. */
  #offsetAt(timeMs: number): Promise<number> {
    const { records, reader, machine, time } = this.#parts
    return records.recordAt(timeMs).catch((error: unknown) => {
      if (!hasCode(error, 'archive-damaged') && !hasCode(error, 'archive-unavailable')) throw error
      return reader.blockAt(machine.timeSteps.laterThan(timeMs, time.nowMs()))?.from ?? 0
    })
  }
}
