import { invariant } from '../../types/invariant.ts'
import { takeBytes, type ByteBudget } from '../server/byte-budget.ts'

/** Bytes for all readers per event loop iteration. This is about a millisecond of work, so produces barely wait. */
const ITERATION_BYTES_MAX = 128 * 1024

interface Waiting {
  readonly byteCount: number
  readonly resolve: () => void
}

/**
 * Spreads the work for readers over event loop iterations. Otherwise hundreds of readers that catch up together would
 * block the loop for seconds, and peers would suspect this broker. The queue is first in, first out. Each subscription
 * waits at most once, which bounds its length.
 */
export class FairScheduler {
  readonly #bytesMax: number
  #bytes = 0
  #waiting: Waiting[] = []
  #isScheduled = false

  constructor(bytesMax: number = ITERATION_BYTES_MAX) {
    invariant(bytesMax > 0, 'The budget is positive.')
    this.#bytesMax = bytesMax
  }

  get waitingCount(): number {
    return this.#waiting.length
  }

  /** Call before encoding or writing `byteCount` bytes. If it returns a promise, wait for it first. */
  enter(byteCount: number): Promise<void> | undefined {
    if (this.#waiting.length === 0 && this.#bytes < this.#bytesMax) {
      this.#bytes += byteCount
      this.#schedule()
      return undefined
    }
    return new Promise((resolve) => this.#waiting.push({ byteCount, resolve }))
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => this.#next())
  }

  /** All pending immediates run before the loop polls its sockets, so each iteration admits only one budget of work. */
  #next(): void {
    this.#isScheduled = false
    this.#bytes = 0
    let count = 0
    while (count < this.#waiting.length && this.#bytes < this.#bytesMax) {
      const waiting = this.#waiting[count++]
      invariant(waiting !== undefined, 'The index is within the queue.')
      this.#bytes += waiting.byteCount
      waiting.resolve()
    }
    this.#waiting.splice(0, count)
    if (count > 0) this.#schedule()
  }
}

/** A process has one event loop, so all its readers share one scheduler. */
export const READER_SCHEDULER = new FairScheduler()

/** Encodes `byteCount` bytes of records when the scheduler allows it, and reserves their memory until then. Errors: 'overloaded'. */
export async function encodeFairly<Encoded>(
  responses: ByteBudget,
  byteCount: number,
  encode: () => Encoded,
): Promise<Encoded> {
  takeBytes(responses, byteCount)
  try {
    await READER_SCHEDULER.enter(byteCount)
    return encode()
  } finally {
    responses.give(byteCount)
  }
}
