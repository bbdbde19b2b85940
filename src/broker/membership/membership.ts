import { CONTROLLER_GROUP, NO_SLOT, storeId, type BrokerId, type ReplicaId } from '../../base/ids.ts'
import type { BrokerConfig } from '../config/config.ts'
import {
  ClusterFormation,
  spreadConfiguration,
  type FirstConfiguration,
} from '../../services/metadata/cluster-bootstrap.ts'
import type { StoredGroup } from '../../replication/hosting/group-kind.ts'
import { emptyGroup, loadGroup } from '../../replication/hosting/stored-group.ts'
import { initialState, type StateRecord } from '../../consensus/paxos/state.ts'
import type { LogStore, RecoveredGroup } from '../../replication/storage/log-store.ts'
import {
  type ClusterBootstrap as BootstrapRequest,
  type Hello,
  type PeerAddress,
  isSameAddress,
  type PeerLocation,
} from '../../replication/transport/transport.ts'
import type { Metadata } from '../../services/metadata/machine/metadata.ts'

export interface MembershipOptions {
  readonly config: BrokerConfig
  readonly store: LogStore
  /** Requests the identity of the broker at an address. Rejects if there is no response. */
  askHello(address: PeerAddress): Promise<Hello>
  /** Sends the cluster's first configuration to a seed. */
  sendBootstrap(address: PeerAddress, bootstrap: BootstrapRequest): Promise<void>
  /** The voters of the metadata group, once they are known. */
  controllers(): readonly ReplicaId[] | undefined
  newClusterId(): string
  warn(sentence: string): void
  isStopped(): boolean
  pause(delayMs: number): Promise<void>
}

/** The number of a new cluster's first Paxos configuration. A broker that joins later starts with the placeholder `LEARNER_NUMBER`. */
const FIRST_NUMBER = 1
const LEARNER_NUMBER = 0

/**
 * Bootstraps or joins a cluster, once per store. The metadata group is written before the cluster id, so a store with a
 * cluster id always has that group.
 */
export class Membership {
  /** The addresses of all seeds except this broker. */
  readonly seedAddresses: ReadonlyMap<BrokerId, PeerAddress>
  readonly addresses: PeerAddresses
  readonly #options: MembershipOptions
  readonly #bootstrap: ClusterFormation
  #first: StateRecord | undefined
  /** Whether the store has been recovered from disk. Until then it accepts no writes, and its groups are unknown. */
  #isStoreRead = false
  /** Whether this broker may bootstrap a new cluster: its store is loaded, and neither that nor the settings point to an existing one. */
  #mayFound = false

