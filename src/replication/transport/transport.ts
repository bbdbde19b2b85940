import type { Digest } from '../digest.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import type { Heartbeat } from '../../consensus/detector/heartbeat.ts'

/**
 * Carries messages and requests between brokers. Messages may be lost, duplicated or reordered. Heartbeats use a
 * separate lane, so data never delays them.
 */
export interface Transport {
  /** The internal listener's port, available after `start`. */
  readonly port: number
  start(handlers: TransportHandlers): Promise<void>
  /** Sets the peers and their addresses. Removed peers are disconnected. */
  setPeers(peers: ReadonlyMap<BrokerId, PeerLocation>): void
  sendMessage(to: BrokerId, group: GroupId, message: Message): void
  sendHeartbeat(to: BrokerId, heartbeat: Heartbeat): void
  /** Sends applied positions for a consistency check. Like any message, it may be lost. */
  sendDigest(to: BrokerId, digest: Digest): void
  /**
   * Sends a request to a peer and returns the response. Rejects with `PeerUnreachable` if the request certainly did not arrive, `PeerLost`
   * if it may have been executed (lost connection, timeout), or the peer's `SynodError`.
   */
  request(
    to: BrokerId,
    request: PeerRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<Uint8Array>
  /** `isGraceful` first sends the queued responses, and tells the peers which of their requests have not arrived. */
  stop(options?: { readonly isGraceful: boolean }): Promise<void>
}

export interface PeerAddress {
  readonly host: string
  readonly port: number
}

export interface PeerLocation extends PeerAddress {
  /** A fallback address that is tried occasionally while the main one fails. */
  readonly otherwise?: PeerAddress | undefined
}

export function isSameAddress(a: PeerAddress, b: PeerAddress): boolean {
  return a.host === b.host && a.port === b.port
}

export interface PeerRequest {
  /** The name of the call, such as 'append' or 'read'. */
  readonly kind: string
  readonly group: GroupId
  readonly body: Uint8Array
}

export interface TransportHandlers {
  onMessage(from: BrokerId, group: GroupId, message: Message): void
  onHeartbeat(from: BrokerId, heartbeat: Heartbeat): void
  onDigest(from: BrokerId, digest: Digest): void
  /** The peer's process is dead: it refused two connections in a row (docs/explanation/protocol-leaders.md#leader-election). */
  onRefused(peer: BrokerId): void
  /** Called when a link becomes blocked (heartbeats reach the peer, but another lane cannot be opened), and when it recovers. */
  onBlocked?(peer: BrokerId, isBlocked: boolean): void
  /** A peer rejected a lane because another process uses this broker's id. Called after each attempt. */
  onDuplicateBrokerId(detail: string): void
  /** A peer opened an authenticated lane and named the address at which it is reached. */
  onAddress?(peer: BrokerId, address: PeerAddress): void
  /** Authenticated data arrived from the peer. */
  onHeard(peer: BrokerId): void
  /**
   * A thrown SynodError is returned to the peer. `deadlineMs` is the remaining time. A response above 1 KiB may be
   * replaced with 'overloaded', so a request with side effects must have a smaller response.
   */
  onRequest(
    from: BrokerId,
    request: PeerRequest,
    options: { readonly deadlineMs: number; readonly signal: AbortSignal },
  ): Promise<Uint8Array>
  /** Feeds an operator's JSON message (`POST /internal/v1/paxos/...`) to the core and returns the core's replies. */
  onTypedMessage(from: BrokerId, group: GroupId, message: Message): Promise<readonly Message[]>
  /** Bootstrap: `onHello` describes this broker, and `onBootstrap` accepts the initial configuration. */
  onHello(from: BrokerId): Hello
  onBootstrap(from: BrokerId, bootstrap: ClusterBootstrap): Promise<void>
}

/** A seed's description of itself. `empty` means that it has no cluster id and can take part in a bootstrap. */
export interface Hello {
  readonly brokerId: BrokerId
  readonly storeId: string
  readonly clusterId: string
  readonly empty: boolean
  /** The metadata voters known to this broker, if it is a cluster member. A new broker gets the metadata from them. */
  readonly controllers?: ClusterBootstrap['voters'] | undefined
  /** Whether this broker reaches a controller, so that its cluster has a working majority. */
  readonly hasController?: boolean
  /** The broker that this one expects to form the cluster. */
  readonly founder?: BrokerId
  /** The stores that an unsafe recovery has declared lost, if there are any. */
  readonly givenUp?: readonly string[]
}

/** The initial configuration. The seed with the lowest id sends it after all seeds have reported `empty`. */
export interface ClusterBootstrap {
  readonly clusterId: string
  readonly voters: readonly { readonly broker: BrokerId; readonly store: string }[]
}

export class PeerUnreachable extends Error {
  override readonly name = 'PeerUnreachable'
}
/** The address accepts connections but sends no valid response. It may be a stalled broker. */
export class PeerSilent extends PeerUnreachable {}
export class PeerLost extends Error {
  override readonly name = 'PeerLost'
}
