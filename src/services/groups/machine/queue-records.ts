import { invariant } from '../../../base/invariant.ts'
import type { RecordId } from '../port/status.ts'
import { forgetPassed, forgetTrimmed } from './cancellations.ts'
import { countInRuns, type Results, type SettleCommand } from './commands.ts'
import type { KeyBacklogs } from './key-backlogs.ts'
import type { OpenRecord } from './open-records.ts'
import { backoffMs, expiryDelayMs, expiryOf, isExhausted, failureDelayMs, storedReason } from './policy.ts'
import { isInRuns, recordsInRuns, toRuns, verdictsOf, type RecordOutcome } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import type { Delivery, ConsumerGroup, GroupPartition } from './state.ts'

/** Decides what happens to the leased records of a queue: acks, nacks, releases, expiries and seeks. */
export class QueueRecords {
  readonly #state: ShardState
  readonly #backlogs: KeyBacklogs

  constructor(state: ShardState, backlogs: KeyBacklogs) {
    this.#state = state
    this.#backlogs = backlogs
  }

  held({ group, id, runs }: Delivery): RecordId[] {
    const held: RecordId[] = []
    for (const [partition, first, count] of runs) {
      const records = group.partitions[partition]?.records
      for (let offset = first; offset < first + count; offset++)
        if (isLeasedTo(records?.get(offset), id)) held.push({ partition, offset })
    }
    return held
  }

  attempt(partition: GroupPartition, offset: number): number {
    return partition.records!.get(offset)!.attempts
  }

  settle(group: ConsumerGroup, command: SettleCommand): Results['settle'] {
    const delivery = this.#state.deliveryOf(group, command.delivery)
    const { verdicts, foreign: lost } = verdictsOf(command)
    const remaining: RecordId[] = []
    let settled = 0
    let returnedCount = 0
    for (const { id, outcome, isNamed } of verdicts) {
      const record = find(group, id)
      const isHeld = isLeasedTo(record, command.delivery)
      if (isHeld && outcome !== undefined) returnedCount++
      // Only a release that takes effect holds the group, so a repeated one neither prolongs a hold nor undoes a resume.
      if (isHeld && command.holdGroup === true && outcome?.as === 'released') this.#hold(group, outcome)
      // Did the worker settle this record earlier? A live delivery loses records only that way, or to an operator (`taken`).
      const wasNamedBefore =
        delivery === undefined
          ? record?.delivery === command.delivery && record.isReturned
          : !isHeld && !isInRuns(delivery.taken ?? [], id)
      if (!isNamed && wasNamedBefore) {
        const isAsked = outcome !== undefined || command.extend === true
        if (isAsked && delivery !== undefined && wasNotRevived(delivery, id, record)) lost.push(id)
        continue
      }
      if (outcome === undefined) remaining.push(id)
      else if (this.settleRecord(group, command.delivery, id, outcome)) settled++
      else lost.push(id)
    }
    if (delivery !== undefined) this.#afterReturns(delivery, returnedCount)
    if (command.extend !== true) return { settled, lost, expiresAt: undefined }
    const expiresAt = this.extend(group, command, remaining)
    for (const id of remaining)
      if (!isLeasedTo(find(group, id), command.delivery) || isSought(group, id)) lost.push(id)
    return { settled, lost, expiresAt }
  }

  /** Applies one record's ack, nack or release. Returns false if the delivery has lost the record. Retrying a success returns true. */
  settleRecord(
    group: ConsumerGroup,
    delivery: number,
    { partition: index, offset }: RecordId,
    outcome: RecordOutcome,
  ): boolean {
    const partition = group.partitions[index]
    if (partition === undefined) return false
    const record = partition.records?.get(offset)
    if (record === undefined) return offset < partition.next && delivery > partition.seekFence
    if (record.delivery !== delivery) return false
    if (record.isReturned) return outcome.as !== 'done'
    if (outcome.as === 'done') {
      this.#state.countOutcome(group, 'done')
      this.#state.setRecord(partition, offset, undefined)
      return true
    }
    if (record.state === 'running') this.retry(partition, offset, { ...record, isReturned: true }, outcome)
    // The lease has expired, which already counted this attempt. Only make sure that the delivery can no longer ack late.
    else this.#state.setRecord(partition, offset, { ...record, delivery: 0 })
    return record.state === 'running'
  }

