import type {
  KeyRange,
  KeyValue,
  WriteOperation,
  Pair,
  Scan,
} from '../../../src/replication/storage/key-value.ts'
import { MemoryKeyValue } from './key-value.ts'

/** An in-memory database whose writes a test can delay or fail. */
export class PausableKeyValue implements KeyValue {
  readonly #inner: MemoryKeyValue
  #waiting: (() => void)[] = []
  #isPaused = false
  #areReadsPaused = false
  #failure: Error | undefined
  batchCount = 0

  constructor(inner = new MemoryKeyValue()) {
    this.#inner = inner
  }

  /** Blocks new writes until `resume`. */
  pause(): void {
    this.#isPaused = true
  }

  resume(): void {
    this.#isPaused = false
    this.#areReadsPaused = false
    const waiting = this.#waiting
    this.#waiting = []
    for (const run of waiting) run()
  }

  /** Blocks new reads until `resume`. */
  pauseReads(): void {
    this.#areReadsPaused = true
  }

  /** Makes all further writes fail. Pass undefined to let them succeed again. */
  breakWith(error: Error | undefined): void {
    this.#failure = error
  }

  /** Returns the state after a crash, without the blocked writes. */
  copy(): PausableKeyValue {
    return new PausableKeyValue(this.#inner.copy())
  }

  async batch(operations: readonly WriteOperation[], options: { readonly sync: boolean }): Promise<void> {
    this.batchCount++
    if (this.#isPaused) await this.#resumed()
    if (this.#failure !== undefined) throw this.#failure
    await this.#inner.batch(operations, options)
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    if (this.#areReadsPaused) await this.#resumed()
    return this.#inner.get(key)
  }

  async getMany(keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    if (this.#areReadsPaused) await this.#resumed()
    return this.#inner.getMany(keys)
  }

  async scan(scan: Scan): Promise<readonly Pair[]> {
    if (this.#areReadsPaused) await this.#resumed()
    return this.#inner.scan(scan)
  }

  sizeOf(range: KeyRange): Promise<number> {
    return this.#inner.sizeOf(range)
  }

  compact(range: KeyRange): Promise<void> {
    return this.#inner.compact(range)
  }

  async close(): Promise<void> {}

  #resumed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve))
  }
}
