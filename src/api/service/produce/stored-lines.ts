import type { Timers } from '../../../base/time/clock.ts'
import type { Topic } from '../../../base/topic.ts'
import { isContextHeader, withoutInherited } from '../../../services/log/port/context-headers.ts'
import { type Freshness, type Log, type ReadResult } from '../../../services/log/port/log.ts'
import type {
  CommittedBatch,
  RecordDraft,
  RecordHeader,
  StoredRecord,
  TextOrBytes,
} from '../../../services/log/port/record.ts'
import { offsetAfterTrim, retryFor } from '../log-reads.ts'

/** Records scanned in each backward step. */
const STEP_RECORDS = 10_000
/** The size limit of one read. It is small, because a streaming produce may hold one result for each partition. */
const PAGE_BYTES_MAX = 256 * 1024
/** The scan must see every acknowledged record. */
const FRESHNESS: Freshness = { consistency: 'linearizable' }

export interface StoredLinesParts {
  readonly log: Log
  readonly timers: Timers
  readonly retryForMs: number
  readonly topic: Topic
  readonly partition: number
  readonly producerId: string
}

/** A stored batch of the producer whose records are being looked up, with the sequence number of its first record. */
interface OwnBatch {
  readonly batch: CommittedBatch
  readonly firstSeq: number
}

/**
 * Finds a producer's stored records in one partition by sequence number. The log remembers offsets only for a
 * producer's last few batches. So the first lookup scans backward from the end, and later lookups read forward.
 */
export class StoredLines {
  readonly #parts: StoredLinesParts
  /** The batches that have been read, and that no lookup has passed yet. */
  #batches: OwnBatch[] = []
  /** Where reading goes on. Undefined before the first lookup. */
  #nextOffset: number | undefined
  /** Records below this sequence number that were not found yet no longer exist: a search has already reached the end of the log. */
  #goneBelow = 0

  constructor(parts: StoredLinesParts) {
    this.#parts = parts
  }

  /**
   * Returns the producer's record with sequence number `seq`, or undefined if its batch was trimmed or compacted. The log must already have
   * accepted all numbers below `storedBelow`, including `seq`. `seq` must not decrease between calls. Failed reads are retried for
   * `retryForMs`.
   */
  async find(seq: number, storedBelow: number): Promise<StoredRecord | undefined> {
    this.#nextOffset ??= await this.#locate(seq)
    for (;;) {
      const [first] = this.#batches
      if (first !== undefined) {
        const index = seq - first.firstSeq
        if (index < first.batch.recordCount) return index < 0 ? undefined : first.batch.records[index]
        this.#batches.shift()
        continue
      }
      if (seq < this.#goneBelow) return undefined
      const read = await this.#read(this.#nextOffset)
      this.#batches = this.#ownBatches(read)
      if (read.nextOffset > this.#nextOffset) this.#nextOffset = read.nextOffset
      else this.#goneBelow = storedBelow
    }
  }

  /** The offset of the last batch that begins at or below `seq`, or else of the producer's oldest batch, or else the log's end. */
  async #locate(seq: number): Promise<number> {
    const { log, topic, partition } = this.#parts
    const ask = (kind: 'earliest' | 'end') =>
      this.#retrying(() => log.resolve(topic, partition, { kind }, FRESHNESS))
    const logStart = await ask('earliest')
    // Search from the true end of the log, because an open transaction may keep the producer's records above the high watermark.
    const logEnd = await ask('end')
    let endOffset = logEnd
    let found: OwnBatch | undefined
    while (endOffset > logStart && (found === undefined || found.firstSeq > seq)) {
      const fromOffset = Math.max(logStart, endOffset - STEP_RECORDS)
      found = (await this.#best(seq, fromOffset, endOffset)) ?? found
      endOffset = fromOffset
    }
    return found?.batch.baseOffset ?? logEnd
  }

  async #best(seq: number, fromOffset: number, endOffset: number): Promise<OwnBatch | undefined> {
    let best: OwnBatch | undefined
    for (let offset = fromOffset; offset < endOffset;) {
      const read = await this.#read(offset)
      if (read.nextOffset <= offset) break
      for (const own of this.#ownBatches(read)) if (best === undefined || own.firstSeq <= seq) best = own
      offset = read.nextOffset
    }
    return best
  }

  /** Reads from the offset, or from the log start if the offset has been trimmed. */
  async #read(fromOffset: number): Promise<ReadResult> {
    const { log, topic, partition } = this.#parts
    const read = (offset: number): Promise<ReadResult> =>
      this.#retrying(() =>
        log.read({
          topic,
          partition,
          fromOffset: offset,
          recordsMax: STEP_RECORDS,
          bytesMax: PAGE_BYTES_MAX,
          waitMs: 0,
          signal: undefined,
          freshness: FRESHNESS,
          isUncommitted: true,
        }),
      )
    try {
      return await read(fromOffset)
    } catch (error) {
      return read(offsetAfterTrim(error, fromOffset))
    }
  }

  #retrying<T>(attempt: () => Promise<T>): Promise<T> {
    return retryFor(this.#parts.retryForMs, this.#parts.timers, attempt)
  }

  #ownBatches({ batches }: ReadResult): OwnBatch[] {
    return batches.flatMap((batch) => {
      const { idempotency } = batch
      const isOwn = idempotency?.kind === 'producer' && idempotency.id === this.#parts.producerId
      return isOwn ? { batch, firstSeq: idempotency.seq } : []
    })
  }
}

/** Whether the draft would be stored as this record. A draft without a timestamp matches any time. */
export function isSameRecord(draft: RecordDraft, stored: StoredRecord): boolean {
  const own = withoutInherited(draft).headers
  // Ignore extra context headers, such as a trace id, which the stored record may have inherited from the first attempt's request.
  const storedOwn = stored.headers.filter(([name], index) => index < own.length || !isContextHeader(name))
  return (
    draft.form === stored.form &&
    hexOf(draft.key) === hexOf(stored.key) &&
    draft.contentType === stored.contentType &&
    (draft.timestampMs === undefined || draft.timestampMs === stored.timestampMs) &&
    Buffer.compare(draft.value, stored.value) === 0 &&
    comparableHeaders(own) === comparableHeaders(storedOwn)
  )
}

/** Serializes headers for comparison. It ignores the case of names, as the log does when it detects duplicates. */
function comparableHeaders(headers: readonly RecordHeader[]): string {
  return headers.map(([name, value]) => `${name.toLowerCase()}=${hexOf(value)}`).join()
}

function hexOf(field: TextOrBytes | undefined | null): string | undefined | null {
  return field === undefined || field === null ? field : Buffer.from(field).toString('hex')
}
