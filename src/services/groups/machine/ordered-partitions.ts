import { invariant } from '../../../base/invariant.ts'
import { UNTRIED } from './open-records.ts'
import {
  backoffMs,
  EXPIRED,
  expiryDelayMs,
  isExhausted,
  isWithMember,
  needsIsolation,
  failureDelayMs,
  storedReason,
} from './policy.ts'
import type { RecordOutcome } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import type { ConsumerGroup, StoredMember, GroupPartition } from './state.ts'
import type { FenceCause } from './views.ts'

/** The state changes of an ordered partition (position, fencing token, owner), shared by members and by workers that fetch. */
export class OrderedPartitions {
  /** Groups that need a rebalance at the end of the current command. */
  readonly unbalanced = new Set<ConsumerGroup>()
  readonly #state: ShardState

  constructor(state: ShardState) {
    this.#state = state
  }

  isFree(partition: GroupPartition): boolean {
    return partition.stagedCount === 0 && this.isUnheld(partition) && !this.isKafkas(partition.group)
  }

  /** Whether members of Kafka's classic protocol hold all partitions of the group. */
  isKafkas(group: ConsumerGroup): boolean {
    return this.#state.kafka.holds(group)
  }

  /** Whether no member of the ordered group, and no delivery, may be working on the partition. */
  isUnheld({ owner, releaseBy, fence }: GroupPartition): boolean {
    return owner === undefined && releaseBy === undefined && !this.#state.deliveries.has(fence)
  }

  /** Issues a new fencing token for the partition. Commands that carry the previous one no longer have an effect. */
  raiseFence(partition: GroupPartition, cause: FenceCause): void {
    partition.fence = ++this.#state.serial
    partition.cause = cause
    partition.leaseEnd = 0
    partition.silence = undefined
    this.#saveAndNotify(partition)
  }

  assign(partition: GroupPartition, member: StoredMember): void {
    invariant(this.isFree(partition), 'Only a free partition gets an owner.')
    partition.owner = member.name
    member.partitions.add(partition)
    partition.group.counters.moves++
    this.raiseFence(partition, 'assigned')
  }

  setReleaseBy(partition: GroupPartition, releaseBy: number | undefined): void {
    if (partition.releaseBy === releaseBy) return
    partition.releaseBy = releaseBy
    this.#saveAndNotify(partition)
  }

  free(partition: GroupPartition): void {
    this.#removeHolder(partition)
    partition.formerHolder = undefined
    partition.releaseBy = undefined
    this.#state.save(partition)
    this.skipTrimmed(partition)
  }

  /** Call it when a transaction with a staged ack or offset for this partition ends. Frees the partition if nothing else holds it. */
  unstage(partition: GroupPartition): void {
    invariant(partition.stagedCount > 0, 'A staged ack or offset ends once.')
    partition.stagedCount--
    this.#state.changed.add(partition.group)
    if (this.isFree(partition)) this.free(partition)
  }

  /** Takes the partition from a member or delivery that may still be working, and keeps it unassigned until that worker has stopped. */
  block(partition: GroupPartition, holder: string | number, until: number): void {
    this.#removeHolder(partition)
    partition.formerHolder = holder
    partition.releaseBy = Math.min(partition.releaseBy ?? Infinity, until)
    this.#state.save(partition)
  }

  /** Acknowledges everything below `next`. */
  commit(partition: GroupPartition, next: number): void {
    if (next <= partition.next) return
    this.#state.countOutcome(partition.group, 'done', next - partition.next)
    this.#moveTo(partition, next)
  }

