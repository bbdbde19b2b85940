import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import { jsonLine } from '../../../base/json.ts'
import type { Claim, Pool } from '../../../base/pools/pool.ts'
import type { Timer, Timers } from '../../../base/time/clock.ts'
import type { Pools } from '../../service/resources/pools.ts'
import type { Problem } from '../problem.ts'
import type { RequestContext } from '../server/context.ts'
import { abortWithProblem, sendProblem, streamHeaders } from '../server/response.ts'

interface ResponseParts extends Pick<RequestContext, 'options' | 'account'> {
  readonly pools: Pools
  readonly timers: Timers
  /** Whether to stream receipts. If false, nothing is sent until the upload ends, for clients and proxies that are not full duplex. */
  readonly wantsReceipts: boolean
}

/**
 * The response to a streaming upload. The status is delayed until the first receipt or error, because many clients check nothing else. A
 * 200 never has `Connection: close`, or Node's `fetch` would take an aborted response for a complete one.
 */
export class IngestResponse {
  readonly #response: ServerResponse
  readonly #parts: ResponseParts
  /** Buffers the receipts until the upload ends. Used only behind a proxy that may drop request data once the response starts. */
  #held: HeldReceipts | undefined
  #earlyHeadTimer: Timer | undefined

  constructor(response: ServerResponse, parts: ResponseParts) {
    this.#response = response
    this.#parts = parts
    if (isBehindHalfDuplexProxy(response.req))
      this.#held = new HeldReceipts(parts.pools.ingests, parts.account.claim('ingests'))
  }

  /**
   * Prompts the client for the body. Some streaming clients wait for the response headers first, so these are sent after a short silence.
   * They must not follow `100 Continue` immediately: HAProxy would treat the pair as a response without a body.
   */
  requestBody(awaitsContinue: boolean): void {
    const { req: request } = this.#response
    if (awaitsContinue) this.#response.writeContinue()
    if (!this.#parts.wantsReceipts || this.#held !== undefined) return
    // Send no early headers if there is a Content-Length: such a client has its whole body, and is not waiting for them.
    if (request.headers['content-length'] !== undefined) return
    // Wait twice as long after `100 Continue`, because the body needs another round trip.
    const silenceMs = this.#parts.options.ingestSilenceMs * (awaitsContinue ? 2 : 1)
    this.#earlyHeadTimer = this.#parts.timers.later(() => {
      this.#sendHead()
      this.#response.flushHeaders()
    }, silenceMs)
  }

  /** Cancels the early sending of the response headers. Once a record has arrived, its outcome must decide the status. */
  holdHead(): void {
    this.#earlyHeadTimer?.cancel()
    this.#earlyHeadTimer = undefined
  }

  sendReceipts(lines: string): void {
    if (lines === '' || !this.#parts.wantsReceipts || this.#response.destroyed) return
    const { complete, headers } = this.#response.req
    // Some proxies drop request data once the response starts, so behind them receipts are buffered until the upload ends. If the buffer is
    // full, start early only if the request has a Content-Length, which makes such a loss detectable.
    const mayBegin = complete || (this.#held?.isFull === true && headers['content-length'] !== undefined)
    if (this.#held !== undefined && !mayBegin) return this.#held.add(lines)
    this.#sendHead()
    this.#response.write(lines)
  }

  /** Throws 'batch-too-large' if receipts can be neither buffered (no space) nor sent (a proxy would silently truncate the upload). */
  checkCapacity(): void {
    const { complete, headers } = this.#response.req
    if (this.#held?.isFull === true && !complete && headers['content-length'] === undefined)
      throw tooManyHeldReceipts()
  }

  end(accepted: number): void {
    this.holdHead()
    this.#sendHead()
    this.#response.end(jsonLine({ end: true, accepted }))
  }

  /** Ends the response with an error. `isIdempotent` is true if the log deduplicates retried lines. */
  fail(problem: Problem, isIdempotent: boolean): void {
    this.holdHead()
    this.#held?.release()
    const response = this.#response
    if (response.headersSent) return abortWithProblem(response, problem, this.#parts.options)
    // If some lines were stored, the error must report side effects, and a retry is safe only if the request is idempotent.
    const partly = { sideEffects: 'possible', retryable: problem.retryable && isIdempotent } as const
    sendProblem(
      response.req,
      response,
      problem['accepted'] === 0 ? problem : { ...problem, ...partly },
      this.#parts.options,
    )
  }

  #sendHead(): void {
    if (this.#response.headersSent) return
    this.#response.writeHead(200, streamHeaders('application/x-ndjson'))
    for (const piece of this.#held?.release() ?? []) this.#response.write(piece)
    this.#held = undefined
  }
}

/**
 * Whether a proxy may lose lines if the response begins before the upload ends. Go's HTTP/1 server (Traefik, Caddy) then silently discards
 * part of the upload, unless the client sent `Expect`. Both proxies add X-Forwarded-Host. A proxy that is configured for full duplex sends
 * `Synod-Full-Duplex: true`.
 */
function isBehindHalfDuplexProxy({ headers }: IncomingMessage): boolean {
  return (
    headers['x-forwarded-host'] !== undefined &&
    headers.expect === undefined &&
    headers['synod-full-duplex'] !== 'true'
  )
}

/** Buffers receipts until the upload ends. They may fill at most half of the memory pool for streaming uploads. */
class HeldReceipts {
  readonly #pool: Pool
  readonly #claim: Claim
  #pieces: Buffer[] = []
  #isFull = false

  constructor(pool: Pool, claim: Claim) {
    this.#pool = pool
    this.#claim = claim
  }

  /** Whether the receipt buffer is full, so that no more lines should be read. It still accepts the receipts of lines in flight. */
  get isFull(): boolean {
    return this.#isFull
  }

  add(lines: string): void {
    const piece = Buffer.from(lines)
    this.#pieces.push(piece)
    const { used, capacity } = this.#pool
    if (used + piece.length > capacity / 2 || !this.#claim.take(piece.length)) this.#isFull = true
  }

  release(): readonly Buffer[] {
    this.#claim.release()
    return this.#pieces.splice(0)
  }
}

function tooManyHeldReceipts(): SynodError {
  return new SynodError(
    'batch-too-large',
    'Behind this proxy, receipts must wait for the end of the upload, and there is no room for more.',
    {
      hint: 'Send the rest with ?receipts=false, or configure the proxy for full duplex as docs/guides/proxies.md shows.',
    },
  )
}
