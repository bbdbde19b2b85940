import type { StoredGroup } from '../replication/hosting/group-kind.ts'
import { sameReplica, storeId, type BrokerId } from '../base/ids.ts'
import type { Operation } from '../services/metadata/port/operation.ts'
import type { Member } from '../base/topic.ts'
import type { SynodError } from '../base/errors.ts'
import { MetadataGroup } from '../services/metadata/machine/metadata-group.ts'
import type { MetadataEvent } from '../services/metadata/machine/outcomes.ts'
import { currentStore } from '../services/metadata/machine/store-replacement.ts'
import type { PeerAddress } from '../replication/transport/transport.ts'
import type { Node } from '../replication/node.ts'
import type { Audit } from '../services/access/audit/events.ts'
import type { Metadata } from '../services/metadata/machine/metadata.ts'
import type { BrokerConfig } from './config/config.ts'
import type { PeerAddresses } from './membership/membership.ts'

interface ControlPlaneOptions {
  readonly node: Node<Metadata>
  readonly config: BrokerConfig
  readonly audit: Audit
  readonly addresses: PeerAddresses
  /** Called when the cluster has removed this broker, which must then stop. */
  onRemoved(): void
}

/** A removed broker still receives the metadata for this long, so that it learns of its removal. */
const LEAVING_MS = 30_000

/** Runs this broker's replica of the metadata, and keeps the broker's partitions and peers in line with it. */
export class ControlPlane {
  readonly group: MetadataGroup
  readonly #options: ControlPlaneOptions
  /** Brokers that were removed while this process ran. They may rejoin with a new store. */
  readonly #formerPeers = new Map<BrokerId, PeerAddress>()
  /** Removed brokers that may not know it yet. */
  readonly #leaving = new Set<BrokerId>()

  constructor(stored: StoredGroup, options: ControlPlaneOptions) {
    this.#options = options
    const { self, host, registry, metadata } = options.node
    const onLeaderChange = () => {
      registry.leaderChanges.wake(this.group.replica.group)
      this.#setLearners()
    }
    const start = { ...stored, self, host, onLeaderChange }
    this.group = new MetadataGroup(start, metadata, options.config.overrides?.checkpointEntries)
  }

  /** Starts this broker's replicas. Call it after the services have started. */
  open(): void {
    const { registry, hosting } = this.#options.node
    this.group.events.on('change', (event) => this.#onEvent(event))
    registry.addReplica(this.group.replica)
    const { metadata, replica } = this.group
    // If the metadata log was replaced by a checkpoint just before this restart, the broker may have crashed before creating the replicas
    // that the checkpoint assigns to it. So create missing replicas too, instead of only opening the existing ones.
    if (replica.appliedSlot < replica.paxos.logStart.slot)
      for (const topic of metadata.topics()) hosting.altered(topic)
    else hosting.openAll(metadata.topics())
    this.followAddresses()
  }

  stop(error: SynodError): void {
    for (const partition of this.#options.node.registry.partitions()) partition.stop(error)
    this.group.stop(error)
  }

  #onEvent(event: MetadataEvent): void {
    const { hosting } = this.#options.node
    switch (event.kind) {
      case 'partitions-created':
        return hosting.created(event.topic, event.placements)
      case 'topic-altered':
        return hosting.altered(event.topic)
      case 'partition-reset':
        return hosting.deleted(event.topic.name, [event.former])
      case 'topic-deleted':
        return hosting.deleted(event.topic.name, event.groups)
      case 'broker-changed':
        this.#formerPeers.delete(event.broker.id)
        this.#leaving.delete(event.broker.id)
        hosting.storeChanged(event.broker.id)
        return this.followAddresses()
      case 'broker-removed':
        return this.#removed(event.broker)
      case 'placement-changed':
        return hosting.placed(event.topic, event.placement)
      case 'store-recovered':
        return this.#auditRecovery(event.operation)
      case 'access-changed':
      case 'term-opened':
      case 'webhooks-changed':
      case 'cluster-formed':
        return
    }
  }

  /** Writes a finished recovery to the audit log. Every broker sees the event, so only the one with the recovered store records it. */
  #auditRecovery({ id, subject, problem }: Operation): void {
    const {
      node: { self },
      audit,
    } = this.#options
    if (!('store' in subject) || subject.store !== self.store) return
    const changes = { operation: id, store: subject.store, note: problem }
    audit.record({ event: subject.kind, outcome: 'done', target: `/v1/brokers/${self.broker}`, changes })
  }

  #removed(broker: Member): void {
    const { node, onRemoved } = this.#options
    const { self } = node
    if (broker.id === self.broker) {
      // If only an earlier store of this broker was removed, the current one registers as a new broker.
      if (broker.store === self.store) onRemoved()
      return
    }
    this.#formerPeers.set(broker.id, { host: broker.internalHost, port: broker.internalPort })
    this.#leaving.add(broker.id)
    this.followAddresses()
    node.clock.later(() => {
      this.#leaving.delete(broker.id)
      this.followAddresses()
    }, LEAVING_MS)
  }

  /**
   * Gives the transport and the failure detector their peers. A broker that was removed while this process ran stays a peer of the
   * transport: otherwise it would be locked out, and could neither learn of its removal nor join as a new broker.
   */
  followAddresses(): void {
    const { node } = this.#options
    const { metadata, replica } = this.group
    const addresses = this.#options.addresses.peers(metadata, replica.paxos.configuration.voters)
    node.transport.setPeers(new Map([...this.#formerPeers, ...addresses]))
    node.heartbeats.setPeers([...addresses.keys(), ...this.#leaving])
    this.#setLearners()
  }

  /**
   * Makes every non-voting broker a learner of the metadata group, including unregistered and just removed ones. This runs again at each
   * leader change, because a reconfiguration may have turned a voter into a learner.
   */
  #setLearners(): void {
    const { self } = this.#options.node
    const { metadata, replica } = this.group
    const leaving = metadata.removedBrokers().filter(({ id }) => this.#leaving.has(id))
    const known = [...metadata.brokers(), ...leaving].map((member) => ({
      broker: member.id,
      store: storeId(currentStore(member)),
    }))
    replica.setLearners(known.some((one) => sameReplica(one, self)) ? known : [...known, self])
  }
}
