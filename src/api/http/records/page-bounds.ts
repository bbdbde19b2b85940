import { duration, wholeNumber, type Query } from '../server/request.ts'

export const PAGE_RECORDS = { min: 1, default: 100, max: 1_000 }
export const PAGE_BYTES = { min: 1, default: 1024 * 1024, max: 4 * 1024 * 1024 }
export const WAIT_MS_MAX = 60_000

export interface PageBounds {
  readonly recordsMax: number
  readonly bytesMax: number
}

/** Errors: 'invalid-parameter'. */
export function pageBounds(query: Query): PageBounds {
  return {
    recordsMax: wholeNumber(query, 'limit', PAGE_RECORDS) ?? PAGE_RECORDS.default,
    bytesMax: wholeNumber(query, 'maxBytes', PAGE_BYTES) ?? PAGE_BYTES.default,
  }
}

/** How long a page waits for its first record. Errors: 'invalid-parameter'. */
export function pageWaitMs(query: Query): number {
  return duration(query, 'wait', WAIT_MS_MAX) ?? 0
}

/** Collects the records of a page up to its limits. The first record always fits. */
export class PageLines {
  readonly #bounds: PageBounds
  readonly lines: string[] = []
  #byteCount = 0
  #isFull = false

  constructor(bounds: PageBounds) {
    this.#bounds = bounds
  }

  get isFull(): boolean {
    return this.#isFull
  }

  /** The page has reached its record limit. */
  get hasAllRecords(): boolean {
    return this.lines.length === this.#bounds.recordsMax
  }

  get bytesLeft(): number {
    return Math.max(1, this.#bounds.bytesMax - this.#byteCount)
  }

  get recordsLeft(): number {
    return this.#bounds.recordsMax - this.lines.length
  }

  /** Returns false if the record does not fit. */
  add(line: string): boolean {
    const byteCount = this.#byteCount + Buffer.byteLength(line)
    if (this.hasAllRecords || (this.lines.length > 0 && byteCount > this.#bounds.bytesMax)) {
      this.#isFull = true
      return false
    }
    this.#byteCount = byteCount
    this.lines.push(line)
    this.#isFull = this.hasAllRecords || byteCount >= this.#bounds.bytesMax
    return true
  }
}
