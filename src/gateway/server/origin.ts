import { isIP } from 'node:net'
import { isLocalhost } from '../../types/loopback.ts'

export interface OriginRules {
  /** Origins as `https://host[:port]`; the word `loopback` stands for every local one. */
  readonly allowed: readonly string[]
  /** Where clients reach this broker, if known. */
  readonly publicUrl: string | undefined
}

/**
 * Whether a page of this origin may call: it is listed, or it came from this very server. A name that merely points
 * here does not make an origin its own (DNS rebinding): only an address, localhost or the public URL's host does.
 */
export function isOriginAllowed(origin: string, host: string | undefined, rules: OriginRules): boolean {
  if (rules.allowed.includes(origin)) return true
  const url = originUrl(origin)
  if (url === undefined) return false
  const name = url.hostname.replace(/^\[|\]$/g, '')
  if (rules.allowed.includes('loopback') && isLocalhost(name)) return true
  if (host === undefined || url.host !== withoutDefaultPort(host, url.protocol)) return false
  const publicHost = hostOf(rules.publicUrl)
  return isLocalhost(name) || isIP(name) !== 0 || url.hostname === publicHost
}

/** Last parts of names that nobody can buy: they mean this machine or its network. */
const PRIVATE_ENDINGS = new Set(['localhost', 'local', 'internal', 'test'])

/**
 * Whether the Host header has a name that a stranger may have made to point here (DNS rebinding): no address, none of the network's own
 * and none that the broker was told. `rules` are asked for last, since they cost more than all else.
 */
export function isStrangeHost(host: string, rules: () => OriginRules): boolean {
  const name = host.replace(/:\d*$/, '').toLowerCase()
  const dot = name.lastIndexOf('.')
  if (dot === -1 || PRIVATE_ENDINGS.has(name.slice(dot + 1))) return false
  if (isIP(name.replace(/^\[|\]$/g, '')) !== 0) return false
  const { allowed, publicUrl } = rules()
  return ![publicUrl, ...allowed].some((url) => hostOf(url) === name)
}

/** The browser's form of an origin, or undefined for `null`, other schemes and anything with a path. */
function originUrl(origin: string): URL | undefined {
  if (!/^https?:\/\/[^/?#@\\]+$/.test(origin) || !URL.canParse(origin)) return undefined
  const url = new URL(origin)
  return url.origin === origin ? url : undefined
}

function withoutDefaultPort(host: string, protocol: string): string {
  const port = protocol === 'https:' ? ':443' : ':80'
  return host.endsWith(port) ? host.slice(0, -port.length) : host
}

function hostOf(url: string | undefined): string | undefined {
  return url !== undefined && URL.canParse(url) ? new URL(url).hostname : undefined
}
