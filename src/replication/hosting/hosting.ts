import { SynodError } from '../../base/errors.ts'
import { unknownFeature } from '../../base/feature-level.ts'
import type { Logger } from '../../base/observability/logger.ts'
import { initialState, type Configuration } from '../../consensus/paxos/state.ts'
import type { RecoveredGroup } from '../storage/log-store.ts'
import { DamagedStoreError } from '../storage/storage-errors.ts'
import { NO_SLOT, storeId, type BrokerId, type GroupId, type ReplicaId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { isInternalTopic, type PartitionPlacement, type Topic } from '../../base/topic.ts'
import { topicDeleted } from '../errors.ts'
import type { ReplicaHost } from '../replica/replica-host.ts'
import { MachineFailure, machineFailure } from '../replica/state-machine.ts'
import type {
  GroupKind,
  GroupStart,
  HostedGroup,
  InternalTopic,
  Placements,
  StoredGroup,
} from './group-kind.ts'
import type { Registry } from './registry.ts'
import { emptyGroup, loadGroup } from './stored-group.ts'

interface HostingOptions {
  readonly self: ReplicaId
  readonly registry: Registry
  readonly host: ReplicaHost
  readonly metadata: Placements
  readonly logger: Logger
  /** Called with all groups whose replicas have stopped on this broker, whenever that list changes. */
  onStopped(groups: readonly GroupId[]): void
}

/**
 * Starts and deletes this broker's replicas, so that they match the placement in the metadata.
 *
 * Hosting does not decide which replicas vote. A replica starts with its group's first voters, or as a learner, and finds all
 * later configurations in its log. After a restart, the replayed metadata may be older than the store. So until the metadata is
 * current, no replica is retired, and none is created where an earlier one was retired.
 */
export class Hosting {
  readonly #options: HostingOptions
  /** Groups that the store holds and that have not been started. */
  readonly #stored = new Map<GroupId, StoredGroup>()
  /** Groups whose state machines have failed, with their last configuration. The store keeps them for the next start. */
  readonly #stopped = new Map<GroupId, Configuration>()
  /** The stopped groups whose logs differ from those of a majority. They stay stopped after a restart. */
  #diverged = new Set<GroupId>()
  readonly #deletions = new Set<Promise<void>>()
  readonly #kinds = new Map<string, GroupKind>()
  #defaultKind: GroupKind | undefined
  #isMetadataCurrent = false

  constructor(options: HostingOptions) {
    this.#options = options
  }

  /** Sets the kind of group for the partitions of one internal topic. Call it before `load`. */
  addKind(kind: GroupKind & Pick<InternalTopic, 'name'>): void {
    this.#kinds.set(kind.name, kind)
  }

  /** Sets the kind of group for the partitions of users' topics. Call it before `load`. */
  setDefaultKind(kind: GroupKind): void {
    this.#defaultKind = kind
  }

  /** The kind of group that runs the topic's partitions. Throws IncompatibleVersionError for an internal topic of a newer version. */
  kindOf({ name }: Topic): GroupKind {
    const kind = isInternalTopic(name) ? this.#kinds.get(name) : this.#defaultKind
    if (kind === undefined) throw unknownFeature(`the internal topic ${name}`)
    return kind
  }

  /** Loads the partitions that recovery found. `topicOf` is called only for those with a long log to replay. */
  async load(
    groups: readonly RecoveredGroup[],
    topicOf: (group: GroupId) => Topic | undefined,
    isStopped: () => boolean,
  ): Promise<void> {
    const { host } = this.#options
    const { notes } = host.store
    const diverged = (await notes.has('diverged'))
      ? ((await notes.read('diverged')) as GroupId[] | undefined)
      : []
    if (diverged === undefined) throw new DamagedStoreError('The list of diverged replicas is damaged.')
    this.#diverged = new Set(diverged.filter((group) => groups.some((found) => found.group === group)))
    if (this.#diverged.size < diverged.length) await this.#saveDiverged()
    for (const found of groups) {
      if (isStopped()) return
      const machine = () => {
        const topic = topicOf(found.group)
        return topic && this.kindOf(topic).replayMachine?.(topic.config)
      }
      this.#stored.set(found.group, await loadGroup(host.store, found, { machine, isStopped }))
    }
  }

  /**
   * Starts the partitions that the stored metadata places here. Throws DamagedStoreError if the store lacks one of them. That proves data
   * loss, because a partition's initial Paxos state is written before the index records its creation.
   */
  openAll(topics: Iterable<Topic>): void {
    for (const topic of topics)
      for (const placement of topic.partitions)
        if (this.#isHere(placement) && !this.#hasRetired(placement)) this.#open(topic, placement)
  }

  /** A topic was created or got more partitions. */
  created(topic: Topic, placements: readonly PartitionPlacement[]): void {
    for (const placement of placements) if (this.#isHere(placement)) this.#reconcile(topic, placement)
  }

  /** The settings or the placement of a topic changed. */
  altered(topic: Topic): void {
    for (const placement of topic.partitions) {
      this.#options.registry.partition(placement.group)?.configure?.(topic.config)
      this.#reconcile(topic, placement)
    }
  }

  /** The placement of one partition changed. */
  placed(topic: Topic, placement: PartitionPlacement): void {
    this.#reconcile(topic, placement)
  }

  /** Call when a broker may have a new store. Makes that store a learner in all partitions that are assigned to the broker. */
  storeChanged(broker: BrokerId): void {
    for (const topic of this.#options.metadata.topics())
      for (const placement of topic.partitions)
        if (isAssigned(placement, broker)) this.#setLearners(placement)
  }

  /** Stops the topic's replicas at once, and deletes their data in the background. */
  deleted(topicName: string, groups: readonly GroupId[]): void {
    const { registry, host } = this.#options
    const error = topicDeleted(topicName)
    for (const group of groups) {
      const hosted = registry.remove(group)
      hosted?.stop(error)
      if (hosted !== undefined || this.#forget(group)) this.#track(host.store.deleteGroup(group))
    }
  }

  /**
   * Call this once the metadata is current. It carries out the moves that had to wait for that, and finishes deletions that a
   * restart interrupted. It keeps groups that the metadata never named, because they may hold the only copy of some data.
   */
  reconcileOrphans(): void {
    const { metadata, host, logger } = this.#options
    this.#isMetadataCurrent = true
    for (const topic of metadata.topics())
      for (const placement of topic.partitions) this.#reconcile(topic, placement)
    for (const group of this.#stored.keys()) {
      if (metadata.groupStatus(group) !== 'deleted') continue
      this.#stored.delete(group)
      this.#track(host.store.deleteGroup(group))
    }
    if (this.#stored.size === 0) return
    const groups = [...this.#stored.keys()].slice(0, 10).join(', ')
    logger.warn(
      {},
      `The store holds ${this.#stored.size} groups that the metadata does not name: ${groups}. They are kept.`,
    )
  }

  /** Starts a replica although the metadata does not assign it here. An unsafe recovery does this if the partition has no copy left. */
  adopt(topic: Topic, placement: PartitionPlacement): void {
    if (this.#options.registry.partition(placement.group) !== undefined) return
    if (this.#stopped.has(placement.group)) return
    if (this.#stored.has(placement.group)) this.#open(topic, placement)
    else this.#create(topic, placement)
  }

  /** Stops this broker's replica of a partition until the next start of the broker. Other groups go on. */
  #stopReplica(group: GroupId, failure: Error): void {
    const hosted = this.#options.registry.remove(group)
    if (hosted === undefined) return
    hosted.stop(movedAway())
    this.#noteStopped(group, hosted.replica.paxos.configuration, failure)
  }

  /** Stops a replica that no majority confirms. If a majority has other entries, the replica stays stopped until it is deleted. */
  stopDiverged(group: GroupId, failure: Error, isOutvoted: boolean): void {
    this.#stopReplica(group, failure)
    if (!isOutvoted) return
    this.#diverged.add(group)
    this.#track(this.#saveDiverged())
  }

  #saveDiverged(): Promise<void> {
    return this.#options.host.store.notes.write('diverged', [...this.#diverged])
  }

  #noteStopped(group: GroupId, configuration: Configuration, failure: Error): void {
    const { metadata, logger, onStopped } = this.#options
    const placed = metadata.partition(group)
    this.#stopped.set(group, configuration)
    logger.error(
      { error: failure.cause ?? failure, stoppedGroup: group },
      `This broker has stopped its replica of ${placed?.topic.name}/${placed?.placement.partition}, and keeps its data. ${failure.message}`,
    )
    onStopped([...this.#stopped.keys()])
  }

  /** Forgets a group that is stored but has no running replica. Returns whether the group was in that state. */
  #forget(group: GroupId): boolean {
    if (!this.#stopped.delete(group)) return this.#stored.delete(group)
    this.#options.onStopped([...this.#stopped.keys()])
    return true
  }

  /** Resolves when the background deletions have finished. */
  async settled(): Promise<void> {
    await Promise.allSettled(this.#deletions)
  }

  #reconcile(topic: Topic, placement: PartitionPlacement): void {
    if (!this.#isHere(placement)) this.#retire(placement)
    else if (this.#stopped.has(placement.group)) return
    else if (this.#options.registry.partition(placement.group) !== undefined) this.#setLearners(placement)
    // Open a replica that is already on disk. That happens when a crash makes the broker reapply the metadata entry that created it.
    else if (this.#stored.has(placement.group)) this.#open(topic, placement)
    else if (this.#isMetadataCurrent || !this.#hasRetired(placement)) this.#create(topic, placement)
  }

  /** Whether the partition belongs on this broker. One that the store has deleted stays deleted, even if replayed metadata lists it. */
  #isHere(placement: PartitionPlacement): boolean {
    const { self, host } = this.#options
    return isAssigned(placement, self.broker) && !host.store.wasDeleted(placement.group)
  }

  #hasRetired({ group }: PartitionPlacement): boolean {
    return this.#options.host.store.retiredAt(group) > 0
  }

  /**
   * Deletes a replica that is no longer placed here. A later replica won't remember its promises, so it may vote only in newer
   * configurations (docs/explanation/protocol-leaders.md#reconfiguration).
   */
  #retire({ group, configuration }: PartitionPlacement): void {
    if (!this.#isMetadataCurrent) return
    const { registry, host, self } = this.#options
    const known =
      registry.partition(group)?.replica.paxos.configuration ??
      this.#stopped.get(group) ??
      this.#stored.get(group)?.recovered.state.configuration
    // Keep a replica that votes in a configuration which the metadata has not recorded yet. Once deleted, it could never vote there.
    const isAhead = known !== undefined && known.number > configuration
    if (isAhead && known.voters.some(({ broker }) => broker === self.broker)) return
    registry.remove(group)?.stop(movedAway())
    if (known === undefined) return
    this.#forget(group)
    this.#track(host.store.retireGroup(group, Math.max(1, known.number, configuration)))
  }

  #track(work: Promise<void>): void {
    const deletion = work.catch((error: unknown) => this.#options.host.fatal(error))
    this.#deletions.add(deletion)
    void deletion.finally(() => this.#deletions.delete(deletion))
  }

  /**
   * Creates a replica. An initial voter of the group votes at once, unless an earlier replica here was deleted with its promises. Any other
   * replica starts as a learner in configuration 0, whose voters only say where to pull the log from.
   */
  #create(topic: Topic, placement: PartitionPlacement): void {
    const { self, host, metadata } = this.#options
    const { group, replicas, configuration } = placement
    const isFirstVoter = configuration === 1 && replicas.includes(self.broker) && !this.#hasRetired(placement)
    // All initial voters must write the same configuration, so they use the store ids that are registered in the metadata.
    const voters = withStores(replicas, (id) =>
      isFirstVoter ? metadata.broker(id)?.store : metadata.currentStore(id),
    )
    if (this.#diverged.delete(group)) this.#track(this.#saveDiverged())
    const first = { number: isFirstVoter ? 1 : 0, voters, learners: [], fromSlot: NO_SLOT }
    const state = initialState(first, host.store.retiredAt(group))
    host.store.append({ group, writes: [{ kind: 'state', state }], onDurable: () => {} })
    this.#start(topic, placement, emptyGroup(group, state))
  }

  #open(topic: Topic, placement: PartitionPlacement): void {
    const stored = this.#stored.get(placement.group)
    if (stored === undefined) {
      throw new DamagedStoreError(
        `The store has nothing of group ${placement.group}, which the metadata placed here: the folder is incomplete, and this broker must not vote with it.`,
      )
    }
    this.#stored.delete(placement.group)
    this.#start(topic, placement, stored)
  }

  #start(topic: Topic, placement: PartitionPlacement, stored: StoredGroup): void {
    const { self, host, registry } = this.#options
    const { group } = placement
    const { configuration } = stored.recovered.state
    if (this.#diverged.has(group))
      return this.#noteStopped(group, configuration, new Error('Its log differs from that of a majority.'))
    const start: GroupStart = {
      ...stored,
      self,
      host,
      onLeaderChange: () => registry.roleChanged(group),
      onMachineFailure: (failure) => this.#stopReplica(group, failure),
    }
    const opened = stored.failure ?? openOrFailure(this.kindOf(topic), start, topic)
    if (opened instanceof MachineFailure) return this.#noteStopped(group, configuration, opened)
    if (opened instanceof Error) throw opened
    registry.add(opened)
    this.#setLearners(placement)
  }

  /**
   * Names every assigned broker as a learner; the core ignores those that vote. It also gets the configuration number, because
   * the metadata may be ahead of this replica's log, where one of these learners may still be a voter.
   */
  #setLearners({ group, replicas, learners, configuration }: PartitionPlacement): void {
    const { registry, metadata } = this.#options
    const assigned = withStores([...new Set([...replicas, ...learners])], (id) => metadata.currentStore(id))
    registry.partition(group)?.replica.setLearners(assigned, configuration)
  }
}

/** Opens a group. Returns the error instead of throwing it if the state machine cannot be restored from its stored rows. */
function openOrFailure(kind: GroupKind, start: GroupStart, topic: Topic): HostedGroup | Error {
  try {
    return kind.open(start, topic.config)
  } catch (error) {
    return machineFailure(error, start.applied.slot)
  }
}

function isAssigned({ replicas, learners }: PartitionPlacement, broker: BrokerId): boolean {
  return replicas.includes(broker) || learners.includes(broker)
}

function withStores(
  brokers: readonly BrokerId[],
  storeOf: (broker: BrokerId) => string | undefined,
): ReplicaId[] {
  return brokers.map((broker) => {
    const store = storeOf(broker)
    invariant(store !== undefined, 'A broker that has replicas is registered.', broker)
    return { broker, store: storeId(store) }
  })
}

function movedAway(): SynodError {
  return new SynodError('no-leader', 'This broker no longer holds a replica of the partition.', {
    retryAfterMs: 200,
  })
}
