import type { ServerResponse } from 'node:http'

import { SynodError } from '../../errors.ts'
import { invariant } from '../../types/invariant.ts'
import type { ReadResult } from '../ports.ts'

/** Bytes that may be held at once, over all requests. */
export class ByteBudget {
  readonly bytesMax: number
  /** As many as there are connections, whose number is bounded. */
  readonly #waiting = new Set<() => void>()
  #taken = 0

  constructor(bytesMax: number) {
    invariant(bytesMax > 0, 'A budget holds at least one byte.')
    this.bytesMax = bytesMax
  }

  /** Whether the bytes fitted. They are taken only then. */
  take(byteCount: number): boolean {
    invariant(byteCount >= 0, 'Nobody takes fewer than no bytes.')
    if (this.#taken + byteCount > this.bytesMax) return false
    this.#taken += byteCount
    return true
  }

  give(byteCount: number): void {
    this.#taken -= byteCount
    invariant(this.#taken >= 0, 'Nobody gives back more bytes than were taken.')
    if (byteCount === 0) return
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const call of waiting) call()
  }

  /** Calls back once when bytes are given back. Whoever waits may find that others were faster. */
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

/** What a read brought into memory, whole batches. */
export function bytesOf(result: ReadResult): number {
  return result.batches.reduce((sum, batch) => sum + batch.byteLength, 0)
}

/**
 * Counts what an answer holds against the budget of all answers: a client that asks and does not read must cost its place,
 * not the broker's memory. Errors: 'overloaded' when there is no room; nothing is taken then.
 */
export function takeBytes(answers: ByteBudget, byteCount: number): void {
  if (answers.take(byteCount)) return
  throw new SynodError('overloaded', `All ${answers.bytesMax} bytes for answers under way are taken.`)
}

/** As `takeBytes`; the bytes are given back when the answer has left or the client is gone. */
export function reserveUntilSent(answers: ByteBudget, response: ServerResponse, byteCount: number): void {
  takeBytes(answers, byteCount)
  response.once('close', () => answers.give(byteCount))
}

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
