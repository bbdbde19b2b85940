import type { RecordId } from '../../types/group-status.ts'
import type { Results, SettleCommand } from './commands.ts'
import type { OpenRecord } from './open-records.ts'
import { backoffMs, countOutcome, EXPIRED, isExhausted, storedReason } from './policy.ts'
import { recordsOf, verdictsOf, type Outcome } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import type { Delivery, Group, Partition } from './state.ts'

/** Decides what happens to the leased records of a queue: acks, nacks, releases, expiries and seeks. */
export class QueueRecords {
  readonly #state: ShardState

  constructor(state: ShardState) {
    this.#state = state
  }

  held({ group, id, runs }: Delivery): RecordId[] {
    return recordsOf(runs).filter((record) => isLeasedTo(find(group, record), id))
  }

  attempt(partition: Partition, offset: number): number {
    return partition.records!.get(offset)!.attempts
  }

  settle(group: Group, command: SettleCommand): Results['settle'] {
    const delivery = this.#state.deliveryOf(group, command.delivery)
    const { verdicts, foreign: lost } = verdictsOf(command)
    const remaining: RecordId[] = []
    let settled = 0
    for (const { id, outcome, isNamed } of verdicts) {
      const record = find(group, id)
      // While a delivery exists, only its own settlements take records from it.
      const wasNamedBefore =
        delivery === undefined
          ? record?.delivery === command.delivery && record.isReturned
          : !isLeasedTo(record, delivery.id)
      if (!isNamed && wasNamedBefore) continue
      if (outcome === undefined) remaining.push(id)
      else if (this.settleRecord(group, command.delivery, id, outcome)) settled++
      else lost.push(id)
    }
    const expiresAt = delivery && this.#endOrExtend(delivery, command)
    if (command.extend === true && expiresAt === undefined) lost.push(...remaining)
    return { settled, lost, expiresAt }
  }

  /** Returns false if the delivery has lost the record. A repetition returns true again. */
  settleRecord(
    group: Group,
    delivery: number,
    { partition: index, offset }: RecordId,
    outcome: Outcome,
  ): boolean {
    const partition = group.partitions[index]
    if (partition === undefined || delivery <= partition.seekFence) return false
    const record = partition.records?.get(offset)
    if (record === undefined) return offset < partition.next
    if (record.delivery !== delivery) return false
    if (record.isReturned) return outcome.as !== 'done'
    if (outcome.as === 'done') {
      countOutcome(group, outcome)
      this.#state.setRecord(partition, offset, undefined)
      return true
    }
    if (record.state === 'leased') this.retry(partition, offset, { ...record, isReturned: true }, outcome)
    // The expiry has already counted this attempt. The delivery only loses its right to a late ack.
    else this.#state.setRecord(partition, offset, { ...record, delivery: 0 })
    return record.state === 'leased'
  }

  expire(delivery: Delivery): void {
    const { group } = delivery
    for (const id of this.held(delivery))
      this.retry(group.partitions[id.partition]!, id.offset, find(group, id)!, EXPIRED)
    this.#state.removeDelivery(delivery)
    this.#finishSeeks(delivery)
  }

  /** Ends an unsuccessful lease of a record. */
  retry(partition: Partition, offset: number, record: OpenRecord, outcome: Outcome): void {
    const state = this.#state
    const { group } = partition
    const set = (change: Partial<OpenRecord>): void =>
      state.setRecord(partition, offset, { ...record, ...change })
    countOutcome(group, outcome)
    if (offset < partition.start) {
      state.setRecord(partition, offset, undefined)
      state.countLost(group, 1)
    } else if (outcome.as === 'released') {
      set({ state: 'waiting', time: state.now + (outcome.delayMs ?? 0), attempts: record.attempts - 1 })
    } else if (isExhausted(group.config, record.attempts)) {
      set({ state: 'parked', time: state.wallMs, reason: storedReason(outcome) })
    } else if (outcome.as === 'abandoned') {
      set({ state: 'waiting', time: state.now, expiries: record.expiries + 1 })
    } else {
      set({
        state: 'waiting',
        time: state.now + (outcome.delayMs ?? backoffMs(group.config, record.attempts)),
      })
    }
  }

  /**
   * Records from `offset` on become new again. Earlier ones stay open, except that a forward seek skips those that wait.
   * The seek waits until no record of the partition is leased. Otherwise two workers could hold the same record.
   */
  seek(partition: Partition, offset: number): void {
    const state = this.#state
    const mustWait = (partition.records?.counts.leased ?? 0) > 0
    partition.seekTo = mustWait ? offset : undefined
    if (!mustWait) {
      const isForward = offset > partition.next
      state.closeRecords(partition, (at, record) => at >= offset || (isForward && record.state === 'waiting'))
      partition.next = offset
      partition.seekFence = ++state.serial
      this.skipTrimmed(partition)
    }
    state.save(partition)
  }

  /** The time until every waiting seek has taken effect. */
  seekWaitMs(group: Group): number {
    let waitMs = 0
    if (group.partitions.every(({ seekTo }) => seekTo === undefined)) return waitMs
    for (const delivery of group.deliveries.values())
      if (delaysSeek(group, this.held(delivery)))
        waitMs = Math.max(waitMs, delivery.expiresAt - this.#state.now)
    return waitMs
  }

  skipTrimmed(partition: Partition): void {
    if (partition.next >= partition.start) return
    this.#state.countLost(partition.group, partition.start - partition.next)
    partition.next = partition.start
    this.#state.save(partition)
  }

  #endOrExtend(delivery: Delivery, { extend = false }: SettleCommand): number | undefined {
    const held = this.held(delivery)
    if (held.length === 0) this.#state.removeDelivery(delivery)
    this.#finishSeeks(delivery)
    return extend && held.length > 0 && !delaysSeek(delivery.group, held)
      ? this.#state.extend(delivery)
      : undefined
  }

  #finishSeeks({ group, runs }: Delivery): void {
    for (const [index] of runs) {
      const partition = group.partitions[index]!
      if (partition.seekTo !== undefined) this.seek(partition, partition.seekTo)
    }
  }
}

function find(group: Group, { partition, offset }: RecordId): OpenRecord | undefined {
  return group.partitions[partition]?.records?.get(offset)
}

function isLeasedTo(record: OpenRecord | undefined, delivery: number): boolean {
  return record?.state === 'leased' && record.delivery === delivery
}

function delaysSeek(group: Group, held: readonly RecordId[]): boolean {
  return held.some(({ partition }) => group.partitions[partition]!.seekTo !== undefined)
}
