import { SUPPORTED_LEVELS, unsupportedLevel, type LevelRange } from '../../../base/feature-level.ts'
import { NO_SLOT, storeId, type BrokerId, type GroupId, type Slot, type StoreId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Operation } from '../port/operation.ts'
import type { Member, PartitionPlacement, Topic, TopicQuery } from '../../../base/topic.ts'
import {
  ENTRY_KIND,
  type AppliedPoint,
  type Entry,
  type Row,
  type StateMachine,
} from '../../../replication/replica/state-machine.ts'
import { ACCESS_HANDLERS, authorProblem } from './commands/key-commands.ts'
import type { AccessTable } from './tables/access-table.ts'
import { decodeCommand } from './command-codec.ts'
import type { Command, CommandOf } from './commands.ts'
import {
  brokerRow,
  checkpointRows,
  clusterRow,
  decodeRow,
  formerRequestRow,
  issuerRow,
  keyRow,
  operationRow,
  topicRow,
} from './metadata-codec.ts'
import type { FormerRequest } from './tables/request-history.ts'
import {
  formCluster,
  raiseLevel,
  registerBroker,
  renameCluster,
  replaceStore,
} from './commands/cluster-commands.ts'
import { OPERATION_HANDLERS } from './commands/operation-commands.ts'
import { refused, withoutEvents, type MetadataApplied, type MetadataEvent } from './outcomes.ts'
import type { BrokerLoad } from '../placement/placement.ts'
import { applyTopicCommand } from './commands/topic-commands.ts'
import { presentStore } from './store-replacement.ts'
import { resetEvents } from './reset-events.ts'
import { Tables } from './tables/tables.ts'
import type { AssignedLoad } from './tables/topic-table.ts'

type Handler<Kind extends Command['kind']> = (command: CommandOf<Kind>, tables: Tables) => MetadataApplied

const HANDLERS: { readonly [Kind in Command['kind']]: Handler<Kind> } = {
  formCluster,
  raiseLevel,
  renameCluster,
  registerBroker,
  replaceStore,
  createTopic: applyTopicCommand,
  alterTopic: applyTopicCommand,
  deleteTopic: applyTopicCommand,
  ...OPERATION_HANDLERS,
  ...ACCESS_HANDLERS,
}

/** The cluster's topics, brokers, operations, keys and issuers, as a deterministic state machine. */
export class Metadata implements StateMachine<MetadataApplied> {
  /** The feature levels that this broker supports. */
  readonly supportedLevels: LevelRange
  #tables = new Tables()
  #replaced = this.#tables
  #storedCluster = this.#tables.cluster
  #appliedSlot: Slot = NO_SLOT

  constructor(supportedLevels = SUPPORTED_LEVELS) {
    this.supportedLevels = supportedLevels
  }

  /** The cluster's active feature level. It never falls, so a stale copy errs on the safe side. */
  get level(): number {
    return this.#tables.cluster.level
  }

  /** The founding brokers that have not registered yet. A new cluster stays at the lowest level until they have. */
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

  get clusterName(): string | undefined {
    return this.#tables.cluster.name
  }

  get access(): Pick<AccessTable, 'isEmpty' | 'key' | 'keyByHash' | 'keys' | 'issuers'> {
    return this.#tables.access
  }

