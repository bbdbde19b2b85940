import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import type { Timers } from '../../../base/time/clock.ts'
import type { Exchange, RequestContext } from '../server/context.ts'

/** An ingest (streaming upload) that makes no progress for this long may be ended to free space in a full memory pool. */
const STALLED_MS = 1_000

/**
 * Reads the body of an ingest (a streaming NDJSON upload) with backpressure. Reading pauses while the caller's share of the memory pool is
 * used up, the client does not read its receipts, or the caller is over its rate limit.
 */
export class Inflow {
  readonly #request: IncomingMessage
  readonly #response: ServerResponse
  readonly #context: RequestContext
  readonly #timers: Timers
  /** A chunk that was read from the socket, and waits for capacity in the pool. */
  #chunk: Buffer | undefined
  /** The memory reserved for lines that were received but not yet stored. A full pool may reclaim it only from a stalled upload. */
  readonly #claim: Claim
  #evicted: SynodError | undefined
  /** When the upload began to wait, either for the rest of a line or for memory to hold a received chunk. */
  #stuckSinceMs: number | undefined
  #isOver = false
  #pause: Promise<void> | undefined
  #resolve: (() => void) | undefined
  readonly #wake = (): void => this.wake()

  constructor(context: Exchange) {
    const { incoming: request, outgoing: response } = context
    this.#request = request
    this.#response = response
    this.#context = context
    this.#timers = context.options.timers
    this.#claim = context.service.pools.ingests.claim(context.meter.holder)
    request.on('readable', this.#wake).on('end', this.#wake).on('close', this.#wake).on('error', this.#wake)
    response.on('drain', this.#wake).on('close', this.#wake).on('error', this.#wake)
  }

  get isClientGone(): boolean {
    const isCutOff = this.#request.destroyed && !this.#request.readableEnded
    return this.#response.destroyed || isCutOff
  }

  /**
   * Returns the next chunk, 'end', or 'none' if the caller has to wait. `heldBytes` is the size of the unfinished line.
   * Errors: 'request-timeout' if a line does not end in time, 'overloaded' if the pool stays full or evicts the ingest.
   */
  next(state: { readonly isFull: boolean; readonly heldBytes: number }): Buffer | 'none' | 'end' {
    if (this.#evicted !== undefined) throw this.#evicted
    this.#claim.pin()
    if (state.isFull || this.#response.writableNeedDrain || this.#isSlowed()) {
      // Reset the current line's timeout, because time spent under backpressure is not the client's delay.
      this.#stuckSinceMs = undefined
      return 'none'
    }
    const chunk = this.#chunk ?? (this.#request.read() as Buffer | null)
    if (chunk === null) {
      if (this.#request.readableEnded) return 'end'
      if (state.heldBytes === 0) this.#stuckSinceMs = undefined
      else this.#checkTime(() => lineTimeout(this.#context.options.bodyTimeoutMs))
      return 'none'
    }
    const { ingests } = this.#context.service.pools
    if (!this.#claim.take(chunk.byteLength)) {
      this.#chunk = chunk
      this.#checkTime(() => ingests.overloaded())
      ingests.onCapacity(this.#wake)
      return 'none'
    }
    this.#chunk = undefined
    this.#context.meter.pay('produceBytesPerSecond', chunk.byteLength)
    if (state.heldBytes === 0 || chunk.includes(0x0a)) this.#stuckSinceMs = undefined
    return chunk
  }

  /** Returns the memory of acknowledged or blank lines to the pool. */
  give(byteCount: number): void {
    this.#claim.give(byteCount)
  }

  /** Resolves after any event that may let the ingest continue. */
  async change(): Promise<void> {
    // While waiting for memory or for the rest of a line, also wake up on a timer. The upload can then check its timeout, mark its own
    // memory as reclaimable, or reclaim that of another stalled upload.
    const pauseMs = Math.min(STALLED_MS, this.#context.options.bodyTimeoutMs)
    const timer = this.#stuckSinceMs === undefined ? undefined : this.#timers.later(this.#wake, pauseMs)
    await new Promise<void>((resolve) => (this.#resolve = resolve))
    timer?.cancel()
  }

  wake(): void {
    this.#resolve?.()
    this.#resolve = undefined
  }

  /** Releases the remaining bytes and removes the listeners. */
  end(): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#claim.release()
    this.#context.service.pools.ingests.offCapacity(this.#wake)
    for (const name of ['readable', 'end', 'close', 'error']) this.#request.off(name, this.#wake)
    for (const name of ['drain', 'close']) this.#response.off(name, this.#wake)
  }

  /** Whether reading must pause for the caller's produce rate limit. Always false once the whole body has been read. */
  #isSlowed(): boolean {
    if (this.#request.complete && this.#request.readableLength === 0) return false
    this.#pause ??= this.#context.meter.pause('produceBytesPerSecond')?.then(() => {
      this.#pause = undefined
      this.wake()
    })
    return this.#pause !== undefined
  }

  #checkTime(timeout: () => SynodError): void {
    const nowMs = this.#timers.nowMs()
    const stuckMs = nowMs - (this.#stuckSinceMs ??= nowMs)
    if (stuckMs >= this.#context.options.bodyTimeoutMs) throw timeout()
    if (stuckMs < STALLED_MS) return
    this.#claim.unpin((error) => {
      this.#evicted = error
      this.wake()
    })
  }
}

function lineTimeout(timeoutMs: number): SynodError {
  return new SynodError('request-timeout', 'A line did not end in time.', {
    hint:
      `A line has ${timeoutMs} ms to end. If you sent all of it, a proxy held it back: nginx stalls a large upload ` +
      'once receipts flow. Send it with ?receipts=false.',
  })
}
