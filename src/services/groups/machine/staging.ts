import { asBuffer } from '../../../base/codec/bytes.ts'
import { mapped, remainingBytes } from '../../../base/codec/layout.ts'
import type { StoredState } from '../../../replication/replica/row-machine.ts'
import { Participation, participationError } from '../../log/port/participation.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import { KAFKA_GROUP_LIMITS, type KafkaOffset } from '../port/kafka.ts'
import type { RecordId } from '../port/status.ts'
import type {
  MarkerCommand,
  RecordRun,
  ResultOf,
  SettleCommand,
  ShardRefusal,
  StageCommand,
} from './commands.ts'
import type { StoreCommand } from './kafka/commands.ts'
import type { KafkaOffsets } from './kafka/offsets.ts'
import type { OrderedDeliveries } from './ordered-deliveries.ts'
import type { OrderedPartitions } from './ordered-partitions.ts'
import type { QueueRecords } from './queue-records.ts'
import { isInRuns, recordsInRuns, toRuns, verdictsOf } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import type { ConsumerGroup, Delivery, GroupPartition } from './state.ts'

/** The key prefixes of the rows for open and ended transactions. They cannot collide with those of ../rows.ts, which are letters. */
const TAGS = { open: 1, ended: 2 }
/** The bytes that each staged offset counts against the size limits, besides its metadata. */
const OFFSET_BYTES = 64

/** Records that a transaction acknowledges if it commits. */
interface StagedAck {
  readonly group: number
  /** Identifies the worker that holds the records: the id of its delivery, or a member's fencing token for the partition. */
  readonly holder: number
  readonly runs: readonly RecordRun[]
  /** In ordered mode, the partition's position after the acknowledged records. */
  readonly nextOffset: number | undefined
}

/** An offset that a Kafka transaction stores if it commits. */
interface StagedOffset extends KafkaOffset {
  readonly group: number
  /** When the transaction staged its first offset in this shard, in epoch milliseconds. */
  readonly sinceMs: number
}

export interface HoldingTransaction extends TransactionRef {
  /** When the transaction staged its first Kafka offset. Undefined if it has only acks; such transactions end within seconds. */
  readonly sinceMs: number | undefined
}

type Staged = readonly (StagedAck | StagedOffset)[]

const STAGED = mapped<Staged, Uint8Array>(
  remainingBytes,
  (staged) => Buffer.from(JSON.stringify(staged)),
  (bytes) => JSON.parse(asBuffer(bytes).toString()) as Staged,
)

interface Modes {
  readonly queue: QueueRecords
  readonly ordered: OrderedDeliveries
  readonly kafka: KafkaOffsets
}

/** Holds what transactions write to a shard, until their markers arrive. See "Transactions" in ../DESIGN.md. */
export class Staging {
  readonly #state: ShardState
  readonly #partitions: OrderedPartitions
  readonly #modes: Modes
  readonly #transactions: Participation<Staged>

  /** The group rows must be registered with `stored` before this runs, so that they are restored before the transactions. */
  constructor(stored: StoredState, state: ShardState, partitions: OrderedPartitions, modes: Modes) {
    this.#state = state
    this.#partitions = partitions
    this.#modes = modes
    this.#transactions = new Participation(stored, {
      tags: TAGS,
      held: STAGED,
      finish: ({ held }, isCommit) => held.forEach((item) => this.#finish(item, isCommit)),
    })
    stored.onRestore(() => {
      for (const { held } of this.#transactions.open()) for (const item of held) this.#hold(item)
    })
  }

  open(): Iterable<TransactionRef> {
    return this.#transactions.open()
  }

