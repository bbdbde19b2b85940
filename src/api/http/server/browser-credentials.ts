import { parse as parseCookies } from 'hono/utils/cookie'

import type { PresentedCredentials } from '../../../services/access/authenticator.ts'
import { SynodError } from '../../../base/errors.ts'
import { isLoopbackUrl } from '../../../base/loopback.ts'
import type { RequestHead } from './request.ts'

/** Browsers accept a cookie with this prefix only from this very host, and only over HTTPS. */
const SECURE_PREFIX = '__Host-'

/** A cookie applies to all paths and ports of its host, where other clusters may have logins of their own. */
const cookieName = (clusterId: string): string => `synod-${clusterId.slice(0, 8)}`

/** The parameter `ticket`. On a route that does not declare it, the request fails later as with any unknown parameter. */
export function ticketOf(request: RequestHead): PresentedCredentials['ticket'] {
  const { url = '', headers } = request
  if (!url.includes('ticket=')) return undefined
  const text = new URLSearchParams(/\?(.*)/s.exec(url)?.[1]).get('ticket')
  if (text === null) return undefined
  // A browser sends no Origin when a page reads from its own origin.
  const isFrom = (origin: string | undefined): boolean =>
    headers.origin === undefined
      ? origin === undefined || isOwnOrigin(origin, request) || isOwnPage(request)
      : headers.origin === origin
  return { text, isFrom }
}

/** The login cookie. A browser also sends it for pages on other ports and sister domains, where it must not be accepted. */
export function loginOf(request: RequestHead, clusterId: string): string | undefined {
  const { cookie } = request.headers
  if (cookie === undefined || !isOwnPage(request)) return undefined
  const valueOf = (name: string) => parseCookies(cookie, name)[name]
  const secure = valueOf(SECURE_PREFIX + cookieName(clusterId))
  // An attacker on the network can forge a plain HTTP page of this host, so such a page gets no secure login.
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

/** Browsers set both headers themselves, and a page cannot change them. */
function isOwnPage(request: RequestHead): boolean {
  const { origin, 'sec-fetch-site': site } = request.headers
  if (origin === undefined) return site === 'same-origin'
  return isOwnOrigin(origin, request) && (site === undefined || site === 'same-origin')
}

/** A proxy may have removed the encryption, but none adds it. */
function isOwnOrigin(origin: string, { headers: { host }, socket }: RequestHead): boolean {
  return origin === `https://${host}` || (origin === `http://${host}` && !('encrypted' in socket))
}

function isPlainLocal({ headers, socket }: RequestHead): boolean {
  const isProxied = (headers.forwarded ?? headers['x-forwarded-for']) !== undefined
  return !('encrypted' in socket) && !isProxied && isLoopbackUrl(`http://${headers.host}`)
}
