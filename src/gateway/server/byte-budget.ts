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
