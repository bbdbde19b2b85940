import { invalidParameter } from '../../../base/errors.ts'
import { isLocalConnection } from '../../../base/listener/raw-socket.ts'
import { isLoopback } from '../../../base/loopback.ts'
import type { PresentedCredentials } from '../../../services/access/authenticator.ts'
import { KEY_TEXT } from '../../../services/access/keys.ts'
import { TOKEN_TEXT } from '../../../services/access/tokens.ts'
import type { Caller } from '../../service/caller.ts'
import { certificateOf } from '../../service/client-certificate.ts'
import { admit, type Policy } from '../../service/gate.ts'
import { loginOf, ticketOf } from './browser-credentials.ts'
import { withoutPort } from './client-address.ts'
import type { RequestHead } from './request.ts'

/** Reads what an HTTP request says about its caller. Proxy headers can only reduce trust, never add it. */
export class RequestCredentials implements PresentedCredentials {
  readonly address: string
  readonly #request: RequestHead
  readonly #clusterId: string

  /** `clusterId` is needed only for reading the login cookie, whose name contains it. */
  constructor(request: RequestHead, address: string, clusterId = '') {
    this.address = address
    this.#clusterId = clusterId
    this.#request = request
  }

  get authorization(): string | undefined {
    return this.#request.headers.authorization
  }

  get ticket(): PresentedCredentials['ticket'] {
    return ticketOf(this.#request)
  }

  get login(): string | undefined {
    return loginOf(this.#request, this.#clusterId)
  }

  get isRelayed(): boolean {
    const { forwarded, 'x-forwarded-for': forwardedFor, 'x-real-ip': realIp } = this.#request.headers
    if (forwarded === undefined && forwardedFor === undefined && realIp === undefined) return false
    const named = Array.from(forwarded?.matchAll(/\bfor="?([^;,"]*)/gi) ?? [], ([, address]) => address)
    const addresses = [named, forwardedFor ?? [], realIp ?? []].flat().flatMap((list) => list!.split(','))
    return addresses.some((address) => !isLoopback(withoutPort(address.trim())))
  }

  /** The TLS client certificate. It is ignored for a proxied request, because it identifies the proxy and not the client behind it. */
  get certificate(): PresentedCredentials['certificate'] {
    const { forwarded, via, 'x-forwarded-for': forwardedFor, 'x-real-ip': realIp } = this.#request.headers
    const isProxied = (forwarded ?? via ?? forwardedFor ?? realIp) !== undefined
    return isProxied || isFromOtherPage(this.#request) ? undefined : certificateOf(this.#request.socket)
  }

  get isPrivate(): boolean {
    return 'encrypted' in this.#request.socket || isLocalConnection(this.#request.socket)
  }

  /** The request comes from the broker's own machine, and no proxy has relayed it for another. */
  get isLocal(): boolean {
    return isLocalConnection(this.#request.socket) && !this.isRelayed
  }
}

/**
 * Whether a web page of another origin sent the request. Browsers send client certificates for every page, like cookies, so the certificate
 * of such a request is ignored, even if `allowedOrigins` lists the page.
 */
function isFromOtherPage({ headers: { origin, host, 'sec-fetch-site': site } }: RequestHead): boolean {
  if (origin !== undefined && origin !== `https://${host}`) return true
  return site !== undefined && site !== 'same-origin' && site !== 'none'
}

/** Authenticates an HTTP request, and checks its caller's rights and rate limits. Returns a promise only if it has to wait. */
export function admitRequest(caller: Caller, request: RequestHead, terms: Policy): Promise<void> | undefined {
  return admit(caller, new RequestCredentials(request, caller.address, caller.ports.cluster.clusterId), terms)
}

/** Throws 'invalid-parameter' if the URL contains an API key or token. URLs get logged, and `?key=` would store the secret in a record. */
export function rejectCredentialsInUrl({ url = '' }: RequestHead): void {
  if (!url.includes('synod_') || !(KEY_TEXT.test(url) || TOKEN_TEXT.test(url))) return
  throw invalidParameter(
    'The URL contains an API key or a token.',
    'Send it as `Authorization: Bearer …`, or exchange it for a ticket. Proxies log URLs, so consider revoking this one.',
  )
}

/** The path of the protected resource metadata (RFC 9728), from which OAuth clients learn where to get a token. */
export const RESOURCE_METADATA_PATH = '/.well-known/oauth-protected-resource'

/** The URL at which the client reached this broker. OAuth clients reject resource metadata that names any other URL. */
export function resourceUrl({ ports: { cluster }, host }: Pick<Caller, 'ports' | 'host'>): string {
  const publicUrl = cluster.brokers().find(({ id }) => id === cluster.broker)?.publicUrl ?? 'http://localhost'
  const origin = `${publicUrl.startsWith('https:') ? 'https' : 'http'}://${host}`
  return host !== undefined && !publicUrl.startsWith(`${origin}/`) ? origin : publicUrl
}
