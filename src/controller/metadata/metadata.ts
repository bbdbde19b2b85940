import { SUPPORTED_LEVELS, unsupportedLevel, type LevelRange } from '../../types/feature-level.ts'
import { NO_SLOT, storeId, type BrokerId, type GroupId, type Slot, type StoreId } from '../../types/ids.ts'
import { invariant } from '../../types/invariant.ts'
import type { Operation } from '../../types/operation.ts'
import type { Member, PartitionPlacement, Topic } from '../../types/topic.ts'
import {
  ENTRY_KIND,
  type AppliedPoint,
  type Entry,
  type Row,
  type StateMachine,
} from '../../partition/replica/state-machine.ts'
import { decodeCommand } from './command-codec.ts'
import type { Command, CommandOf } from './commands.ts'
import {
  brokerRow,
  checkpointRows,
  clusterRow,
  decodeRow,
  formerRequestRow,
  operationRow,
  topicRow,
} from './metadata-codec.ts'
import type { FormerRequest } from './request-history.ts'
import { formCluster, raiseLevel, registerBroker, replaceStore } from './cluster-commands.ts'
import { OPERATION_HANDLERS } from './operation-commands.ts'
import { refused, without, type MetadataApplied, type MetadataEvent } from './outcomes.ts'
import type { BrokerLoad } from '../placement/placement.ts'
import { applyTopicCommand } from './topic-commands.ts'
import { presentStore } from './store-replacement.ts'
import { resetEvents } from './reset-events.ts'
import { Tables } from './tables.ts'
import type { CarriedLoad } from './topic-table.ts'

type Handler<Kind extends Command['kind']> = (command: CommandOf<Kind>, tables: Tables) => MetadataApplied

const HANDLERS: { readonly [Kind in Command['kind']]: Handler<Kind> } = {
  formCluster,
  raiseLevel,
  registerBroker,
  replaceStore,
  createTopic: applyTopicCommand,
  alterTopic: applyTopicCommand,
  deleteTopic: applyTopicCommand,
  ...OPERATION_HANDLERS,
}

/**
 * Topics, their placement, the brokers of a cluster and its operations, as a pure state machine over the controller's group.
 * Ids of groups, topics and operations are counted up and never used again.
 */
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

  get appliedSlot(): Slot {
    return this.#appliedSlot
  }

  /** '' before the cluster is formed. */
  get clusterId(): string {
    return this.#tables.cluster.clusterId
  }

  get partitionCount(): number {
    return this.#tables.topics.partitionCount
  }

  get topicCount(): number {
    return this.#tables.topics.topicCount
  }

  topic(name: string): Topic | undefined {
    return this.#tables.topics.get(name)?.topic
  }

  /** In name order. */
  topics(): IterableIterator<Topic> {
    return this.#tables.topics.all()
  }

  /** In name order, names above `after` only, at most `limit`. */
  listTopics(query: {
    readonly prefix: string
    readonly after: string
    readonly limit: number
  }): readonly Topic[] {
    return this.#tables.topics.list(query)
  }

  /** A near name that exists. */
  suggest(name: string): string | undefined {
    return this.#tables.topics.suggest(name)
  }

  partition(group: GroupId): { readonly topic: Topic; readonly placement: PartitionPlacement } | undefined {
    return this.#tables.topics.partition(group)
  }

  /** 'deleted' groups were named once; 'unknown' ones never, as far as this replica has applied. */
  groupStatus(group: GroupId): 'placed' | 'deleted' | 'unknown' {
    if (this.#tables.topics.partition(group) !== undefined) return 'placed'
    return group >= 1 && group < this.#tables.cluster.nextGroup ? 'deleted' : 'unknown'
  }

  /** Also one that was removed. */
  broker(id: BrokerId): Member | undefined {
    return this.#tables.members.get(id)
  }

  /** The store that a broker runs on, as far as it has told: it may still wait for the votes of the registered one. */
  presentStore(id: BrokerId): StoreId | undefined {
    const member = this.#tables.members.get(id)
    return member === undefined ? undefined : storeId(presentStore(member))
  }

  /** In order of their ids, those that were removed left out. */
  brokers(): readonly Member[] {
    return this.#tables.members.allPresent()
  }

  removedBrokers(): readonly Member[] {
    return this.#tables.members.all().filter(({ membership }) => membership === 'removed')
  }

  /** What each broker carries that may get replicas, for `place`. In order of their ids. */
  loads(): readonly BrokerLoad[] {
    return this.#tables.members
      .active()
      .map(({ id, failureDomain }) => ({ id, failureDomain, ...this.#tables.topics.load(id) }))
  }

  /** What a broker carries, whatever its membership. */
  load(broker: BrokerId): CarriedLoad {
    return this.#tables.topics.load(broker)
  }

  /** Partitions whose replicas are on their way. */
  changing(): readonly PartitionPlacement[] {
    return this.#tables.topics.changing()
  }

  operation(id: string): Operation | undefined {
    return this.#tables.operations.get(id)
  }

  /** The operation that works on a broker as a whole now. */
  operationOn(broker: BrokerId): Operation | undefined {
    return this.#tables.operations.runningOn(broker)
  }

  /** In the order of their start. */
  operations(): readonly Operation[] {
    return this.#tables.operations.all()
  }

  runningOperations(): readonly Operation[] {
    return this.#tables.operations.running()
  }

  /** The operation that a request started. */
  operationStartedBy(requestId: string): Operation | undefined {
    return this.#tables.operations.startedBy(requestId)
  }

  /** A request that changed a topic before others did. */
  formerRequest(requestId: string): FormerRequest | undefined {
    return this.#tables.formerRequests.get(requestId)
  }

  /** Error: IncompatibleVersionError. The broker must then stop without storing this slot's rows. */
  apply(entry: Entry): MetadataApplied {
    invariant(entry.slot === this.#appliedSlot + 1, 'Slots are applied one after the other.', entry.slot)
    const applied = entry.kind === ENTRY_KIND.DATA ? this.#run(entry.body) : without({ kind: 'control' })
    this.#checkLevel()
    this.#appliedSlot = entry.slot
    return applied
  }

  #run(body: Uint8Array): MetadataApplied {
    const command = decodeCommand(body, this.level)
    if (command === undefined)
      return refused({ code: 'malformed-request', detail: 'The entry is not a command.', hint: undefined })
    if (this.clusterId === '' && command.kind !== 'formCluster')
      return refused({ code: 'internal', detail: 'The cluster is not formed yet.', hint: undefined })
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
      else this.#tables.topics.restore(stored.entry)
      // The level is in the first row, so this stops before rows that only a newer version can read.
      this.#checkLevel()
    }
    this.#storedCluster = this.#tables.cluster
  }
}
