import { RowMachine, StoredState } from '../../../replication/replica/row-machine.ts'
import { ENTRY_KIND, type Entry, type Row } from '../../../replication/replica/state-machine.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import { GROUP_LIMITS } from '../port/settings.ts'
import type { GroupStatus } from '../port/status.ts'
import { checkCommand } from './command-checks.ts'
import {
  isRefusal,
  type ShardCommand,
  type GroupCommand,
  type Lease,
  type LeaseCommand,
  type LogRange,
  type ResultOf,
  type Results,
  type SettleCommand,
} from './commands.ts'
import { decodeEntry } from './entry-codec.ts'
import { ConsumerGroupAdmin } from './group-admin.ts'
import { isKafkaCommand, type BeatCommand } from './kafka/commands.ts'
import { KafkaMachine } from './kafka/kafka-machine.ts'
import type { KafkaEntity, KafkaState } from './kafka/state.ts'
import { KeyBacklogs } from './key-backlogs.ts'
import { GroupMembership } from './membership.ts'
import { OrderedDeliveries } from './ordered-deliveries.ts'
import { OrderedPartitions } from './ordered-partitions.ts'
import { isExhausted, unavailable } from './policy.ts'
import { largestBacklog } from './queries.ts'
import { QueueLeases } from './queue-leases.ts'
import { QueueRecords } from './queue-records.ts'
import { RecordActions } from './record-actions.ts'
import { recoverGroups } from './recovery.ts'
import { ShardRows } from './rows.ts'
import { appendToRuns, recordsInRuns, type GrowingRun } from './runs.ts'
import { ShardState } from './shard-state.ts'
import { Staging, type HoldingTransaction } from './staging.ts'
import type { Backlog, Delivery, ConsumerGroup } from './state.ts'
import type { Availability } from './views.ts'

export interface AppliedEntry {
  readonly commands: readonly ShardCommand[]
  /** One for each command. */
  readonly results: readonly ResultOf[]
  /** The groups that a command or a deadline changed, including deleted ones. */
  readonly changed: ReadonlySet<ConsumerGroup>
  /** The groups in which something changed that members must learn of, such as their assignments. Progress alone does not count. */
  readonly reassigned: ReadonlySet<ConsumerGroup>
  /** The Kafka groups and members that changed, including deleted and replaced ones. */
  readonly kafkaChanged?: ReadonlySet<KafkaEntity> | undefined
}

const NO_COMMANDS: AppliedEntry = { commands: [], results: [], changed: new Set(), reassigned: new Set() }
const COMMANDS_OF_CONSUMERS = new Set<ShardCommand['kind']>(['lease', 'settle', 'join', 'commit', 'stage'])

function assemble(stored: StoredState) {
  const state = new ShardState()
  const backlogs = new KeyBacklogs(state)
  const queue = new QueueRecords(state, backlogs)
  const partitions = new OrderedPartitions(state)
  const ordered = new OrderedDeliveries(state, partitions)
  const rows = new ShardRows(stored, state)
  const membership = new GroupMembership(state, partitions)
  const admin = new ConsumerGroupAdmin(state, { queue, ordered: partitions })
  const kafka = new KafkaMachine(state, admin, partitions, membership)
  return {
    state,
    partitions,
    backlogs,
    rows,
    staging: new Staging(stored, state, partitions, { queue, ordered, kafka: kafka.offsets }),
    admin,
    kafka,
    actions: new RecordActions(state, queue, partitions),
    membership,
    leases: { queue: new QueueLeases(state, backlogs), ordered },
    deliveries: { queue, ordered },
  }
}

/** The replicated state of the consumer groups of one shard. See DESIGN.md. */
export class ShardMachine extends RowMachine<AppliedEntry> {
  #parts = assemble(this.stored)

  /** The shard time of the last entry, in milliseconds. */
  get now(): number {
    return this.#parts.state.now
  }

  /** The feature level of the shard, which follows that of the cluster. */
  get level(): number {
    return this.#parts.state.level
  }

  /** The shard time of the next deadline, when a `tick` command is due. A queue's retries need no tick, and are not included. */
  get nextDeadline(): number | undefined {
    const { deadlines, kafka } = this.#parts.state
    const firstAt = Math.min(deadlines.firstMs ?? Infinity, kafka.deadlines.firstMs ?? Infinity)
    return firstAt === Infinity ? undefined : firstAt
  }

  get kafka(): Pick<KafkaState, 'groups' | 'holds' | 'totals'> {
    return this.#parts.state.kafka
  }

  /** The partitions of all groups together. */
  get partitionCount(): number {
    return this.#parts.state.totals.partitions
  }

  group(id: number): ConsumerGroup | undefined {
    return this.#parts.state.groups.get(id)
  }

  find(topicId: string, name: string): ConsumerGroup | undefined {
    return this.#parts.state.find(topicId, name)
  }

  /** The groups of all topics with this name, oldest first. */
  named(name: string): ConsumerGroup[] {
    return this.#parts.state.groupsNamed(name)
  }

