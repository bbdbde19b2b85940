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
  // Producers choose the names of record headers.
  '*',
].join(', ')
const PREFLIGHT_SECONDS = 600
const HEADER_LIST = /^[\w!#$%&'*+.^`|~, -]{1,2048}$/
/** The paths that `anyOriginTopics` allows: producing and reading, but no administration. */
const RECORDS_PATH = /^\/v1\/topics\/([^/?]+)\/(?:records|events|subscribe)(?:\?(.*)|$)/s
/** These requests change nothing in the cluster. */
const CREDENTIALS_PATH = /^\/v1\/(?:login|logout|tokens|tickets)$/
/** The values of Sec-Fetch-Dest for which a page may load from the API. None of them runs or frames the response. */
const PASSIVE_DESTINATIONS = ['empty', 'document', 'websocket', 'image', 'audio', 'video', 'track']
/** A client can invent any number of origins, so only this many are logged per hour. */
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

  /** Errors: 'origin-not-allowed'. */
  checkOrigin({ headers, socket, url = '' }: RequestHead): void {
    if (headers.origin === undefined) return
    // Anyone on the network can forge a plain HTTP page of this host, so an HTTPS broker does not take it for its own.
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

  /** A group subscription is more than a read: it creates groups, and takes records away from their workers. */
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
 * The console's policy trusts the scripts and styles of its own origin, and a producer chooses the type of a record.
 * Errors: 'origin-not-allowed'.
 */
function rejectEmbedding({ headers, url = '' }: RequestHead): void {
  const destination = headers['sec-fetch-dest']
  if (destination === undefined || PASSIVE_DESTINATIONS.includes(destination) || !url.startsWith('/v1/'))
    return
  throw new SynodError('origin-not-allowed', `A page cannot load this as '${destination.slice(0, 20)}'.`, {
    hint: 'Records never run as scripts or styles, and are not shown in frames. Read them with fetch().',
  })
}

/** Over plain HTTP beyond localhost, a browser does not say what a request is for, so `rejectEmbedding` cannot know. */
export function mayRunAsCode(request: RequestHead, contentType = ''): boolean {
  return (
    request.headers['sec-fetch-dest'] === undefined && /script|css/i.test(contentType) && isBrowser(request)
  )
}

/**
 * A page can change its Accept-Language, but cannot remove it, nor set `Sec-` headers. The `fetch` of Node sends
 * Sec-Fetch-Mode without Sec-Fetch-Site, which no browser does. Newer versions omit it on plain HTTP beyond loopback. They
 * still write `host` in lower case, which a page cannot make its browser do.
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
  /** The public URLs of all brokers. A console continues here when the broker that served it fails. */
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

/** The machine resolves these names itself. Any neighbour can claim other private names, such as those that end in `.local`. */
const OWN_NAMES = ['localhost', 'host.docker.internal', 'host.containers.internal', hostname().toLowerCase()]

/**
 * Whether the request may come from a page whose host name an attacker has pointed at this broker. Programs reach a
 * broker under many names, such as those of a container or a service, so most names count only for browsers.
 */
export function mayBeRebound(request: RequestHead, rules: () => OriginRules): boolean {
  const {
    socket,
    headers: { host = '' },
  } = request
  const isLocal = isLoopback(socket.localAddress)
  // With TLS, the certificate does not have the attacker's name.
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

/** An operator may paste the hint from the log into a shell. */
function pastableOrigin(origin: string): string {
  const [, scheme, host] = /^([a-z][a-z\d+.-]*):\/\/(.*)$/i.exec(origin) ?? []
  return wellFormedHost(host) === undefined ? 'ORIGIN' : `${scheme}://${host}`
}
