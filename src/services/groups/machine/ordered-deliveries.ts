import { GROUP_LIMITS } from '../port/settings.ts'
import type { RecordId } from '../port/status.ts'
import type { LeaseCommand, LogRange, RecordRun, Results, SettleCommand } from './commands.ts'
import type { OrderedPartitions } from './ordered-partitions.ts'
import { available, expiryOf, inTurn, needsIsolation, unavailable, unreadCount } from './policy.ts'
import { recordsInRuns, toRuns, verdictsOf, type RecordOutcome, type RecordVerdict } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import type { Delivery, ConsumerGroup, GroupPartition } from './state.ts'
import type { Availability } from './views.ts'

/** Serves workers that fetch from an ordered group without joining. A delivery holds one partition; its id is the fencing token. */
export class OrderedDeliveries {
  readonly #state: ShardState
  readonly #partitions: OrderedPartitions

  constructor(state: ShardState, partitions: OrderedPartitions) {
    this.#state = state
    this.#partitions = partitions
  }

  availability(group: ConsumerGroup, logs: readonly LogRange[], at: number): Availability {
    if (this.#hasMembers(group)) return unavailable('owned-by-members')
    const counts = logs.map((log) => this.leasableCount(group, log, at)).filter((count) => count > 0)
    if (counts.length === 0)
      return unavailable(logs.some((log) => this.#isHeldBack(group, log)) ? 'held-back' : 'no-records')
    return available(
      counts.reduce((a, b) => a + b),
      counts.length,
    )
  }

  /** Whether the partition has unread records and no worker, but cannot be leased because an open transaction may move its position. */
  #isHeldBack(group: ConsumerGroup, log: LogRange): boolean {
    const partition = group.partitions[log.partition]
    if (partition === undefined || partition.stagedCount === 0) return false
    return this.#partitions.isUnheld(partition) && unreadCount(group, log) > 0
  }

  leasableCount(group: ConsumerGroup, log: LogRange, at: number): number {
    if (this.#hasMembers(group)) return 0
    const partition = group.partitions[log.partition]
    const isReady =
      partition === undefined || (this.#partitions.isFree(partition) && (partition.retryAt ?? 0) <= at)
    return isReady ? unreadCount(group, log) : 0
  }

  lease(group: ConsumerGroup, { request, worker, limit, logs }: LeaseCommand): Delivery | undefined {
    const state = this.#state
    const log = inTurn(group, logs).find((each) => this.leasableCount(group, each, state.now) > 0)
    if (log === undefined) return undefined
    const partition = group.partitions[log.partition]!
    const offsets = log.sparse?.offsets.filter((offset) => offset >= partition.next)
    if (offsets !== undefined) this.#partitions.passGap(partition, offsets[0]!)
    const isIsolated =
      needsIsolation(group.config, partition) || partition.next < (partition.isolateBelow ?? 0)
    const count = isIsolated ? 1 : Math.min(limit, offsets?.length ?? log.end - partition.next)
    const runs: RecordRun[] =
      offsets === undefined
        ? [[partition.index, partition.next, count]]
        : toRuns(offsets.slice(0, count).map((offset) => ({ partition: partition.index, offset })))
    runs.splice(GROUP_LIMITS.runsPerDelivery)
    const [, lastFirst, lastCount] = runs.at(-1)!
    this.#partitions.raiseFence(partition, 'assigned')
    partition.leaseEnd = lastFirst + lastCount
    state.passTurn(partition)
    return state.newDelivery(group, { id: partition.fence, request, runs, isIsolated, worker })
  }

  held(delivery: Delivery): RecordId[] {
    const { next, leaseEnd } = partitionOf(delivery)
    return recordsInRuns(delivery.runs).filter(({ offset }) => offset >= next && offset < leaseEnd)
  }

  attempt(partition: GroupPartition, offset: number): number {
    return offset === partition.next ? partition.attempts + 1 : 1
  }

  settle(group: ConsumerGroup, command: SettleCommand): Results['settle'] {
    const { verdicts, foreign: lost } = verdictsOf(command)
    const delivery = this.#state.deliveryOf(group, command.delivery)
    ackBeforeNack(verdicts)
    const pending = verdicts.filter(
      ({ id, isNamed }) => isNamed || !wasNamedBefore(group, command.delivery, id, delivery !== undefined),
    )
    let settled = 0
    const remaining: RecordId[] = []
    for (const { id, outcome } of pending) {
      const partition = group.partitions[id.partition]
      if (outcome === undefined) remaining.push(id)
      else if (partition !== undefined && this.#settleRecord(partition, command.delivery, id.offset, outcome))
        settled++
      else lost.push(id)
      if (partition?.fence === command.delivery) this.#passToNextRun(partition, (delivery ?? command).runs)
    }
    this.#unblockIfFinished(group, command.delivery, verdicts)
    const expiresAt = delivery && this.#endOrExtend(delivery, command)
    const extendedEnd = expiresAt === undefined ? 0 : partitionOf(delivery!).leaseEnd
    if (command.extend === true) lost.push(...remaining.filter(({ offset }) => offset >= extendedEnd))
    return { settled, lost, expiresAt }
  }

  expire(delivery: Delivery): void {
    const partition = partitionOf(delivery)
    this.#partitions.fail(partition, expiryOf(delivery))
    if (!delivery.isIsolated && needsIsolation(delivery.group.config, partition))
      partition.isolateBelow = partition.leaseEnd
    this.#partitions.free(partition)
  }

  #hasMembers(group: ConsumerGroup): boolean {
    return group.members.size > 0 || this.#partitions.isKafkas(group)
  }

  /** Applies the ack, nack or release of one record. Returns false if it is rejected, for example because the delivery is stale. */
  #settleRecord(
    partition: GroupPartition,
    delivery: number,
    offset: number,
    outcome: RecordOutcome,
  ): boolean {
    if (delivery <= partition.seekFence) return false
    const isAck = outcome.as === 'done'
    const isCurrent = partition.fence === delivery
    if (offset < partition.next && partition.records?.get(offset) === undefined) return true
    if (!isCurrent) return false
    if (offset >= partition.leaseEnd) return !isAck
    if (isAck) {
      // The position cannot pass a record that is not done.
      if (offset !== partition.next) return false
      this.#partitions.commit(partition, offset + 1)
      return true
    }
    // A nack or release also gives back all later records of the delivery, so that none overtakes this one.
    partition.leaseEnd = offset
    this.#state.save(partition)
    if (!this.#state.deliveries.has(delivery)) {
      // The lease has expired, which already counted this attempt. Only make sure that the delivery can no longer ack late.
      this.#partitions.raiseFence(partition, 'failed')
      return false
    }
    if (offset !== partition.next) this.#state.countOutcome(partition.group, outcome.as)
    else this.#partitions.fail(partition, outcome)
    return true
  }

  /** If the position is at the end of one of the delivery's offset ranges, moves it across the gap to the next range. */
  #passToNextRun(partition: GroupPartition, runs: readonly RecordRun[]): void {
    for (let index = 1; index < runs.length; index++) {
      const [, first, count] = runs[index - 1]!
      if (partition.next === first + count)
        this.#partitions.passGap(partition, Math.min(runs[index]![1], partition.leaseEnd))
    }
  }

  /** Frees a partition that was blocked by a delivery from before a seek, once that delivery's worker has finished. */
  #unblockIfFinished(group: ConsumerGroup, delivery: number, verdicts: readonly RecordVerdict[]): void {
    const last = verdicts.at(-1)
    const partition = last && group.partitions[last.id.partition]
    if (partition?.formerHolder !== delivery) return
    const isFinished =
      last?.outcome?.as === 'done' ||
      verdicts.some(({ outcome }) => outcome?.as === 'failed') ||
      verdicts.every(({ outcome }) => outcome !== undefined)
    if (isFinished) this.#partitions.free(partition)
  }

  #endOrExtend(delivery: Delivery, { extend = false }: SettleCommand): number | undefined {
    const partition = partitionOf(delivery)
    if (partition.next >= partition.leaseEnd) this.#partitions.free(partition)
    // Do not extend a fetching worker's lease once members have joined. Members have priority, and get the partition when it expires.
    else if (extend && !this.#hasMembers(delivery.group)) return this.#state.extend(delivery)
    return undefined
  }
}

function partitionOf({ group, runs }: Delivery): GroupPartition {
  return group.partitions[runs[0]![0]]!
}

/** Acknowledges the unreported records before the first nack, because workers process an ordered delivery in sequence. */
function ackBeforeNack(verdicts: readonly RecordVerdict[]): void {
  const nacked = verdicts.findIndex(({ outcome }) => outcome?.as === 'failed')
  for (let index = 0; index < nacked; index++) verdicts[index]!.outcome ??= { as: 'done' }
}

function wasNamedBefore(group: ConsumerGroup, delivery: number, id: RecordId, isLive: boolean): boolean {
  const partition = group.partitions[id.partition]
  if (partition?.fence !== delivery) return false
  return id.offset === partition.leaseEnd || (isLive && id.offset < partition.next)
}
