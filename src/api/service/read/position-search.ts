import { SynodError } from '../../../base/errors.ts'
import { isCompacted } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Freshness, StartPosition } from '../../../services/log/port/log.ts'
import { SCAN_LIMITS, type Selection } from '../../../services/log/port/selection.ts'
import { ClientGone, type Caller } from '../caller.ts'

/** The scan limit for all partitions of a request together. The client gets no response during the search. */
const SEARCH_BYTES_MAX = 16 * SCAN_LIMITS.bytes
const STEP = {
  recordsMax: 1_000,
  bytesMax: 256 * 1024,
  scanBytesMax: 1024 * 1024,
  waitMs: 0,
  signal: undefined,
}

/** Converts a request's start positions to offsets. "The last N" counts only records that match and have survived compaction. */
export class PositionSearch {
  readonly #caller: Caller
  readonly #topic: Topic
  readonly #selection: Selection | undefined
  #bytes = 0

  constructor(caller: Caller, topic: Topic, selection: Selection | undefined) {
    this.#caller = caller
    this.#topic = topic
    this.#selection = selection
  }

  /** Resolves a start position to an offset. Throws 'search-too-long' if the last N matches are too far back, or ClientGone. */
  offsetOf(partition: number, position: StartPosition, freshness: Freshness | undefined): Promise<number> {
    const isSparse = this.#selection !== undefined || isCompacted(this.#topic.config)
    return position.kind === 'last' && isSparse
      ? this.#lastMatches(partition, position.count, freshness)
      : this.#caller.log.resolve(this.#topic, partition, position, freshness)
  }

  async #lastMatches(partition: number, count: number, freshness: Freshness | undefined): Promise<number> {
    const { log, meter, account } = this.#caller
    const [topic, selection] = [this.#topic, this.#selection]
    let fromOffset = await log.resolve(topic, partition, { kind: 'latest' }, freshness)
    // The offset of the oldest match so far. The reader starts there, so it does not rescan the non-matching records before it.
    let oldest = fromOffset
    for (let left = count; ;) {
      const step = { ...STEP, recordsMax: Math.min(left, STEP.recordsMax), isBackward: true }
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
      if (this.#bytes >= SEARCH_BYTES_MAX) {
        if (selection !== undefined) throw searchTooLong(count)
        // The backward search for the last N records has hit its byte limit. Estimate the start by assuming one record per earlier offset.
        return fromOffset - left
      }
      await meter.payOff('readBytesPerSecond', () => !account.isEnded)
      if (account.isEnded) throw new ClientGone('The client disconnected before its start was found.')
    }
  }
}

function searchTooLong(count: number): SynodError {
  const mebibytes = SEARCH_BYTES_MAX / 1024 / 1024
  return new SynodError(
    'search-too-long',
    `The newest ${mebibytes} MiB do not hold the last ${count} matches of each partition.`,
  )
}
