import { invariant } from '../../../base/invariant.ts'
import { DeadlineHeap } from '../../../base/time/deadline-heap.ts'
import { GROUP_LIMITS } from '../port/settings.ts'
import type { RecordRun } from './commands.ts'
import { KafkaState } from './kafka/state.ts'
import { KeyLimit } from './key-limit.ts'
import { OpenRecords, type OpenRecord } from './open-records.ts'
import { leaseEndAt, openMaxOf } from './policy.ts'
import type { RecordOutcome } from './runs.ts'
import {
  newPartition,
  type ActionReceipt,
  type Backlog,
  type CancelledRecord,
  type Delivery,
  type Entity,
  type ConsumerGroup,
  type StoredMember,
  type GroupPartition,
} from './state.ts'

/** After data loss, ids restart at the epoch time times `perMs`, a rate that no shard reaches. `max` keeps ids within 48 bits. */
const SERIALS_BY_TIME = { perMs: 32, max: 2 ** 47 }

/** Unfinished records are stored in one row per this many consecutive offsets. The number is part of the stored format. */
export const CHUNK_OFFSETS = 32

/** How many unfinished records large groups may have in a shard. The rest is reserved, so that they cannot block small groups. */
const OPEN_UNRESERVED = GROUP_LIMITS.openPerShard * 0.9
const OPEN_OF_SMALL_GROUP = 100

/** How many actions on named records a shard remembers. Applications cancel many jobs at once, and retry them all after a failover. */
const RECEIPTS_MAX = 10_000

/** The resolution of a group's `usedAtMs`. A finer one would rewrite the group's row with every entry. */
const USED_AT_STEP_MS = 1_000

/** Breaks ties between equal deadlines, so that all replicas handle them in the same order, however their heaps were built. */
function compareTimed(a: Delivery | GroupPartition, b: Delivery | GroupPartition): number {
  if (a.kind === 'delivery') return b.kind === 'delivery' ? a.id - b.id : -1
  return b.kind === 'delivery' ? 1 : a.group.id - b.group.id || a.index - b.index
}

/** Holds the groups of a shard. It keeps indexes, totals and deadlines in step with them, and notes what changed. */
export class ShardState {
  now = 0
  /** The leader's wall clock at the current entry. No rule depends on it. */
  wallMs = 0
  /** The last number issued. This one counter supplies all ids and fencing tokens of the shard. */
  serial = 0
  /** The feature level up to which this shard's rows and commands may go. A `tick` raises it. */
  level = 1
  /** The ids of the requests that created the most recently deleted groups, so that a late retry cannot recreate one. */
  tombstones: readonly string[] = []

  readonly groups = new Map<number, ConsumerGroup>()
  /** By topic id and name. */
  readonly topics = new Map<string, Map<string, ConsumerGroup>>()
  /** The groups of all topics, by name. */
  readonly named = new Map<string, Set<ConsumerGroup>>()
  readonly kafka = new KafkaState()
  readonly deliveries = new Map<number, Delivery>()
  /** The records that open transactions acknowledge, by delivery id or member's fencing token. Such a delivery does not expire. */
  readonly staged = new Map<number, readonly (readonly RecordRun[])[]>()
  readonly deadlines = new DeadlineHeap(compareTimed)
  readonly totals = { open: 0, members: 0, partitions: 0, backlogs: 0, cancellations: 0 }
  /** By group id and request, oldest first. */
  readonly receipts = new Map<string, ActionReceipt>()

  /** Rows to write (true) or to delete (false). */
  readonly dirty = new Map<Entity, boolean>()
  readonly dirtyChunks = new Map<GroupPartition, Set<number>>()
  /** The groups that the current entry has changed. See `AppliedEntry`. */
  changed = new Set<ConsumerGroup>()
  reassigned = new Set<ConsumerGroup>()

  /** Marks the entity's row for writing, and updates its deadline. Call it after every change of a stored field. */
  save(entity: Entity): void {
    this.#markDirty(entity, true)
    if (entity.kind === 'delivery' && !this.staged.has(entity.id))
      this.deadlines.set(entity, entity.expiresAt)
    if (entity.kind !== 'partition') return
    const dueAt = Math.min(entity.releaseBy ?? Infinity, entity.retryAt ?? Infinity)
    if (dueAt === Infinity) this.deadlines.delete(entity)
    else this.deadlines.set(entity, dueAt)
  }

  find(topicId: string, name: string): ConsumerGroup | undefined {
    return this.topics.get(topicId)?.get(name)
  }

