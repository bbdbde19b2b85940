import type { ServerResponse } from 'node:http'

import { jsonLine } from '../../../types/json-line.ts'
import type { GatewayOptions } from '../../options.ts'
import type { Problem } from '../../problem.ts'
import type { Timers } from '../../reading/timers.ts'
import { sendProblem } from '../answer.ts'
import { abortWithProblem, streamHeaders } from '../streamed-answer.ts'

/**
 * The response to an ingest. Its status waits for the first receipt or problem, because many clients look at nothing else.
 *
 * It never says `Connection: close` together with 200: Node's `fetch` would take an aborted response for a complete one.
 */
export class IngestResponse {
  readonly #response: ServerResponse
  readonly #options: GatewayOptions
  readonly #timers: Timers
  #cancelEarlyHead: (() => void) | undefined

  constructor(response: ServerResponse, options: GatewayOptions, timers: Timers) {
    this.#response = response
    this.#options = options
    this.#timers = timers
  }

  /**
   * Asks for the body. Some streaming clients send no record until they have seen the head, so they get it after a silence. It must
   * not follow `100 Continue` at once: HAProxy would take the pair for a response without a body.
   */
  invite(awaitsContinue: boolean): void {
    const { req: request } = this.#response
    if (awaitsContinue) this.#response.writeContinue()
    // A client that knows the length has its whole body at hand. It is slow, not waiting.
    if (request.headers['content-length'] !== undefined) return
    // After `100 Continue` the body needs another round trip.
    const silenceMs = this.#options.ingestSilenceMs * (awaitsContinue ? 2 : 1)
    this.#cancelEarlyHead = this.#timers.after(silenceMs, () => {
      this.#sendHead()
      this.#response.flushHeaders()
    })
  }

  /** A record has arrived. Its outcome decides the status, however long that takes. */
  holdHead(): void {
    this.#cancelEarlyHead?.()
    this.#cancelEarlyHead = undefined
  }

  write(lines: string): void {
    if (lines === '' || this.#response.destroyed) return
    this.#sendHead()
    this.#response.write(lines)
  }

  end(accepted: number): void {
    this.holdHead()
    this.write(jsonLine({ end: true, accepted }))
    this.#response.end()
  }

  fail(problem: Problem): void {
    this.holdHead()
    const response = this.#response
    if (response.headersSent) abortWithProblem(response, problem, this.#options)
    else sendProblem(response.req, response, problem, this.#options)
  }

  #sendHead(): void {
    if (!this.#response.headersSent) this.#response.writeHead(200, streamHeaders('application/x-ndjson'))
  }
}
