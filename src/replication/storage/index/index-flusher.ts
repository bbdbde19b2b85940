import type { GroupId } from '../../../base/ids.ts'
import type { Sweeper } from '../gc/sweeper.ts'
import type { StoreTuning } from '../options.ts'
import { storeStopped } from '../storage-errors.ts'
import type { LogIndex } from './log-index.ts'
import type { DeletedRow } from './rows.ts'

export interface IndexFlusherOptions {
  readonly tuning: StoreTuning
  readonly schedule: (run: () => void, delayMs: number) => void
  readonly onFlushed: () => void
  readonly fail: (error: unknown) => void
}

/**
 * Decides when the index is written: after a delay, or at once if many changes are pending. After each batch, the `Sweeper` frees some dead
 * rows. A failed index write is fatal, like a failed journal write, because LevelDB's state is then unknown.
 */
export class IndexFlusher {
  readonly #index: LogIndex
  readonly #options: IndexFlusherOptions
  #sweeper: Sweeper | undefined
  #running: Promise<void> | undefined
  #isScheduled = false
  #isStopped = false

  constructor(index: LogIndex, options: IndexFlusherOptions) {
    this.#index = index
    this.#options = options
  }

  /** Enables writing. Garbage and deleted groups that recovery found are swept after the first batch. */
  start(sweeper: Sweeper): void {
    this.#sweeper = sweeper
    if (!this.#index.pending.isEmpty) this.noticeChange()
  }

  addDeleted(group: GroupId, row: DeletedRow): void {
    this.#sweeper?.addDeleted(group, row)
    this.noticeChange()
  }

  /** Schedules a write of the index. Call it after buffering a change. */
  noticeChange(): void {
    if (this.#isStopped || this.#sweeper === undefined) return
    if (this.#index.pending.bytes >= this.#options.tuning.indexBatchBytes) return this.#run()
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#options.schedule(() => {
      this.#isScheduled = false
      if (!this.#isStopped) this.#run()
    }, this.#options.tuning.indexDelayMs)
  }

  /** Resolves when less than one batch is pending. */
  async relieved(): Promise<void> {
    while (!this.#isStopped && this.#index.pending.bytes >= this.#options.tuning.indexBatchBytes) {
      this.#run()
      await this.#running
    }
  }

  /** Writes all buffered index changes now, and then frees some rows of deleted and trimmed groups. */
  async flushNow(): Promise<void> {
    await this.#running
    if (this.#isStopped) throw storeStopped()
    this.#run()
    await this.#running
    if (this.#isStopped) throw storeStopped()
  }

  /** Writes pending changes and stops. `drained` must resolve when the journal is idle. */
  async stop(drained: () => Promise<void>): Promise<void> {
    await this.#sweeper?.stop()
    await drained()
    while (this.#running !== undefined) await this.#running
    const isAbandoned = this.#isStopped
    this.#isStopped = true
    if (!isAbandoned && !this.#index.pending.isEmpty) await this.#index.flush()
  }

  /** Stops without writing pending changes. */
  abandon(): void {
    this.#isStopped = true
  }

  #run(): void {
    if (this.#running !== undefined) return
    this.#running = this.#flushAndSweep().finally(() => {
      this.#running = undefined
      if (!this.#index.pending.isEmpty) this.noticeChange()
    })
  }

  async #flushAndSweep(): Promise<void> {
    try {
      const writtenCount = this.#index.pending.isEmpty ? 0 : await this.#index.flush()
      this.#options.onFlushed()
      if (!this.#isStopped) await this.#sweeper?.step(this.#index.base, writtenCount)
    } catch (error) {
      this.#options.fail(error)
    }
  }
}