  /** The groups of all topics with this name, oldest first. */
  groupsNamed(name: string): ConsumerGroup[] {
    return [...(this.named.get(name) ?? [])].sort((a, b) => a.id - b.id)
  }

  /** Raises the id counter to a value derived from the clock, so that ids issued before a data loss or a restore are not reused. */
  passLostSerials(): void {
    const { perMs, max } = SERIALS_BY_TIME
    this.serial = Math.max(this.serial, Math.min(max, Math.floor(this.wallMs) * perMs))
  }

  addGroup(group: ConsumerGroup): void {
    invariant(this.find(group.topicId, group.name) === undefined, 'A topic has one group of each name.')
    this.named.set(group.name, (this.named.get(group.name) ?? new Set<ConsumerGroup>()).add(group))
    this.groups.set(group.id, group)
    const named = this.topics.get(group.topicId) ?? new Map<string, ConsumerGroup>()
    this.topics.set(group.topicId, named.set(group.name, group))
    this.save(group)
  }

  removeGroup(group: ConsumerGroup): void {
    invariant(!group.isDeleted, 'A group is removed once.')
    for (const delivery of group.deliveries.values()) this.removeDelivery(delivery)
    for (const member of group.members.values()) this.removeMember(member)
    for (const receipt of this.receipts.values()) if (receipt.group === group) this.#removeReceipt(receipt)
    for (const partition of group.partitions) {
      this.#clearRecords(partition)
      for (const backlog of partition.backlogs?.values() ?? []) this.removeBacklog(backlog)
      for (const cancellation of partition.cancellations?.values() ?? [])
        this.removeCancellation(cancellation)
      this.annotate(partition, undefined, undefined)
      this.deadlines.delete(partition)
      this.#markDirty(partition, false)
    }
    invariant(
      group.open === 0 && group.running === 0 && group.parked === 0,
      "A group's counts match its records.",
    )
    invariant(group.backlogCount === 0, "A group's count matches its backlogs.")
    this.totals.partitions -= group.partitions.length
    this.groups.delete(group.id)
    const named = this.topics.get(group.topicId)!
    named.delete(group.name)
    if (named.size === 0) this.topics.delete(group.topicId)
    this.named.get(group.name)!.delete(group)
    if (this.named.get(group.name)!.size === 0) this.named.delete(group.name)
    this.kafka.removeIfUnused(group.name, this.named)
    group.isDeleted = true
    this.#markDirty(group, false)
    this.reassigned.add(group)
  }

  /** Adds partitions until there are `count`. */
  addPartitions(group: ConsumerGroup, count: number): void {
    const { length } = group.partitions
    const added = Array.from({ length: count - length }, (_, index) => newPartition(group, length + index))
    group.partitions = group.partitions.concat(added)
    this.totals.partitions += added.length
    for (const partition of added) this.save(partition)
  }

  addMember(member: StoredMember): void {
    invariant(!member.group.members.has(member.name), 'A group has one member of each name.')
    member.group.members.set(member.name, member)
    this.totals.members++
    this.save(member)
  }

  removeMember(member: StoredMember): void {
    member.group.members.delete(member.name)
    this.totals.members--
    this.#markDirty(member, false)
  }

  /** A delivery whose lease begins now. The caller adds it. */
  newDelivery(
    group: ConsumerGroup,
    {
      id,
      request,
      runs,
      isIsolated,
      worker,
    }: Pick<Delivery, 'id' | 'request' | 'runs' | 'isIsolated' | 'worker'>,
  ): Delivery {
    const { now } = this
    const expiresAt = leaseEndAt(group.config, now, now)
    return { kind: 'delivery', group, id, request, runs, isIsolated, leasedAt: now, worker, expiresAt }
  }

  addDelivery(delivery: Delivery): void {
    this.deliveries.set(delivery.id, delivery)
    delivery.group.deliveries.set(delivery.request, delivery)
    this.save(delivery)
  }

  removeDelivery(delivery: Delivery): void {
    this.deliveries.delete(delivery.id)
    delivery.group.deliveries.delete(delivery.request)
    this.deadlines.delete(delivery)
    this.#markDirty(delivery, false)
  }

  addBacklog(backlog: Backlog): void {
    const { group, key } = backlog
    const partition = group.partitions[backlog.partition]!
    invariant(partition.backlogs?.has(key) !== true, 'A key has one backlog in a partition.')
    partition.backlogs = (partition.backlogs ?? new Map<number, Backlog>()).set(key, backlog)
    group.backlogCount++
    this.totals.backlogs++
    this.save(backlog)
  }

