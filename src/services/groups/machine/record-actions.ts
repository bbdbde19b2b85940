import type { RecordAction, RecordId } from '../port/status.ts'
import { cancellable, cancelRecord, hasRoomToCancel } from './cancellations.ts'
import type { ActCommand, ShardRefusal, ResultOf } from './commands.ts'
import { UNTRIED } from './open-records.ts'
import type { OrderedPartitions } from './ordered-partitions.ts'
import type { QueueRecords } from './queue-records.ts'
import { isInRuns, recordsInRuns } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import { REQUESTS_REMEMBERED, type ConsumerGroup, type GroupPartition } from './state.ts'

const NO_REPLAY: ShardRefusal = {
  error: 'invalid-field',
  detail: 'An ordered group cannot replay parked records, because they would be out of order.',
  hint: 'Dismiss them, or seek back.',
}
const NO_CAPACITY: ShardRefusal = {
  error: 'invalid-field',
  detail: 'The group has no room to park these records.',
  hint: 'Dismiss parked records, or raise maxOpen.',
}

/** Applies what an operator does to single records. An action changes no record but those that it names. */
export class RecordActions {
  readonly #state: ShardState
  readonly #queue: QueueRecords
  readonly #ordered: OrderedPartitions

  constructor(state: ShardState, queue: QueueRecords, ordered: OrderedPartitions) {
    this.#state = state
    this.#queue = queue
    this.#ordered = ordered
  }

  act(group: ConsumerGroup, { request, action, runs, waiting = [], isNamed }: ActCommand): ResultOf<'act'> {
    const state = this.#state
    // Answer a repeated request from memory. Applying it again could hit a record that has since returned to the same state.
    const repeated = group.actRequests.find(([known]) => known === request)
    if (repeated !== undefined) return repeated[1]
    const receipt = state.receiptOf(group, request)
    if (receipt !== undefined) return { changed: receipt.changed }
    const records = recordsInRuns(runs).filter((id) => action !== 'park' || !this.#isStaged(group, id))
    const refusal = this.#refusal(group, action, records)
    if (refusal !== undefined) return refusal
    const cancelled = group.mode === 'queue' && action === 'park' ? cancellable(group, waiting) : []
    if (!hasRoomToCancel(state, group, cancelled)) return NO_CAPACITY
    for (const record of cancelled) cancelRecord(state, group, record)
    const result = { changed: cancelled.length + this.#applyTo(group, action, records) }
    if (isNamed === true && result.changed > 0)
      state.addReceipt({ kind: 'receipt', group, id: ++state.serial, request, ...result })
    group.actRequests = [...group.actRequests, [request, result] as const].slice(-REQUESTS_REMEMBERED)
    state.save(group)
    return result
  }

  /** Whether an open transaction may still ack the record. It must not be parked then, or a replay would store its outputs twice. */
  #isStaged({ mode, partitions }: ConsumerGroup, id: RecordId): boolean {
    const partition = partitions[id.partition]
    if (mode === 'ordered') return (partition?.stagedCount ?? 0) > 0
    const record = partition?.records?.get(id.offset)
    const staged = record && this.#state.staged.get(record.delivery)
    return staged?.some((runs) => isInRuns(runs, id)) ?? false
  }

  #refusal(
    group: ConsumerGroup,
    action: RecordAction,
    records: readonly RecordId[],
  ): ShardRefusal | undefined {
    if (group.mode === 'queue') return undefined
    if (action !== 'park') return action === 'replay' ? NO_REPLAY : undefined
    return atPositions(group, records).size > this.#state.headroom(group) ? NO_CAPACITY : undefined
  }

  #applyTo(group: ConsumerGroup, action: RecordAction, records: readonly RecordId[]): number {
    if (group.mode === 'queue' && action === 'park') return this.#queue.park(group, records)
    let count = 0
    if (group.mode === 'ordered' && action !== 'dismiss') {
      for (const partition of atPositions(group, records))
        if (action === 'park' ? this.#ordered.park(partition) : this.#ordered.retryNow(partition)) count++
      return count
    }
    const { now } = this.#state
    for (const { partition: index, offset } of records) {
      const partition = group.partitions[index]
      const record = partition?.records?.get(offset)
      if (partition === undefined || record?.state !== (action === 'retry' ? 'delayed' : 'parked')) continue
      count++
      const cancellation = partition.cancellations?.get(offset)
      if (action === 'dismiss') this.#state.setRecord(partition, offset, undefined)
      else if (cancellation !== undefined) {
        // A replay gives the record its place in line back, so that it overtakes no other.
        this.#state.removeCancellation(cancellation)
        this.#state.setRecord(partition, offset, undefined)
      } else if (action === 'replay')
        this.#state.setRecord(partition, offset, { ...UNTRIED, time: now, key: record.key })
      else if (record.time > now) this.#state.setRecord(partition, offset, { ...record, time: now })
    }
    return count
  }
}

/** The ordered partitions whose next record is among these. */
function atPositions({ partitions }: ConsumerGroup, records: readonly RecordId[]): Set<GroupPartition> {
  return new Set(
    records.flatMap(({ partition, offset }) =>
      partitions[partition]?.next === offset ? partitions[partition] : [],
    ),
  )
}
