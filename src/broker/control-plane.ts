import type { StoredGroup } from '../replication/hosting/group-kind.ts'
import type { Hosting } from '../replication/hosting/hosting.ts'
import { sameReplica, storeId, type BrokerId } from '../base/ids.ts'
import type { Operation } from '../services/metadata/port/operation.ts'
import type { Member } from '../base/topic.ts'
import type { SynodError } from '../base/errors.ts'
import { MetadataGroup } from '../services/metadata/machine/metadata-group.ts'
import type { MetadataEvent } from '../services/metadata/machine/outcomes.ts'
import { presentStore } from '../services/metadata/machine/store-replacement.ts'
import type { PeerAddress } from '../replication/transport/transport.ts'
import { controllerDuties } from './controller-duties.ts'
import type { Engine } from '../replication/node.ts'
import type { PeerAddresses } from './membership/peer-addresses.ts'
import type { Monitors } from './monitors/monitors.ts'
import type { AskHello } from './recovery/roll-call.ts'
import { buildServices, type Services } from './services.ts'

interface ControlPlaneOptions {
  readonly engine: Engine
  readonly hosting: Hosting
  readonly monitors: Monitors
  /** The cluster removed this broker, which must now stop. */
  onRemoved(): void
  readonly addresses: PeerAddresses
  readonly askHello: AskHello
}

/** A removed broker still receives the metadata for this long, so that it learns of its removal. */
const LEAVING_MS = 30_000

/** Runs this broker's replica of the metadata, and keeps the broker's partitions and peers in line with it. */
export class ControlPlane {
  readonly group: MetadataGroup
  readonly services: Services
  readonly #options: ControlPlaneOptions
  readonly #duties: ReturnType<typeof controllerDuties>
  /** Brokers that were removed while this process ran. They may rejoin with a new store. */
  readonly #formerPeers = new Map<BrokerId, PeerAddress>()
  /** Removed brokers that may not know it yet. */
  readonly #leaving = new Set<BrokerId>()

  constructor(stored: StoredGroup, options: ControlPlaneOptions) {
    this.#options = options
    const { engine } = options
    const { self, host, registry, metadata, config } = engine
    const onLeaderChange = () => {
      registry.leaderChanges.wake(this.group.replica.group)
      this.#setLearners()
    }
    const start = { ...stored, self, host, onLeaderChange }
    this.group = new MetadataGroup(
      start,
      metadata,
      (event) => this.#onEvent(event),
      config.overrides?.checkpointEntries,
    )
    this.services = buildServices(engine, this.group, options)
    this.#duties = controllerDuties(engine, this.group, this.services)
  }

  /** Starts this broker's replicas and the controller's background work. */
  open(): void {
    const { engine, hosting } = this.#options
    engine.registry.addReplica(this.group.replica)
    const { metadata, replica } = this.group
    // A crash may have come between a reset to a checkpoint and the creation of the replicas that it places here.
    if (replica.appliedSlot < replica.paxos.logStart.slot)
      for (const topic of metadata.topics()) hosting.altered(topic)
    else hosting.openAll(metadata.topics())
    this.followAddresses()
    for (const duty of this.#duties) duty.start()
  }

  stop(error: SynodError): void {
    for (const duty of this.#duties) duty.stop()
    this.services.access.stop()
    for (const partition of this.#options.engine.registry.partitions()) partition.stop(error)
    this.group.stop(error)
  }

  #onEvent(event: MetadataEvent): void {
    const { hosting } = this.#options
    switch (event.kind) {
      case 'partitions-created':
        this.services.groups.topicsChanged()
        this.services.directory.changed(event.topic)
        return hosting.created(event.topic, event.placements)
      case 'topic-altered':
        this.services.groups.topicsChanged()
        this.services.directory.changed(event.topic)
        return hosting.altered(event.topic)
      case 'topic-deleted':
        this.services.groups.topicsChanged()
        return hosting.deleted(event.topic.name, event.groups)
      case 'access-changed':
        return this.services.access.changed()
      case 'broker-changed':
        // A member that other machines can reach closes a cluster without keys.
        this.services.access.changed()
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
      case 'cluster-formed':
        return
    }
  }

  /** Every broker applies the end of a recovery, so only the broker with the recovered store records it. */
  #auditRecovery({ id, subject, problem }: Operation): void {
    const { self, audit } = this.#options.engine
    if (!('store' in subject) || subject.store !== self.store) return
    const changes = { operation: id, store: subject.store, note: problem }
    audit.record({ event: subject.kind, outcome: 'done', target: `/v1/brokers/${self.broker}`, changes })
  }

  #removed(broker: Member): void {
    const { engine, onRemoved } = this.#options
    const { self } = engine
    if (broker.id === self.broker) {
      // If only an earlier store of this broker was removed, the current one registers as a new broker.
      if (broker.store === self.store) onRemoved()
      return
    }
    this.#formerPeers.set(broker.id, { host: broker.internalHost, port: broker.internalPort })
    this.#leaving.add(broker.id)
    this.followAddresses()
    engine.clock.later(() => {
      this.#leaving.delete(broker.id)
      this.followAddresses()
    }, LEAVING_MS)
  }

  /**
   * Gives the transport and the failure detector their peers. A broker that was removed while this process ran stays a peer of the
   * transport: otherwise it would be locked out, and could neither learn of its removal nor join as a new broker.
   */
  followAddresses(): void {
    const { engine } = this.#options
    const { metadata, replica } = this.group
    const addresses = this.#options.addresses.peers(metadata, replica.paxos.configuration.voters)
    engine.transport.setPeers(new Map([...this.#formerPeers, ...addresses]))
    engine.heartbeats.setPeers([...addresses.keys(), ...this.#leaving])
    this.#setLearners()
  }

  /**
   * Every broker that does not vote on the metadata learns it, including unregistered and leaving brokers. This runs
   * again at each leader change, because a reconfiguration may have turned a voter into a learner.
   */
  #setLearners(): void {
    const { self } = this.#options.engine
    const { metadata, replica } = this.group
    const leaving = metadata.removedBrokers().filter(({ id }) => this.#leaving.has(id))
    const known = [...metadata.brokers(), ...leaving].map((member) => ({
      broker: member.id,
      store: storeId(presentStore(member)),
    }))
    replica.setLearners(known.some((one) => sameReplica(one, self)) ? known : [...known, self])
  }
}
