import { hasCode, isTransient, SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import { sleep } from '../../../base/time/clock.ts'
import type { Topic } from '../../../base/topic.ts'
import type { AppendReceipt } from '../../../services/log/port/log.ts'
import type { RecordDraft, StoredRecord } from '../../../services/log/port/record.ts'
import type { Caller } from '../caller.ts'
import type { AppendOptions, PlanPart } from './plan.ts'
import { BATCH_RECORDS_MAX } from './record-limits.ts'
import { isSameRecord, StoredLines } from './stored-lines.ts'
import { appendParts, receiptOf, type RecordReceipt } from './write.ts'

const PAUSE_MS = 200

/** One record of an ingest, which is a streaming produce request with one record per line. */
export interface IngestLine {
  readonly number: number
  /** The size of the line in the request body. */
  readonly byteCount: number
  readonly draft: RecordDraft
  /** Set if the line breaks a topic setting. It then fails with this error, unless an earlier attempt of the upload already stored it. */
  readonly refusal: SynodError | undefined
  receipt?: RecordReceipt | undefined
  /** Set if the append failed or its outcome is unknown. */
  error?: unknown
}

/** What an `IngestLane`, the writer for one partition, needs from its streaming produce request. */
export interface LaneOwner {
  readonly caller: Caller
  /** Whether the upload has an Idempotency-Key. If so, lines that a retry sends again are checked to equal the records stored before. */
  readonly isKeyed: boolean
  /** The current topic. It may have been closed or have grown since the ingest began. */
  readonly topic: Topic
  readonly stopError: unknown
  /** A group of lines has been stored, or has failed with this error. */
  settled(error: unknown): void
}

/**
 * Appends the lines of an ingest that go to one partition. Only one group of lines is in flight at a time, which
 * preserves their order across retries. Lines that arrive meanwhile form the next group, so no timer delays a record.
 */
export class IngestLane {
  readonly #owner: LaneOwner
  readonly #partition: number
  readonly #options: AppendOptions
  readonly #waiting: IngestLine[] = []
  /** Records of this ingest that the partition has stored. */
  #storedCount = 0
  /** How many lines had been stored when sequence numbers last restarted at 0. They restart if the log forgets the upload's producer id. */
  #unnumberedCount = 0
  #storedLines: StoredLines | undefined
  #isSending = false

  constructor(owner: LaneOwner, partition: number, options: AppendOptions) {
    this.#owner = owner
    this.#partition = partition
    this.#options = options
  }

  get isIdle(): boolean {
    return !this.#isSending && (this.#waiting.length === 0 || this.#isStopped)
  }

  add(line: IngestLine): void {
    this.#waiting.push(line)
  }

  /** Sends the waiting lines, unless a group is in flight. */
  pump(): void {
    if (this.#isSending || this.#waiting.length === 0 || this.#isStopped) return
    this.#isSending = true
    const group = this.#waiting.splice(0, BATCH_RECORDS_MAX)
    void this.#store(group).then(
      () => this.#settle(undefined),
      (error: unknown) => {
        for (const line of group) if (line.receipt === undefined) line.error = error
        this.#settle(error)
      },
    )
  }

  get #isStopped(): boolean {
    return this.#owner.stopError !== undefined
  }

  #settle(error: unknown): void {
    this.#isSending = false
    this.#owner.settled(error)
    this.pump()
  }

  async #store(group: readonly IngestLine[]): Promise<void> {
    let rest = group
    while (rest.length > 0) {
      const { topic } = this.#owner
      try {
        const part = { partition: this.#partition, drafts: rest.map(({ draft }) => draft), positions: [] }
        const receipt = await this.#append(topic, part, rest[0]!.refusal)
        if (receipt.baseOffset === undefined) return await this.#acknowledgeDuplicates(topic, rest)
        for (const [index, line] of rest.entries()) this.#acknowledge(line, receiptOf(part, receipt, index))
        return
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
  async #append(topic: Topic, part: PlanPart, refusal: SynodError | undefined): Promise<AppendReceipt> {
    const { caller } = this.#owner
    const { timers, produceTimeoutMs } = caller.options
    const endMs = timers.nowMs() + produceTimeoutMs
    let unknownOutcome: SynodError | undefined
    for (;;) {
      try {
        const outcome = (
          await appendParts(caller, { topic, options: this.#nextOptions(), parts: [part], refusal })
        )[0]!
        if (outcome.receipt === undefined) throw outcome.error
        return outcome.receipt
      } catch (error) {
        if (!(error instanceof SynodError)) throw error
        const isUnknown = error.code === 'outcome-unknown'
        if (isUnknown) unknownOutcome = error
        // Pass on 'sequence-gap': its expected sequence number shows which lines are already stored. But if the log has forgotten the
        // producer after a try with an unknown outcome, report that outcome, because resending from sequence 0 could store lines twice.
        if (error.code === 'sequence-gap')
          throw (this.#isForgotten(error) ? unknownOutcome : undefined) ?? error
        const mayRetry = isUnknown ? this.#options.idempotency !== undefined : isTransient(error, 'append')
        // If an earlier attempt may have succeeded, report 'outcome-unknown' instead of the last rejection.
        if (!mayRetry || timers.nowMs() >= endMs || this.#isStopped) throw unknownOutcome ?? error
        await sleep(timers, error.retryAfterMs ?? PAUSE_MS)
      }
    }
  }

  /** The options for the next append, with Producer-Seq and Expected-Offset advanced past the records stored so far. */
  #nextOptions(): AppendOptions {
    const { idempotency, expectedOffset, acks } = this.#options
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
   * How many of the `count` lines just sent were already stored by an earlier attempt of this upload. A retry may batch its lines
   * differently, so the log reports 'sequence-gap' instead of a duplicate. All lines below the sequence number that it expects exist.
   */
  #knownCount(error: unknown, count: number): number {
    const { idempotency } = this.#nextOptions()
    const expectedSeq = hasCode(error, 'sequence-gap') ? error.facts['expectedSeq'] : undefined
    if (idempotency?.kind !== 'producer' || typeof expectedSeq !== 'number') return 0
    return Math.min(count, Math.max(0, expectedSeq - idempotency.seq))
  }

  /** Whether the error shows that the log has forgotten this upload's generated producer id, so sequence numbers must restart at 0. */
  #isForgotten(error: unknown): boolean {
    if (!this.#owner.isKeyed || !hasCode(error, 'sequence-gap')) return false
    return error.facts['expectedSeq'] === 0 && this.#storedCount > this.#unnumberedCount
  }

  /**
   * Issues receipts for lines that an earlier attempt of this upload stored. With an Idempotency-Key, the original records are looked up
   * and must match. Without the original, a receipt has no offset, and its timestamp defaults to the current time.
   */
  async #acknowledgeDuplicates(topic: Topic, lines: readonly IngestLine[]): Promise<void> {
    for (const [index, line] of lines.entries()) {
      const record = this.#owner.isKeyed ? await this.#find(topic, line, lines.length - index) : undefined
      if (record !== undefined && !isSameRecord(line.draft, record)) throw lineDiffers(line.number)
      const timestampMs = line.draft.timestampMs ?? record?.timestampMs ?? this.#owner.caller.wallMs()
      this.#acknowledge(line, {
        partition: this.#partition,
        offset: record?.offset,
        timestampMs,
        duplicate: true,
      })
    }
  }

  /**
   * Finds the record that an earlier attempt of this upload stored for the line, or undefined if it was trimmed or compacted. `knownCount`
   * is how many consecutive lines, starting with this one, that attempt is known to have stored.
   */
  #find(topic: Topic, { number }: IngestLine, knownCount: number): Promise<StoredRecord | undefined> {
    const { idempotency } = this.#nextOptions()
    invariant(idempotency?.kind === 'producer', 'Lines of a key are numbered.')
    const { log, options } = this.#owner.caller
    this.#storedLines ??= new StoredLines({
      log,
      timers: options.timers,
      retryForMs: options.produceTimeoutMs,
      topic,
      partition: this.#partition,
      producerId: idempotency.id,
    })
    return this.#storedLines.find(idempotency.seq, idempotency.seq + knownCount).catch((cause: unknown) => {
      const detail = `Line ${number} was stored by an earlier attempt, but its offset cannot be read now.`
      throw new SynodError('outcome-unknown', detail, { cause })
    })
  }

  #acknowledge(line: IngestLine, receipt: RecordReceipt): void {
    line.receipt = receipt
    this.#storedCount++
  }
}

function lineDiffers(line: number): SynodError {
  return new SynodError(
    'idempotency-key-reused',
    `Line ${line} differs from the line that was first sent with this Idempotency-Key.`,
    { facts: { line } },
  )
}