  constructor(options: MembershipOptions) {
    this.#options = options
    const { config } = options
    const others = config.seeds.filter((seed) => seed.id !== config.brokerId)
    this.seedAddresses = new Map(others.map((seed) => [seed.id, { host: seed.host, port: seed.port }]))
    this.addresses = new PeerAddresses(config.brokerId, this.seedAddresses)
    this.#bootstrap = new ClusterFormation({
      ...this.#calls(),
      seeds: [config.brokerId, ...this.seedAddresses.keys()],
      expectedClusterId: config.clusterId,
      adopt: (configuration) => this.#adopt(configuration, FIRST_NUMBER),
      adoptAsLearner: (cluster) => this.#adopt(cluster, LEARNER_NUMBER),
      newClusterId: options.newClusterId,
      mayFound: () => this.#mayFound,
      warn: options.warn,
    })
  }

  /** This broker's reply to a peer that asks for its identity. `empty` is true only if its store may bootstrap a new cluster. */
  hello(): Hello {
    const status = this.#status()
    return { ...status, empty: status.empty && this.#mayFound, founder: this.#bootstrap.founder }
  }

  /** Why this broker cannot bootstrap or join a cluster yet. */
  get blocker(): string | undefined {
    return this.#bootstrap.blocker
  }

  #status() {
    const { brokerId, storeId: ownStore, clusterId } = this.#options.store.identity
    const controllers = this.#options.controllers()
    return { brokerId, storeId: ownStore, clusterId, empty: clusterId === '', controllers }
  }

  /** Waits until the store belongs to a cluster, and returns its metadata group. Undefined if stopped first. */
  async join(recovered: readonly RecoveredGroup[]): Promise<StoredGroup | undefined> {
    const { store, config } = this.#options
    const found = recovered.find(({ group }) => group === CONTROLLER_GROUP)
    this.#first = found?.state
    this.#isStoreRead = true
    this.#mayFound = config.clusterId === undefined && !(await store.notes.has('replaces'))
    if (store.identity.clusterId === '') await this.#bootstrap.join()
    if (store.identity.clusterId === '') return undefined
    return found === undefined ? emptyGroup(CONTROLLER_GROUP, this.#firstState()) : loadGroup(store, found)
  }

  /** Adopts the first configuration from another seed. The sender retries if this rejects. */
  async accept(configuration: FirstConfiguration): Promise<void> {
    const { clusterId, brokerId } = this.#options.store.identity
    if (clusterId === configuration.clusterId) return
    if (clusterId !== '')
      throw new Error(`Broker ${brokerId} belongs to cluster ${clusterId} and takes no other.`)
    if (!this.#isStoreRead) throw new Error(`Broker ${brokerId} still reads its store.`)
    await this.#bootstrap.accept(configuration)
  }

  /**
   * Sends the first configuration to all other seeds in the background. Every seed does this, because the one that
   * bootstrapped the cluster may lose its disk before it reaches them all.
   */
  spread(): void {
    const { clusterId } = this.#options.store.identity
    const { configuration } = this.#firstState()
    // This broker knows the initial configuration only if it helped to form the cluster and the voters have not changed since.
    if (configuration.number !== FIRST_NUMBER) return
    const voters = configuration.voters.map(({ broker, store }) => ({ broker, store }))
    void spreadConfiguration({ clusterId, voters }, this.#calls())
  }

  #calls() {
    const { askHello, sendBootstrap, pause, isStopped } = this.#options
    return {
      self: this.#status(),
      ask: (seed: BrokerId) => askHello(this.#addressOf(seed)),
      send: (seed: BrokerId, configuration: FirstConfiguration) =>
        sendBootstrap(this.#addressOf(seed), configuration),
      pause,
      isStopped,
    }
  }

  #addressOf(seed: BrokerId): PeerAddress {
    const address = this.seedAddresses.get(seed)
    if (address === undefined) throw new Error(`Broker ${seed} is not a seed.`)
    return address
  }

  async #adopt({ clusterId, voters }: FirstConfiguration, number: number): Promise<void> {
    const { store } = this.#options
    if (this.#first === undefined) {
      const replicas = voters.map((voter) => ({ broker: voter.broker, store: storeId(voter.store) }))
      const state = initialState({ number, voters: replicas, learners: [], fromSlot: NO_SLOT })
      await new Promise<void>((onDurable) =>
        store.append({ group: CONTROLLER_GROUP, writes: [{ kind: 'state', state }], onDurable }),
      )
      this.#first = state
    }
    await store.adoptCluster(clusterId)
  }

  #firstState(): StateRecord {
    if (this.#first === undefined)
      throw new Error('The store names a cluster but has no controller group: it is incomplete.')
    return this.#first
  }
}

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

  /** Records the address that a peer has announced for itself. Returns whether it is new. */
  announce(peer: BrokerId, address: PeerAddress): boolean {
    const known = this.#announced.get(peer)
    this.#announced.set(peer, address)
    return known === undefined || !isSameAddress(known, address)
  }

  /** The addresses of all peers. `voters`, those of the metadata group, are needed because seeds vote before they are registered. */
  peers(metadata: Metadata, voters: readonly ReplicaId[]): ReadonlyMap<BrokerId, PeerLocation> {
    const peers = new Map<BrokerId, PeerLocation>(this.#seeds)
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
