import type { Access } from './access.ts'
import { parserOf, type ParseJson } from './exact-json.ts'
import { Liveness } from './liveness.ts'
import type { CallOptions } from './options.ts'
import {
  isBadCredential,
  isForbidden,
  isUnreachable,
  NoResponse,
  problemOf,
  SynodProblem,
} from './problem.ts'
import { isNotConnected, reasonOf, type Reachability } from './reachability.ts'
import { withActiveTrace } from './trace.ts'

const BACKOFF_FIRST_MS = 100
const BACKOFF_MS_MAX = 5_000
/** The longest long-poll wait that is added to the timeouts of a call. */
const WAIT_MS_MAX = 60_000

export interface BrokerRequest extends CallOptions {
  readonly method: string
  /** Starts with '/v1/' and includes the query. */
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array<ArrayBuffer>
  /** Whether the request is idempotent. Only then is it retried after an unknown outcome. */
  readonly isRepeatable: boolean
  /** The caller expects `forbidden`, so the client keeps its token after that error. */
  readonly mayLackGrant?: boolean
  /** With 'stream', the body is not buffered, and the timeouts apply only until the headers arrive. */
  readonly bodyForm?: 'whole' | 'stream'
  /** The timeout for all attempts together. */
  readonly timeoutMs: number
}

/** Sends HTTP requests with retries. Any broker accepts any request, so it stays with one, and fails over to the next. */
export class Brokers {
  readonly #urls: readonly string[]
  readonly #fetch: typeof fetch
  readonly #access: Access
  /** Parses the JSON of their responses. */
  readonly parseJson: ParseJson
  /** The timeout per attempt, excluding any long-poll wait. It is longer than a broker needs to report `outcome-unknown`. */
  readonly #tryMs: number
  readonly #reachability: Reachability | undefined
  /** The liveness of each broker, by its URL. A client's calls and subscriptions share it. */
  readonly liveness: ReadonlyMap<string, Liveness>
  #at = 0