  removeBacklog(backlog: Backlog): void {
    const { group, key } = backlog
    const partition = group.partitions[backlog.partition]!
    invariant(partition.backlogs?.get(key) === backlog, 'Only the current backlog of a key is removed.')
    partition.backlogs.delete(key)
    if (partition.backlogs.size === 0) partition.backlogs = undefined
    group.backlogCount--
    this.totals.backlogs--
    this.#markDirty(backlog, false)
  }

  addCancellation(cancellation: CancelledRecord): void {
    const partition = cancellation.group.partitions[cancellation.partition]!
    partition.cancellations ??= new Map()
    partition.cancellations.set(cancellation.offset, cancellation)
    this.totals.cancellations++
    this.save(cancellation)
  }

  removeCancellation(cancellation: CancelledRecord): void {
    const partition = cancellation.group.partitions[cancellation.partition]!
    partition.cancellations!.delete(cancellation.offset)
    if (partition.cancellations!.size === 0) partition.cancellations = undefined
    this.totals.cancellations--
    this.#markDirty(cancellation, false)
  }

  receiptOf(group: ConsumerGroup, request: string): ActionReceipt | undefined {
    return this.receipts.get(`${group.id} ${request}`)
  }

  addReceipt(receipt: ActionReceipt): void {
    this.receipts.set(`${receipt.group.id} ${receipt.request}`, receipt)
    this.save(receipt)
    if (this.receipts.size > RECEIPTS_MAX) this.#removeReceipt(this.receipts.values().next().value!)
  }

