import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../../errors.ts'
import type { Timers } from '../../../time/clock.ts'
import type { RequestContext } from '../../server/context.ts'

/**
 * Reads the body of an ingest with backpressure. Reading pauses while the shared ingest budget is exhausted, the
 * client does not read its receipts, or the caller has used up its limit.
 */
export class Inflow {
  /** From `watchRequest`. */
  readonly ended: AbortSignal
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  readonly #context: RequestContext
  readonly #timers: Timers
  /** Read from the socket, and waiting for room in the budget. */
  #chunk: Buffer | undefined
  #takenBytes = 0
  /** When the wait for the current line or chunk began. */
  #stuckSinceMs: number | undefined
  #isOver = false
  #pause: Promise<void> | undefined
  #resolve: (() => void) | undefined
  readonly #wake = (): void => this.wake()

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    context: RequestContext,
    { timers, ended }: { readonly timers: Timers; readonly ended: AbortSignal },
  ) {
    this.ended = ended
    this.#request = request
    this.#response = response
    this.#context = context
    this.#timers = timers
    request.on('readable', this.#wake).on('end', this.#wake).on('close', this.#wake).on('error', this.#wake)
    response.on('drain', this.#wake).on('close', this.#wake).on('error', this.#wake)
    ended.addEventListener('abort', this.#wake)
  }

  get isClientGone(): boolean {
    const isCutOff = this.#request.destroyed && !this.#request.readableEnded
    return this.#response.destroyed || isCutOff
  }

  /**
   * Returns the next chunk, 'end', or 'none' if the caller has to wait. `heldBytes` is the size of the unfinished line.
   * Errors: 'request-timeout' if a line does not end in time, 'overloaded' if the budget stays exhausted.
   */
  next(state: { readonly isFull: boolean; readonly heldBytes: number }): Buffer | 'none' | 'end' {
    if (state.isFull || this.#response.writableNeedDrain || this.#isSlowed()) {
      // Time spent under backpressure does not count against a line.
      this.#stuckSinceMs = undefined
      return 'none'
    }
    const chunk = this.#chunk ?? (this.#request.read() as Buffer | null)
    if (chunk === null) {
      if (this.#request.readableEnded) return 'end'
      if (state.heldBytes === 0) this.#stuckSinceMs = undefined
      else this.#checkTime('request-timeout', 'A line did not end in time.')
      return 'none'
    }
    if (!this.#context.ingests.take(chunk.byteLength)) {
      this.#chunk = chunk
      this.#checkTime(
        'overloaded',
        `All ${this.#context.ingests.bytesMax} bytes of the ingest buffer are in use.`,
      )
      this.#context.ingests.onRoom(this.#wake)
      return 'none'
    }
    this.#chunk = undefined
    this.#takenBytes += chunk.byteLength
    this.#context.meter.pay('produceBytesPerSecond', chunk.byteLength)
    if (state.heldBytes === 0 || chunk.includes(0x0a)) this.#stuckSinceMs = undefined
    return chunk
  }

  /** Releases the budget of lines that were acknowledged or blank. */
  give(byteCount: number): void {
    this.#takenBytes -= byteCount
    this.#context.ingests.give(byteCount)
  }

  /** Resolves after any event that may let the ingest continue. */
  async change(): Promise<void> {
    const timers = this.#timers
    const leftMs = this.#context.options.bodyTimeoutMs - (timers.nowMs() - (this.#stuckSinceMs ?? 0))
    const timer = this.#stuckSinceMs === undefined ? undefined : timers.later(this.#wake, Math.max(0, leftMs))
    await new Promise<void>((resolve) => (this.#resolve = resolve))
    timer?.cancel()
  }

  wake(): void {
    this.#resolve?.()
    this.#resolve = undefined
  }

  /** Releases the remaining budget and removes the listeners. */
  end(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.give(this.#takenBytes)
    this.#context.ingests.offRoom(this.#wake)
    for (const name of ['readable', 'end', 'close', 'error']) this.#request.off(name, this.#wake)
    for (const name of ['drain', 'close']) this.#response.off(name, this.#wake)
    this.ended.removeEventListener('abort', this.#wake)
  }

  /** Whether the caller has used up its limit on produced bytes. The end of the body need not wait for that. */
  #isSlowed(): boolean {
    if (this.#request.complete && this.#request.readableLength === 0) return false
    this.#pause ??= this.#context.meter.pause('produceBytesPerSecond')?.then(() => {
      this.#pause = undefined
      this.wake()
    })
    return this.#pause !== undefined
  }

  #checkTime(code: 'request-timeout' | 'overloaded', detail: string): void {
    const nowMs = this.#timers.nowMs()
    this.#stuckSinceMs ??= nowMs
    const timeoutMs = this.#context.options.bodyTimeoutMs
    if (nowMs - this.#stuckSinceMs < timeoutMs) return
    throw new SynodError(code, detail, {
      hint:
        code === 'overloaded'
          ? undefined
          : `A line has ${timeoutMs} ms to end. If you sent all of it, a proxy held it back: nginx stalls a large upload ` +
            'once receipts flow. Send it with ?receipts=false.',
    })
  }
}