  /** The oldest open transaction that will move this group's position if it commits. */
  holding(group: ConsumerGroup): HoldingTransaction | undefined {
    if (group.partitions.every(({ stagedCount }) => stagedCount === 0)) return undefined
    const ageOrder = ({ sinceMs = Number.MAX_SAFE_INTEGER }: HoldingTransaction) => sinceMs
    return [...this.#transactions.open()]
      .filter(({ held }) => held.some((item) => item.group === group.id))
      .map(({ producerId, serial, held }) => ({ producerId, serial, sinceMs: stagedSinceMs(held) }))
      .sort((a, b) => ageOrder(a) - ageOrder(b) || a.producerId - b.producerId)[0]
  }

  stage(group: ConsumerGroup, command: StageCommand): ResultOf<'stage'> {
    const { transaction, holder } = command
    const refusal = this.#refusal(transaction)
    if (refusal !== undefined) return refusal
    const ack = command.runs === undefined ? this.#ofMember(group, command) : this.#ofDelivery(group, command)
    if ('error' in ack) return ack
    const isRepeat = (own: Staged[number]) =>
      'holder' in own && own.holder === holder && own.runs.join() === ack.runs.join()
    if (this.#heldBy(transaction).some(isRepeat)) return {}
    if (this.#isTaken(group, ack)) return busy(group)
    this.#transactions.write(transaction, (held = []) => [...held, ack])
    this.#hold(ack)
    return {}
  }

  /** A later offset of the same transaction replaces an earlier one. */
  stageOffsets(command: StoreCommand, transaction: TransactionRef): ResultOf<'store'> {
    const state = this.#state
    const refusal = this.#refusal(transaction)
    if (refusal !== undefined) return refusal
    const ownBytes = bytesOf(this.#heldBy(transaction))
    const addedBytes = bytesOf(command.topics.flatMap(({ offsets }) => offsets))
    if (
      ownBytes + addedBytes > KAFKA_GROUP_LIMITS.transactionBytes ||
      !state.kafka.hasSpace(ownBytes, addedBytes)
    )
      return { rejected: 'INVALID_COMMIT_OFFSET_SIZE' }
    const result = this.#modes.kafka.check(command, true)
    if (!('created' in result)) return result
    const added = new Map<GroupPartition, StagedOffset>()
    const sinceMs = stagedSinceMs(this.#heldBy(transaction)) ?? state.wallMs
    for (const { topicId, offsets } of command.topics) {
      const { id, partitions } = state.find(topicId, command.name)!
      for (const offset of offsets)
        if (offset.partition < partitions.length)
          added.set(partitions[offset.partition]!, { ...offset, group: id, sinceMs })
    }
    // Register the new offsets before dropping those they replace, so that their partitions do not become free in between.
    for (const item of added.values()) this.#hold(item)
    this.#replaceOffsets(transaction, added, [...added.values()])
    return result
  }

  /**
   * Drops the offsets that open transactions have staged for these partitions, so that committing cannot undo an operator's seek. Checking
   * `seekFence` at commit time would not work, because an ordinary Kafka commit that moves backwards raises it too.
   */
  sought(partitions: ReadonlySet<GroupPartition>): void {
    if ([...partitions].every(({ stagedCount }) => stagedCount === 0)) return
    for (const transaction of [...this.open()].sort((a, b) => a.producerId - b.producerId))
      this.#replaceOffsets(transaction, partitions, [])
  }

  /**
   * Caps staged acks and offsets at `end`, the log's new end after a recovery. Like a seek, the recovery has raised the partition's
   * `seekFence` (from `formerFence`), which invalidates older acks. Staged acks get the new value so that they stay valid, because their
   * transactions may already have committed the workers' results.
   */
  truncated(partition: GroupPartition, end: number, formerFence: number): void {
    if (partition.stagedCount === 0) return
    const { group, seekFence } = partition
    const cut = (item: Staged[number]): Staged[number] => {
      if (item.group !== group.id || partitionOf(group, item) !== partition) return item
      if ('offset' in item) return { ...item, offset: Math.min(item.offset, end) }
      if (item.holder < formerFence) return item
      // An ordered partition has one staged ack at most.
      this.#state.staged.delete(item.holder)
      this.#state.staged.set(seekFence, [item.runs])
      return { ...item, holder: seekFence, nextOffset: Math.min(item.nextOffset!, end) }
    }
    for (const transaction of [...this.#transactions.open()])
      if (transaction.held.some((item) => item.group === group.id))
        this.#transactions.write(transaction, (held = []) => held.map(cut))
  }

  mark({ transaction, isCommit }: MarkerCommand): void {
    this.#transactions.mark({ ...transaction, isCommit })
  }

  /**
   * Removes the records with a staged ack from a settle command, because only their transaction may decide about them. If the worker gives
   * any back, the delivery notes that, so that an abort releases them without waiting for the lease to end.
   */
  withoutStaged(command: SettleCommand): SettleCommand {
    const staged = this.#state.staged.get(command.delivery)
    if (staged === undefined) return command
    const isFree = isNotIn(staged)
    const delivery = this.#state.deliveries.get(command.delivery)
    if (delivery?.group.id === command.group) {
      const isNew = isNotIn([delivery.givenBack ?? []])
      const givenBack = verdictsOf(command).verdicts.flatMap(({ id, outcome }) =>
        outcome !== undefined && outcome.as !== 'done' && !isFree(id) && isNew(id) ? [id] : [],
      )
      if (givenBack.length > 0) {
        delivery.givenBack = [...(delivery.givenBack ?? []), ...toRuns(givenBack)]
        this.#state.save(delivery)
      }
    }
    return { ...command, runs: toRuns(recordsInRuns(command.runs).filter(isFree)) }
  }

  #refusal(transaction: TransactionRef): ShardRefusal | undefined {
    const error = this.#transactions.refusal(transaction)
    return error && { error, detail: participationError(error).message }
  }

  #heldBy({ producerId, serial }: TransactionRef): Staged {
    const open = this.#transactions.openOf(producerId)
    return open?.serial === serial ? open.held : []
  }

  #replaceOffsets(
    transaction: TransactionRef,
    partitions: { has(partition: GroupPartition | undefined): boolean },
    added: readonly StagedOffset[],
  ): void {
    const isDropped = (item: Staged[number]) =>
      'offset' in item && partitions.has(this.#state.groups.get(item.group)?.partitions[item.partition])
    const dropped = new Set(this.#heldBy(transaction).filter(isDropped))
    if (dropped.size + added.length === 0) return
    this.#transactions.write(transaction, (held = []) =>
      held.filter((item) => !dropped.has(item)).concat(added),
    )
    for (const item of dropped) this.#finish(item, false)
  }

  #ofMember(group: ConsumerGroup, { holder, done = [] }: StageCommand): StagedAck | ShardRefusal {
    const partition = group.partitions[done[0]?.[0] ?? -1]
    // Check the offsets as well as the fencing token: an earlier transaction may have finished these records with the same token.
    const isHeld =
      partition?.owner !== undefined &&
      partition.fence === holder &&
      done.every(([index, first]) => index === partition.index && first >= partition.next)
    if (!isHeld) return lost(group)
    const nextOffset = Math.max(...done.map(([, first, count]) => first + count))
    return { group: group.id, holder, runs: done, nextOffset }
  }

  /** Validates a delivery's transactional ack. It fails for a finished record, since another worker may have stored its outputs. */
  #ofDelivery(group: ConsumerGroup, { holder, runs = [], done }: StageCommand): StagedAck | ShardRefusal {
    const delivery = this.#state.deliveryOf(group, holder)
    if (delivery === undefined) return lost(group)
    const held = this.#modes[group.mode].held(delivery)
    const isNotHeld = isNotIn([toRuns(held)])
    const wanted = recordsInRuns(done ?? runs).filter(
      (id) => done !== undefined || !isNotHeld(id) || wasTakenFrom(delivery, id),
    )
    if (wanted.length === 0 || wanted.some(isNotHeld)) return lost(group)
    const remaining = held.filter(isNotIn([toRuns(wanted)]))
    const ack = { group: group.id, holder, runs: toRuns(held.filter(isNotIn([toRuns(remaining)]))) }
    if (group.mode === 'queue') return { ...ack, nextOffset: undefined }
    const nextOffset = remaining[0]?.offset ?? group.partitions[held[0]!.partition]!.leaseEnd
    if (wanted.every(({ offset }) => offset < nextOffset)) return { ...ack, nextOffset }
    return {
      error: 'invalid-field',
      detail: `Group '${group.name}' is ordered, and the record ${held[0]!.partition}@${nextOffset} is not done.`,
      hint: 'Add the earlier records of the delivery to `done`, or settle them first.',
    }
  }

  #isTaken(group: ConsumerGroup, ack: StagedAck): boolean {
    if (group.mode === 'ordered') return partitionOf(group, ack).stagedCount > 0
    return !recordsInRuns(ack.runs).every(isNotIn(this.#state.staged.get(ack.holder) ?? []))
  }

  #hold(item: Staged[number]): void {
    const state = this.#state
    const group = state.groups.get(item.group)
    if (group?.mode === 'ordered') partitionOf(group, item).stagedCount++
    if ('offset' in item) {
      state.kafka.totals.bytes += bytesOf([item])
      return
    }
    state.staged.set(item.holder, [...(state.staged.get(item.holder) ?? []), item.runs])
    const delivery = state.deliveries.get(item.holder)
    if (delivery !== undefined) state.deadlines.delete(delivery)
  }

  #finish(item: Staged[number], isCommit: boolean): void {
    if (!('offset' in item)) return this.#finishAck(item, isCommit)
    const state = this.#state
    const group = state.groups.get(item.group)
    state.kafka.totals.bytes -= bytesOf([item])
    if (group === undefined) return
    const { name, topicId, partitions } = group
    if (isCommit)
      this.#modes.kafka.write({ name, topics: [{ topicId, partitions: partitions.length, offsets: [item] }] })
    this.#partitions.unstage(partitionOf(group, item))
  }

  #finishAck(ack: StagedAck, isCommit: boolean): void {
    const state = this.#state
    const { holder, runs } = ack
    const others = state.staged.get(holder)!.filter((each) => each !== runs)
    if (others.length > 0) state.staged.set(holder, others)
    else state.staged.delete(holder)
    const group = state.groups.get(ack.group)
    if (group === undefined) return
    if (group.mode === 'ordered') this.#finishOrdered(partitionOf(group, ack), ack, isCommit)
    else if (isCommit)
      this.#modes.queue.settle(group, { kind: 'settle', group: group.id, delivery: holder, runs, ack: runs })
    const delivery = state.deliveries.get(holder)
    if (delivery === undefined) return
    // Saving restores the lease deadline that the transaction had suspended. It may be due at once.
    state.save(delivery)
    if (!isCommit) this.#releaseGivenBack(delivery, runs)
  }

  #releaseGivenBack({ group, id, givenBack }: Delivery, staged: readonly RecordRun[]): void {
    const isKept = isNotIn([givenBack ?? []])
    const runs = toRuns(recordsInRuns(staged).filter((record) => !isKept(record)))
    if (runs.length > 0)
      this.#modes[group.mode].settle(group, {
        kind: 'settle',
        group: group.id,
        delivery: id,
        runs,
        release: runs,
      })
  }

  /** Applies or drops a staged ack, even if the worker has lost the partition since. Only a seek overrides a committed ack. */
  #finishOrdered(partition: GroupPartition, { holder, nextOffset }: StagedAck, isCommit: boolean): void {
    const partitions = this.#partitions
    if (isCommit && holder >= partition.seekFence) partitions.commit(partition, nextOffset!)
    if (this.#state.deliveries.has(holder) && partition.next >= partition.leaseEnd) partitions.free(partition)
    partitions.unstage(partition)
  }
}