  constructor(
    urls: string | readonly string[],
    options: {
      readonly fetch?: typeof fetch | undefined
      readonly tryMs?: number | undefined
      readonly bigints?: boolean | undefined
      readonly access: Access
      readonly liveness?: Brokers['liveness'] | undefined
    },
    reachability?: Reachability,
  ) {
    this.#urls = (typeof urls === 'string' ? [urls] : urls).map((url) => url.replace(/\/+$/, ''))
    if (this.#urls.length === 0) throw new TypeError('A client needs the URL of at least one broker.')
    for (const url of this.#urls) {
      if (!/^https?:\/\//.test(url))
        throw new TypeError(`'${url}' is not the URL of a broker, like http://localhost:8080.`)
    }
    this.#fetch = options.fetch ?? ((input, init) => fetch(input, init))
    this.#access = options.access
    this.parseJson = parserOf(options)
    this.#tryMs = options.tryMs ?? 10_000
    this.#reachability = reachability
    const livenessOf = (url: string) =>
      new Liveness(url, this.#urls, this.#answersProbe.bind(this), () => this.moveOn(url))
    this.liveness = options.liveness ?? new Map(this.#urls.map((url) => [url, livenessOf(url)]))
  }

  /** The broker for the next request. */
  get current(): string {
    return this.#urls[this.#at] as string
  }

  /** The path and the query of a URL at one of the brokers. */
  pathOf(url: string): string {
    const bases = this.#urls.map((each) => new URL(`${each}/`).href)
    const base = bases.find((each) => url.startsWith(each))
    if (base === undefined) throw new TypeError(`${url} is not at one of this client's brokers.`)
    return url.slice(base.length - 1)
  }

  /** Switches to the next broker, unless another call has already done so. */
  moveOn(from: string): void {
    if (this.current === from) this.#at = (this.#at + 1) % this.#urls.length
  }

  moveTo(url: string): void {
    if (this.current !== url) this.#at = this.#urls.indexOf(url)
  }

  /** The answer of a broker, with a status of success. Rejects with SynodProblem, NoResponse, or the signal's reason. */
  async request(given: BrokerRequest): Promise<Response> {
    const request = given.method === 'GET' ? given : { ...given, headers: withActiveTrace(given.headers) }
    // Without a leading slash, the path could change the URL's host, and the credentials would go to that host.
    if (!request.path.startsWith('/')) throw new TypeError("A path must begin with '/', like /v1/topics.")
    const giveUpAtMs = Date.now() + request.timeoutMs
    let mayHaveHappened = false
    for (let failures = 1; ; failures++) {
      const url = this.current
      try {
        const response = await this.#authorized(url, request, giveUpAtMs)
        this.#reachability?.reached()
        this.#access.accepted()
        return response
      } catch (error) {
        if (!isUnreachable(error)) this.#reachability?.reached()
        mayHaveHappened ||= isUnclear(error)
        // Switch brokers even if this call gives up, so that the next call starts at another broker.
        if (isBrokerAtFault(error)) this.moveOn(url)
        request.signal?.throwIfAborted()
        const pauseMs = Math.max(backoffMs(failures), retryAfterMsOf(error))
        const isOver = failures === request.maxTries || Date.now() + pauseMs > giveUpAtMs
        const isRetried =
          !isOver && mayRepeat(error, request.isRepeatable) && request.shouldRetry?.(error, pauseMs) !== false
        if (!isRetried) throw mayHaveHappened ? asUnclear(error) : error
        if (isUnreachable(error)) this.#reachability?.failed(url, error.message)
        await pause(pauseMs, request.signal)
      }
    }
  }

  /** Sends the request once more with a new token if a broker refuses the first. */
  async #authorized(url: string, request: BrokerRequest, giveUpAtMs: number): Promise<Response> {
    const credential = await this.#access.credential()
    try {
      return await this.#once(url, request, credential, giveUpAtMs - Date.now())
    } catch (error) {
      if (isBadCredential(error)) this.#access.refused(credential)
      else if (isForbidden(error) && request.mayLackGrant !== true) this.#access.expire(credential)
      else throw error
      if (!this.#access.canRenew || isUnclear(error)) throw error
    }
    return this.#once(url, request, await this.#access.credential(), giveUpAtMs - Date.now())
  }

  async #once(
    url: string,
    request: BrokerRequest,
    credential: string | undefined,
    leftMs: number,
  ): Promise<Response> {
    const { signal } = request
    signal?.throwIfAborted()
    const abort = new AbortController()
    const onAbort = (): void => abort.abort(signal?.reason)
    signal?.addEventListener('abort', onAbort)
    const abandon = (): void => abort.abort(new Error('timed out'))
    const liveness = this.liveness.get(url)!
    // A request that cannot be sent again gains nothing from ending early.
    const unwatch = request.isRepeatable ? liveness.watch({ abandon }) : undefined
    const timer = setTimeout(
      abandon,
      Math.max(1, Math.min((request.tryMs ?? this.#tryMs) + waitMsOf(request.path), leftMs)),
    )
    try {
      const response = await this.#answer(url, request, credential, abort.signal)
      if (response.status < 500) liveness.heard()
      if (!response.ok) throw await problemOf(response)
      if (request.bodyForm === 'stream') return response
      // The timeout also covers reading the body.
      const body = response.status === 204 ? null : await response.arrayBuffer().catch(noResponse(url))
      return new Response(body, { status: response.status, headers: response.headers })
    } finally {
      unwatch?.()
      clearTimeout(timer)
      signal?.removeEventListener('abort', onAbort)
    }
  }

  async #answersProbe(url: string, timeoutMs: number): Promise<boolean> {
    const probe = { method: 'GET', path: '/livez', isRepeatable: false, timeoutMs, tryMs: timeoutMs }
    return this.#once(url, probe, undefined, timeoutMs).then(
      () => true,
      // A server error comes from a proxy that has lost the broker.
      (error: unknown) => error instanceof SynodProblem && error.problem.status < 500,
    )
  }

  #answer(
    url: string,
    request: BrokerRequest,
    credential: string | undefined,
    signal: AbortSignal,
  ): Promise<Response> {
    const { method, path, headers = {}, body } = request
    const init = {
      method,
      headers:
        credential === undefined ? { ...headers } : { ...headers, authorization: `Bearer ${credential}` },
      // Requests with credentials follow no redirects, which could lead to plain HTTP or to a host that is not a broker.
      redirect: credential === undefined && !this.#access.hasCertificate ? 'follow' : 'manual',
      signal,
      ...this.#access.trust,
      ...(body === undefined ? {} : { body }),
    }
    return this.#fetch(url + path, init as RequestInit).catch(noResponse(url))
  }
}

/** Parses the long poll time of a request: a duration such as wait=20s or wait=1m. */
export function waitMsOf(path: string): number {
  const text = /[?&]wait=(\w+)/.exec(path)?.[1]
  let ms = 0
  for (const [, count, unit] of text?.matchAll(/(\d+)(ms|s|m)/g) ?? [])
    ms += Number(count) * { ms: 1, s: 1_000, m: 60_000 }[unit as 's']
  return Math.min(WAIT_MS_MAX, ms)
}

function noResponse(url: string): (cause: unknown) => never {
  return (cause) => {
    throw new NoResponse(`${url} did not answer: ${reasonOf(cause)}.`, {
      cause,
      url,
      mayHaveArrived: !isNotConnected(cause),
    })
  }
}

function isBrokerAtFault(error: unknown): boolean {
  if (!(error instanceof SynodProblem)) return true
  return isUnclear(error) || (error.problem.retryable && !isLimited(error))
}

/** Whether the attempt that failed with this error may have had an effect. */
export function isUnclear(error: unknown): boolean {
  if (error instanceof NoResponse) return error.mayHaveArrived
  return !(error instanceof SynodProblem) || error.problem.sideEffects === 'possible'
}

/** Marks side effects as possible, because an earlier attempt may have succeeded. */
function asUnclear(error: unknown): unknown {
  if (error instanceof NoResponse)
    return new NoResponse(error.message, { cause: error.cause, url: error.url })
  if (!(error instanceof SynodProblem)) return error
  return new SynodProblem({ ...error.problem, sideEffects: 'possible' })
}

/** Retries if the broker allows it, or if there was no response and the request is idempotent or was never sent. */
function mayRepeat(error: unknown, isRepeatable: boolean): error is SynodProblem | NoResponse {
  if (error instanceof NoResponse) return isRepeatable || !error.mayHaveArrived
  if (!(error instanceof SynodProblem)) return false
  const { retryable, code, sideEffects } = error.problem
  if (code === 'outcome-unknown' || sideEffects === 'possible')
    return isRepeatable && (retryable || code === 'outcome-unknown')
  return retryable
}

/** Whether the caller is over a limit (429). The client then waits for the full retry delay, and stays with the same broker. */
export function isLimited(error: unknown): boolean {
  return error instanceof SynodProblem && error.problem.status === 429
}

export function retryAfterMsOf(error: unknown): number {
  const wantedMs = error instanceof SynodProblem ? (error.problem.retryAfterMs ?? 0) : 0
  return isLimited(error) ? wantedMs : Math.min(wantedMs, BACKOFF_MS_MAX)
}

/** Returns the delay after the nth consecutive failure (from 1): exponential, with jitter. */
export function backoffMs(failures: number): number {
  const fullMs = Math.min(BACKOFF_MS_MAX, BACKOFF_FIRST_MS * 2 ** Math.min(failures - 1, 10))
  return fullMs / 2 + (Math.random() * fullMs) / 2
}

/** Rejects with the signal's reason when it aborts. */
export function pause(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => {
      clearTimeout(timer)
      reject(signal?.reason as Error)
    }
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', onAbort)
      resolve()
    }, delayMs)
    if (signal?.aborted === true) onAbort()
    else signal?.addEventListener('abort', onAbort, { once: true })
  })
}
