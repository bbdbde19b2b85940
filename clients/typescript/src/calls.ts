import { waitMsOf, type BrokerRequest, type Brokers } from './brokers.ts'
import { base64Of } from './frames.ts'
import type { CallOptions, ProduceBytesOptions, ReadOptions } from './options.ts'
import { placesOf } from './records.ts'

export const CALL_MS = 30_000

type Parameter = string | number | boolean | undefined

export function call(
  brokers: Brokers,
  request: Pick<BrokerRequest, 'method' | 'path' | 'headers' | 'body'>,
  { timeoutMs = CALL_MS + waitMsOf(request.path), triesMax, tryMs, shouldRetry, signal }: CallOptions,
  isRepeatable = true,
): Promise<Response> {
  return brokers.request({ ...request, isRepeatable, timeoutMs, triesMax, tryMs, shouldRetry, signal })
}

export async function callJson<Body>(...request: Parameters<typeof call>): Promise<Body> {
  return (await (await call(...request)).json()) as Body
}

export function pathOf(topic: string): string {
  return `/v1/topics/${encodeURIComponent(topic)}`
}

/** A list repeats its parameter. */
export function queryOf(parameters: Readonly<Record<string, Parameter | readonly string[]>>): string {
  const query = new URLSearchParams()
  for (const [name, values] of Object.entries(parameters))
    for (const value of [values].flat()) if (value !== undefined) query.append(name, String(value))
  return query.size === 0 ? '' : `?${query.toString()}`
}

export function readHeaders({ readAfter = [] }: ReadOptions): Record<string, string> {
  return readAfter.length === 0 ? {} : { 'read-after': placesOf(readAfter) }
}

/** Unlike Record-Header-*, this form carries any bytes, and proxies cannot change the case of its names. */
export function recordHeaders({
  headers = {},
}: Pick<ProduceBytesOptions, 'headers'>): Record<string, string> {
  const list = Object.entries(headers).map(
    ([name, value]) =>
      `${name}=${base64Of(typeof value === 'string' ? new TextEncoder().encode(value) : value)}`,
  )
  return list.length === 0 ? {} : { 'record-headers-base64': list.join(',') }
}

/** Not crypto.randomUUID, which pages over plain HTTP don't have. */
export function drawKey(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16))
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('')
}