  get partitionCount(): number {
    return this.#tables.topics.partitionCount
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
  presentStore(id: BrokerId): StoreId | undefined {
    const member = this.#tables.members.get(id)
    return member === undefined ? undefined : storeId(presentStore(member))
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
    return this.#tables.members
      .active()
      .map(({ id, failureDomain }) => ({ id, failureDomain, ...this.#tables.topics.load(id) }))
  }

  load(broker: BrokerId): AssignedLoad {
    return this.#tables.topics.load(broker)
  }

  /** The partitions whose replicas are moving. */
  changing(): readonly PartitionPlacement[] {
    return this.#tables.topics.changing()
  }

  operation(id: string): Operation | undefined {
    return this.#tables.operations.get(id)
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

  operationStartedBy(requestId: string): Operation | undefined {
    return this.#tables.operations.startedBy(requestId)
  }

  formerRequest(requestId: string): FormerRequest | undefined {
    return this.#tables.formerRequests.get(requestId)
  }

  /** Error: IncompatibleVersionError. The broker must then stop without storing this slot's rows. */
  apply(entry: Entry): MetadataApplied {
    invariant(entry.slot === this.#appliedSlot + 1, 'Slots are applied one after the other.', entry.slot)
    const applied =
      entry.kind === ENTRY_KIND.DATA ? this.#run(entry.body) : withoutEvents({ kind: 'control' })
    this.#checkLevel()
    this.#appliedSlot = entry.slot
    return applied
  }

  #run(body: Uint8Array): MetadataApplied {
    const command = decodeCommand(body, this.level)
    if (command === undefined)
      return refused({ code: 'malformed-request', detail: 'The entry is not a command.' })
    if (this.clusterId === '' && command.kind !== 'formCluster')
      return refused({ code: 'internal', detail: 'The cluster is not formed yet.' })
    const problem = authorProblem(command, this.#tables.access)
    if (problem !== undefined) return refused(problem)
    return (HANDLERS[command.kind] as Handler<Command['kind']>)(command, this.#tables)
  }

  /** A replay passes through old levels, so only registration checks the lower bound. */
  #checkLevel(): void {
    if (this.level > this.supportedLevels.max) throw unsupportedLevel(this.level, this.supportedLevels)
  }

  takeRows(): readonly Row[] {
    const rows: Row[] = []
    if (this.#tables.cluster !== this.#storedCluster) rows.push(clusterRow(this.#tables.cluster))
    for (const member of this.#tables.members.takeChanged()) rows.push(brokerRow(member))
    for (const [id, entry] of this.#tables.operations.takeChanged()) rows.push(operationRow(id, entry))
    for (const [number, entry] of this.#tables.formerRequests.takeChanged())
      rows.push(formerRequestRow(number, entry))
    for (const [name, entry] of this.#tables.topics.takeChanged()) rows.push(topicRow(name, entry))
    for (const [id, key] of this.#tables.access.takeChangedKeys()) rows.push(keyRow(id, key))
    for (const [name, issuer] of this.#tables.access.takeChangedIssuers()) rows.push(issuerRow(name, issuer))
    this.#storedCluster = this.#tables.cluster
    return rows
  }

  allRows(): Iterable<Row> {
    return checkpointRows(this.#tables)
  }

  /** The changes that the last `restore` made, as events. */
  takeResetEvents(): readonly MetadataEvent[] {
    const events = [...resetEvents(this.#replaced, this.#tables)]
    this.#replaced = this.#tables
    return events
  }

  restore(rows: readonly Row[], applied: AppliedPoint): void {
    this.#replaced = this.#tables
    this.#tables = new Tables()
    this.#appliedSlot = applied.slot
    for (const row of rows) {
      const stored = decodeRow(row)
      if (stored.kind === 'cluster') this.#tables.cluster = stored.cluster
      else if (stored.kind === 'broker') this.#tables.members.restore(stored.broker)
      else if (stored.kind === 'operation') this.#tables.operations.restore(stored.entry)
      else if (stored.kind === 'former-request') this.#tables.formerRequests.restore(stored.entry)
      else if (stored.kind === 'key') this.#tables.access.restoreKey(stored.key)
      else if (stored.kind === 'issuer') this.#tables.access.restoreIssuer(stored.issuer)
      else this.#tables.topics.restore(stored.entry)
      // The level is in the first row, so this stops before rows that only a newer version can read.
      this.#checkLevel()
    }
    this.#storedCluster = this.#tables.cluster
  }
}
