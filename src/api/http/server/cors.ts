import type { ServerResponse } from 'node:http'
import { isIP } from 'node:net'
import { hostname } from 'node:os'

import { sh } from '../../../base/codec/shell-word.ts'
import { SynodError } from '../../../base/errors.ts'
import { isLocalhost, isLoopback } from '../../../base/loopback.ts'
import { wellFormedHost } from '../../service/caller.ts'
import type { GatewayContext } from './context.ts'
import type { RequestHead } from './request.ts'

const EXPOSED = [
  'Request-Id',
  'Synod-Broker',
  'Synod-Cluster',
  'Synod-Leader',
  'Synod-Older-May-Exist',
  'Synod-Delivery',
  'Synod-Attempt',
  'Synod-Lease-Ms',
  'Synod-Source',
  'Synod-Fence',
  'Synod-Topic-Id',
  'Synod-Term',
  'Synod-Lost',
  'Synod-Why',
  'ETag',
  'Retry-After',
  'WWW-Authenticate',
  'Idempotency-Replayed',
  'Producer-Expected-Seq',
  'Record-Offset',
  'Record-Partition',
  'Record-Timestamp',
  'Record-Slot',
  'Record-Ballot',
  'Record-Key',
  'Record-Key-Base64',
  'Record-Headers-Base64',
  'Record-Omitted',
  'Record-Tombstone',
  // The wildcard exposes `Record-Header-*`, which cannot be listed because producers choose the names.
  '*',
].join(', ')
const PREFLIGHT_SECONDS = 600
const HEADER_LIST = /^[\w!#$%&'*+.^`|~, -]{1,2048}$/
/** The paths that `anyOriginTopics` allows: producing and reading, but no administration. */
const RECORDS_PATH = /^\/v1\/topics\/([^/?]+)\/(?:records|events|subscribe)(?:\?(.*)|$)/s
/** Paths that a read-only console may still POST to, because they change nothing in the cluster. */
const CREDENTIALS_PATH = /^\/v1\/(?:login|logout|tokens|tickets)$/
/** The values of Sec-Fetch-Dest for which a page may load from the API. None of them runs or frames the response. */
const PASSIVE_DESTINATIONS = ['empty', 'document', 'websocket', 'image', 'audio', 'video', 'track']
/** The most distinct rejected origins that are logged per hour, because a client can invent any number of them. */
const WARNINGS_MAX = 100
const HOUR_MS = 3_600_000

/**
 * Decides which web pages may use the API, over HTTP or WebSocket. Other origins are rejected before the request runs,
 * because CORS alone would only hide the response. Browsers hide the rejection from the page, so each rejected origin
 * is logged once.
 */
export class OriginGuard {
  readonly #gateway: Pick<GatewayContext, 'ports' | 'options'>
  readonly #warned = new Set<string>()
  #warnedSinceMs = performance.now()

  constructor(gateway: Pick<GatewayContext, 'ports' | 'options'>) {
    this.#gateway = gateway
  }

  /** Checks an HTTP request and sets the CORS headers of its response. Errors: 'origin-not-allowed'. */
  admit(request: RequestHead, response?: ServerResponse): void {
    const { origin } = request.headers
    rejectEmbedding(request)
    if (origin === undefined) return this.#checkHost(request)
    response?.setHeader('Vary', 'Origin')
    this.checkOrigin(request)
    response?.setHeader('Access-Control-Allow-Origin', origin)
    response?.setHeader('Access-Control-Expose-Headers', EXPOSED)
    if (this.#gateway.options.console === 'read-only') this.#rejectChangeFromOwnPage(request, origin)
  }

  #rejectChangeFromOwnPage({ method = '', url = '', headers }: RequestHead, origin: string): void {
    if (['GET', 'HEAD', 'OPTIONS'].includes(method) || CREDENTIALS_PATH.test(url)) return
    if (!isOriginAllowed(origin, headers.host, { ...this.#rules(), allowed: [] })) return
    throw new SynodError('origin-not-allowed', 'The console of this broker is read-only.', {
      hint: 'Make the change with curl or the synod command, or start the broker with --console on.',
    })
  }

  /** Throws 'origin-not-allowed' if the request has an Origin header that may not use this URL. */
  checkOrigin({ headers, socket, url = '' }: RequestHead): void {
    if (headers.origin === undefined) return
    // A broker with TLS never treats an `http:` origin as its own, because anyone on the network can forge a plain HTTP page.
    const ownHost = 'encrypted' in socket && headers.origin.startsWith('http:') ? undefined : headers.host
    if (isOriginAllowed(headers.origin, ownHost, this.#rules())) return
    if (this.#allowsAnyOrigin(url)) return
    const origin = headers.origin.slice(0, 200)
    const hint =
      origin === 'null' || origin.startsWith('file:')
        ? 'A page opened from a file can use only the topics in anyOriginTopics (--any-origin-topics), and no groups. ' +
          'Add the topic there, or serve the page from an origin in allowedOrigins.'
        : sh`Add it to allowedOrigins (--allowed-origins ${pastableOrigin(origin)}). If the client is not a browser, ` +
          "omit the Origin header instead (Python's websocket-client: suppress_origin=True)."
    this.#reject({ origin }, `The origin '${origin}' is not allowed.`, hint)
  }

  /** Whether `anyOriginTopics` lets any web page use this URL. `?group=` is excluded: a page could create groups or take their records. */
  #allowsAnyOrigin(url: string): boolean {
    const [, topic, search] = RECORDS_PATH.exec(url) ?? []
    if (topic === undefined || !this.#gateway.options.anyOriginTopics.includes(topic)) return false
    return !new URLSearchParams(search).has('group')
  }

  /**
   * Prevents DNS rebinding. Browsers omit Origin on same-origin reads, so a page whose host name now resolves to this
   * broker could read whatever needs no credentials.
   */
  #checkHost(request: RequestHead): void {
    const { method, headers, socket } = request
    if ((method !== 'GET' && method !== 'HEAD') || headers.host === undefined) return
    if (!mayBeRebound(request, () => this.#rules())) return
    if (!isLoopback(socket.localAddress) && !this.#hasAnonymousGrants()) return
    const host = headers.host.slice(0, 200)
    const hint = 'Use the broker’s IP address, or add this name to publicUrl or allowedOrigins.'
    this.#reject({ host }, `This broker does not know the host name '${host}'.`, hint)
  }

  #hasAnonymousGrants(): boolean {
    return this.#gateway.ports.access.resolve({ kind: 'anonymous', isRemote: false }).grants.length > 0
  }

  #rules(): OriginRules {
    const { cluster } = this.#gateway.ports
    const brokers = cluster.brokers()
    return {
      allowed: this.#gateway.options.allowedOrigins,
      publicUrl: brokers.find((broker) => broker.id === cluster.broker)?.publicUrl,
      memberUrls: brokers.map((broker) => broker.publicUrl),
    }
  }

  #reject(facts: Readonly<Record<string, string>>, detail: string, hint: string): never {
    if (this.#warned.size === WARNINGS_MAX && performance.now() - this.#warnedSinceMs > HOUR_MS) {
      this.#warned.clear()
      this.#warnedSinceMs = performance.now()
    }
    if (!this.#warned.has(detail) && this.#warned.size < WARNINGS_MAX) {
      this.#warned.add(detail)
      this.#gateway.options.log.warn(
        { ...facts, hint },
        'Refused a request from an origin that is not allowed.',
      )
    }
    throw new SynodError('origin-not-allowed', detail, { hint })
  }
}

/**
 * Throws 'origin-not-allowed' if a browser loads an API response as a script, style or frame. Producers choose a record's content type, and
 * the console's Content-Security-Policy trusts all scripts and styles from the broker's origin.
 */
function rejectEmbedding({ headers, url = '' }: RequestHead): void {
  const destination = headers['sec-fetch-dest']
  if (destination === undefined || PASSIVE_DESTINATIONS.includes(destination) || !url.startsWith('/v1/'))
    return
  throw new SynodError('origin-not-allowed', `A page cannot load this as '${destination.slice(0, 20)}'.`, {
    hint: 'Records never run as scripts or styles, and are not shown in frames. Read them with fetch().',
  })
}

/** Whether a browser might run the response as a script or style: it has such a type, and no Sec-Fetch-Dest header rules that out. */
export function mayRunAsCode(request: RequestHead, contentType = ''): boolean {
  return (
    request.headers['sec-fetch-dest'] === undefined && /script|css/i.test(contentType) && isBrowser(request)
  )
}

/**
 * Whether a browser sent the request, judged by headers that a page cannot remove (Accept-Language) or set (`Sec-*`). Unlike any browser,
 * Node's `fetch` sends Sec-Fetch-Mode without Sec-Fetch-Site. Newer versions omit both on non-local plain HTTP, and are recognized by their
 * lower-case `host` header, which a page cannot make its browser send.
 */
function isBrowser({ headers, rawHeaders }: RequestHead): boolean {
  if (headers['sec-fetch-site'] !== undefined) return true
  if (headers['sec-fetch-mode'] !== undefined) return false
  if (headers['user-agent']?.startsWith('Mozilla/') === true) return true
  const isNodeFetch = headers['accept-language'] === '*' && rawHeaders[0] === 'host'
  return headers['accept-language'] !== undefined && !isNodeFetch
}

/** Responds to OPTIONS, including CORS preflights. The caller has checked the origin. */
export function sendOptions(
  request: RequestHead,
  response: ServerResponse,
  methods: readonly string[],
): void {
  response.setHeader('Allow', methods.join(', '))
  if (request.headers.origin !== undefined) {
    response.setHeader('Access-Control-Allow-Methods', methods.join(', '))
    response.setHeader('Access-Control-Max-Age', PREFLIGHT_SECONDS)
    const requested = request.headers['access-control-request-headers']
    if (typeof requested === 'string' && HEADER_LIST.test(requested))
      response.setHeader('Access-Control-Allow-Headers', requested)
  }
  response.writeHead(204)
  response.end()
}

export interface OriginRules {
  /** Origins as `https://host[:port]`. `loopback` allows all local origins. */
  readonly allowed: readonly string[]
  /** Where clients reach this broker, if known. */
  readonly publicUrl: string | undefined
  /** The public URLs of all brokers. They are allowed origins, so that a console served by another broker can fail over to this one. */
  readonly memberUrls?: readonly string[]
}

/**
 * An origin is allowed if it is listed, a member of the cluster, or this server itself. Because of DNS rebinding, only an IP address,
 * localhost or the host of the public URL counts as this server.
 */
export function isOriginAllowed(origin: string, host: string | undefined, rules: OriginRules): boolean {
  if (rules.allowed.includes(origin)) return true
  const url = originUrl(origin)
  if (url === undefined) return false
  if (rules.memberUrls?.some((member) => URL.canParse(member) && new URL(member).origin === origin))
    return true
  const name = url.hostname.replace(/^\[|\]$/g, '')
  if (rules.allowed.includes('loopback') && isLocalhost(name)) return true
  if (host === undefined || url.host !== withoutDefaultPort(host, url.protocol)) return false
  const isDowngraded = url.protocol === 'http:' && rules.publicUrl?.startsWith('https:') === true
  return isLocalhost(name) || isIP(name) !== 0 || (url.hostname === hostOf(rules.publicUrl) && !isDowngraded)
}

/** Host names that this machine resolves itself, so they are safe from DNS rebinding. Any machine on the LAN can claim a `.local` name. */
const OWN_NAMES = ['localhost', 'host.docker.internal', 'host.containers.internal', hostname().toLowerCase()]

/**
 * Whether the request may be a DNS rebinding attack, from a page whose host name now points at this broker. Programs reach a broker under
 * many names, such as a container's or a service's, so most unknown names are suspect only if a browser uses them.
 */
export function mayBeRebound(request: RequestHead, rules: () => OriginRules): boolean {
  const {
    socket,
    headers: { host = '' },
  } = request
  const isLocal = isLoopback(socket.localAddress)
  // A browser that connects over TLS is not suspect, because the broker's certificate would not match the attacker's host name.
  const isSuspect = (isLocal && host.includes('.')) || (!('encrypted' in socket) && isBrowser(request))
  return isSuspect && isUnknownHost(host, rules)
}

/**
 * Whether an attacker could control the name in the Host header: it is not an IP address, a name of this machine or a
 * configured name. `rules` is a function because computing them is the expensive part.
 */
export function isUnknownHost(host: string, rules: () => OriginRules): boolean {
  const name = host.replace(/:\d*$/, '').toLowerCase()
  if (OWN_NAMES.includes(name) || name.endsWith('.localhost')) return false
  if (isIP(name.replace(/^\[|\]$/g, '')) !== 0) return false
  const { allowed, publicUrl, memberUrls = [] } = rules()
  return ![publicUrl, ...memberUrls, ...allowed].some((url) => hostOf(url) === name)
}

/** Parses an origin in canonical form. Undefined for `null`, other schemes, or a URL with a path. */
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

/** Replaces a malformed origin with a placeholder, because an operator may paste the logged hint into a shell. */
function pastableOrigin(origin: string): string {
  const [, scheme, host] = /^([a-z][a-z\d+.-]*):\/\/(.*)$/i.exec(origin) ?? []
  return wellFormedHost(host) === undefined ? 'ORIGIN' : `${scheme}://${host}`
}