  /** Ends an unsuccessful attempt of the record at the position. Without capacity to park it, the record keeps being retried. */
  fail(partition: GroupPartition, outcome: RecordOutcome): void {
    const state = this.#state
    const { group, index, next } = partition
    const attempts = partition.attempts + 1
    const reason = storedReason(outcome)
    state.countOutcome(group, outcome.as)
    if (next < partition.start) return this.skipTo(partition, partition.start)
    if (outcome.as === 'released') return this.#holdBack(partition, outcome.delayMs ?? 0)
    // Do not park the record while an open transaction may still acknowledge it.
    const mayPark = state.headroom(group) > 0 && partition.stagedCount === 0
    if ((outcome.park === true || isExhausted(group.config, attempts)) && mayPark) {
      state.setRecord(partition, next, { ...UNTRIED, state: 'parked', attempts, time: state.wallMs, reason })
      return this.#moveTo(partition, next + 1)
    }
    const id = { partition: index, offset: next }
    partition.attempts = attempts
    partition.reason = reason
    partition.expiries = outcome.as === 'abandoned' ? partition.expiries + 1 : 0
    if (outcome.as === 'abandoned')
      this.#holdBack(partition, expiryDelayMs(group.config, partition.expiries, id))
    else
      this.#holdBack(
        partition,
        failureDelayMs(outcome, attempts === 1 ? 0 : backoffMs(group.config, attempts - 1, id)),
      )
  }

  /**
   * Counts a failed attempt for the partition's next record if its owner died while holding records. That record may not be the cause: its
   * ack may have been lost, or another partition's record crashed the owner. So it is parked only if the owner held no other record.
   */
  countSilence(partition: GroupPartition): void {
    const { silence, group, next, attempts } = partition
    if (silence === undefined) return
    partition.silence = undefined
    const isCounted = silence.isAlone || !isExhausted(group.config, attempts + 1)
    if (isCounted) this.fail(partition, EXPIRED)
    if (!isCounted || (partition.next === next && needsIsolation(group.config, partition)))
      partition.isolateBelow = Math.max(partition.isolateBelow ?? 0, silence.endOffset)
    this.#state.save(partition)
  }

  /** Ends the delay of the record at the position. Returns false if that record is not waiting. */
  retryNow(partition: GroupPartition): boolean {
    if (partition.retryAt === undefined) return partition.attempts > 0 && this.isFree(partition)
    partition.retryAt = undefined
    this.#saveAndNotify(partition)
    return true
  }

  /** Parks the record at the position, and makes the worker resume after it. Returns false if the record was trimmed. */
  park(partition: GroupPartition): boolean {
    const state = this.#state
    const { group, next, owner, retryAt, reason } = partition
    if (next < partition.start) return false
    const delivery = state.deliveries.get(partition.fence)
    const isRunning =
      delivery !== undefined || (owner !== undefined && retryAt === undefined && !group.paused)
    const attempts = partition.attempts + Number(isRunning)
    if (delivery !== undefined) this.block(partition, delivery.id, delivery.expiresAt)
    state.setRecord(partition, next, { ...UNTRIED, state: 'parked', attempts, time: state.wallMs, reason })
    this.raiseFence(partition, 'failed')
    this.#moveTo(partition, next + 1)
    return true
  }

  seek(partition: GroupPartition, offset: number): void {
    this.#restartAt(partition, offset)
    this.skipTo(partition, partition.start)
  }

  /** Moves the position back to `end` after the log has lost its tail. A position not beyond `end` stays, as does its Kafka commit. */
  truncate(partition: GroupPartition, end: number): void {
    const { next, isUnset } = partition
    if (next > end) this.#restartAt(partition, end)
    else {
      this.#newSource(partition)
      this.#passTo(partition, next)
    }
    partition.isUnset = isUnset
    this.skipTo(partition, partition.start)
  }

  /** Applies a Kafka offset commit. A non-owner's commit acts as a seek if it moves backwards or another worker holds the partition. */
  store(partition: GroupPartition, offset: number, isByOwner: boolean): void {
    const { next, isUnset, storedOffset = Infinity } = partition
    // The position is already past this offset, because it skipped trimmed records or a gap that the consumer has not reached yet. Store
    // the commit without moving the position back, or those offsets would be counted as lost or skipped again.
    if (offset >= storedOffset && offset < next && !isUnset) {
      partition.storedOffset = offset
      return this.#state.save(partition)
    }
    if (!isByOwner && (offset < next || !this.isUnheld(partition))) this.#restartAt(partition, offset)
    else if (offset > next && !isUnset) this.#state.countOutcome(partition.group, 'done', offset - next)
    this.#moveTo(partition, offset)
    partition.storedOffset = offset
    // If the offset is below the known log start, lower that, so that the next trim check counts the missing records as lost.
    partition.start = Math.min(partition.start, offset)
  }

  /** Moves the position to the end of a gap, unless a worker may hold the record that was there and still finish it. */
  skipGap(partition: GroupPartition, end: number): void {
    if (!this.#state.deliveries.has(partition.fence) && !isWithMember(partition)) this.passGap(partition, end)
  }

  /** Moves the position to the end of a gap. This resets the attempts and the retry delay, which belonged to the removed record. */
  passGap(partition: GroupPartition, end: number): void {
    if (end <= partition.next) return
    partition.group.counters.skipped += end - partition.next
    this.#passTo(partition, end)
  }

  /** Skips trimmed records and counts them as lost, but only in a free partition, because a worker may have read them already. */
  skipTrimmed(partition: GroupPartition): void {
    if (this.isFree(partition)) this.skipTo(partition, partition.start)
  }

  /** Counts the records from the position up to `logStart` as lost. */
  skipTo(partition: GroupPartition, logStart: number): void {
    if (logStart <= partition.next) return
    if (!partition.isUnset) this.#state.countLost(partition.group, logStart - partition.next)
    this.#passTo(partition, logStart)
  }

  deadlinePassed(partition: GroupPartition): void {
    const { now } = this.#state
    if ((partition.retryAt ?? Infinity) <= now) partition.retryAt = undefined
    if ((partition.releaseBy ?? Infinity) <= now) {
      this.countSilence(partition)
      this.free(partition)
    }
    this.#saveAndNotify(partition)
  }

  #holdBack(partition: GroupPartition, delayMs: number): void {
    partition.retryAt = delayMs > 0 ? this.#state.now + delayMs : undefined
    this.#state.save(partition)
  }

  #removeHolder(partition: GroupPartition): void {
    const { group, owner, fence } = partition
    const delivery = this.#state.deliveries.get(fence)
    if (delivery !== undefined) this.#state.removeDelivery(delivery)
    if (owner !== undefined) group.members.get(owner)!.partitions.delete(partition)
    partition.owner = undefined
    partition.silence = undefined
    if (group.members.size > 0) this.unbalanced.add(group)
  }

  #restartAt(partition: GroupPartition, offset: number): void {
    this.#newSource(partition)
    this.#state.closeRecords(partition, (parked) => parked >= offset)
    this.#moveTo(partition, offset)
  }

  #newSource(partition: GroupPartition): void {
    const delivery = this.#state.deliveries.get(partition.fence)
    if (delivery !== undefined) this.block(partition, delivery.id, delivery.expiresAt)
    this.raiseFence(partition, 'seek')
    partition.seekFence = partition.fence
    partition.isolateBelow = undefined
  }

  #moveTo(partition: GroupPartition, next: number): void {
    partition.isUnset = undefined
    partition.storedOffset = undefined
    this.#state.annotate(partition, undefined, undefined)
    this.#passTo(partition, next)
  }

  /** Moves the position and resets the retry state. Unlike `#moveTo`, it keeps the offset and metadata that Kafka has committed. */
  #passTo(partition: GroupPartition, next: number): void {
    if (partition.retryAt !== undefined) this.#state.reassigned.add(partition.group)
    partition.next = next
    partition.attempts = 0
    partition.expiries = 0
    partition.reason = undefined
    partition.retryAt = undefined
    partition.silence = undefined
    this.#state.save(partition)
  }

  #saveAndNotify(partition: GroupPartition): void {
    this.#state.save(partition)
    if (partition.owner !== undefined) this.#state.reassigned.add(partition.group)
  }
}
