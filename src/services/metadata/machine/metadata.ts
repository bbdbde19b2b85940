import { isDeepStrictEqual } from 'node:util'
import { isJsonObject } from '../../../base/json.ts'
import { SUPPORTED_LEVELS, unsupportedLevel, type LevelRange } from '../../../base/feature-level.ts'
import { NO_SLOT, storeId, type BrokerId, type GroupId, type Slot, type StoreId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Operation } from '../port/operation.ts'
import {
  machineOf,
  type Member,
  type PartitionPlacement,
  type Topic,
  type TopicQuery,
} from '../../../base/topic.ts'
import type { ClusterRole } from '../port/role.ts'
import { RowMachine } from '../../../replication/replica/row-machine.ts'
import {
  ENTRY_KIND,
  type AppliedPoint,
  type Entry,
  type Row,
} from '../../../replication/replica/state-machine.ts'
import type { NamedLeader } from '../port/named-leaders.ts'
import type { BrokerLoad } from '../placement/placement.ts'
import { NO_CLAIMS, usesArchive } from './commands/archive-commands.ts'
import { applyCommand, commandProblem, type MetadataCommand } from './commands.ts'
import {
  termEvents,
  IGNORED,
  type CommandProblem,
  type MetadataApplied,
  type MetadataEvent,
} from './outcomes.ts'
import { currentStore } from './store-replacement.ts'
import type { AccessTable } from './tables/access-table.ts'
import type { PastRequest } from './tables/request-history.ts'
import { Tables } from './tables/tables.ts'
import { archivePayerOf, type AssignedLoad } from './tables/topic-table.ts'
import { topicRoom } from './commands/topic-checks.ts'

/** The cluster's topics, brokers, operations, keys, issuers and webhooks, as a deterministic state machine. */
export class Metadata extends RowMachine<MetadataApplied> {
  /** The feature levels that this broker supports. */
  readonly supportedLevels: LevelRange
  #tables = new Tables()
  #replaced = this.#tables
  #appliedSlot: Slot = NO_SLOT

  constructor(supportedLevels = SUPPORTED_LEVELS) {
    super()
    this.stored = this.#tables.stored
    this.supportedLevels = supportedLevels
  }

  /** The cluster's active feature level. It never falls, so a stale copy errs on the safe side. */
  get level(): number {
    return this.#tables.cluster.level
  }

  /** The cluster's initial brokers that have not registered yet. A new cluster stays at the lowest feature level until they have. */
  get awaitedFounders(): readonly BrokerId[] {
    return this.#tables.cluster.awaitedFounders
  }

  get appliedSlot(): Slot {
    return this.#appliedSlot
  }

  /** '' before the cluster is formed. */
  get clusterId(): string {
    return this.#tables.cluster.clusterId
  }

  get role(): ClusterRole {
    return this.#tables.cluster.role ?? { revision: 0 }
  }

  get clusterName(): string | undefined {
    return this.#tables.cluster.name
  }

  get access(): Pick<AccessTable, 'isEmpty' | 'key' | 'keyByHash' | 'keys' | 'issuers'> {
    return this.#tables.access
  }

  /** All webhooks, keyed by `topic/name`. */
  get webhooks(): Pick<Tables['webhooks'], 'size' | 'get' | 'values'> {
    return this.#tables.webhooks
  }

  get inventories(): Pick<Tables['inventories'], 'values'> {
    return this.#tables.inventories
  }

  /** `deleted` has the deleted topics that may still have files, by id. */
  get archive() {
    const tables = this.#tables
    const deleted: Pick<Tables['deletedArchives'], 'size' | 'get' | 'values'> = tables.deletedArchives
    return {
      isInUse: usesArchive(tables),
      areDeletionsPaused: tables.cluster.areDeletionsPaused === true,
      claims: tables.cluster.claims ?? NO_CLAIMS,
      deleted,
    }
  }

  archivePayer(topic: string): string {
    return archivePayerOf(this.#tables.topics.get(topic))
  }

  /** The `requestsPerSecond` of a payer that is an API key. */
  requestLimitOf(payer: string): number | undefined {
    return this.#tables.access.key(payer.replace(/^api-key:/, ''))?.limits?.requestsPerSecond
  }

  get partitionCount(): number {
    return this.#tables.topics.partitionCount
  }

  get topicRoom() {
    return topicRoom(this.#tables)
  }

  partitionsCreatedBy(principal: string): number {
    return this.#tables.topics.partitionsCreatedBy(principal)
  }

  topic(name: string): Topic | undefined {
    return this.#tables.topics.get(name)?.topic
  }

  /** In name order. */
  topics(): IterableIterator<Topic> {
    return this.#tables.topics.all()
  }

  listTopics(query: TopicQuery): readonly Topic[] {
    return this.#tables.topics.list(query)
  }

  /** The name of a similar topic, for "did you mean". */
  suggest(name: string, isVisible: (name: string) => boolean): string | undefined {
    return this.#tables.topics.suggest(name, isVisible)
  }

  partition(group: GroupId): { readonly topic: Topic; readonly placement: PartitionPlacement } | undefined {
    return this.#tables.topics.partition(group)
  }

  namedLeader(group: GroupId): NamedLeader | undefined {
    return this.#tables.namedLeaders.get(group)
  }

  /** 'unknown' means that this replica has not yet applied a command that creates the group. */
  groupStatus(group: GroupId): 'placed' | 'deleted' | 'unknown' {
    if (this.#tables.topics.partition(group) !== undefined) return 'placed'
    return group >= 1 && group < this.#tables.cluster.nextGroup ? 'deleted' : 'unknown'
  }

  /** Includes removed brokers. */
  broker(id: BrokerId): Member | undefined {
    return this.#tables.members.get(id)
  }

  /** The store that the broker last reported. It may still be waiting to replace the registered one. */
  currentStore(id: BrokerId): StoreId | undefined {
    const member = this.#tables.members.get(id)
    return member === undefined ? undefined : storeId(currentStore(member))
  }

  /** Sorted by id, without removed brokers. */
  brokers(): readonly Member[] {
    return this.#tables.members.allPresent()
  }

  removedBrokers(): readonly Member[] {
    return this.#tables.members.all().filter(({ membership }) => membership === 'removed')
  }

  /** The load of each broker that may receive replicas, sorted by id. */
  loads(): readonly BrokerLoad[] {
    return this.#tables.members.active().map((member) => ({
      id: member.id,
      failureDomain: member.failureDomain,
      machine: machineOf(member),
      ...this.#tables.topics.load(member.id),
    }))
  }

