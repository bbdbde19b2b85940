import type { IncomingMessage, ServerResponse } from 'node:http'

import { Caller, newRequestId, type Need } from '../../service/caller.ts'
import type { Ports } from '../../service/ports.ts'
import type { ApiService } from '../../service/service.ts'
import type { ConnectionAccount } from '../../service/resources/connection-account.ts'
import type { GatewayOptions } from '../options.ts'
import type { ClientAddresses } from './client-address.ts'
import { NO_QUERY, type RequestHead } from './request.ts'

/** Matches the paths of probes, such as `/readyz`. */
const PROBE = /^\/[a-z]+z$/
const NO_PARAMS: readonly string[] = []
const PUBLIC: Need = { rule: 'public' }
export const NO_BODY: Buffer = Buffer.alloc(0)

/** State that all handlers of a gateway share. */
export interface GatewayContext {
  readonly service: ApiService
  readonly ports: Ports
  readonly options: GatewayOptions
  readonly addresses: ClientAddresses
}

/** The caller of an HTTP request or WebSocket. It holds no reference to the request, because a WebSocket outlives its handshake. */
export class RequestContext extends Caller {
  /** The raw query string, without the question mark. */
  readonly search: string
  readonly #options: GatewayOptions

  constructor(
    { service, options, addresses }: GatewayContext,
    request: RequestHead,
    account: ConnectionAccount,
  ) {
    const [path, search] = splitTarget(request.url ?? '/')
    super(service, {
      requestId: newRequestId(),
      path,
      host: request.headers.host,
      address: addresses.of(request),
      peer: addresses.peerOf(request),
      account,
    })
    this.search = search
    this.#options = options
  }

  override get options(): GatewayOptions {
    return this.#options
  }

  override get isProbe(): boolean {
    return PROBE.test(this.path)
  }
}

/** The state of one HTTP request. Routing, authorization and body parsing fill in its fields before the handler runs. */
export class ApiRequest extends RequestContext {
  readonly incoming: RequestHead
  /** The right that this request requires: the route's `access` rule, applied to the topic and group in the path. */
  need = PUBLIC
  /** The decoded path parameters, in order. */
  params = NO_PARAMS
  /** The query parameters as unvalidated text. Only those that the route declares are present. */
  query = NO_QUERY
  /** The buffered request body. Empty if the endpoint does not declare a `body`. */
  body = NO_BODY

  constructor(gateway: GatewayContext, incoming: RequestHead, account: ConnectionAccount) {
    super(gateway, incoming, account)
    this.incoming = incoming
  }
}

/** A request of Node's server, and its response. Handlers get it as `c.env`. */
export class Exchange extends ApiRequest {
  declare readonly incoming: IncomingMessage
  readonly outgoing: ServerResponse
  /** The client waits for `100 Continue` before it sends the body. */
  readonly awaitsContinue: boolean

  constructor(
    gateway: GatewayContext,
    outgoing: ServerResponse,
    account: ConnectionAccount,
    awaitsContinue: boolean,
  ) {
    super(gateway, outgoing.req, account)
    this.outgoing = outgoing
    this.awaitsContinue = awaitsContinue
  }

  /** Counts against the caller's limit `streams` until the response closes. Errors: 'rate-limited'. */
  countStream(): void {
    // Do not count a response that is already destroyed: no 'close' event would follow to release it.
    if (!this.outgoing.destroyed) this.outgoing.once('close', this.meter.openStream())
  }

  /** Counts the response against the caller's `streams` limit. The signal aborts if the caller loses its right or the broker shuts down. */
  openStream(need = this.need): AbortSignal {
    this.countStream()
    const { signal, release } = this.interrupt(need)
    if (this.outgoing.destroyed) release()
    else this.outgoing.once('close', release)
    return signal
  }
}

/** The cluster's display name. An unnamed cluster gets one made from its id, so that two such clusters can be distinguished. */
export function clusterName({
  ports: { cluster },
  options,
}: Pick<GatewayContext, 'ports' | 'options'>): string {
  return (
    cluster.name() ??
    `${options.dev === undefined ? 'cluster' : 'dev'}-${cluster.clusterId.slice(0, 4) || 'new'}`
  )
}

/** Splits a request target, which may be an absolute URL. */
export function splitTarget(target: string): [path: string, search: string] {
  const local = target.startsWith('/') ? target : target.replace(/^https?:\/\/[^/?#]*/i, '')
  const mark = local.indexOf('?')
  if (mark === -1) return [local === '' ? '/' : local, '']
  return [mark === 0 ? '/' : local.slice(0, mark), local.slice(mark + 1)]
}