  /** Answers a Kafka heartbeat without writing. Undefined if it would change the state, and so needs a log entry. */
  answerConsumer(beat: BeatCommand): Results['consumerBeat'] | undefined {
    return this.#parts.kafka.consumers.answer(beat)
  }

  /** Includes the members of Kafka's classic protocol. */
  memberCount(group: ConsumerGroup): number {
    return group.members.size + (this.kafka.groups.get(group.name)?.subscribers.get(group.topicId) ?? 0)
  }

  delivery(group: ConsumerGroup, id: number): Delivery | undefined {
    return this.#parts.state.deliveryOf(group, id)
  }

  /** In no particular order. */
  groups(topicId?: string): ConsumerGroup[] {
    const { groups, topics } = this.#parts.state
    return [...((topicId === undefined ? groups : topics.get(topicId))?.values() ?? [])]
  }

  topicIds(): string[] {
    return [...this.#parts.state.topics.keys()]
  }

  openTransactions(): Iterable<TransactionRef> {
    return this.#parts.staging.open()
  }

  /** The oldest open transaction that will move this group's position if it commits. */
  transactionIn(group: ConsumerGroup): HoldingTransaction | undefined {
    return this.#parts.staging.holding(group)
  }

  /** Predicts how many records could be leased at shard time `at`. It ignores key order, and expiries that are not applied yet. */
  availability(
    group: ConsumerGroup,
    logs: readonly LogRange[],
    at: number,
    only?: readonly number[],
  ): Availability {
    if (group.paused) return unavailable('paused')
    return this.#parts.leases[group.mode].availability(group, logs, Math.max(Math.floor(at), this.now), only)
  }

  /** How many more records of a busy key the coordinator should look up in the log and submit with a `refill` command. */
  wantedCount(backlog: Backlog): number {
    return this.#parts.backlogs.wantedCount(backlog)
  }

  /** Whether the limits on unfinished records let the group start a new record of this partition. */
  hasSpace(group: ConsumerGroup, partition: number): boolean {
    return this.#parts.state.headroomForNew(group, group.partitions[partition]) > 0
  }

  blockedBy(group: ConsumerGroup): GroupStatus['blockedBy'] {
    const { state } = this.#parts
    if (group.partitions.every((partition) => state.headroomForNew(group, partition) > 0)) return undefined
    // An ordered group needs capacity only to park a failing record.
    if (
      group.mode === 'ordered' &&
      !group.partitions.some(({ attempts }) => isExhausted(group.config, attempts))
    )
      return undefined
    return state.isLimitedByShard(group) ? 'shard' : largestBacklog(group)
  }

  /** Throws `IncompatibleVersionError` for an entry of a newer version, before it changes anything. */
  apply({ kind, body }: Pick<Entry, 'kind' | 'body'>): AppliedEntry {
    if (kind !== ENTRY_KIND.DATA) return NO_COMMANDS
    const { at, wallMs, commands } = decodeEntry(body)
    const { state } = this.#parts
    // Always mark the groups' stored state as changed, as nearly every entry changes it. It tracks by itself which rows need writing.
    this.stored.noteChange(this.#parts.rows)
    state.changed = new Set()
    state.reassigned = new Set()
    state.kafka.changed = undefined
    state.now = Math.max(state.now, at)
    state.wallMs = wallMs
    this.#expire()
    const results = commands.map((command) => checkCommand(command) ?? this.#execute(command))
    this.#parts.membership.rebalanceKafkaGroups()
    const { changed, reassigned, kafka } = state
    return { commands, results, changed, reassigned, kafkaChanged: kafka.changed }
  }

  /** Replaces every `ConsumerGroup` object. */
  override restore(rows: readonly Row[]): void {
    this.stored = new StoredState()
    this.#parts = assemble(this.stored)
    super.restore(rows)
  }

  #expire(): void {
    const { state, deliveries, partitions, membership, kafka } = this.#parts
    for (const due of state.deadlines.takeDue(state.now)) {
      if (due.kind === 'delivery') deliveries[due.group.mode].expire(due)
      else if (due.group.mode === 'queue') deliveries.queue.finishSeek(due)
      else {
        kafka.consumers.deadlinePassed(due)
        partitions.deadlinePassed(due)
      }
    }
    if (state.kafka.deadlines.size > 0)
      for (const group of state.kafka.deadlines.takeDue(state.now)) kafka.deadlinePassed(group)
    membership.rebalancePending()
  }

  #execute(command: ShardCommand): ResultOf {
    const { state, admin, membership, kafka } = this.#parts
    if (command.kind === 'tick') {
      state.level = Math.max(state.level, command.level ?? 0)
      return {}
    }
    if (command.kind === 'create') return admin.create(command)
    if (command.kind === 'deleteTopic') {
      admin.deleteTopic(command.topicId)
      return {}
    }
    if (command.kind === 'expire') {
      kafka.expire(command)
      return {}
    }
    if (command.kind === 'marker') {
      this.#parts.staging.mark(command)
      membership.rebalancePending()
      return {}
    }
    if (command.kind === 'recover') {
      recoverGroups(this.#parts, command)
      membership.rebalancePending()
      return {}
    }
    if (isKafkaCommand(command)) {
      const result =
        command.kind === 'store' && command.transaction !== undefined
          ? this.#parts.staging.stageOffsets(command, command.transaction)
          : kafka.execute(command)
      membership.rebalancePending()
      return result
    }
    const group = state.groups.get(command.group)
    if (group === undefined) return { error: 'group-not-found', detail: 'The group was deleted.' }
    const result = this.#executeIn(group, command)
    membership.rebalancePending()
    if (!COMMANDS_OF_CONSUMERS.has(command.kind) || isRefusal(result)) return result
    state.markUsed(group)
    if (group.kafkaSinceMs !== undefined) state.keep(group)
    return result
  }

  #executeIn(group: ConsumerGroup, command: GroupCommand): ResultOf {
    const { admin, membership, backlogs } = this.#parts
    switch (command.kind) {
      case 'lease':
        return this.#lease(group, command)
      case 'settle':
        return this.#settle(group, command)
      case 'stage':
        return this.#parts.staging.stage(group, command)
      case 'join':
        return membership.join(group, command)
      case 'leave':
        return membership.leave(group, command)
      case 'commit':
        return membership.commit(group, command)
      case 'alter': {
        const { revision } = group
        const result = admin.alter(group, command)
        if (group.revision > revision && command.seek?.length) {
          this.#parts.staging.sought(
            new Set(command.seek.map(({ partition }) => group.partitions[partition]!)),
          )
          this.#parts.kafka.sought(group)
        }
        return result
      }
      case 'delete':
        return admin.delete(group, command)
      case 'act':
        return this.#parts.actions.act(group, command)
      case 'refill':
        backlogs.refill(group, command)
        return {}
      case 'skip':
        admin.skip(group, command.gaps, command.lost)
        return {}
      case 'grow':
        return admin.grow(group, command.partitions) ?? {}
      case 'trim':
        return admin.followLogs(group, command.logs) ?? {}
    }
  }