  load(broker: BrokerId): AssignedLoad {
    return this.#tables.topics.load(broker)
  }

  /** The partitions whose replicas are moving. */
  changing(): readonly PartitionPlacement[] {
    return this.#tables.topics.changing()
  }

  operation(id: string): Operation | undefined {
    return this.#tables.operations.find(id)
  }

  /** The running operation whose subject is this broker. */
  operationOn(broker: BrokerId): Operation | undefined {
    return this.#tables.operations.runningOn(broker)
  }

  /** Oldest first. */
  operations(): readonly Operation[] {
    return this.#tables.operations.all()
  }

  runningOperations(): readonly Operation[] {
    return this.#tables.operations.running()
  }

  erasures(): ReturnType<Tables['operations']['erasures']> {
    return this.#tables.operations.erasures()
  }

  operationStartedBy(requestId: string): Operation | undefined {
    return this.#tables.operations.startedBy(requestId)
  }

  formerRequest(requestId: string): PastRequest | undefined {
    return this.#tables.formerRequests.find(requestId)
  }

  /** Why the command would be rejected now, if it would. This is a dry run, which changes nothing. */
  problemOf(command: MetadataCommand): CommandProblem | undefined {
    return commandProblem(command, this.#tables, this.level)
  }

  /** Applies the next entry. If it throws IncompatibleVersionError, the broker must stop without storing this slot's rows. */
  apply(entry: Entry): MetadataApplied {
    invariant(entry.slot === this.#appliedSlot + 1, 'Slots are applied one after the other.', entry.slot)
    const applied = entry.kind === ENTRY_KIND.DATA ? applyCommand(entry.body, this.#tables) : IGNORED
    this.#checkLevel()
    this.#appliedSlot = entry.slot
    return applied
  }

  /** Throws if the cluster's feature level is too new for this broker. Old levels pass, because replaying the log goes through them. */
  #checkLevel(): void {
    if (this.level > this.supportedLevels.max) throw unsupportedLevel(this.level, this.supportedLevels)
  }

  /** Checksums a row with its JSON fields sorted, because their order depends on whether this replica has restored the row. */
  override checksumOf({ key, value }: Row): number {
    const sorted = JSON.stringify(JSON.parse(Buffer.from(value!).toString(), withSortedFields))
    return super.checksumOf({ key, value: Buffer.from(sorted) })
  }

  /** The changes that the last `restore` made, as events. */
  takeResetEvents(): readonly MetadataEvent[] {
    const events = [...resetEvents(this.#replaced, this.#tables)]
    this.#replaced = this.#tables
    return events
  }

  override restore(rows: readonly Row[], applied: AppliedPoint): void {
    this.#replaced = this.#tables
    this.#tables = new Tables(() => this.#checkLevel())
    this.stored = this.#tables.stored
    this.#appliedSlot = applied.slot
    super.restore(rows)
  }
}

/** The events that replace those of the commands that a reset to a checkpoint skipped. */
function* resetEvents(before: Tables, after: Tables): Generator<MetadataEvent> {
  const credentialsOf = ({ access }: Tables) => [access.keys(), access.issuers()]
  if (!isDeepStrictEqual(credentialsOf(before), credentialsOf(after))) yield { kind: 'access-changed' }
  if (before.webhooks.size + after.webhooks.size > 0) yield { kind: 'webhooks-changed' }
  for (const topic of before.topics.all()) {
    const now = after.topics.get(topic.name)?.topic
    if (now?.id === topic.id) yield* termEvents(topic, now)
    else yield { kind: 'topic-deleted', topic, groups: topic.partitions.map(({ group }) => group) }
    for (const { group } of now?.id === topic.id ? topic.partitions : [])
      if (after.topics.partition(group) === undefined) yield { kind: 'partition-reset', topic, former: group }
  }
  // Emit 'topic-altered' for every topic. That also makes the broker create, move and retire the topic's replicas.
  for (const topic of after.topics.all()) yield { kind: 'topic-altered', topic }
  for (const broker of after.members.all()) {
    if (!isDeepStrictEqual(broker, before.members.get(broker.id)))
      yield { kind: broker.membership === 'removed' ? 'broker-removed' : 'broker-changed', broker }
  }
}

function withSortedFields(_name: string, value: unknown): unknown {
  if (!isJsonObject(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}
