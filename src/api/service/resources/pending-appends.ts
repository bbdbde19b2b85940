/** An append that waits for the log. */
export interface PendingAppend {
  /** When to call `giveUp`, on the clock of `performance.now`. */
  readonly dueMs: number
  giveUp(): void
  older: PendingAppend | undefined
  newer: PendingAppend | undefined
}

/**
 * Ends appends that the log does not answer in time. A timer for each would cost more than one check per second.
 *
 * It is a linked list, because the tables that a `Set` has outgrown keep their entries alive until the next full garbage
 * collection. Every request would end up in the old generation.
 */
export class PendingAppends {
  #oldest: PendingAppend | undefined
  #newest: PendingAppend | undefined

  /** `dueMs` must not be earlier than that of the previous call. */
  add(dueMs: number, giveUp: () => void): PendingAppend {
    const append: PendingAppend = { dueMs, giveUp, older: this.#newest, newer: undefined }
    if (this.#newest === undefined) this.#oldest = append
    else this.#newest.newer = append
    return (this.#newest = append)
  }

  /** Does nothing if it has been removed already. */
  remove(append: PendingAppend): void {
    const { older, newer } = append
    if (this.#oldest === append) this.#oldest = newer
    if (this.#newest === append) this.#newest = older
    if (older !== undefined) older.newer = newer
    if (newer !== undefined) newer.older = older
    append.older = append.newer = undefined
  }

  giveUpOverdue(nowMs: number): void {
    while (this.#oldest !== undefined && this.#oldest.dueMs <= nowMs) {
      const append = this.#oldest
      this.remove(append)
      append.giveUp()
    }
  }
}
