import { setTimeout as pause } from 'node:timers/promises'
import type { Random } from '../../../support/random.ts'
import { call, type Answer } from '../../../system/api.ts'
import { isUnexpected } from '../load/sending.ts'

export interface ClientOptions {
  readonly urls: readonly string[]
  readonly random: Random
  /** Aborted when the client must stop. */
  readonly signal: AbortSignal
  /** Reports a response that no fault explains. */
  wrong(sentence: string): void
}

interface Call extends RequestInit {
  /** A problem code that the caller handles. */
  readonly expected?: string
}

export interface Reply<Body> extends Omit<Answer, 'body'> {
  readonly body: Body
  /** The times of the try that got this reply. */
  readonly startMs: number
  readonly endMs: number
}

const TRY_MS = 3_000
export const RETRY_PAUSE_MS = 100

/** Sends HTTP requests to one broker, and moves to the next one after a failure. */
export class Caller {
  readonly #options: ClientOptions
  #turn: number

  constructor(options: ClientOptions) {
    this.#options = options
    this.#turn = options.random.integer(options.urls.length)
  }

  /** Returns undefined if the request failed. It may still take effect. */
  async once<Body>(path: string, request: Call = {}): Promise<Reply<Body> | undefined> {
    const { urls, wrong } = this.#options
    const turn = this.#turn
    const url = urls[turn % urls.length]!
    const startMs = performance.now()
    const answer = await call(url, path, { ...request, signal: AbortSignal.timeout(TRY_MS) }).catch(
      () => undefined,
    )
    if (answer !== undefined) {
      const { status, body } = answer
      if (status < 300 || body['code'] === request.expected)
        return { ...answer, body: body as Body, startMs, endMs: performance.now() }
      if (isUnexpected(status)) wrong(`${url}${path} answered ${status}: ${JSON.stringify(body)}`)
    }
    this.#turn = turn + 1
    await pause(RETRY_PAUSE_MS)
    return undefined
  }

  /** Tries at least once. Returns undefined if the client stops or no longer wants the result. */
  async retried<Body>(
    path: string,
    request: Call = {},
    isWanted = () => true,
  ): Promise<Reply<Body> | undefined> {
    for (;;) {
      const reply = await this.once<Body>(path, request)
      if (reply !== undefined || this.#options.signal.aborted || !isWanted()) return reply
    }
  }
}
