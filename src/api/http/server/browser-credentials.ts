import { parse as parseCookies } from 'hono/utils/cookie'

import type { PresentedCredentials } from '../../../services/access/authenticator.ts'
import { SynodError } from '../../../base/errors.ts'
import { isLoopbackUrl } from '../../../base/loopback.ts'
import type { RequestHead } from './request.ts'

/** Browsers accept a cookie with this prefix only from this very host, and only over HTTPS. */
const SECURE_PREFIX = '__Host-'

/** The login cookie's name includes the cluster id, because cookies are shared by all ports of a host, which may run other clusters. */
const cookieName = (clusterId: string): string => `synod-${clusterId.slice(0, 8)}`

/** Reads the query parameter `ticket`. If the route does not declare it, the request is rejected later for an unknown parameter. */
export function ticketOf(request: RequestHead): PresentedCredentials['ticket'] {
  const { url = '', headers } = request
  if (!url.includes('ticket=')) return undefined
  const text = new URLSearchParams(/\?(.*)/s.exec(url)?.[1]).get('ticket')
  if (text === null) return undefined
  // Whether the request comes from the ticket's origin. A missing Origin can match too: browsers omit it for same-origin reads.
  const isFrom = (origin: string | undefined): boolean =>
    headers.origin === undefined
      ? origin === undefined || isOwnOrigin(origin, request) || isOwnPage(request)
      : headers.origin === origin
  return { text, isFrom }
}

/** Reads the login cookie, but only for the broker's own pages. Browsers also send it for pages on other ports and sibling domains. */
export function loginOf(request: RequestHead, clusterId: string): string | undefined {
  const { cookie } = request.headers
  if (cookie === undefined || !isOwnPage(request)) return undefined
  const valueOf = (name: string) => parseCookies(cookie, name)[name]
  const secure = valueOf(SECURE_PREFIX + cookieName(clusterId))
  // Ignore the HTTPS login cookie for a plain HTTP page, except on localhost: an attacker on the network could have forged that page.
  if (secure !== undefined && (request.headers.origin?.startsWith('http:') !== true || isPlainLocal(request)))
    return secure
  return isPlainLocal(request) ? valueOf(cookieName(clusterId)) : undefined
}

/**
 * The Set-Cookie header that stores a login, or with an empty token removes it.
 * Errors: 'origin-not-allowed' for other pages, 'invalid-config' without HTTPS.
 */
export function loginCookie(
  request: RequestHead,
  clusterId: string,
  token: string,
  lifetimeMs: number,
): string {
  const { origin } = request.headers
  if (origin !== undefined && !isOwnPage(request))
    throw new SynodError('origin-not-allowed', 'Only the broker’s own pages can log in or out.', {
      hint: 'On other pages, send a token in the Authorization header.',
    })
  const cookie = `${cookieName(clusterId)}=${token}; Max-Age=${Math.max(0, Math.floor(lifetimeMs / 1_000))}; Path=/; HttpOnly; SameSite=Strict`
  if ('encrypted' in request.socket || origin?.startsWith('https:') === true)
    return `${SECURE_PREFIX}${cookie}; Secure`
  if (isPlainLocal(request)) return cookie
  throw new SynodError('invalid-config', 'A login needs HTTPS, except on localhost.', {
    hint: 'Set public.tls, or use a proxy that encrypts.',
  })
}

/** Whether the request comes from a page that this broker served, judged by Origin and Sec-Fetch-Site, which a page cannot forge. */
function isOwnPage(request: RequestHead): boolean {
  const { origin, 'sec-fetch-site': site } = request.headers
  if (origin === undefined) return site === 'same-origin'
  return isOwnOrigin(origin, request) && (site === undefined || site === 'same-origin')
}

/** Whether `origin` is this host. HTTPS always matches, because a proxy may terminate TLS; HTTP matches only on an unencrypted socket. */
function isOwnOrigin(origin: string, { headers: { host }, socket }: RequestHead): boolean {
  return origin === `https://${host}` || (origin === `http://${host}` && !('encrypted' in socket))
}

function isPlainLocal({ headers, socket }: RequestHead): boolean {
  const isProxied = (headers.forwarded ?? headers['x-forwarded-for']) !== undefined
  return !('encrypted' in socket) && !isProxied && isLoopbackUrl(`http://${headers.host}`)
}
