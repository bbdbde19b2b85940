import { asError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import { operationBytes, type KeyValue, type WriteOperation } from '../key-value.ts'
import type { StoreOptions, StoreTuning } from '../options.ts'

/** One atomic change of the journal database. */
export interface JournalItem {
  readonly operations: readonly WriteOperation[]
  readonly bytes: number
  /** The item changes old keys, so it must share neither a batch nor a table with new records. */
  readonly isIsolated: boolean
  /** The journal record's LSN. 0 for other writes, such as deletions of garbage. */
  readonly lsn: number
  /** Updates the index. Runs before any `onDurable` of the batch. */
  readonly record: () => void
  /** Called when the item is durable and the whole batch has updated the index, in queue order. */
  readonly onDurable: () => void
  /** The journal failed: the outcome of the item is unknown. */
  readonly onFailed: (error: Error) => void
}

export interface JournalWriterOptions extends Pick<StoreOptions, 'nowMs' | 'onSync' | 'onIdle'> {
  readonly tuning: StoreTuning
  /** Backpressure from the index: false delays the next batch until `wake` is called. */
  readonly mayWrite: () => boolean
  readonly fail: (error: Error) => void
}

interface Queued {
  readonly item: JournalItem
  readonly queuedAtMs: number
  readonly afterwards: (() => void)[]
}

/**
 * The journal's only writer, with group commit: one batch is in flight, and items queued meanwhile form the next one.
 * An item is never split, so a persist is atomic. The first error is fatal, because LevelDB keeps acknowledging writes
 * after a failed one and then loses them.
 */
export class JournalWriter {
  durableLsn = 0
  journalBytes = 0
  syncCount = 0
  syncedWriteCount = 0
  pendingBytes = 0
  readonly #journal: KeyValue
  readonly #options: JournalWriterOptions
  #queue: Queued[] = []
  #inFlight: readonly Queued[] = []
  #isScheduled = false
  #failure: Error | undefined
  #idleWaiters: (() => void)[] = []

  constructor(journal: KeyValue, options: JournalWriterOptions) {
    this.#journal = journal
    this.#options = options
  }

  /** Whether any item is queued or in flight. */
  get isBusy(): boolean {
    return this.#queue.length > 0 || this.#inFlight.length > 0
  }

  get oldestPendingMs(): number {
    const oldest = this.#inFlight[0] ?? this.#queue[0]
    return oldest === undefined ? 0 : Math.max(0, this.#options.nowMs() - oldest.queuedAtMs)
  }

  push(item: JournalItem): void {
    if (this.#failure !== undefined) return item.onFailed(this.#failure)
    if (this.pendingBytes + item.bytes > this.#options.tuning.pendingBytesMax && this.isBusy) {
      const error = new Error(
        `The disk cannot keep up: ${this.pendingBytes} bytes are waiting to be written.`,
      )
      this.#options.fail(error)
      return item.onFailed(error)
    }
    this.pendingBytes += item.bytes
    this.#queue.push({ item, queuedAtMs: this.#options.nowMs(), afterwards: [] })
    this.#schedule()
  }

  /** Resolves when the value is durable. For a journal record, pass its `lsn`, and `record` to update the index after the sync. */
  put(key: Uint8Array, value: Uint8Array, lsn = 0, record = () => {}): Promise<void> {
    const operations = [{ type: 'put', key, value }] as const
    return new Promise((onDurable, onFailed) => {
      this.push({ operations, bytes: value.length, isIsolated: false, lsn, record, onDurable, onFailed })
    })
  }

  /** Overwrites or deletes old keys, and resolves when that is durable. Appends wait meanwhile (../gc/DESIGN.md#isolated-writes). */
  amend(operations: readonly WriteOperation[]): Promise<void> {
    const bytes = operationBytes(operations)
    return new Promise((onDurable, onFailed) => {
      this.push({ operations, bytes, isIsolated: true, lsn: 0, record: () => {}, onDurable, onFailed })
    })
  }

  /** Calls `run` as soon as all items pushed so far are durable, which may be immediately. */
  afterPending(run: () => void): void {
    if (this.#failure !== undefined) return
    const last = this.#queue.at(-1) ?? this.#inFlight.at(-1)
    if (last === undefined) run()
    else last.afterwards.push(run)
  }

  /** Call it when `mayWrite` may have become true. */
  wake(): void {
    if (this.#queue.length > 0) this.#schedule()
  }

  /** Resolves when the writer is idle or has failed. */
  async drained(): Promise<void> {
    while (this.isBusy && this.#failure === undefined) {
      await new Promise<void>((resolve) => this.#idleWaiters.push(resolve))
    }
  }

  /** Fails all pending and future items. */
  stop(error: Error): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    const lost = [...this.#inFlight, ...this.#queue]
    this.#queue = []
    for (const { item } of lost) item.onFailed(error)
    this.#wakeWaiters()
  }

  /** Waits one microtask, so that appends from the same tick share a sync without delaying a single write. */
  #schedule(): void {
    if (this.#isScheduled || this.#inFlight.length > 0) return
    this.#isScheduled = true
    queueMicrotask(() => {
      this.#isScheduled = false
      void this.#write()
    })
  }

  async #write(): Promise<void> {
    if (this.#failure !== undefined || this.#inFlight.length > 0 || this.#queue.length === 0) return
    if (!this.#options.mayWrite()) return
    const batch = this.#takeBatch()
    this.#inFlight = batch
    const operations =
      batch.length === 1 ? (batch[0]?.item.operations ?? []) : batch.flatMap(({ item }) => item.operations)
    const { isIsolated } = batch[0]!.item
    const startedAtMs = this.#options.nowMs()
    try {
      if (isIsolated && this.#journal.isolatedBatch !== undefined)
        await this.#journal.isolatedBatch(operations, this.#options.tuning.flushMsMax)
      else await this.#journal.batch(operations, { sync: true })
      if (this.#failure !== undefined) return
      this.#finish(batch, isIsolated, this.#options.nowMs() - startedAtMs)
    } catch (error) {
      this.#options.fail(asError(error))
    }
  }

  #finish(batch: readonly Queued[], isIsolated: boolean, durationMs: number): void {
    let bytes = 0
    for (const { item, afterwards } of batch) {
      bytes += item.bytes
      invariant(
        item.lsn === 0 || item.lsn > this.durableLsn,
        'Records become durable in the order of their LSNs.',
      )
      item.record()
      if (item.lsn !== 0) this.durableLsn = item.lsn
      for (const run of afterwards) run()
    }
    this.#inFlight = []
    this.pendingBytes -= bytes
    this.journalBytes += bytes
    if (!isIsolated) {
      this.syncCount++
      this.syncedWriteCount += batch.length
      this.#options.onSync?.({ durationMs, writeCount: batch.length, bytes })
    }
    for (const { item } of batch) item.onDurable()
    this.#options.onIdle?.()
    if (this.#queue.length > 0) this.#schedule()
    else this.#wakeWaiters()
  }

  #takeBatch(): readonly Queued[] {
    let bytes = 0
    let count = 0
    for (const { item } of this.#queue) {
      if (count > 0 && (item.isIsolated || bytes + item.bytes > this.#options.tuning.batchBytesMax)) break
      bytes += item.bytes
      count++
      if (item.isIsolated) break
    }
    return this.#queue.splice(0, count)
  }

  #wakeWaiters(): void {
    const waiters = this.#idleWaiters
    this.#idleWaiters = []
    for (const wake of waiters) wake()
  }
}
