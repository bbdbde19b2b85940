import { isTransient, SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import type { StoredRecord } from '../../../services/log/port/record.ts'
import type { Topic } from '../../../base/topic.ts'
import type { AppendReceipt } from '../../../services/log/port/log.ts'
import { sleep, type Timers } from '../../../base/time/clock.ts'
import { append, receiptJson, type StoredAt, type AppendOptions } from './plan.ts'
import { BATCH_RECORDS_MAX } from '../../http/records/batch-body.ts'
import { logOf, type RequestContext } from '../../http/server/context.ts'
import type { Entry } from './ingest.ts'
import { isSameRecord, StoredLines } from './stored-lines.ts'

const PAUSE_MS = 200

export interface LaneParts {
  readonly context: RequestContext
  readonly timers: Timers
  readonly appendOptions: AppendOptions
  /** The request has an Idempotency-Key, so duplicate lines are compared with the stored records. */
  readonly isKeyed: boolean
  /** The current topic. It may have been closed or have grown since the request began. */
  readonly topic: () => Topic
  readonly isStopped: () => boolean
  /** Called when a group has been stored or has failed. */
  readonly settled: (error: unknown) => void
}

/**
 * Appends the lines of an ingest that go to one partition. Only one group of lines is in flight at a time, which
 * preserves their order across retries. Lines that arrive meanwhile form the next group, so no timer delays a record.
 */
export class Lane {
  readonly #partition: number
  readonly #parts: LaneParts
  readonly #waiting: Entry[] = []
  /** Records of this request that the partition has stored. */
  #storedCount = 0
  /** The value of `#storedCount` when the log last evicted the producer and its sequence restarted at 0. */
  #unnumberedCount = 0
  #storedLines: StoredLines | undefined
  #isSending = false

  constructor(partition: number, parts: LaneParts) {
    this.#partition = partition
    this.#parts = parts
  }

  get isIdle(): boolean {
    return !this.#isSending && (this.#waiting.length === 0 || this.#parts.isStopped())
  }

  add(entry: Entry): void {
    this.#waiting.push(entry)
  }

  /** Sends the waiting lines, unless a group is in flight. */
  pump(): void {
    if (this.#isSending || this.#waiting.length === 0 || this.#parts.isStopped()) return
    this.#isSending = true
    const group = this.#waiting.splice(0, BATCH_RECORDS_MAX)
    void this.#store(group).then(
      () => this.#settle(undefined),
      (error: unknown) => {
        for (const entry of group) if (entry.receipt === undefined) entry.error = error
        this.#settle(error)
      },
    )
  }

  #settle(error: unknown): void {
    this.#isSending = false
    this.#parts.settled(error)
    this.pump()
  }

  async #store(group: readonly Entry[]): Promise<void> {
    let rest = group
    while (rest.length > 0) {
      const topic = this.#parts.topic()
      try {
        const receipt = await this.#append(topic, rest)
        if (receipt.baseOffset !== undefined) return this.#acknowledge(topic, rest, receipt)
        return await this.#acknowledgeDuplicates(topic, rest)
      } catch (error) {
        if (this.#isForgotten(error)) {
          this.#unnumberedCount = this.#storedCount
          continue
        }
        const knownCount = this.#knownCount(error, rest.length)
        if (knownCount === 0) throw error
        await this.#acknowledgeDuplicates(topic, rest.slice(0, knownCount))
        rest = rest.slice(knownCount)
      }
    }
  }

  /** Retries for up to `produceTimeoutMs`. An unknown outcome is retried only if the log deduplicates the append. */
  async #append(topic: Topic, entries: readonly Entry[]): Promise<AppendReceipt> {
    const { context, timers, appendOptions } = this.#parts
    const isIdempotent = appendOptions.idempotency !== undefined
    const endMs = timers.nowMs() + context.options.produceTimeoutMs
    const part = { partition: this.#partition, drafts: entries.map(({ draft }) => draft) }
    let unknownOutcome: SynodError | undefined
    for (;;) {
      try {
        return await append(context, topic, this.#nextAppendOptions(), part)
      } catch (error) {
        if (!(error instanceof SynodError)) throw error
        const isUnknown = error.code === 'outcome-unknown'
        if (isUnknown) unknownOutcome = error
        // Only 'sequence-gap' reveals the outcome of an earlier attempt, and only if the log still knows the producer.
        // Otherwise, restarting the sequence could store the lines twice.
        if (error.code === 'sequence-gap')
          throw (this.#isForgotten(error) ? unknownOutcome : undefined) ?? error
        const mayRetry = isUnknown ? isIdempotent : isTransient(error, 'append')
        // If an earlier attempt may have succeeded, report 'outcome-unknown' instead of the last rejection.
        if (!mayRetry || timers.nowMs() >= endMs || this.#parts.isStopped()) throw unknownOutcome ?? error
        await sleep(timers, error.retryAfterMs ?? PAUSE_MS)
      }
    }
  }

  /** Producer-Seq and Expected-Offset advance with each group. */
  #nextAppendOptions(): AppendOptions {
    const { idempotency, expectedOffset, acks } = this.#parts.appendOptions
    return {
      acks,
      idempotency:
        idempotency?.kind === 'producer'
          ? { ...idempotency, seq: idempotency.seq + this.#storedCount - this.#unnumberedCount }
          : idempotency,
      expectedOffset: expectedOffset === undefined ? undefined : expectedOffset + this.#storedCount,
    }
  }

  /**
   * How many records of a group are already stored. A resumed ingest groups its lines differently, so the log does not
   * recognise a whole group as a duplicate. It reports the next expected sequence number; all below that are stored.
   */
  #knownCount(error: unknown, count: number): number {
    const { idempotency } = this.#nextAppendOptions()
    if (idempotency?.kind !== 'producer' || !(error instanceof SynodError)) return 0
    const expectedSeq = error.code === 'sequence-gap' ? error.facts['expectedSeq'] : undefined
    if (typeof expectedSeq !== 'number') return 0
    return Math.min(count, Math.max(0, expectedSeq - idempotency.seq))
  }

  /**
   * Whether the log evicted a key's producer, so that its sequence must restart. Explicit producers do that themselves.
   */
  #isForgotten(error: unknown): boolean {
    if (!this.#parts.isKeyed || !(error instanceof SynodError) || error.code !== 'sequence-gap') return false
    return error.facts['expectedSeq'] === 0 && this.#storedCount > this.#unnumberedCount
  }

  /** Acknowledges duplicate lines for which the log returned no offsets. */
  async #acknowledgeDuplicates(topic: Topic, entries: readonly Entry[]): Promise<void> {
    if (!this.#parts.isKeyed) return this.#acknowledge(topic, entries, forgotten(entries.length))
    for (const entry of entries) {
      const record = await this.#find(topic).catch((error: unknown) => {
        throw offsetUnreadable(entry.line, error)
      })
      if (record !== undefined && !isSameRecord(entry.draft, record)) throw lineDiffers(entry.line)
      this.#acknowledge(topic, [entry], record === undefined ? forgotten(1) : storedAs(record))
    }
  }

  /** The stored record for the next line, or undefined if it has been trimmed. */
  #find(topic: Topic): Promise<StoredRecord | undefined> {
    const { idempotency } = this.#nextAppendOptions()
    invariant(idempotency?.kind === 'producer', 'Lines of a key are numbered.')
    const { context, timers } = this.#parts
    this.#storedLines ??= new StoredLines({
      log: logOf(context),
      timers,
      retryForMs: context.options.produceTimeoutMs,
      topic,
      partition: this.#partition,
      producerId: idempotency.id,
    })
    return this.#storedLines.find(idempotency.seq)
  }

  #acknowledge(topic: Topic, entries: readonly Entry[], receipt: StoredAt): void {
    for (const [index, entry] of entries.entries())
      entry.receipt = receiptJson(topic, this.#partition, { receipt, index, draft: entry.draft })
    this.#storedCount += entries.length
  }
}

function storedAs({ offset, timestampMs }: StoredRecord): StoredAt {
  return { baseOffset: offset, recordCount: 1, appendedAtMs: timestampMs, duplicate: true }
}

function lineDiffers(line: number): SynodError {
  return new SynodError(
    'idempotency-key-reused',
    `Line ${line} differs from the line that was first sent with this Idempotency-Key.`,
    { facts: { line } },
  )
}

/** The line is a duplicate, but its stored record cannot be read now. */
function offsetUnreadable(line: number, cause: unknown): SynodError {
  return new SynodError(
    'outcome-unknown',
    `Line ${line} was stored by an earlier attempt, but its offset cannot be read now.`,
    { cause },
  )
}

/** The receipt of a duplicate whose offset is no longer known. Its time is an upper bound. */
function forgotten(recordCount: number): StoredAt {
  return { baseOffset: undefined, recordCount, appendedAtMs: Date.now(), duplicate: true }
}
