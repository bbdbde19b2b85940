import { SynodError } from '../../errors.ts'

const RETRY_AFTER_MS = 1_000
/** Once the bound was reached, only this part of it is used for a while. */
const STRICT_SHARE = 1 / 4
const STRICT_MS = 5_000

/**
 * Bytes of produces that are being stored. What comes beyond the bound is refused before its body is looked at, on a connection
 * that stays: at several times the capacity refusing must cost far less than storing, and what was let in must not wait behind
 * all the rest. Many producers that wait for their answers fit into the bound and are only slower for it. Whoever reaches it does
 * not wait for answers, so a long queue would stay long: it costs throughput, since what waits leaves the processor's caches,
 * and time. So for some seconds a short one has to do. One that is large by itself says nothing of the others.
 */
export class Admission {
  readonly #bytesMax: number
  readonly #nowMs: () => number
  #bytes = 0
  #count = 0
  #strictUntilMs = -Infinity

  constructor(bytesMax: number, nowMs: () => number = () => performance.now()) {
    this.#bytesMax = bytesMax
    this.#nowMs = nowMs
  }

  /** One that is larger than the bound is let in alone. Errors: 'overloaded'. */
  check(byteCount: number): void {
    const nowMs = this.#nowMs()
    const isStrict = nowMs < this.#strictUntilMs
    const bytesMax = isStrict ? this.#bytesMax * STRICT_SHARE : this.#bytesMax
    if (this.#bytes === 0 || this.#bytes + byteCount <= bytesMax) return
    // Not prolonged by what is refused in the meantime: producers that would fit in again should find out.
    const isOneOfMany = byteCount <= this.#bytesMax * STRICT_SHARE
    if (!isStrict && isOneOfMany) this.#strictUntilMs = nowMs + STRICT_MS
    throw new SynodError('overloaded', `${this.#bytes} bytes are being stored, and no more are taken.`, {
      retryAfterMs: RETRY_AFTER_MS,
    })
  }

  /** Returns what is to be called when it is stored. Errors: as `check`. */
  enter(byteCount: number): () => void {
    this.check(byteCount)
    this.#bytes += byteCount
    this.#count++
    return () => {
      this.#bytes -= byteCount
      this.#count--
    }
  }

  /** No more than one produce is being stored. */
  get isCalm(): boolean {
    return this.#count <= 1
  }
}
