import { hasCode } from '../../../base/errors.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { trustedInMs } from '../retention/checkpoint-ages.ts'
import { ageLimit } from '../retention/retention.ts'
import { offsetAtTimestamp } from '../retention/timestamp-ages.ts'
import type { ArchiveParts } from './uploads.ts'

/** The longest time between two searches for expired records. A search reads at most one row group. */
const CHECK_MS_MAX = 5 * 60_000
const RETRY_MS = 1_000
/** Records that could not be archived are trimmed by size only at this multiple of the limit, as in a topic without an archive. */
const BACKLOG_ALLOWANCE = 4 / 3

export interface HistoryTrimmer {
  /** Removes the records below the offset, as an operator's trim does. */
  trim(beforeOffset: number): Promise<unknown>
  /** The offset at which the local log has grown by this many bytes. */
  offsetAfter(bytes: number): Promise<number>
}

/**
 * Applies `retentionMs` and `retentionBytes` to the whole history of an archived partition, at its leader. `Trimming` looks only at the disks
 * of such a partition, and removes nothing.
 */
export class HistoryRetention {
  /** The monotonic time of the next check. */
  dueMs = Infinity
  readonly #parts: ArchiveParts
  readonly #trimmer: HistoryTrimmer
  readonly #backlogBytes: () => number
  readonly #task: BackgroundTask
  #checkAtMs = { age: 0, backlog: 0 }

  constructor(parts: ArchiveParts, trimmer: HistoryTrimmer, backlogBytes: () => number) {
    this.#parts = parts
    this.#trimmer = trimmer
    this.#backlogBytes = backlogBytes
    const pauseMs = { min: RETRY_MS, max: 4 * RETRY_MS }
    this.#task = parts.addTask('retention', () => this.#bySize() ?? this.#byAge(), pauseMs)
  }

  configure(): void {
    this.#checkAtMs = { age: 0, backlog: 0 }
  }

  turnEnded(isLeader: boolean): void {
    this.dueMs = Infinity
    const { config, machine } = this.#parts
    const hasArchive = config().archive || machine.archive.list.length > 0
    if (isLeader && hasArchive && config().cleanup === 'delete') this.#task.poll()
    else this.#task.recovered()
  }

  /** The size of the backlog is an estimate, and includes the copies of an erasure, so it must never decide what is deleted. */
  #bySize(): Promise<unknown> | undefined {
    const { machine, config } = this.#parts
    const { retentionBytes, onFull } = config()
    if (retentionBytes === null || onFull !== 'trim') return undefined
    let [surplus, beforeOffset] = [machine.archive.bytes - retentionBytes, 0]
    for (const { bytes, next } of machine.archive.list) {
      if ((surplus -= bytes) < 0) break
      beforeOffset = next
    }
    if (beforeOffset > 0) return this.#trimmer.trim(beforeOffset)
    const mayBeTooLarge = this.#backlogBytes() >= retentionBytes * BACKLOG_ALLOWANCE
    return mayBeTooLarge && this.#isDue('backlog', RETRY_MS)
      ? this.#trimUpTo(() => this.#backlogCut(retentionBytes))
      : undefined
  }

  /** The offset from which the newest records take `retentionBytes` on disk, or 0 if the backlog is smaller than that. */
  async #backlogCut(retentionBytes: number): Promise<number> {
    const { machine, replica, bounds } = this.#parts
    const { offset, logBytes } = bounds.stored
    const cutBytes = replica.logBytes - logBytes - machine.rounds.copiedBytes(offset) - retentionBytes
    if (cutBytes <= 0 || bounds.holdsReplaced) return 0
    const cut = await this.#trimmer.offsetAfter(cutBytes)
    // The search counts from the start of the local log.
    return cut > bounds.archivedBelow && bounds.stored.logBytes === logBytes ? cut : 0
  }

  #byAge(): Promise<unknown> | undefined {
    const { machine, bounds, time, host, config } = this.#parts
    const limit = ageLimit(config())
    if (limit === undefined || bounds.logStart >= machine.stableOffset) return undefined
    const waitMs = Math.ceil(trustedInMs(time, limit.ms))
    if (waitMs > 0) this.#checkAtMs.age = host.loop.clock.nowMs() + waitMs
    if (!this.#isDue('age', Math.min(limit.segmentMs, CHECK_MS_MAX))) return undefined
    const timeMs = time.nowMs() - limit.ms
    if (config().retentionFrom === 'append') return this.#trimUpTo(() => this.#offsetAt(timeMs))
    return this.#trimUpTo(() =>
      offsetAtTimestamp(bounds.timestampBlocks, timeMs, (atMs) => this.#offsetAt(atMs)),
    )
  }

  /** Whether this check is due. If so, the next one is due after `pauseMs`. */
  #isDue(check: 'age' | 'backlog', pauseMs: number): boolean {
    const nowMs = this.#parts.host.loop.clock.nowMs()
    const isDue = this.#checkAtMs[check] <= nowMs
    if (isDue) this.#checkAtMs[check] = nowMs + pauseMs
    this.dueMs = Math.min(this.dueMs, this.#checkAtMs[check])
    return isDue
  }

  async #trimUpTo(find: () => Promise<number>): Promise<void> {
    const { machine, config } = this.#parts
    const settings = config()
    const beforeOffset = Math.min(await find(), machine.stableOffset)
    // The offset may not fit settings that have changed during the search.
    if (config() === settings) await this.#trimmer.trim(beforeOffset)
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
