import type { BrokerConfig } from '../config/config.ts'
import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import { isSameAddress, type PeerAddress, type PeerPlace } from '../../replication/transport/transport.ts'
import type { BrokerId, Replica } from '../../base/ids.ts'

/** This broker's address for peers: its entry in the seeds, or else its listen address. */
export function ownAddress(config: BrokerConfig, internalPort: number): PeerAddress {
  const seed = config.seeds.find((each) => each.id === config.brokerId)
  return { host: seed?.host ?? config.internal.host, port: seed?.port ?? internalPort }
}

/**
 * Resolves the addresses of peers. A peer's own announcement comes first, because recording a new address in the
 * metadata takes a majority that may need that peer. The metadata comes second, and the seeds are the fallback.
 */
export class PeerAddresses {
  readonly #self: BrokerId
  readonly #seeds: ReadonlyMap<BrokerId, PeerAddress>
  readonly #announced = new Map<BrokerId, PeerAddress>()

  constructor(self: BrokerId, seeds: ReadonlyMap<BrokerId, PeerAddress>) {
    this.#self = self
    this.#seeds = seeds
  }

  /** Returns whether the address is new. */
  announce(peer: BrokerId, address: PeerAddress): boolean {
    const known = this.#announced.get(peer)
    this.#announced.set(peer, address)
    return known === undefined || !isSameAddress(known, address)
  }

  /** `voters` are those of the metadata group. Seeds vote before they are registered. */
  peers(metadata: Metadata, voters: readonly Replica[]): ReadonlyMap<BrokerId, PeerPlace> {
    const peers = new Map<BrokerId, PeerPlace>(this.#seeds)
    for (const { id, internalHost: host, internalPort: port } of metadata.brokers())
      peers.set(id, { host, port, otherwise: this.#seeds.get(id) })
    for (const [id, address] of this.#announced) {
      if (peers.has(id) || voters.some(({ broker }) => broker === id))
        peers.set(id, { ...address, otherwise: this.#seeds.get(id) ?? peers.get(id) })
    }
    for (const { id } of metadata.removedBrokers()) peers.delete(id)
    peers.delete(this.#self)
    return peers
  }
}
