import type { IncomingMessage } from 'node:http'

import { SynodError } from '../../../errors.ts'
import type { ByteBudget } from '../../server/byte-budget.ts'

/**
 * Whether a proxy may lose lines if the response begins before the upload ends. Go's HTTP/1 server, and so Traefik and Caddy, then
 * discards part of the upload and passes the rest on as if it were whole, unless the client sent `Expect`. Both add X-Forwarded-Host.
 * A proxy that is configured to avoid this says so.
 */
export function isBehindHalfDuplexProxy({ headers }: IncomingMessage): boolean {
  return (
    headers['x-forwarded-host'] !== undefined &&
    headers.expect === undefined &&
    headers['synod-full-duplex'] !== 'true'
  )
}

/** Receipts that wait for the end of the upload. They may fill at most half of the ingest budget. */
export class HeldReceipts {
  readonly #budget: ByteBudget
  #pieces: Buffer[] = []
  #takenBytes = 0
  #isFull = false

  constructor(budget: ByteBudget) {
    this.#budget = budget
  }

  /** If true, stop reading lines. Receipts of lines in flight are still accepted. */
  get isFull(): boolean {
    return this.#isFull
  }

  add(lines: string): void {
    const piece = Buffer.from(lines)
    this.#pieces.push(piece)
    const budget = this.#budget
    if (budget.takenBytes + piece.length <= budget.bytesMax / 2 && budget.take(piece.length))
      this.#takenBytes += piece.length
    else this.#isFull = true
  }

  release(): readonly Buffer[] {
    this.#budget.give(this.#takenBytes)
    this.#takenBytes = 0
    return this.#pieces.splice(0)
  }
}

export function tooManyHeldReceipts(): SynodError {
  return new SynodError(
    'batch-too-large',
    'Behind this proxy, receipts must wait for the end of the upload, and there is no room for more.',
    {
      hint: 'Send the rest with ?receipts=false, or configure the proxy for full duplex as docs/proxies.md shows.',
    },
  )
}
