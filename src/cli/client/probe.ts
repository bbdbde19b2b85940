// Checks whether individual brokers are running. Unlike in API calls, a 503 is a valid answer here, and the headers matter.
import { Access } from 'synod-client/internal/access'
import type { Schemas } from 'synod-client/internal/tools-api'
import { NO_CREDENTIALS, type ClientCredentials } from './credentials.ts'
import { handshakeError } from './errors.ts'

/** A broker's response to /readyz. */
export interface BrokerReadiness {
  /** The id of the broker that responded, if one did. */
  readonly broker: string | undefined
  readonly isReady: boolean
  readonly reason: string | undefined
  /** The broker's clock minus the local clock, accurate to about a second. Undefined without a `Date` header. */
  readonly clockAheadMs: number | undefined
  /** Set if the port is open, but the TLS handshake failed. */
  readonly tlsFailure?: { readonly message: string } | undefined
}

export const PROBE_TIMEOUT_MS = 5_000

export async function probeReadiness(url: string, credentials: ClientCredentials): Promise<BrokerReadiness> {
  try {
    const response = await probe(url, 'readyz', credentials)
    const { reason } = (await response.json()) as Schemas['Health']
    const dateMs = Date.parse(response.headers.get('date') ?? '')
    return {
      broker: response.headers.get('synod-broker') ?? undefined,
      isReady: response.ok,
      reason,
      clockAheadMs: Number.isNaN(dateMs) ? undefined : dateMs - Date.now(),
    }
  } catch (error) {
    // Any failure means that no broker responds at this URL.
    const tlsFailure = handshakeError(url, error)
    return { broker: undefined, isReady: false, reason: undefined, clockAheadMs: undefined, tlsFailure }
  }
}

/** The id of the broker at this URL, if one responds. Any program may listen there, so it gets no key. */
export async function brokerAt(url: string, credentials: ClientCredentials): Promise<string | undefined> {
  try {
    const response = await probe(url, 'livez', withoutKey(credentials))
    await response.body?.cancel()
    return response.headers.get('synod-broker') ?? undefined
  } catch {
    return undefined
  }
}

export function withoutKey({ tls }: ClientCredentials): ClientCredentials {
  return { ...NO_CREDENTIALS, tls }
}

function probe(url: string, path: string, { key, tls }: ClientCredentials): Promise<Response> {
  const credential = key()
  return fetch(`${url.replace(/\/+$/, '')}/${path}`, {
    headers: credential === undefined ? {} : { authorization: `Bearer ${credential}` },
    signal: AbortSignal.timeout(PROBE_TIMEOUT_MS),
    ...(new Access({ tls: tls() }).trust as RequestInit),
  })
}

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
