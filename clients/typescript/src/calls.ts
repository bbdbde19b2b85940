import { waitMsOf, type BrokerRequest, type Brokers } from './brokers.ts'
import { base64Of } from './frames.ts'
import type { CallOptions, ProduceBytesOptions, ReadOptions } from './options.ts'
import { NoResponse } from './problem.ts'
import { placesOf, type Receipt } from './records.ts'

export const CALL_MS = 30_000
export const JSON_HEADERS = { 'content-type': 'application/json' }

type Parameter = string | number | boolean | undefined

export function call(
  brokers: Brokers,
  request: Pick<BrokerRequest, 'method' | 'path' | 'headers' | 'body'>,
  { timeoutMs = CALL_MS + waitMsOf(request.path), maxTries, tryMs, shouldRetry, signal }: CallOptions,
  isRepeatable = true,
): Promise<Response> {
  return brokers.request({ ...request, isRepeatable, timeoutMs, maxTries, tryMs, shouldRetry, signal })
}

export async function callJson<Body>(...request: Parameters<typeof call>): Promise<Body> {
  return request[0].parseJson(await (await call(...request)).text()) as Body
}

export interface Batch {
  readonly path: string
  readonly body: string
  readonly recordCount: number
}

/** Resolves with one receipt for each record. `headers` make the retries safe. */
export async function postBatch(
  brokers: Brokers,
  { path, body, recordCount }: Batch,
  headers: BrokerRequest['headers'],
  options: CallOptions,
): Promise<readonly Receipt[]> {
  const request = { method: 'POST', path, headers: { ...JSON_HEADERS, ...headers }, body }
  const { results } = await callJson<{ results: readonly Receipt[] }>(brokers, request, options)
  if (results.length === recordCount) return results
  throw new NoResponse(
    `The response has ${results.length} receipts for ${recordCount} records, so it is unknown which are stored.`,
  )
}

export function pathOf(topic: string): string {
  return `/v1/topics/${encodeURIComponent(topic)}`
}

/** Builds a query string. An array value repeats its parameter once for each element. */
export function queryOf(parameters: Readonly<Record<string, Parameter | readonly string[]>>): string {
  const query = new URLSearchParams()
  for (const [name, values] of Object.entries(parameters))
    for (const value of [values].flat()) if (value !== undefined) query.append(name, String(value))
  return query.size === 0 ? '' : `?${query.toString()}`
}

export function readHeaders({ readAfter = [] }: ReadOptions): Record<string, string> {
  return readAfter.length === 0 ? {} : { 'read-after': placesOf(readAfter) }
}

/** Packs record headers into one base64 HTTP header. Unlike Record-Header-*, it carries any bytes, and names keep their case. */
export function recordHeaders({
  headers = {},
}: Pick<ProduceBytesOptions, 'headers'>): Record<string, string> {
  const list = Object.entries(headers).map(
    ([name, value]) =>
      `${name}=${base64Of(typeof value === 'string' ? new TextEncoder().encode(value) : value)}`,
  )
  return list.length === 0 ? {} : { 'record-headers-base64': list.join(',') }
}

/** Returns a random 128-bit key in hex. It avoids crypto.randomUUID, which pages served over plain HTTP do not have. */
export function drawKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16))
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}