function partitionOf({ partitions }: ConsumerGroup, item: Staged[number]): GroupPartition {
  return partitions['offset' in item ? item.partition : item.runs[0]![0]]!
}

function stagedSinceMs(held: Staged): number | undefined {
  return held.find((item) => 'offset' in item)?.sinceMs
}

function bytesOf(items: readonly (StagedAck | KafkaOffset)[]): number {
  return items.reduce(
    (sum, item) => sum + ('offset' in item ? OFFSET_BYTES + (item.metadata?.length ?? 0) : 0),
    0,
  )
}

/** Builds a fast test for records outside these offset ranges. There can be a thousand ranges, too many to search each time. */
function isNotIn(lists: readonly (readonly RecordRun[])[]): (id: RecordId) => boolean {
  const ids = new Set(lists.flatMap(recordsInRuns).map(({ partition, offset }) => `${partition}@${offset}`))
  return ({ partition, offset }) => !ids.has(`${partition}@${offset}`)
}

/** Whether a record that the delivery no longer holds was taken from it, rather than settled by its own worker. */
function wasTakenFrom({ runs, taken = [] }: Delivery, id: RecordId): boolean {
  return !isInRuns(runs, id) || isInRuns(taken, id)
}

function lost({ name }: ConsumerGroup): ShardRefusal {
  return { error: 'delivery-lost', detail: `The worker no longer holds these records of group '${name}'.` }
}

function busy({ name }: ConsumerGroup): ShardRefusal {
  return {
    error: 'transaction-busy',
    detail: `Another transaction is acknowledging records of group '${name}' that this one depends on.`,
    hint: 'Retry shortly. If the other transaction commits, the retry can fail with delivery-lost.',
  }
}
