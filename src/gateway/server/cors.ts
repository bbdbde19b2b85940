import type { IncomingMessage, ServerResponse } from 'node:http'
import { isIP } from 'node:net'

import { SynodError } from '../../errors.ts'
import { isLocalhost, isLoopback } from '../../types/loopback.ts'
import type { GatewayContext } from './context.ts'

const EXPOSED = [
  'Request-Id',
  'Synod-Broker',
  'Synod-Leader',
  'ETag',
  'Retry-After',
  'Idempotency-Replayed',
  'Producer-Expected-Seq',
  'Record-Offset',
  'Record-Partition',
  'Record-Timestamp',
  'Record-Key',
  // The headers that a producer gave to a record come under names of its own.
  '*',
].join(', ')
const PREFLIGHT_SECONDS = 600
const HEADER_LIST = /^[\w!#$%&'*+.^`|~, -]{1,2048}$/
/** What `anyOriginTopics` opens of a topic: producing and reading, but no administration. */
const RECORDS_PATH = /^\/v1\/topics\/([^/?]+)\/(?:records|events|subscribe)(?:\?|$)/
/** A client can invent origins without end, so only this many are logged in an hour. */
const WARNINGS_MAX = 100
const HOUR_MS = 3_600_000

/**
 * Decides which web pages may call, for HTTP and WebSocket alike. It refuses all others before anything happens: CORS alone would
 * only keep them from reading the result. Browsers hide the refusal from the page, so each refused origin is logged once.
 */
export class OriginGuard {
  readonly #gateway: Pick<GatewayContext, 'ports' | 'options'>
  readonly #warned = new Set<string>()
  #warnedSinceMs = performance.now()

  constructor(gateway: Pick<GatewayContext, 'ports' | 'options'>) {
    this.#gateway = gateway
  }

  /** Checks an HTTP request and sets the CORS headers of its response. Errors: 'origin-not-allowed'. */
  admit(request: IncomingMessage, response: ServerResponse): void {
    const { origin } = request.headers
    if (origin === undefined) return this.#checkHost(request)
    response.setHeader('Vary', 'Origin')
    this.checkOrigin(request)
    response.setHeader('Access-Control-Allow-Origin', origin)
    response.setHeader('Access-Control-Expose-Headers', EXPOSED)
  }

  /** Errors: 'origin-not-allowed'. */
  checkOrigin({ headers, url = '' }: IncomingMessage): void {
    if (headers.origin === undefined || isOriginAllowed(headers.origin, headers.host, this.#rules())) return
    const topic = RECORDS_PATH.exec(url)?.[1]
    if (topic !== undefined && this.#gateway.options.anyOriginTopics.includes(topic)) return
    const origin = headers.origin.slice(0, 200)
    const hint =
      origin === 'null' || origin.startsWith('file:')
        ? 'A page opened from a file can use only the topics in anyOriginTopics (--any-origin-topics). Add the topic there, or ' +
          'serve the page from an origin in allowedOrigins.'
        : `Add it to allowedOrigins (--allowed-origins ${origin}). If the client is not a browser, leave out the Origin header ` +
          "instead (Python's websocket-client: suppress_origin=True)."
    this.#refuse({ origin }, `Pages of '${origin}' may not call this broker.`, hint)
  }

  /**
   * Stops DNS rebinding. Browsers send no Origin when a page reads from its own host, so a page whose name now points at the loopback
   * could read everything. On other addresses, names are the network's concern.
   */
  #checkHost({ method, headers, socket }: IncomingMessage): void {
    if ((method !== 'GET' && method !== 'HEAD') || headers.host === undefined) return
    if (!isUnknownHost(headers.host, () => this.#rules()) || !isLoopback(socket.localAddress)) return
    const host = headers.host.slice(0, 200)
    const hint = 'Call it by its address, or start it with this name in publicUrl or allowedOrigins.'
    this.#refuse({ host }, `This broker does not know the name '${host}'.`, hint)
  }

  #rules(): OriginRules {
    const { cluster } = this.#gateway.ports
    const self = cluster.brokers().find((broker) => broker.id === cluster.broker)
    return { allowed: this.#gateway.options.allowedOrigins, publicUrl: self?.publicUrl }
  }

  #refuse(facts: Readonly<Record<string, string>>, detail: string, hint: string): never {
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

/** Answers OPTIONS, with what a browser asks before it sends. The origin was admitted. */
export function sendOptions(
  request: IncomingMessage,
  response: ServerResponse,
  methods: readonly string[],
): void {
  response.setHeader('Allow', methods.join(', '))
  if (request.headers.origin !== undefined) {
    response.setHeader('Access-Control-Allow-Methods', methods.join(', '))
    response.setHeader('Access-Control-Max-Age', PREFLIGHT_SECONDS)
    const asked = request.headers['access-control-request-headers']
    if (typeof asked === 'string' && HEADER_LIST.test(asked))
      response.setHeader('Access-Control-Allow-Headers', asked)
  }
  response.writeHead(204)
  response.end()
}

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
export function isUnknownHost(host: string, rules: () => OriginRules): boolean {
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
