import { isCompacted } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Freshness, StartPosition } from '../../../services/log/port/log.ts'
import { SCAN_LIMITS, type Selection } from '../../../services/log/port/selection.ts'
import { ClientGone, type Caller } from '../caller.ts'

/**
 * The bounds for all partitions of a request together, because the client gets no response during the search. The time counts only after
 * `bytesInAnyTime`, so that a busy broker does not cut a cheap search short.
 */
const SEARCH = { bytes: 16 * SCAN_LIMITS.bytes, ms: 1_000, bytesInAnyTime: 4 * 1024 * 1024 }
/** The bytes scanned in a partition whose turn comes after the bounds were reached, so that its newest matches are found. */
const LATE_STEP_BYTES = 32 * 1024
const STEP = {
  recordsMax: 1_000,
  bytesMax: 256 * 1024,
  scanBytesMax: 1024 * 1024,
  waitMs: 0,
  signal: undefined,
}

/** Converts a request's start positions to offsets. "The last N" counts only records that match and have survived compaction. */
export class PositionSearch {
  /** Set if the search has reached its bounds before it had N matches in a partition. */
  olderMayExist: true | undefined
  readonly #caller: Caller
  readonly #topic: Topic
  readonly #selection: Selection | undefined
  #bytes = 0
  #startedMs: number | undefined

  constructor(caller: Caller, topic: Topic, selection: Selection | undefined) {
    this.#caller = caller
    this.#topic = topic
    this.#selection = selection
  }

  /** Resolves a start position to an offset. If the last N matches are too far back, that is the oldest one found. Throws ClientGone. */
  offsetOf(partition: number, position: StartPosition, freshness: Freshness | undefined): Promise<number> {
    const isSparse = this.#selection !== undefined || isCompacted(this.#topic.config)
    return position.kind === 'last' && isSparse
      ? this.#lastMatches(partition, position.count, freshness)
      : this.#caller.log.resolve(this.#topic, partition, position, freshness)
  }

  get #isSpent(): boolean {
    if (this.#bytes >= SEARCH.bytes) return true
    const { options, meter } = this.#caller
    if (this.#selection === undefined || options.timers.nowMs() - this.#startedMs! < SEARCH.ms) return false
    return this.#bytes >= SEARCH.bytesInAnyTime || meter.waitMs('readBytesPerSecond') > SEARCH.ms
  }

  async #lastMatches(partition: number, count: number, freshness: Freshness | undefined): Promise<number> {
    const { log, meter, account, options } = this.#caller
    const [topic, selection] = [this.#topic, this.#selection]
    let fromOffset = await log.resolve(topic, partition, { kind: 'latest' }, freshness)
    this.#startedMs ??= options.timers.nowMs()
    // The offset of the oldest match so far. The reader starts there, so it does not rescan the non-matching records before it.
    let oldest = fromOffset
    for (let left = count; ;) {
      const step = { ...STEP, recordsMax: Math.min(left, STEP.recordsMax), isBackward: true }
      if (this.#isSpent) step.scanBytesMax = LATE_STEP_BYTES
      const read = await log.read({ topic, partition, fromOffset, selection, ...step })
      this.#bytes += read.scanned?.bytes ?? 0
      for (const { recordCount, byteLength } of read.batches) {
        left -= recordCount
        meter.pay('readBytesPerSecond', byteLength)
      }
      oldest = read.batches[0]?.baseOffset ?? oldest
      fromOffset = read.nextOffset
      if (left === 0 || fromOffset <= read.logStart) return Math.max(oldest, read.logStart)
      if (selection === undefined && fromOffset - left <= read.logStart) return read.logStart
      await meter.payOff('readBytesPerSecond', () => !account.isEnded && !this.#isSpent)
      if (account.isEnded) throw new ClientGone('The client disconnected before its start was found.')
      if (!this.#isSpent) continue
      // Without a selection, estimate the start by assuming one record per earlier offset.
      if (selection === undefined) return fromOffset - left
      this.olderMayExist = true
      return oldest
    }
  }
}
