import { get as getHttp, type IncomingMessage } from 'node:http'
import { get as getHttps } from 'node:https'
import { parseJsonIfValid } from '../../../base/json.ts'
import type { KeySource } from '../issuers.ts'
import { trustAnchors, type TrustAnchors } from '../../../base/listener/trust-anchors.ts'
import { isLoopback } from '../../../base/loopback.ts'
import { ISSUER_KEYS_MAX, readKeySet, type KeySet } from './public-keys.ts'

/** The size limit of a response. It allows for a certificate chain with each key. */
const BYTES_MAX = 256 * 1024
/** The timeout for discovery and keys together. */
const FETCH_MS = 5_000

/**
 * Fetches the keys of an issuer. Only an administrator or the issuer's discovery document chooses the address, never
 * a JWT or a redirect. The message of an error is meant for administrators.
 */
export async function fetchKeys(source: KeySource, timeoutMs = FETCH_MS): Promise<KeySet> {
  const options = { trust: trustOf(source), signal: AbortSignal.timeout(timeoutMs) }
  const url = source.jwksUrl ?? (await findKeys(source.issuer, options))
  const keySet = readKeySet(await getJson(url, options))
  if (keySet !== undefined) return keySet
  throw new Error(`${url} does not return a JSON Web Key Set of at most ${ISSUER_KEYS_MAX} keys`)
}

interface FetchOptions {
  readonly trust: TrustAnchors | undefined
  readonly signal: AbortSignal
}

function trustOf({ ca }: KeySource): TrustAnchors | undefined {
  try {
    return ca === undefined ? undefined : trustAnchors(ca)
  } catch (error) {
    throw new Error(`'ca' cannot be used: ${(error as Error).message}`, { cause: error })
  }
}

/** The issuer's discovery document. The message of an error is meant for administrators. */
export async function fetchDiscovery(source: KeySource): Promise<Record<string, unknown>> {
  return discover(source.issuer, { trust: trustOf(source), signal: AbortSignal.timeout(FETCH_MS) })
}

/** Fetches and checks the issuer's discovery document (OpenID Connect Discovery 1.0, section 4). */
async function discover(issuer: string, options: FetchOptions): Promise<Record<string, unknown>> {
  const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`
  const document: Record<string, unknown> = { ...((await getJson(url, options)) as object) }
  const named = document['issuer']
  if (typeof named !== 'string') throw new Error(`${url} does not return a discovery document`)
  if (named !== issuer) throw new Error(`${url} names another issuer, ${JSON.stringify(named.slice(0, 200))}`)
  return document
}

async function findKeys(issuer: string, options: FetchOptions): Promise<string> {
  const { jwks_uri: jwksUrl } = await discover(issuer, options)
  if (typeof jwksUrl !== 'string' || !URL.canParse(jwksUrl))
    throw new Error(`the discovery document of ${issuer} names no keys`)
  const { href, protocol } = new URL(jwksUrl)
  // Only a local issuer may name a plain HTTP URL. Otherwise a remote one could make the broker call services on the broker's machine.
  if (protocol === 'https:' || isLocal(new URL(issuer))) return href
  throw new Error(`the discovery document of ${issuer} names keys at an address without HTTPS`)
}

async function getJson(address: string, { trust, signal }: FetchOptions): Promise<unknown> {
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (url === undefined || !(url.protocol === 'https:' || (url.protocol === 'http:' && isLocal(url))))
    throw new Error(`${address} is not an HTTPS URL`)
  if (url.username !== '' || url.password !== '') throw new Error('its URL contains credentials')
  const get = url.protocol === 'https:' ? getHttps : getHttp
  const options = {
    ...trust,
    signal,
    agent: false,
    headers: { accept: 'application/json', 'user-agent': 'synod' },
  }
  try {
    return await readJson(
      await new Promise((resolve, reject) => get(url, options, resolve).on('error', reject)),
    )
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException
    throw new Error(`${address}: ${signal.aborted ? 'no response in time' : message || code}`, {
      cause: error,
    })
  }
}

async function readJson(response: IncomingMessage): Promise<unknown> {
  const { statusCode: status = 0 } = response
  if (status !== 200) {
    response.destroy()
    throw new Error(
      `status ${status}${status >= 300 && status < 400 ? ', and brokers follow no redirects' : ''}`,
    )
  }
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > BYTES_MAX) throw new Error(`the response is larger than ${BYTES_MAX / 1024} KiB`)
    chunks.push(chunk)
  }
  const json = parseJsonIfValid(Buffer.concat(chunks).toString())
  if (json === undefined) throw new Error('the response is not JSON')
  return json
}

function isLocal({ hostname }: URL): boolean {
  return isLoopback(hostname.replace(/^\[|\]$/g, ''))
}
