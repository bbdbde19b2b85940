import type { Digest } from '../types/digest.ts'
import type { BrokerId, GroupId } from '../types/ids.ts'
import type { Message } from '../paxos/messages.ts'
import type { Heartbeat } from '../detector/heartbeat.ts'

/**
 * Messages between brokers. Delivery may fail, repeat or reorder; nothing depends on more, but requests.
 * Heartbeats travel in a lane of their own kind and never wait behind data.
 */
export interface Transport {
  /** The internal listener's address after `start`. */
  readonly port: number
  start(handlers: TransportHandlers): Promise<void>
  /** Where peers are; called again when metadata tells new addresses. Removed peers are disconnected. */
  setPeers(peers: ReadonlyMap<BrokerId, PeerPlace>): void
  sendMessage(to: BrokerId, group: GroupId, message: Message): void
  sendHeartbeat(to: BrokerId, heartbeat: Heartbeat): void
  /** What this broker holds of groups that both have, for comparison; it may be lost as any message. */
  sendDigest(to: BrokerId, digest: Digest): void
  /**
   * Asks a peer and waits for its answer (lane `fwd`). `kind` names the operation, the body is the operation's own.
   * Rejects with `PeerUnreachable` when the request certainly never left, `PeerLost` when it may have been acted on
   * (lane broke, deadline passed), `SynodError` when the peer answered with one.
   */
  request(
    to: BrokerId,
    request: PeerRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<Uint8Array>
  stop(): Promise<void>
}

export interface PeerAddress {
  readonly host: string
  readonly port: number
}

export interface PeerPlace extends PeerAddress {
  /** Tried now and then while nobody answers as the peer at the address itself. */
  readonly otherwise?: PeerAddress | undefined
}

export function isSameAddress(a: PeerAddress, b: PeerAddress): boolean {
  return a.host === b.host && a.port === b.port
}

export interface PeerRequest {
  /** 'append', 'read', 'command', … */
  readonly kind: string
  readonly group: GroupId
  readonly body: Uint8Array
}

export interface TransportHandlers {
  onMessage(from: BrokerId, group: GroupId, message: Message): void
  onHeartbeat(from: BrokerId, heartbeat: Heartbeat): void
  onDigest(from: BrokerId, digest: Digest): void
  /** Two refused connections in a row, 50 ms apart, with nothing heard since before the first (docs/protocol.md#leader-election). */
  onRefused(peer: BrokerId): void
  /** A peer takes no lane of this broker, for another process has its id. Told at each attempt. */
  onDuplicateBrokerId(detail: string): void
  /** A peer opened an authenticated lane and named the address at which it is reached. */
  onAddress?(peer: BrokerId, address: PeerAddress): void
  /** Anything at all came in from the peer. */
  onHeard(peer: BrokerId): void
  /**
   * A thrown SynodError becomes the peer's answer. `deadlineMs` is the time left when it arrived. An answer above 1 KiB may be
   * replaced by 'overloaded' for want of room: what changes something must answer with less.
   */
  onRequest(
    from: BrokerId,
    request: PeerRequest,
    options: { readonly deadlineMs: number; readonly signal: AbortSignal },
  ): Promise<Uint8Array>
  /** One message by JSON from a person (`POST /internal/v1/paxos/...`): feed it to the core, return what it sends back. */
  onTypedMessage(from: BrokerId, group: GroupId, message: Message): Promise<readonly Message[]>
  /** Before a cluster is formed: this store's answer to 'who are you?', and taking a cluster from the one who forms it. */
  onHello(from: BrokerId): Hello
  onForm(from: BrokerId, formation: ClusterBootstrap): Promise<void>
}

/** What a seed says of itself. `empty`: no cluster id yet, and a cluster may be founded with it. */
export interface Hello {
  readonly brokerId: BrokerId
  readonly storeId: string
  readonly clusterId: string
  readonly empty: boolean
  /** Who votes on the metadata, as this broker knows; only from a member of a cluster. A new broker learns from them. */
  readonly controllers?: ClusterBootstrap['voters'] | undefined
  /** Whether this broker reaches a controller, so that its cluster has a working majority. */
  readonly hasController?: boolean
  /** The broker that this one expects to form the cluster. */
  readonly founder?: BrokerId
}

/** The first configuration, told by the seed with the lowest id after all seeds answered 'empty'. */
export interface ClusterBootstrap {
  readonly clusterId: string
  readonly voters: readonly { readonly broker: BrokerId; readonly store: string }[]
}

export class PeerUnreachable extends Error {
  override readonly name = 'PeerUnreachable'
}
/** Somebody takes connections there and gives no answer that a broker would give: it may be one that stands still. */
export class PeerSilent extends PeerUnreachable {}
export class PeerLost extends Error {
  override readonly name = 'PeerLost'
}
