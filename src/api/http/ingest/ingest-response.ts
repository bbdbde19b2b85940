import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import { jsonLine } from '../../../base/json-line.ts'
import type { Claim, Pool } from '../../../base/pools/pool.ts'
import type { Timer, Timers } from '../../../base/time/clock.ts'
import type { Pools } from '../../service/resources/pools.ts'
import type { Problem } from '../problem.ts'
import type { RequestContext } from '../server/context.ts'
import { abortWithProblem, sendProblem, streamHeaders } from '../server/response.ts'

interface ResponseParts extends Pick<RequestContext, 'options' | 'account'> {
  readonly pools: Pools
  readonly timers: Timers
  /** False for clients and proxies that cannot read while they send: nothing is written before the end. */
  readonly wantsReceipts: boolean
}

/**
 * The response to an ingest. Its status waits for the first receipt or problem, because many clients look at nothing
 * else.
 *
 * It does not add `Connection: close` to a 200: Node's `fetch` would take an aborted response for a complete one.
 */
export class IngestResponse {
  readonly #response: ServerResponse
  readonly #parts: ResponseParts
  /** Set while receipts must wait for the end of the upload. */
  #held: HeldReceipts | undefined
  #earlyHeadTimer: Timer | undefined

  constructor(response: ServerResponse, parts: ResponseParts) {
    this.#response = response
    this.#parts = parts
    if (isBehindHalfDuplexProxy(response.req))
      this.#held = new HeldReceipts(parts.pools.ingests, parts.account.claim('ingests'))
  }

  /**
   * Requests the body. Some streaming clients send nothing until they have the response headers, so these are sent
   * after a short silence. They must not follow `100 Continue` immediately: HAProxy would treat the pair as a response
   * without a body.
   */
  requestBody(awaitsContinue: boolean): void {
    const { req: request } = this.#response
    if (awaitsContinue) this.#response.writeContinue()
    if (!this.#parts.wantsReceipts || this.#held !== undefined) return
    // A client that knows the length already has its whole body. It is slow, not waiting.
    if (request.headers['content-length'] !== undefined) return
    // After `100 Continue` the body needs another round trip.
    const silenceMs = this.#parts.options.ingestSilenceMs * (awaitsContinue ? 2 : 1)
    this.#earlyHeadTimer = this.#parts.timers.later(() => {
      this.#sendHead()
      this.#response.flushHeaders()
    }, silenceMs)
  }

  /** A record has arrived. Its outcome decides the status, however long that takes. */
  holdHead(): void {
    this.#earlyHeadTimer?.cancel()
    this.#earlyHeadTimer = undefined
  }

  sendReceipts(lines: string): void {
    if (lines === '' || !this.#parts.wantsReceipts || this.#response.destroyed) return
    const { complete, headers } = this.#response.req
    // With a declared length, a proxy that drops lines at least makes the request fail.
    const mayBegin = complete || (this.#held?.isFull === true && headers['content-length'] !== undefined)
    if (this.#held !== undefined && !mayBegin) return this.#held.add(lines)
    this.#sendHead()
    this.#response.write(lines)
  }

  /** Errors: 'batch-too-large' if further receipts could be neither sent nor held. */
  checkRoom(): void {
    const { complete, headers } = this.#response.req
    if (this.#held?.isFull === true && !complete && headers['content-length'] === undefined)
      throw tooManyHeldReceipts()
  }

  end(accepted: number): void {
    this.holdHead()
    this.#sendHead()
    this.#response.end(jsonLine({ end: true, accepted }))
  }

  /** `isIdempotent` is true if the log deduplicates retried lines. */
  fail(problem: Problem, isIdempotent: boolean): void {
    this.holdHead()
    this.#held?.release()
    const response = this.#response
    if (response.headersSent) return abortWithProblem(response, problem, this.#parts.options)
    // With an error status, the problem describes the whole request, including the lines that were stored.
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
 * Whether a proxy may lose lines if the response begins before the upload ends. Go's HTTP/1 server, and so Traefik and
 * Caddy, then discards part of the upload and passes the rest on as if it were whole, unless the client sent `Expect`.
 * Both add X-Forwarded-Host. A proxy that is configured to avoid this says so.
 */
function isBehindHalfDuplexProxy({ headers }: IncomingMessage): boolean {
  return (
    headers['x-forwarded-host'] !== undefined &&
    headers.expect === undefined &&
    headers['synod-full-duplex'] !== 'true'
  )
}

/** Receipts that wait for the end of the upload. They may fill at most half of the pool. */
class HeldReceipts {
  readonly #pool: Pool
  readonly #claim: Claim
  #pieces: Buffer[] = []
  #isFull = false

  constructor(pool: Pool, claim: Claim) {
    this.#pool = pool
    this.#claim = claim
  }

  /** If true, stop reading lines. Receipts of lines in flight are still accepted. */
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
      hint: 'Send the rest with ?receipts=false, or configure the proxy for full duplex as docs/proxies.md shows.',
    },
  )
}
