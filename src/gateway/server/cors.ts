import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../errors.ts'
import { isLoopback } from '../../types/loopback.ts'
import type { GatewayContext } from './context.ts'
import { isOriginAllowed, isStrangeHost } from './origin.ts'
import type { OriginRules } from './origin.ts'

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
    if (!isStrangeHost(headers.host, () => this.#rules()) || !isLoopback(socket.localAddress)) return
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
export function answerOptions(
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
