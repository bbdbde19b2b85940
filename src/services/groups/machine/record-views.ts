// The unfinished records of a group, as an operator sees them. `at` is the coordinator's current shard time.
import type { RecordId, RecordState, UnfinishedRecord } from '../port/status.ts'
import type { OpenRecord } from './open-records.ts'
import { isInRuns } from './runs.ts'
import type { Delivery, ConsumerGroup, GroupPartition } from './state.ts'

export interface ShardMoment {
  readonly at: number
  /** The wall-clock time, in epoch milliseconds, that corresponds to the shard time `at`. */
  readonly wallMs: number
  /** The high watermark of a partition, if it is known. */
  readonly endOf: (partition: number) => number | undefined
  readonly deliveryOf: (id: number) => Delivery | undefined
}

/**
 * Visits the records in these states, in no particular order. `stored` is undefined for the record at the position of an ordered partition,
 * because its state is kept in the partition instead of an `OpenRecord`.
 */
export function visitRecords(
  group: ConsumerGroup,
  states: readonly RecordState[],
  moment: ShardMoment,
  visit: (record: UnfinishedRecord, stored: OpenRecord | undefined) => void,
): void {
  for (const partition of group.partitions) {
    const record = group.mode === 'ordered' ? atPosition(partition, moment) : undefined
    if (record !== undefined && states.includes(record.state)) visit(record, undefined)
    const { records } = partition
    if (records === undefined || states.every((state) => records.counts[state] === 0)) continue
    for (const [offset, stored] of records.byOffset)
      if (states.includes(stored.state)) visit(viewOf(partition, offset, stored, moment), stored)
  }
}

/** Undefined unless the record is running, delayed or parked. */
export function openRecordView(
  group: ConsumerGroup,
  id: RecordId,
  moment: ShardMoment,
): UnfinishedRecord | undefined {
  const { offset } = id
  const partition = group.partitions[id.partition]
  if (partition === undefined) return undefined
  const stored = partition.records?.get(offset)
  if (stored !== undefined) return viewOf(partition, offset, stored, moment)
  if (group.mode === 'queue' || offset < partition.next) return undefined
  const first = atPosition(partition, moment)
  if (first === undefined || offset === partition.next) return first
  const isLeased = offset < partition.leaseEnd && isInRuns(moment.deliveryOf(partition.fence)?.runs ?? [], id)
  return isLeased ? { ...first, offset, attempts: 1, reason: undefined } : undefined
}

function viewOf(
  { index: partition, records }: GroupPartition,
  offset: number,
  { state, attempts, reason, time, delivery }: OpenRecord,
  moment: ShardMoment,
): UnfinishedRecord {
  if (state === 'parked') return { partition, offset, state, attempts, reason, parkedAtMs: time }
  if (state === 'running') {
    const { id, worker: holder, leasedAt } = moment.deliveryOf(delivery)!
    return {
      partition,
      offset,
      state,
      attempts,
      reason,
      delivery: id,
      holder,
      leasedAtMs: wallOf(leasedAt, moment),
    }
  }
  const isHeldByKey = records!.isHeldByKey(offset)
  return {
    partition,
    offset,
    state,
    attempts,
    reason,
    dueAtMs: isHeldByKey ? undefined : wallOf(time, moment),
  }
}

/** Describes an ordered partition's next record; undefined if untried. `leasedAtMs` is unknown for members, which report only positions. */
function atPosition(
  { group, index: partition, next: offset, fence, owner, attempts, reason, retryAt }: GroupPartition,
  moment: ShardMoment,
): UnfinishedRecord | undefined {
  const delivery = moment.deliveryOf(fence)
  const running = { partition, offset, state: 'running', attempts: attempts + 1, reason } as const
  if (delivery !== undefined)
    return {
      ...running,
      delivery: delivery.id,
      holder: delivery.worker,
      leasedAtMs: wallOf(delivery.leasedAt, moment),
    }
  const isSent = owner !== undefined && retryAt === undefined && !group.paused
  if (isSent && (attempts > 0 || offset < (moment.endOf(partition) ?? 0)))
    return { ...running, holder: owner }
  if (attempts === 0 && retryAt === undefined) return undefined
  return {
    partition,
    offset,
    state: 'delayed',
    attempts,
    reason,
    dueAtMs: wallOf(retryAt ?? moment.at, moment),
  }
}

function wallOf(shardTime: number, { at, wallMs }: ShardMoment): number {
  return Math.round(wallMs + shardTime - at)
}
