import { hasCode, SynodError } from '../../../base/errors.ts'
import { turnOf, type Holder } from '../../../base/pools/holder.ts'
import type { WorkQueue } from '../../../base/pools/work-queue.ts'
import { NO_RECORD, readableEnd, type LogPosition } from '../port/log.ts'
import { encodedRecords } from '../records/committed-batch.ts'
import { timestampOfRecord } from '../records/record-codec.ts'
import type { TimestampBlock } from '../records/timestamp-index.ts'
import type { Partition } from '../replica/partition.ts'
import type { ScanParts } from './scan.ts'

export type TimestampPosition = Extract<LogPosition, { kind: 'timestamp' }>

const STEP = { recordsMax: 2_000, bytesMax: 256 * 1024, waitMs: 0, signal: undefined }
/** For throttling, looking at one record counts as this many bytes. */
const RECORD_COST = 32
/** The time limit of a search. It is shorter than the caller's timeout. */
const SEARCH_MS_MAX = 4_000

interface Timed {
  readonly offset: number
  readonly timestampMs: number
}

interface SearchTools extends ScanParts {
  readonly queue: WorkQueue
  readonly holder: Holder
}

/** One search by producers' timestamps in one replica (../DESIGN.md#timestamps). */
export class TimestampSearch {
  readonly #partition: Partition
  readonly #position: TimestampPosition
  readonly #tools: SearchTools
  readonly #deadlineMs: number
  #best: Timed = { offset: NO_RECORD, timestampMs: -Infinity }

  constructor(partition: Partition, position: TimestampPosition, tools: SearchTools) {
    this.#partition = partition
    this.#position = position
    this.#tools = tools
    this.#deadlineMs = tools.nowMs() + SEARCH_MS_MAX
  }

  /** Returns the offset of the matching record, or `NO_RECORD`. Fails with 'overloaded' if the search takes too long. */
  async run(): Promise<number> {
    const { timestampMs, isUncommitted } = this.#position
    const { logStart, timestampBlocks } = this.#partition.bounds
    const last = readableEnd(this.#partition, isUncommitted)
    const readable = timestampBlocks
      .map((each) => ({ ...each, from: Math.max(each.from, logStart), end: Math.min(each.end, last) }))
      .filter(({ from, end }) => from < end)
    return timestampMs === 'highest' ? this.#highest(readable) : this.#firstAt(timestampMs, readable)
  }

  async #firstAt(timeMs: number, timestampBlocks: readonly TimestampBlock[]): Promise<number> {
    for (const block of timestampBlocks) {
      if (block.highestMs < timeMs) continue
      for await (const page of this.#pages(await this.#startFor(timeMs, block), block.end)) {
        const found = page.find(({ timestampMs }) => timestampMs >= timeMs)
        if (found !== undefined) return found.offset
      }
    }
    return NO_RECORD
  }

  async #highest(timestampBlocks: readonly TimestampBlock[]): Promise<number> {
    for (const block of timestampBlocks.toSorted((a, b) => b.highestMs - a.highestMs))
      if (this.#beatsBest({ offset: block.from, timestampMs: block.highestMs })) await this.#improveIn(block)
    return this.#best.offset
  }

  /**
   * Searches one offset range for a timestamp above the best so far. It first reads only the records that could have the range's indexed
   * maximum, and then ever earlier ones, because the record with that maximum may be removed or hidden.
   */
  async #improveIn(block: TimestampBlock): Promise<void> {
    for (let [end, belowMs] = [block.end, 0]; end > block.from; belowMs = 16 * belowMs || 1_000) {
      const timeMs = Math.max(block.highestMs - belowMs, this.#best.timestampMs)
      const from = await this.#startFor(timeMs, block)
      for await (const page of this.#pages(from, end)) {
        for (const record of page) if (this.#beatsBest(record)) this.#best = record
        if (
          this.#best.timestampMs === block.highestMs &&
          this.#best.offset >= from &&
          this.#best.offset < end
        )
          return
      }
      if (this.#best.timestampMs >= timeMs) return
      end = Math.min(end, from)
    }
  }

  #beatsBest({ offset, timestampMs }: Timed): boolean {
    const best = this.#best
    return timestampMs > best.timestampMs || (timestampMs === best.timestampMs && offset < best.offset)
  }

  /** Where in the offset range to start searching. Earlier records were appended too early for their timestamps to reach `timeMs`. */
  async #startFor(timeMs: number, { from, leadMs }: TimestampBlock): Promise<number> {
    return Math.max(
      from,
      await this.#step(() => this.#partition.offsetAt(timeMs - leadMs, this.#tools.holder)),
    )
  }

  async *#pages(from: number, end: number): AsyncGenerator<readonly Timed[]> {
    const { holder, pace } = this.#tools
    const { isUncommitted } = this.#position
    for (let next = from; (next = Math.max(next, this.#partition.logStart)) < end;) {
      const fromOffset = next
      const page = await this.#step(async () => {
        const read = await this.#partition.read({ ...STEP, fromOffset, isUncommitted, holder })
        // Stop if the read made no progress, which means that the replica was reset to a shorter log.
        next = read.nextOffset > fromOffset ? read.nextOffset : end
        const records = read.batches.flatMap((batch) => encodedRecords(batch, fromOffset, end))
        await pace?.(RECORD_COST * (records.length || STEP.recordsMax), turnOf(holder))
        return records
      }).catch((error: unknown) => {
        if (hasCode(error, 'offset-trimmed')) return []
        throw error
      })
      yield page.map(({ offset, appendedAtMs, bytes }) => ({
        offset,
        timestampMs: timestampOfRecord(bytes) ?? appendedAtMs,
      }))
    }
  }

  /** Each step queues again, so that a long search does not keep other scans waiting. */
  async #step<Result>(work: () => Promise<Result>): Promise<Result> {
    const { queue, holder, nowMs } = this.#tools
    if (nowMs() < this.#deadlineMs) return queue.run(holder, work)
    throw new SynodError('overloaded', 'The search by timestamps did not end in time.', {
      hint: 'Retry. The search is slow in a very large partition whose timestamps are far from their append times.',
      retryAfterMs: 1_000,
    })
  }
}