  /** Returns the new end of the lease, unless the delivery has no record left to work on. */
  extend(
    group: ConsumerGroup,
    { delivery: id }: SettleCommand,
    remaining: readonly RecordId[],
  ): number | undefined {
    const state = this.#state
    const delivery = state.deliveryOf(group, id)
    if (delivery !== undefined)
      return this.held(delivery).some((record) => !isSought(group, record))
        ? state.extend(delivery)
        : undefined
    // The lease has expired, but the worker was only late. Give it back the records that no other worker has started.
    const runs = toRuns(remaining.filter((record) => this.#revive(group, id, record)))
    if (runs.length === 0) return undefined
    const fields = { id, request: `revived ${id}`, runs, isIsolated: false, worker: undefined }
    const revived: Delivery = { ...state.newDelivery(group, fields), wasRepeated: true }
    state.addDelivery(revived)
    return revived.expiresAt
  }

  expire(delivery: Delivery): void {
    const { group } = delivery
    const outcome = expiryOf(delivery)
    for (const id of this.held(delivery))
      this.retry(group.partitions[id.partition]!, id.offset, find(group, id)!, outcome)
    this.#afterReturns(delivery)
  }

  /** Parks those of the records that are waiting or leased, and counts them. A worker that finishes one can still acknowledge it. */
  park(group: ConsumerGroup, records: readonly RecordId[]): number {
    const state = this.#state
    const taken = new Map<Delivery, RecordId[]>()
    let count = 0
    for (const id of records) {
      const record = find(group, id)
      if (record === undefined || record.state === 'parked') continue
      count++
      const partition = group.partitions[id.partition]!
      const isTrimmed = id.offset < partition.start
      // Reset `expiries`. Otherwise the record would look merely expired, and its worker could regain it by extending the lease.
      state.setRecord(
        partition,
        id.offset,
        isTrimmed ? undefined : { ...record, state: 'parked', time: state.wallMs, expiries: 0 },
      )
      if (isTrimmed) state.countLost(group, 1)
      if (record.state !== 'running') continue
      const delivery = state.deliveries.get(record.delivery)
      invariant(delivery !== undefined, 'A running record has a delivery.')
      if (!taken.has(delivery)) taken.set(delivery, recordsInRuns(delivery.taken ?? []))
      taken.get(delivery)!.push(id)
    }
    for (const [delivery, ids] of taken) {
      delivery.taken = toRuns(ids)
      state.save(delivery)
    }
    for (const delivery of taken.keys()) this.#afterReturns(delivery)
    return count
  }

  /** Ends an unsuccessful lease of a record. */
  retry(partition: GroupPartition, offset: number, record: OpenRecord, outcome: RecordOutcome): void {
    const state = this.#state
    const { group } = partition
    const set = (change: Partial<OpenRecord>): void =>
      state.setRecord(partition, offset, { ...record, ...change })
    state.countOutcome(group, outcome.as)
    if (offset < partition.start) {
      state.setRecord(partition, offset, undefined)
      return state.countLost(group, 1)
    }
    if (outcome.as === 'released')
      return set({
        state: 'delayed',
        time: state.now + (outcome.delayMs ?? 0),
        attempts: record.attempts - 1,
      })
    const past = {
      reason: storedReason(outcome),
      expiries: outcome.as === 'abandoned' ? record.expiries + 1 : 0,
    }
    if (outcome.park === true || isExhausted(group.config, record.attempts)) {
      const { deadLetterTopic, maxOpen } = group.config
      if (outcome.mayDismiss === true && deadLetterTopic === null && group.parked >= maxOpen / 2)
        return state.setRecord(partition, offset, undefined)
      return set({ ...past, state: 'parked', time: state.wallMs })
    }
    const id = { partition: partition.index, offset }
    const delayMs =
      outcome.as === 'abandoned'
        ? expiryDelayMs(group.config, past.expiries, id)
        : failureDelayMs(outcome, backoffMs(group.config, record.attempts, id))
    set({ ...past, state: 'delayed', time: state.now + delayMs })
  }

  /**
   * Records from `offset` on become new again. Earlier unfinished ones stay, but a forward seek drops all except the parked ones. The seek
   * waits until the leases of the affected records end. Otherwise two workers could hold the same record.
   */
  seek(partition: GroupPartition, offset: number): void {
    partition.seekTo = offset
    partition.releaseBy = undefined
    for (const { expiresAt } of this.#soughtDeliveries(partition))
      partition.releaseBy = Math.max(partition.releaseBy ?? 0, expiresAt)
    if (partition.releaseBy === undefined) this.finishSeek(partition)
    else this.#state.save(partition)
  }

  /** Drops the records from `end` on, which the log has lost, without waiting for their leases. Any pending seek is completed first. */
  truncate(partition: GroupPartition, end: number): void {
    this.finishSeek(partition)
    for (const cancellation of partition.cancellations?.values() ?? [])
      if (cancellation.offset >= end) this.#state.removeCancellation(cancellation)
    partition.seekTo = Math.min(partition.next, end)
    this.finishSeek(partition)
  }

  /** For a seek to the current position: drops earlier records that were never tried because they wait behind one with the same key. */
  skipUntried(partition: GroupPartition): void {
    this.#backlogs.seek(partition, Infinity)
    forgetPassed(this.#state, partition)
    this.#state.closeRecords(
      partition,
      (_, { state, key, attempts }) => state === 'delayed' && key !== undefined && attempts === 0,
    )
  }

  /** Completes a pending seek. Affected records that are still leased are taken away, since a worker could extend its lease forever. */
  finishSeek(partition: GroupPartition): void {
    const state = this.#state
    const { group, index, seekTo } = partition
    if (seekTo === undefined) return
    const deliveries = this.#soughtDeliveries(partition)
    state.closeRecords(
      partition,
      (offset, record) =>
        (offset >= seekTo && !partition.cancellations?.has(offset)) ||
        (record.state !== 'parked' && isSought(group, { partition: index, offset })),
    )
    this.#backlogs.seek(partition, seekTo)
    Object.assign(partition, {
      next: seekTo,
      seekTo: undefined,
      releaseBy: undefined,
      seekFence: ++state.serial,
    })
    forgetPassed(state, partition)
    this.skipTrimmed(partition)
    state.save(partition)
    for (const delivery of deliveries) if (this.held(delivery).length === 0) state.removeDelivery(delivery)
  }

  /** The time until every waiting seek has taken effect. */
  seekWaitMs({ mode, partitions }: ConsumerGroup): number {
    const { now } = this.#state
    return mode === 'queue' ? Math.max(0, ...partitions.map(({ releaseBy = now }) => releaseBy - now)) : 0
  }

  /** Moves the position past a gap. Does nothing while a seek is pending, as the position decides whether that goes forward or back. */
  skipGap(partition: GroupPartition, end: number): void {
    if (partition.seekTo !== undefined) return
    partition.group.counters.skipped += end - partition.next
    partition.next = end
    forgetPassed(this.#state, partition)
    this.#state.save(partition)
  }

  skipTrimmed(partition: GroupPartition): void {
    const cancelledCount = forgetTrimmed(this.#state, partition)
    this.#backlogs.trim(partition)
    if (partition.next >= partition.start) return
    const lostCount = partition.start - partition.next - cancelledCount
    if (lostCount > 0) this.#state.countLost(partition.group, lostCount)
    partition.next = partition.start
    this.#state.save(partition)
  }

  #hold(group: ConsumerGroup, { delayMs = 0 }: RecordOutcome): void {
    group.holdEndsAt = Math.max(group.holdEndsAt ?? 0, this.#state.now + delayMs)
    this.#state.save(group)
  }

  /** Undoes the expiry of a record that no other delivery has had since. */
  #revive(group: ConsumerGroup, delivery: number, id: RecordId): boolean {
    const partition = group.partitions[id.partition]
    const record = find(group, id)
    if (partition === undefined || record?.delivery !== delivery || record.isReturned) return false
    // A lease that ended at `timeoutMs` counts as a nack, not as an expiry, so it cannot be revived.
    if (record.state === 'running' || record.expiries === 0 || isSought(group, id)) return false
    if (group.running >= (group.config.maxConcurrency ?? Infinity)) return false
    // Refuse if the key is at its limit, or if parking has let later records of the key overtake this one.
    if (record.key !== undefined && (record.state === 'parked' || partition.records!.isKeyFull(record.key)))
      return false
    this.#state.setRecord(partition, id.offset, {
      ...record,
      state: 'running',
      time: 0,
      expiries: record.expiries - 1,
    })
    return true
  }

  /** Removes a delivery that holds nothing, and finishes the seeks that waited only for its records. */
  #afterReturns(delivery: Delivery, returnedCount = 0): void {
    const { group, runs } = delivery
    // Most commands settle a whole delivery at once, and then its records need not be looked up again.
    const isWhole = returnedCount === countInRuns(runs)
    if (isWhole || this.held(delivery).length === 0) this.#state.removeDelivery(delivery)
    for (const [index] of runs) {
      const partition = group.partitions[index]
      if (partition?.seekTo !== undefined && !hasSoughtLease(partition)) this.finishSeek(partition)
    }
  }

  #soughtDeliveries(partition: GroupPartition): Set<Delivery> {
    const { group, index, records } = partition
    const deliveries = new Set<Delivery>()
    for (const [offset, { state, delivery }] of records?.byOffset ?? [])
      if (state === 'running' && isSought(group, { partition: index, offset }))
        deliveries.add(this.#state.deliveries.get(delivery)!)
    return deliveries
  }
}

function find(group: ConsumerGroup, { partition, offset }: RecordId): OpenRecord | undefined {
  return group.partitions[partition]?.records?.get(offset)
}

/** Whether a delivery that was extended after its expiry failed to get this record back. The worker's token still lists it. */
function wasNotRevived(delivery: Delivery, id: RecordId, record: OpenRecord | undefined): boolean {
  if (record === undefined || (record.delivery === delivery.id && record.isReturned)) return false
  return !isInRuns(delivery.runs, id)
}

function isLeasedTo(record: OpenRecord | undefined, delivery: number): boolean {
  return record?.state === 'running' && record.delivery === delivery
}

/** Whether a waiting seek will skip the record, or make it new again. */
function isSought(group: ConsumerGroup, { partition, offset }: RecordId): boolean {
  const { seekTo, next } = group.partitions[partition]!
  return seekTo !== undefined && (offset >= seekTo || seekTo > next)
}

function hasSoughtLease({ group, index, records }: GroupPartition): boolean {
  for (const [offset, { state }] of records?.byOffset ?? [])
    if (state === 'running' && isSought(group, { partition: index, offset })) return true
  return false
}
