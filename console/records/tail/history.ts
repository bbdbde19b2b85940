import type { Problem } from '../../api/types.ts'
import { problemIn } from '../../api/problem.ts'
import type { Received, TailQuery } from './messages.ts'
import { readPage, type Get } from './pages.ts'

const PAGE_RECORDS = 250
const RETRY_MS = 1_000

/** Loads older records, reading backwards from where a live tail began. The broker scans a bounded part of the log per page. */
export class History {
  problem: Problem | undefined
  /** The records that the broker has looked at. */
  scanned = 0
  found = 0
  isDone = false
  readonly #query: TailQuery
  readonly #get: Get
  readonly #onRecord: (record: Received) => void
  #cursor: string | undefined
  #wanted = 0
  #isBusy = false
  #retryAtMs = 0

  constructor(query: TailQuery, get: Get, onRecord: (record: Received) => void) {
    this.#query = query
    this.#get = get
    this.#onRecord = onRecord
  }

  get isPaused(): boolean {
    return !this.isDone && this.found >= this.#wanted
  }

  /** Reads backwards from the cursor `start`, once that is known, until `wanted` records are found. Call it often to drive retries. */
  advance(nowMs: number, wanted: number, start: string | undefined): void {
    this.#wanted = wanted
    this.#cursor ??= start
    if (this.#cursor === undefined || this.#isBusy) return
    if (this.problem !== undefined && (!this.problem.retryable || nowMs < this.#retryAtMs)) return
    this.#isBusy = true
    this.#read()
      .catch((error: unknown) => {
        this.problem = problemIn(error)
        this.#retryAtMs = nowMs + (this.problem.retryAfterMs ?? RETRY_MS)
      })
      .finally(() => (this.#isBusy = false))
  }

  stop(): void {
    this.#wanted = 0
  }

  async #read(): Promise<void> {
    while (!this.isDone && !this.isPaused) {
      const limit = Math.min(PAGE_RECORDS, this.#wanted - this.found)
      const page = await readPage(this.#get, this.#query, {
        from: `cursor:${this.#cursor}`,
        order: 'newest',
        limit,
      })
      this.problem = undefined
      this.#cursor = page.cursor
      this.scanned += page.scanned ?? page.records.length
      this.found += page.records.length
      this.isDone = page.upToDate
      for (const record of page.records) this.#onRecord(record)
    }
  }
}
