import { invariant } from '../../../base/invariant.ts'

/** The memory for caching batches as encoded for clients. It has its own budget, as an encoding can be several times the batch's size. */
export const KEPT_BYTES_MAX = 16 * 1024 * 1024

/** Evicts the oldest encodings when the budget is exceeded. */
class EncodingBudget {
  #kept: { readonly byteLength: number; readonly forget: () => void }[] = []
  #head = 0
  #bytes = 0

  /** `forget` evicts the encoding. It must not reference the batch, or the batch could not be garbage collected. */
  keep(byteLength: number, forget: () => void): void {
    this.#kept.push({ byteLength, forget })
    this.#bytes += byteLength
    while (this.#bytes > KEPT_BYTES_MAX && this.#head < this.#kept.length) this.#forgetOldest()
    if (this.#head > 1_024 && this.#head * 2 > this.#kept.length) {
      this.#kept.splice(0, this.#head)
      this.#head = 0
    }
  }

  #forgetOldest(): void {
    const oldest = this.#kept[this.#head]
    invariant(oldest !== undefined, 'A cache over its budget is not empty.')
    this.#kept[this.#head++] = FORGOTTEN
    this.#bytes -= oldest.byteLength
    oldest.forget()
  }
}

const FORGOTTEN = { byteLength: 0, forget: () => undefined }

/** The process-wide memory budget for cached encodings of batches, shared by all protocols. */
export const ENCODING_BUDGET = new EncodingBudget()