  #removeReceipt(receipt: ActionReceipt): void {
    this.receipts.delete(`${receipt.group.id} ${receipt.request}`)
    this.#markDirty(receipt, false)
  }

  deliveryOf(group: ConsumerGroup, id: number): Delivery | undefined {
    const delivery = this.deliveries.get(id)
    return delivery?.group === group ? delivery : undefined
  }

  /** Returns the new end of the lease. A lowered `leaseMs` never brings it closer. */
  extend(delivery: Delivery): number {
    const { expiresAt, group, leasedAt } = delivery
    delivery.expiresAt = Math.max(expiresAt, leaseEndAt(group.config, leasedAt, this.now))
    this.save(delivery)
    return delivery.expiresAt
  }

  /** Stores the state of an unfinished record, or removes it if `record` is undefined, and updates the totals. */
  setRecord(partition: GroupPartition, offset: number, record: OpenRecord | undefined): void {
    const { group } = partition
    const records = (partition.records ??= new OpenRecords(group.keyLimit))
    const old = records.set(offset, record)
    if (record === undefined && records.byOffset.size === 0) partition.records = undefined

    const opened = Number(record !== undefined) - Number(old !== undefined)
    group.open += opened
    this.totals.open += opened
    group.running += Number(record?.state === 'running') - Number(old?.state === 'running')
    group.parked += Number(record?.state === 'parked') - Number(old?.state === 'parked')
    this.#markChunk(partition, offset)
  }

  /** Removes the chosen records, and returns their count. It goes backwards to avoid shifting each key's array of waiting offsets. */
  closeRecords(partition: GroupPartition, isChosen: (offset: number, record: OpenRecord) => boolean): number {
    const chosen = [...(partition.records?.byOffset ?? [])].filter((entry) => isChosen(...entry)).reverse()
    for (const [offset] of chosen) this.setRecord(partition, offset, undefined)
    return chosen.length
  }

  /** Sorts the open records again, after `concurrencyPerKey` has changed. */
  applyKeyLimit(group: ConsumerGroup): void {
    group.keyLimit = new KeyLimit(group.config, group.hasPriorities === true)
    for (const partition of group.partitions) {
      const { records } = partition
      if (records === undefined) continue
      partition.records = new OpenRecords(group.keyLimit)
      for (const [offset, record] of records.byOffset) partition.records.set(offset, record)
    }
  }

  #clearRecords(partition: GroupPartition): void {
    const { group, records } = partition
    if (records === undefined) return
    for (const offset of records.byOffset.keys()) this.#markChunk(partition, offset)
    group.open -= records.byOffset.size
    this.totals.open -= records.byOffset.size
    group.running -= records.counts.running
    group.parked -= records.counts.parked
    partition.records = undefined
  }

  /** How many more unfinished records the group may have, under both its `maxOpen` and the shard's limit. `partition` matters only with priorities. */
  headroom(group: ConsumerGroup, partition = 0): number {
    return Math.max(0, Math.min(openMaxOf(group, partition) - group.open, this.shareOf(group.open)))
  }

  /** How many more unfinished records the shard's limit allows a group that already has `open` of them. */
  shareOf(open: number): number {
    const share = Math.max(OPEN_UNRESERVED - this.totals.open, OPEN_OF_SMALL_GROUP - open)
    return Math.min(share, GROUP_LIMITS.openPerShard - this.totals.open)
  }

  /** Whether the shard's limit leaves the group less capacity than its own `maxOpen` does. */
  isLimitedByShard(group: ConsumerGroup): boolean {
    return this.headroom(group) < group.config.maxOpen - group.open
  }

  /**
   * How many new records of this partition the group may start within its limit on unfinished records (`maxOpen`). One place is reserved
   * for each key with a `Backlog`, so that new records cannot starve it. The last tenth of the limit is reserved for partitions that use
   * less than an even share, so that a partition whose records all fail cannot stop the rest.
   */
  headroomForNew(group: ConsumerGroup, partition: GroupPartition | undefined): number {
    const { config, partitions, backlogCount } = group
    if (group.hasPriorities && partition !== undefined) {
      // The backlogs of less urgent records reserve nothing here.
      let places = this.headroom(group, partition.index)
      for (let index = 0; index <= partition.index; index++) places -= partitions[index]!.backlogs?.size ?? 0
      return Math.max(0, places)
    }
    const headroom = this.headroom(group) - backlogCount
    const ownHeadroom =
      Math.ceil(config.maxOpen / partitions.length) - (partition?.records?.byOffset.size ?? 0)
    const sharedHeadroom = Math.ceil(config.maxOpen * 0.9) - group.open
    return Math.max(0, Math.min(headroom, Math.max(ownHeadroom, sharedHeadroom)))
  }

  /** Sets the metadata and leader epoch of a Kafka offset, and updates the shard's byte total. The caller saves the partition. */
  annotate(partition: GroupPartition, metadata: string | undefined, leaderEpoch: number | undefined): void {
    this.kafka.totals.bytes += (metadata?.length ?? 0) - (partition.metadata?.length ?? 0)
    partition.metadata = metadata
    partition.leaderEpoch = leaderEpoch
  }

  /** Updates the time at which a worker last used the group. */
  markUsed(group: ConsumerGroup): void {
    if (Math.abs(this.wallMs - group.usedAtMs) < USED_AT_STEP_MS) return
    group.usedAtMs = this.wallMs
    this.save(group)
  }

  /** Exempts the group from the expiry of Kafka's groups. */
  keep(group: ConsumerGroup): void {
    group.kafkaSinceMs = undefined
    this.save(group)
  }

  /** Counts ended attempts. The group's row is rewritten only for a failure, or the first success after failures or lost records. */
  countOutcome(group: ConsumerGroup, as: RecordOutcome['as'], count = 1): void {
    group.counters[as === 'abandoned' ? 'silent' : as] += count
    if (as === 'done' || as === 'failed') group.recentAttempts.add(as, count, this.now)
    if (as === 'failed') group.failedInARow += count
    else if (as !== 'done' || (group.failedInARow === 0 && !group.isLosing)) return
    else Object.assign(group, { failedInARow: 0, isLosing: false })
    this.save(group)
  }

  countLost(group: ConsumerGroup, count: number): void {
    group.lost = Math.min(group.lost + count, Number.MAX_SAFE_INTEGER)
    group.isLosing = true
    this.save(group)
  }

  /** Advances the round robin, so that the group's next lease starts with the partition after this one. With priorities, it stays at 0. */
  passTurn({ group, index }: GroupPartition): void {
    const turn = (index + 1) % group.partitions.length
    if (turn === group.turn || group.hasPriorities) return
    group.turn = turn
    this.save(group)
  }

  #markDirty(entity: Entity, exists: boolean): void {
    this.dirty.set(entity, exists)
    this.changed.add(entity.kind === 'group' ? entity : entity.group)
  }

  #markChunk(partition: GroupPartition, offset: number): void {
    let chunks = this.dirtyChunks.get(partition)
    if (chunks === undefined) this.dirtyChunks.set(partition, (chunks = new Set()))
    chunks.add(Math.floor(offset / CHUNK_OFFSETS))
    this.changed.add(partition.group)
  }
}
