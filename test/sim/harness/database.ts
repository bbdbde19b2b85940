import {
  operationBytes,
  type KeyRange,
  type KeyValue,
  type WriteOperation,
  type Pair,
  type Scan,
} from '../../../src/replication/storage/key-value.ts'
import type { MemoryKeyValue } from '../../support/memory/key-value.ts'

export interface DatabaseTiming {
  /** Runs the callback when a write submitted now completes. Writes complete in order. */
  afterWrite(run: () => void): void
  /** Runs the callback in the process, after any pause. */
  resume(run: () => void): void
}

export interface DatabaseOptions {
  /** An unsynced batch becomes durable after this many further bytes. With Infinity, only a sync makes it durable. */
  readonly settleBytes: number
  /** For mutants: acknowledges syncs without performing them. */
  readonly isLying: boolean
  /** For mutants: changes a batch before it is written. */
  readonly alters?: ((operations: readonly WriteOperation[]) => readonly WriteOperation[]) | undefined
}

/** The data that survives any power cut. */
export interface DurableData {
  contents: MemoryKeyValue
}

/** A database as one process sees it. The process reads all its writes, but a crash may lose the unsynced ones. */
export class FaultyDatabase implements KeyValue {
  private readonly durable: DurableData
  private readonly live: MemoryKeyValue
  /** Batches that are not durable yet, in order. The last ones may still be in flight. */
  private unsafe: { readonly operations: readonly WriteOperation[]; readonly bytes: number }[] = []
  private unsafeBytes = 0
  /** The number of those batches whose write has completed. */
  private writtenCount = 0
  private readonly timing: DatabaseTiming
  private readonly options: DatabaseOptions
  /** After a power cut, no write ever completes. */
  private isDead = false
  private failure: Error | undefined
  /** A write has been rejected with `failure`. */
  private hasFailed = false

  constructor(durable: DurableData, timing: DatabaseTiming, options: DatabaseOptions) {
    this.durable = durable
    this.live = durable.contents.copy()
    this.timing = timing
    this.options = options
  }

  get unsafeCount(): number {
    return this.unsafe.length
  }

  get pairCount(): number {
    return this.live.pairCount
  }

  batch(given: readonly WriteOperation[], { sync }: { readonly sync: boolean }): Promise<void> {
    const { timing, unsafe, options } = this
    if (this.isDead) return new Promise(() => {})
    const operations = options.alters?.(given) ?? given
    const bytes = operationBytes(operations)
    const written = { operations, bytes }
    unsafe.push(written)
    this.unsafeBytes += bytes
    return new Promise((resolve, reject) => {
      timing.afterWrite(() => {
        if (this.isDead) return
        if (this.failure !== undefined) return this.reject(reject)
        void this.live.batch(operations, { sync })
        this.writtenCount++
        // A synced write also makes all earlier writes durable.
        if (sync && !options.isLying) this.settle(this.unsafe.indexOf(written) + 1)
        while (this.unsafe[0] !== undefined && this.unsafeBytes - this.unsafe[0].bytes >= options.settleBytes)
          this.settle(1)
        timing.resume(resolve)
      })
    })
  }

  get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return this.live.get(key)
  }

  getMany(keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    return this.live.getMany(keys)
  }

  scan(scan: Scan): Promise<readonly Pair[]> {
    return this.live.scan(scan)
  }

  sizeOf(range: KeyRange): Promise<number> {
    return this.live.sizeOf(range)
  }

  /** A compaction makes all writes durable that completed before it started. */
  compact(): Promise<void> {
    const { timing, writtenCount } = this
    if (this.isDead) return new Promise(() => {})
    const last = this.unsafe[writtenCount - 1]
    return new Promise((resolve, reject) => {
      timing.afterWrite(() => {
        if (this.isDead) return
        if (this.failure !== undefined) return this.reject(reject)
        if (last !== undefined) this.settle(this.unsafe.indexOf(last) + 1)
        timing.resume(resolve)
      })
    })
  }

  async close(): Promise<void> {}

  /** Silently changes or deletes an existing value. */
  async corrupt(operation: WriteOperation): Promise<void> {
    for (const database of [this.durable.contents, this.live])
      if ((await database.get(operation.key)) !== undefined) await database.batch([operation], { sync: true })
  }

  /** Fails all pending and future writes. Their data may or may not survive, as in a power cut. */
  breakWith(error: Error): void {
    this.failure = error
  }

  /** Undoes `breakWith`, unless a write has already failed and stopped the store. */
  cancelFailure(): void {
    if (!this.hasFailed) this.failure = undefined
  }

  /** Cuts the power. Of the batches that are not durable, only those selected by `isKept` survive. */
  crash(isKept: (index: number) => boolean): void {
    const { contents } = this.durable
    this.unsafe.forEach(({ operations }, index) => {
      if (isKept(index)) void contents.batch(operations, { sync: true })
    })
    this.unsafe = []
    this.isDead = true
  }

  private reject(reject: (error: Error | undefined) => void): void {
    const { timing, failure } = this
    this.hasFailed = true
    timing.resume(() => reject(failure))
  }

  private settle(count: number): void {
    this.writtenCount -= count
    for (const { operations, bytes } of this.unsafe.splice(0, count)) {
      void this.durable.contents.batch(operations, { sync: true })
      this.unsafeBytes -= bytes
    }
  }
}
