import { SynodError } from '../../../base/errors.ts'
import { waitAtMost, type Timer, type Timers } from '../../../base/time/clock.ts'
import type { Log } from '../../log/port/log.ts'
import type { RecordDraft } from '../../log/port/record.ts'
import type { Topic } from '../../../base/topic.ts'

export const BUFFER_MAX = { events: 10_000, bytes: 8 * 1024 * 1024 }
/** The size limits of one append, which stay within the log's batch limits. */
const BATCH_MAX = { events: 500, bytes: 512 * 1024 }
/** Warn after this many failed rounds of appends. Elections and replica moves cause fewer. */
const FAILURES_UNTIL_WARNING = 10
/** The pause after each round of appends, in which the next events gather. */
const PAUSE_MS = 1_000

/** The audit topic. It exists only in a broker that belongs to a cluster. */
export interface AuditDestination {
  /** Whether the cluster has credentials, or has had them. Other clusters have no audit topic. */
  isWanted(): boolean
  /** Creates the topic on first use. */
  topic(): Promise<Topic>
  readonly log: Pick<Log, 'append'>
}

export interface TopicWriterOptions {
  readonly clock: Timers
  readonly newId: () => string
  /** Called once for each period in which events are dropped. */
  readonly onLoss: () => void
  /** Called when the buffer is empty again after events were dropped. */
  readonly onCapacity: () => void
  /** Called once for each period in which appends keep failing. */
  readonly onStuck: (error: unknown) => void
}

/** Appends events to the audit topic in the background. It drops and counts the events that do not fit into its buffer. */
export class TopicWriter {
  lostCount = 0
  readonly #options: TopicWriterOptions
  readonly #buffer: Buffer[] = []
  #bufferedBytes = 0
  #destination: AuditDestination | undefined
  #producer: { readonly id: string; seq: number } | undefined
  /** The size of the batch whose append has not succeeded yet. A retry must repeat it exactly to count as a duplicate. */
  #attemptedCount = 0
  #appending: Promise<void> | undefined
  #pause: Timer | undefined
  #failureCount = 0
  #isLosing = false
  #isStopped = false

  constructor(options: TopicWriterOptions) {
    this.#options = options
  }

  get bufferedCount(): number {
    return this.#buffer.length
  }

  start(destination: AuditDestination): void {
    this.#destination = destination
    this.#appendSoon()
  }

  /** Returns false if the event is dropped. Minor events get half of the buffer, so a flood of them displaces no other. */
  add(json: string, { isMinor }: { readonly isMinor: boolean }): boolean {
    const value = Buffer.from(json)
    const share = isMinor ? 0.5 : 1
    if (
      this.#buffer.length >= BUFFER_MAX.events * share ||
      this.#bufferedBytes + value.length > BUFFER_MAX.bytes * share
    ) {
      this.lostCount++
      if (!this.#isLosing) this.#options.onLoss()
      this.#isLosing = true
      return false
    }
    this.#buffer.push(value)
    this.#bufferedBytes += value.length
    this.#appendSoon()
    return true
  }

  /** Tries to append the buffer now, and waits for at most `timeoutMs`. Never rejects. */
  async flush(timeoutMs: number): Promise<void> {
    if (this.#buffer.length === 0) return
    await waitAtMost(this.#options.clock, timeoutMs, this.#append())
  }

  stop(): void {
    this.#isStopped = true
    this.#pause?.cancel()
  }

  #appendSoon(): void {
    // A full batch skips the pause between appends. A caller could otherwise fill the buffer within one pause.
    const isBatchFull = this.#buffer.length >= BATCH_MAX.events || this.#bufferedBytes >= BATCH_MAX.bytes
    const isDue = this.#pause === undefined || (isBatchFull && this.#failureCount === 0)
    if (isDue && this.#buffer.length > 0) void this.#append()
  }

  async #append(): Promise<void> {
    const destination = this.#destination
    if (destination === undefined || this.#isStopped) return
    if (!destination.isWanted()) return this.#remove(this.#buffer.length)
    this.#appending ??= this.#appendAll(destination).then(() => {
      this.#appending = undefined
      this.#startPause()
    })
    return this.#appending
  }

  #startPause(): void {
    this.#pause?.cancel()
    if (this.#isStopped) return
    this.#pause = this.#options.clock.later(() => {
      this.#pause = undefined
      this.#appendSoon()
    }, PAUSE_MS)
  }

  /** Ends at the first error. The events then stay in the buffer for the next round. */
  async #appendAll(destination: AuditDestination): Promise<void> {
    try {
      const topic = await destination.topic()
      while (this.#buffer.length > 0 && !this.#isStopped) await this.#appendBatch(destination.log, topic)
    } catch (error) {
      if (++this.#failureCount === FAILURES_UNTIL_WARNING) this.#options.onStuck(error)
      // Start over with a new producer id: the partition has forgotten this one, or an unsafe recovery has lost its last batches.
      if (error instanceof SynodError && error.code === 'sequence-gap') this.#producer = undefined
    }
  }

  async #appendBatch(log: AuditDestination['log'], topic: Topic): Promise<void> {
    const producer = (this.#producer ??= { id: this.#options.newId(), seq: 0 })
    const count = (this.#attemptedCount ||= this.#nextBatchCount())
    await log.append({
      topic,
      partition: 0,
      records: this.#buffer.slice(0, count).map(recordOf),
      idempotency: { kind: 'producer', ...producer, epoch: 0 },
      expectedOffset: undefined,
      acks: 'majority',
    })
    producer.seq += count
    this.#remove(count)
  }

  #nextBatchCount(): number {
    let bytes = 0
    const overflow = this.#buffer.findIndex(
      ({ length }, index) => (bytes += length) > BATCH_MAX.bytes || index === BATCH_MAX.events,
    )
    return overflow === -1 ? this.#buffer.length : Math.max(1, overflow)
  }

  #remove(count: number): void {
    for (const { length } of this.#buffer.splice(0, count)) this.#bufferedBytes -= length
    this.#attemptedCount = 0
    this.#failureCount = 0
    if (!this.#isLosing || this.#buffer.length > 0) return
    this.#isLosing = false
    this.#options.onCapacity()
  }
}

function recordOf(value: Buffer): RecordDraft {
  return { form: 'json', key: undefined, value, contentType: undefined, timestampMs: undefined, headers: [] }
}