  #settle(group: ConsumerGroup, command: SettleCommand): ResultOf<'settle'> {
    const { state, deliveries } = this.#parts
    if (command.holdGroup === true && group.mode !== 'queue')
      return {
        error: 'invalid-field',
        detail: `holdGroup is set, but group '${group.name}' is not a queue.`,
        hint: 'Leave it out. In an ordered group, a released record already holds up its partition.',
      }
    if (command.unlessRepeated === true) {
      // This command must be ignored if the delivery's fetch was retried. For an expired delivery that is unknown, so ignore it too.
      const delivery = state.deliveryOf(group, command.delivery)
      if (delivery === undefined || delivery.wasRepeated)
        return { settled: 0, lost: [], expiresAt: undefined }
    }
    const result = deliveries[group.mode].settle(group, this.#parts.staging.withoutStaged(command))
    if (command.gaps !== undefined) this.#parts.admin.skip(group, command.gaps, command.lost)
    return result
  }

  #lease(group: ConsumerGroup, command: LeaseCommand): ResultOf<'lease'> {
    const { state, admin, leases } = this.#parts
    const known = group.deliveries.get(command.request)
    if (known !== undefined) {
      known.wasRepeated = true
      state.save(known)
      return this.#describe(known, true)
    }
    const refusal = admin.followLogs(group, command.logs)
    if (refusal !== undefined) return refusal
    const limit = Math.min(command.limit, GROUP_LIMITS.recordsPerDelivery)
    const delivery = group.paused ? undefined : leases[group.mode].lease(group, { ...command, limit })
    if (delivery === undefined)
      return {
        why: this.availability(group, command.logs, state.now, command.partitions).why ?? 'no-records',
      }
    state.addDelivery(delivery)
    return this.#describe(delivery, false)
  }

  #describe(delivery: Delivery, isRepeat: boolean): Lease {
    const { group, id, expiresAt, isIsolated } = delivery
    const rules = this.#parts.deliveries[group.mode]
    const runs: GrowingRun[] = []
    const attempts: number[] = []
    // A new delivery holds all its records, so they need not be looked up.
    for (const { partition, offset } of isRepeat ? rules.held(delivery) : recordsInRuns(delivery.runs)) {
      // Stop when the token is full: earlier acks can split a delivery into more offset ranges than a token can list.
      if (!appendToRuns(runs, partition, offset, GROUP_LIMITS.runsPerDelivery)) break
      attempts.push(rules.attempt(group.partitions[partition]!, offset))
    }
    const seekFences = runs.map(([partition]) => group.partitions[partition]!.seekFence)
    return { delivery: id, expiresAt, runs, seekFences, attempts, isIsolated, isRepeat }
  }
}
