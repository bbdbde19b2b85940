import type { ServerResponse } from 'node:http'

import { SynodError } from '../../errors.ts'
import { invariant } from '../../types/invariant.ts'
import type { ReadResult } from '../ports.ts'

/** A memory limit that all requests share. */
export class ByteBudget {
  readonly bytesMax: number
  /** Bounded by the connection limit. */
  readonly #waiting = new Set<() => void>()
  #taken = 0

  constructor(bytesMax: number) {
    invariant(bytesMax > 0, 'A budget holds at least one byte.')
    this.bytesMax = bytesMax
  }

  /** Reserves the bytes. Returns false, and reserves nothing, if they do not fit. */
  take(byteCount: number): boolean {
    invariant(byteCount >= 0, 'A reservation must not be negative.')
    if (this.#taken + byteCount > this.bytesMax) return false
    this.#taken += byteCount
    return true
  }

  give(byteCount: number): void {
    this.#taken -= byteCount
    invariant(this.#taken >= 0, 'More bytes were released than reserved.')
    if (byteCount === 0) return
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const call of waiting) call()
  }

  /** Calls back once, when bytes are released. Another waiter may take them first. */
  onRoom(call: () => void): void {
    this.#waiting.add(call)
  }

  offRoom(call: () => void): void {
    this.#waiting.delete(call)
  }

  get takenBytes(): number {
    return this.#taken
  }
}

/** The memory that a read result holds. It always consists of whole batches. */
export function bytesOf(result: ReadResult): number {
  return result.batches.reduce((sum, batch) => sum + batch.byteLength, 0)
}

/** Reserves memory for a response, so that clients that never read cannot exhaust it. Errors: 'overloaded'. */
export function takeBytes(responses: ByteBudget, byteCount: number): void {
  if (responses.take(byteCount)) return
  throw new SynodError('overloaded', `All ${responses.bytesMax} bytes for pending responses are in use.`)
}

/** Like `takeBytes`, and releases the bytes when the response is sent or the client disconnects. */
export function reserveUntilSent(responses: ByteBudget, response: ServerResponse, byteCount: number): void {
  takeBytes(responses, byteCount)
  response.once('close', () => responses.give(byteCount))
}

const RETRY_AFTER_MS = 1_000
/** After the limit is reached, only this share of it is available for `STRICT_MS`. */
const STRICT_SHARE = 1 / 4
const STRICT_MS = 5_000

/**
 * Admission control for writes: limits the bytes that are waiting to be stored. Excess requests are rejected before
 * their body is parsed, because under overload rejecting must be much cheaper than storing.
 * Producers that wait for their responses stay below the limit. If it is reached, the producers are not waiting, and
 * the queue would stay long. That adds latency and lowers throughput (queued data leaves the CPU caches), so the limit
 * is reduced for a few seconds. A single large request does not trigger this.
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

  /** A request larger than the limit is admitted if it is the only one. Errors: 'overloaded'. */
  check(byteCount: number): void {
    const nowMs = this.#nowMs()
    const isStrict = nowMs < this.#strictUntilMs
    const bytesMax = isStrict ? this.#bytesMax * STRICT_SHARE : this.#bytesMax
    if (this.#bytes === 0 || this.#bytes + byteCount <= bytesMax) return
    // Rejections do not extend the strict period, so producers that fit the full limit get it back.
    const isOneOfMany = byteCount <= this.#bytesMax * STRICT_SHARE
    if (!isStrict && isOneOfMany) this.#strictUntilMs = nowMs + STRICT_MS
    throw new SynodError('overloaded', `The write queue is full (${this.#bytes} bytes).`, {
      retryAfterMs: RETRY_AFTER_MS,
    })
  }

  /** Returns a function to call when the write has finished. Errors: 'overloaded'. */
  enter(byteCount: number): () => void {
    this.check(byteCount)
    this.#bytes += byteCount
    this.#count++
    return () => {
      this.#bytes -= byteCount
      this.#count--
    }
  }

  /** At most one write is in progress. */
  get isIdle(): boolean {
    return this.#count <= 1
  }
}
