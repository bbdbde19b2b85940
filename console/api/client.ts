import { signal } from '@preact/signals'
import createClient from 'openapi-fetch'
import type { AllPaths } from 'synod-client/internal/tools-api'
import { isUnreachable, problemOf, SynodProblem } from 'synod-client/internal/problem'
import { WEBHOOK_GROUP_CONFIG } from '../../src/services/webhooks/port/webhooks.ts'
import { currentBroker, findBroker, HOME, isOffline } from './connection.ts'
import { problemIn } from './problem.ts'

/** The request timeout. It is longer than a broker needs to report that the outcome of a write is unknown. */
const TIMEOUT_MS = 10_000
/** Testing a webhook gets a longer timeout, because the broker waits for the webhook's receiver. */
const WEBHOOK_TEST = {
  path: /\/webhooks\/[^/]+\/test$/,
  timeoutMs: TIMEOUT_MS + WEBHOOK_GROUP_CONFIG.timeoutMs,
}

/** The bearer token for other brokers, since only the page's own broker accepts the login cookie. It exists only in memory. */
export const token = signal<string | undefined>(undefined)
/** Counts the responses that asked for credentials, which may mean that the login has ended. */
export const rejections = signal(0)

/** Every operation of the API, typed. A call that fails throws; `problemIn` explains the error. */
export const api = createClient<AllPaths>({ baseUrl: HOME.url, fetch: send })

/** The body of a response: `await body(api.GET('/v1/brokers'))`. */
export async function body<Data>(call: Promise<{ data?: Data }>): Promise<Data> {
  return (await call).data as Data
}

/** The ETag to send in `If-Match`, without the weak marker `W/` that a compressing proxy adds. */
export function etagOf(response: Response): string {
  return response.headers.get('ETag')?.replace(/^W\//, '') ?? '*'
}

/** Sends an API request to the current broker. If that broker is down, a request that is safe to repeat goes to another one. */
export async function send(request: Request): Promise<Response> {
  const { method, headers, signal: caller } = request
  const path = request.url.slice(HOME.url.length)
  const content = method === 'GET' || method === 'HEAD' ? null : await request.arrayBuffer()
  const timeoutMs = WEBHOOK_TEST.path.test(path) ? WEBHOOK_TEST.timeoutMs : TIMEOUT_MS
  let mayHaveChanged = false
  for (let mayRepeat = content === null || headers.has('Idempotency-Key'); ; mayRepeat = false) {
    const broker = currentBroker.peek()
    const all = new Headers(headers)
    if (broker !== HOME && token.peek() !== undefined) all.set('Authorization', `Bearer ${token.peek()}`)
    const abort = AbortSignal.any([caller, AbortSignal.timeout(timeoutMs)])
    const init = { method, headers: all, body: content, signal: abort }
    const response = await fetchWhole(broker.url + path, init).catch(() => caller.throwIfAborted())
    if (response?.ok === true) return response
    let error = response ? await problemOf(response) : noResponse(broker.id, content !== null)
    // If the first attempt may have taken effect, keep reporting that, even if the retry is rejected.
    mayHaveChanged ||= error.problem.sideEffects === 'possible'
    if (mayHaveChanged) error = new SynodProblem({ ...error.problem, sideEffects: 'possible' })
    if (error.problem.status === 401 && !headers.has('Authorization')) rejections.value++
    if (!isUnreachable(error as unknown) && error.code !== 'draining') throw error
    await findBroker()
    if (!mayRepeat || isOffline.peek()) throw error
  }
}

/** Fetches and buffers a response. A truncated body thus fails like a missing response, and is retried in the same way. */
async function fetchWhole(url: string, init: RequestInit): Promise<Response> {
  const response = await fetch(url, init)
  const bytes = await response.arrayBuffer()
  return new Response(bytes.byteLength === 0 ? null : bytes, response)
}

function noResponse(broker: string, isChange: boolean): SynodProblem {
  return new SynodProblem({
    ...problemIn(''),
    code: 'unexpected-response',
    title: `Broker ${broker} did not respond`,
    hint: 'Check that the brokers are running, and that this browser can reach them.',
    retryable: true,
    sideEffects: isChange ? 'possible' : 'none',
  })
}
