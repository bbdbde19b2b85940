import type { LinkView } from '../../consensus/paxos/link-view.ts'
import type { BrokerId } from '../../base/ids.ts'

/** The path that a call takes to a broker. Routes are compared by identity. */
export interface CallRoute {
  readonly to: BrokerId
  /** The brokers that pass the call on, in order. Empty if it goes directly. */
  readonly relays: readonly BrokerId[]
}

/**
 * Chooses how a call reaches a broker: directly, or through a peer whose heartbeats report a link to it. Any two
 * brokers that each have links to a majority share such a peer.
 */
export class Routes {
  readonly #self: BrokerId
  readonly #direct = new Map<BrokerId, CallRoute>()
  readonly #relayed = new Map<BrokerId, CallRoute>()
  #peers: LinkView['peers'] = new Map()

  constructor(self: BrokerId) {
    this.#self = self
  }

  /** The direct route also stands for a broker that cannot be reached at all. */
  to(broker: BrokerId): CallRoute {
    let route = this.#relayed.get(broker) ?? this.#direct.get(broker)
    if (route === undefined) this.#direct.set(broker, (route = { to: broker, relays: [] }))
    return route
  }

  /** Whether calls to the broker have a chance: it is this one, it is heard, or a peer has a link to it. */
  reaches(broker: BrokerId): boolean {
    return broker === this.#self || this.#peers.get(broker)?.alive === true || this.isRelayed(broker)
  }

  /** Whether the link to the broker works in both directions. */
  isLinked(broker: BrokerId): boolean {
    return this.#peers.get(broker)?.links.has(this.#self) === true
  }

  isRelayed(broker: BrokerId): boolean {
    return this.#relayed.has(broker)
  }

  /** Stricter than `reaches`: a broker that is only heard may not hear this one. */
  isWorking(broker: BrokerId): boolean {
    return this.isLinked(broker) || this.isRelayed(broker)
  }

  get hasRelays(): boolean {
    return this.#relayed.size > 0
  }

  /** A route that still works is kept, because appends must wait for each other when it changes. */
  update({ peers }: LinkView): void {
    this.#peers = peers
    for (const [broker, route] of this.#relayed)
      if (this.isLinked(broker) || !peers.has(broker) || !this.#works(route)) this.#relayed.delete(broker)
    for (const to of peers.keys()) {
      if (this.isLinked(to) || this.#relayed.get(to)?.relays.length === 1) continue
      const relay = [...peers.keys()].find((peer) => this.#works({ to, relays: [peer] }))
      if (relay !== undefined) this.#relayed.set(to, { to, relays: [relay] })
    }
  }

  /**
   * A replica at the end of a relay has named its leader. A leader needs only a majority of its own group, so no peer of
   * this broker may have a link to it. It is then reached through that replica.
   */
  extend({ relays, to: replica }: CallRoute, leader: BrokerId): void {
    if (relays.length === 1 && leader !== this.#self && !this.isWorking(leader))
      this.#relayed.set(leader, { to: leader, relays: [...relays, replica] })
  }

  /** No heartbeat reports on the last link of an extended route, so only a failed call ends it. */
  failed(route: CallRoute): void {
    if (route.relays.length > 1 && this.#relayed.get(route.to) === route) this.#relayed.delete(route.to)
  }

  /** Checks the first two links. A peer that is shutting down would lose the replies. */
  #works({ to, relays }: CallRoute): boolean {
    const relay = this.#peers.get(relays[0]!)
    return (
      relay !== undefined &&
      !relay.draining &&
      relay.links.has(this.#self) &&
      relay.links.has(relays[1] ?? to)
    )
  }
}
