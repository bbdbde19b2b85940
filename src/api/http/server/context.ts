import type { Principal } from '../../../services/access/principal.ts'
import type { Meter } from '../../../services/access/limits/meter.ts'
import type { UsageTable } from '../../../services/access/limits/usage.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { GatewayOptions } from '../options.ts'
import type { Log } from '../../../services/log/port/log.ts'
import type { Ports } from '../../service/ports.ts'
import type { AccessRule } from './credentials.ts'
import type { ConnectionAccount } from '../../service/shared/connection-account.ts'
import type { Pools, Queues } from '../../service/shared/pools.ts'
import type { LongRequests } from '../../service/shared/long-requests.ts'
import type { ClientAddresses } from './client-address.ts'

/** State that all handlers of a gateway share. */
export interface GatewayContext {
  readonly ports: Ports
  readonly options: GatewayOptions
  /** Aborts when the gateway closes, to end streams and long polls. */
  readonly closing: AbortSignal
  readonly pools: Pools
  readonly queues: Queues
  readonly longRequests: LongRequests
  readonly addresses: ClientAddresses
  readonly usage: UsageTable
}

/**
 * The context of one request. The dispatcher sets the CORS headers and `commonHeaders` before it calls a handler. Only
 * the record and batch handlers write `commonHeaders` themselves.
 */
export interface RequestContext extends GatewayContext {
  readonly requestId: string
  /** The dispatcher has already checked it against `rule`. */
  readonly principal: Principal
  /** The route's `access`. */
  readonly rule: AccessRule
  /** The path of the request, without the query: the `instance` of its problems. */
  readonly path: string
  /** The raw query string, without the question mark. */
  readonly search: string
  /** The decoded path parameters, in order. */
  readonly params: readonly string[]
  /** The Host header, for commands in hints. */
  readonly host: string
  /** The client's IP address. See `ClientAddresses`. */
  readonly address: string
  /** The address of the socket. It differs from `address` behind a trusted proxy. */
  readonly peer: string
  readonly meter: Meter
  readonly account: ConnectionAccount
  /** Present if the request is a change. The audit log records what the handler adds. */
  readonly changes?: Map<string, unknown> | undefined
}

/** What it takes to look a topic up on behalf of a caller. */
export type LookupContext = Pick<RequestContext, 'ports' | 'principal' | 'host' | 'meter' | 'account'>

/** The log on behalf of a caller, whose share it uses for calls to other brokers. */
export function logOf({
  ports: { log },
  meter,
}: {
  readonly ports: Pick<Ports, 'log'>
  readonly meter: { readonly holder?: Holder | undefined }
}): Log {
  const { holder } = meter
  return {
    append: (request) => log.append({ ...request, holder }),
    read: (request) => log.read({ ...request, holder }),
    resolve: (topic, partition, position, freshness) =>
      log.resolve(topic, partition, position, freshness, holder),
    leaderOf: (topic, partition) => log.leaderOf(topic, partition),
  }
}

/** A cluster without a name is called after its id, so that two of them still differ. */
export function clusterName({
  ports: { cluster },
  options,
}: Pick<GatewayContext, 'ports' | 'options'>): string {
  return (
    cluster.name() ??
    `${options.dev === undefined ? 'cluster' : 'dev'}-${cluster.clusterId.slice(0, 4) || 'new'}`
  )
}

/**
 * The base URL for commands in hints. With HTTPS it is the public URL, which the certificate is known to name. A client
 * that came through the proxy of the public URL needs its path too.
 */
export function hintUrl({
  ports: { cluster },
  host,
}: {
  readonly ports: Pick<Ports, 'cluster'>
  readonly host: string
}): string {
  const publicUrl = cluster.brokers().find(({ id }) => id === cluster.broker)?.publicUrl
  const isPublic =
    publicUrl?.startsWith('https:') === true || publicUrl?.startsWith(`http://${host}/`) === true
  return isPublic ? publicUrl : `http://${host}`
}

/** Identifies a topic to workers, which store it. A new cluster would reuse the plain id, for example after a developer's reset. */
export function topicIdentity(
  { ports }: Pick<GatewayContext, 'ports'>,
  topic: { readonly id: string },
): string {
  return `${ports.cluster.clusterId.slice(0, 8)}-${topic.id}`
}
