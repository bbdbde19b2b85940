import { invariant } from '../../../types/invariant.ts'
import type { RecordDraft } from '../../../types/record.ts'

/** A line whose receipt has not been sent yet. */
export interface Entry {
  /** The number of its line. */
  readonly line: number
  readonly byteCount: number
  readonly draft: RecordDraft
  /** The receipt, once it is stored. */
  receipt: string | undefined
  /** Set if the append failed or its outcome is unknown. */
  error: unknown
}

/** Releases receipts in line order, although partitions complete in any order. */
export class Receipts {
  #entries: Entry[] = []
  #head = 0
  #byteCount = 0
  #takenCount = 0

  /** Lines that wait for their own receipt or for an earlier one. */
  get count(): number {
    return this.#entries.length - this.#head
  }

  /** The size of the waiting lines. */
  get byteCount(): number {
    return this.#byteCount
  }

  /** The number of receipts that `takeDue` has returned. */
  get takenCount(): number {
    return this.#takenCount
  }

  add(entry: Entry): void {
    this.#entries.push(entry)
    this.#byteCount += entry.byteCount
  }

  /** Removes the receipts that can be sent. Returns them as NDJSON, with the size of their source lines. */
  takeDue(): { readonly text: string; readonly byteCount: number } {
    let text = ''
    let byteCount = 0
    for (;;) {
      const entry = this.#entries[this.#head]
      if (entry?.receipt === undefined) break
      text += `${entry.receipt}\n`
      byteCount += entry.byteCount
      this.#head++
      this.#takenCount++
    }
    this.#byteCount -= byteCount
    invariant(this.#byteCount >= 0, 'The byte count is never negative.')
    // Compact only when half of the array is consumed, which amortises the copy.
    if (this.#head * 2 >= this.#entries.length) {
      this.#entries = this.#entries.slice(this.#head)
      this.#head = 0
    }
    return { text, byteCount }
  }

  /** The remaining lines. The first has no receipt. */
  left(): readonly Entry[] {
    return this.#entries.slice(this.#head)
  }
}
