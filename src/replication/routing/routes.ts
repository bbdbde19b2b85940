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

  /** The current route to a broker. Returns the direct route if the broker cannot be reached at all. */
  to(broker: BrokerId): CallRoute {
    let route = this.#relayed.get(broker) ?? this.#direct.get(broker)
    if (route === undefined) this.#direct.set(broker, (route = { to: broker, relays: [] }))
    return route
  }

  /** Whether calls to the broker may succeed: it is this broker, its messages arrive here, or a peer can relay to it. */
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

  /** Whether there is a two-way link or a relay to the broker. Stricter than `reaches`, which also accepts a one-way link. */
  isWorking(broker: BrokerId): boolean {
    return this.isLinked(broker) || this.isRelayed(broker)
  }

  get hasRelays(): boolean {
    return this.#relayed.size > 0
  }

  /** Recomputes the relays. Keeps routes that still work, because switching stalls appends until all on the old route are answered. */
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
   * Adds a route with two relays: a replica that was reached through a relay becomes the second relay to the leader that it named. A leader
   * needs links only to a majority of its own group, so it may have none to this broker's peers.
   */
  extend({ relays, to: replica }: CallRoute, leader: BrokerId): void {
    if (relays.length === 1 && leader !== this.#self && !this.isWorking(leader))
      this.#relayed.set(leader, { to: leader, relays: [...relays, replica] })
  }

  /** Drops a route with two relays after a call on it failed. No heartbeat reports on its last link, so only a call can test that. */
  failed(route: CallRoute): void {
    if (route.relays.length > 1 && this.#relayed.get(route.to) === route) this.#relayed.delete(route.to)
  }

  /** Whether a relayed route's first two links are up, and its first relay is not shutting down, which would lose the replies. */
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
