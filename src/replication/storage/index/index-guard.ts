import { emptyIndex } from '../recovery/stored-index.ts'
import type { LogIndex } from './log-index.ts'
import { indexDamageOf } from '../storage-errors.ts'

export interface IndexGuardOptions {
  /** Replaces the index with an empty database and keeps the old one for inspection. Default: delete all rows. */
  readonly setAside: (() => Promise<void>) | undefined
  readonly warn: (sentence: string) => void
  readonly fail: (error: unknown) => void
}

/** Reports damage to the index and arranges a rebuild. No data is lost, because the index derives from the journal. */
export class IndexGuard {
  readonly #index: LogIndex
  readonly #options: IndexGuardOptions
  #isDistrusted = false

  constructor(index: LogIndex, options: IndexGuardOptions) {
    this.#index = index
    this.#options = options
  }

  /** Replaces the index with an empty one during recovery. */
  async setAside(reason: string): Promise<void> {
    this.#options.warn(`The index is set aside and rebuilt from the journal: ${reason}`)
    await (this.#options.setAside?.() ?? emptyIndex(this.#index.base))
  }

  /**
   * If the index caused the error, marks it for a rebuild at the next startup. Reads continue, since each is verified.
   */
  notice(error: unknown): void {
    const damage = indexDamageOf(error)
    if (damage === undefined || this.#isDistrusted) return
    this.#isDistrusted = true
    this.#options.warn(`The index is damaged and will be rebuilt at the next start: ${damage}`)
    this.#index.distrust().catch((failure: unknown) => this.#options.fail(failure))
  }
}
