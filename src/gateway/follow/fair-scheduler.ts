import { FairQueue } from '../../limits/fair-queue.ts'
import { invariant } from '../../types/invariant.ts'
import type { ConnectionAccount } from '../server/connection-account.ts'

/** Bytes for all readers per event loop iteration. This is about a millisecond of work, so produces barely wait. */
const ITERATION_BYTES_MAX = 128 * 1024
/** Starting to read a partition takes about as long as sending this many bytes. */
export const PARTITION_BYTES = 4 * 1024
/** With this many waiting, work beyond one iteration's budget is paid off by iterations without any. */
const CROWD_SIZE = 8

interface Waiting {
  readonly byteCount: number
  readonly resolve: () => void
}

/**
 * Spreads the work for readers over event loop iterations. Otherwise hundreds of readers that catch up together would
 * block the loop for seconds, and peers would suspect this broker. Callers take turns. Each subscription
 * waits at most once, which bounds its length.
 */
export class FairScheduler {
  readonly #bytesMax: number
  #bytes = 0
  readonly #waiting = new FairQueue<Waiting>()
  #isScheduled = false

  constructor(bytesMax: number = ITERATION_BYTES_MAX) {
    invariant(bytesMax > 0, 'The budget is positive.')
    this.#bytesMax = bytesMax
  }

  /** Call before encoding or writing `byteCount` bytes. If it returns a promise, wait for it first. `turn` is from the caller's account. */
  enter(byteCount: number, turn: string): Promise<void> | undefined {
    if (this.#waiting.size === 0 && this.#bytes < this.#bytesMax) {
      this.#bytes += byteCount
      this.#schedule()
      return undefined
    }
    return new Promise((resolve) => this.#waiting.add(turn, { byteCount, resolve }))
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => this.#next())
  }

  /** All pending immediates run before the loop polls its sockets, so each iteration admits only one budget of work. */
  #next(): void {
    this.#isScheduled = false
    // Node accepts one connection per iteration. Without the short ones, new clients would wait behind a flood of large pages.
    this.#bytes = this.#waiting.size < CROWD_SIZE ? 0 : Math.max(0, this.#bytes - this.#bytesMax)
    while (this.#bytes < this.#bytesMax) {
      const waiting = this.#waiting.shift()
      if (waiting === undefined) break
      this.#bytes += waiting.byteCount
      waiting.resolve()
    }
    if (this.#bytes > 0 || this.#waiting.size > 0) this.#schedule()
  }
}

/** A process has one event loop, so all its readers share one scheduler. */
export const READER_SCHEDULER = new FairScheduler()

/** Encodes `byteCount` bytes of records when the scheduler allows it, and reserves their memory until then. Errors: 'overloaded'. */
export async function encodeFairly<Encoded>(
  account: ConnectionAccount,
  byteCount: number,
  encode: () => Encoded,
): Promise<Encoded> {
  const claim = account.take('responses', byteCount)
  try {
    await READER_SCHEDULER.enter(byteCount, account.turn)
    if (claim.amount < byteCount) throw claim.pool.overloaded()
    return encode()
  } finally {
    claim.release()
  }
}
