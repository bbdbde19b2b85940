import { isLoopbackUrl } from '../../base/loopback.ts'
import { credential } from './credentials.ts'
import { fetchTrust, handshakeError } from '../access/trust.ts'
import { codeOf, CommandError, EXIT } from '../process/errors.ts'

/** Any broker accepts any request, so one URL is enough. */
export const DEFAULT_URL = 'http://127.0.0.1:8080'

/** The URL at which this machine reaches a listen address. */
export function localUrl({ host, port }: { readonly host: string; readonly port: number }): string {
  const local = host === '0.0.0.0' || host === '::' ? 'localhost' : host
  return `http://${local.includes(':') ? `[${local}]` : local}:${port}`
}

/** Like `localUrl`, for the public listener in a broker's settings. */
export function listenerUrl(
  listener: Parameters<typeof localUrl>[0] & { readonly tls: { readonly certFile?: string | undefined } },
): string {
  return localUrl(listener).replace(/^http/, listener.tls.certFile === undefined ? 'http' : 'https')
}

/** `path` has no leading slash. `baseUrl` may end with one. */
export function addressOf(baseUrl: string, path: string): URL {
  return new URL(path, baseUrl.replace(/\/*$/, '/'))
}

/** The part of an RFC 9457 problem that commands show. */
export interface Problem {
  readonly title?: string
  readonly detail?: string
  readonly hint?: string
  readonly code?: string
  readonly retryable?: boolean
  readonly sideEffects?: 'none' | 'possible'
  readonly retryAfterMs?: number
  /** With 'forbidden' and 'unauthenticated': the missing grants. */
  readonly scope?: string
  /** With 'sequence-gap'. */
  readonly expectedSeq?: number
}

/** An error response from the cluster. */
export class ProblemError extends CommandError {
  readonly status: number
  readonly problem: Problem

  constructor(status: number, problem: Problem) {
    const sentence = problem.detail ?? problem.title ?? `The cluster responded with status ${status}.`
    super(problem.retryable === true ? EXIT.tryAgain : EXIT.refused, sentence, { hint: hintOf(problem) })
    this.status = status
    this.problem = problem
  }
}

export function isUnauthenticated(error: unknown): boolean {
  return (
    error instanceof ProblemError && ['unauthenticated', 'token-expired'].includes(error.problem.code ?? '')
  )
}

/** The broker's general hints about access are written for HTTP clients. */
function hintOf({ code, scope = '', hint, retryAfterMs = 1_000 }: Problem): string | undefined {
  if (code === 'forbidden' && scope !== '' && hint?.includes('synod issuer') !== true)
    return `See your grants with \`synod whoami\`. An administrator can run: synod key alter KEY --add-grant '${scope}'`
  if (code === 'rate-limited')
    return `Try again in ${Math.ceil(retryAfterMs / 1_000)} s. \`synod whoami\` shows your limits.`
  if (code === 'token-expired') return 'Put a new token into SYNOD_KEY or SYNOD_KEY_FILE.'
  if (code === 'unauthenticated' && hint?.includes('Authorization') === true)
    return 'Set SYNOD_KEY to a key, or SYNOD_KEY_FILE to a file that holds one. `synod key create` creates keys.'
  return hint
}

/** No complete response arrived. The request may have been executed. */
export class NoResponseError extends CommandError {
  /** False if no connection was established. */
  readonly mayHaveArrived: boolean

  constructor(url: string, cause: unknown) {
    super(EXIT.unavailable, `No broker responds at ${url}: ${reasonOf(cause)}.`, {
      hint: silenceHint(url, cause),
      cause,
    })
    this.mayHaveArrived = !['ECONNREFUSED', 'ENOTFOUND'].includes(
      codeOf(cause instanceof Error ? cause.cause : undefined),
    )
  }
}

export interface CallOptions {
  readonly method?: string
  readonly body?: string | Uint8Array<ArrayBuffer>
  /** Sent instead of `body`, with the JSON content type. */
  readonly json?: unknown
  readonly headers?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal | undefined
  /** There is no timeout by default. */
  readonly timeoutMs?: number
}

/** `fetch` with the credentials and the trusted CAs of this process. */
export function fetchFromBroker(url: string | URL, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers)
  const key = credential()
  if (key !== undefined) headers.set('authorization', `Bearer ${key}`)
  return fetch(url, { ...init, headers, ...fetchTrust() })
}

/**
 * Sends one request. The caller reads the body. Throws `ProblemError` for an error response and `NoResponseError` if
 * there is no response. An abort through `signal` is rethrown unchanged.
 */
export async function call(baseUrl: string, path: string, options: CallOptions = {}): Promise<Response> {
  const signals = [
    options.signal,
    options.timeoutMs === undefined ? undefined : AbortSignal.timeout(options.timeoutMs),
  ]
  const present = signals.filter((signal) => signal !== undefined)
  const isJson = options.json !== undefined
  let response: Response
  try {
    response = await fetchFromBroker(addressOf(baseUrl, path), {
      method: options.method ?? 'GET',
      body: isJson ? JSON.stringify(options.json) : (options.body ?? null),
      headers: { ...(isJson ? { 'content-type': 'application/json' } : {}), ...options.headers },
      ...(present.length === 0 ? {} : { signal: AbortSignal.any(present) }),
    })
  } catch (error) {
    if (options.signal?.aborted === true || error instanceof CommandError) throw error
    throw handshakeError(baseUrl, error) ?? new NoResponseError(baseUrl, error)
  }
  if (!response.ok) throw new ProblemError(response.status, await problemOf(response))
  return response
}

/** Like `call`, but parses the JSON body. Its type is not validated. */
export async function callJson<Answer>(
  baseUrl: string,
  path: string,
  options: CallOptions = {},
): Promise<Answer> {
  const response = await call(baseUrl, path, options)
  try {
    return (await response.json()) as Answer
  } catch (error) {
    if (options.signal?.aborted === true) throw error
    throw new NoResponseError(baseUrl, error)
  }
}

async function problemOf(response: Response): Promise<Problem> {
  try {
    const body: unknown = JSON.parse(await response.text())
    return typeof body === 'object' && body !== null ? body : {}
  } catch {
    // The response is truncated or comes from another server, so only the status is known.
    return { title: `The response has status ${response.status} and is not from Synod.` }
  }
}

function silenceHint(url: string, cause: unknown): string {
  if (!isLoopbackUrl(url))
    return 'Check that the broker runs and that its port is open, or choose another broker with --url.'
  return reasonOf(cause) === 'timed out'
    ? 'A process listens there, but it is paused or overloaded. Check it, or choose another broker with --url.'
    : 'Start the broker (`synod dev` runs a local cluster), or choose another broker with --url or SYNOD_URL.'
}

function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (error.name === 'TimeoutError') return 'timed out'
  const { cause } = error
  const code = codeOf(cause)
  if (code === 'ECONNREFUSED') return 'connection refused'
  if (code === 'ENOTFOUND') return 'unknown host'
  return cause instanceof Error && cause.message !== '' ? cause.message : code || error.message
}
