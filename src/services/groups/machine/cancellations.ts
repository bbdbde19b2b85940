// Records of a queue that were parked before the group reached them. See "Cancellations" in DESIGN.md.
import { GROUP_LIMITS, limitsKeys } from '../port/settings.ts'
import type { KeyedRecord } from './commands.ts'
import { UNTRIED } from './open-records.ts'
import type { ShardState } from './shard-state.ts'
import type { ConsumerGroup, GroupPartition } from './state.ts'

type Place = Pick<KeyedRecord, 'offset' | 'key'>

/** Whether a lease or a refill has yet to come to the record: it is ahead of the position, or in the backlog of its key. */
export function isUnreached({ next, backlogs }: GroupPartition, { offset, key }: Place): boolean {
  return offset >= next || (key !== undefined && offset >= (backlogs?.get(key)?.from ?? Infinity))
}

/** Those of the records that still wait for their first delivery, each once. */
export function cancellable({ partitions }: ConsumerGroup, records: readonly KeyedRecord[]): KeyedRecord[] {
  const distinct = new Map(records.map((record) => [`${record.partition}@${record.offset}`, record]))
  return [...distinct.values()].filter((record) => {
    const { offset } = record
    const own = partitions[record.partition]
    if (own === undefined || offset < own.start || !isUnreached(own, record)) return false
    return own.records?.get(offset) === undefined && own.cancellations?.has(offset) !== true
  })
}

/** A place under `maxOpen` must stay free, or the cancelled records would stop those before them. */
export function hasRoomToCancel(
  state: ShardState,
  group: ConsumerGroup,
  records: readonly KeyedRecord[],
): boolean {
  const { length } = records
  if (length === 0) return true
  const known = group.partitions.reduce((sum, { cancellations }) => sum + (cancellations?.size ?? 0), 0)
  return (
    known + length <= group.config.maxOpen &&
    state.totals.cancellations + length <= GROUP_LIMITS.openPerShard &&
    records.every(({ partition }) => length < state.headroomForNew(group, group.partitions[partition]))
  )
}

export function cancelRecord(
  state: ShardState,
  group: ConsumerGroup,
  { partition, offset, key }: KeyedRecord,
): void {
  state.addCancellation({ kind: 'cancellation', group, partition, offset, key })
  state.setRecord(group.partitions[partition]!, offset, {
    ...UNTRIED,
    state: 'parked',
    time: state.wallMs,
    key: limitsKeys(group.config) ? key : undefined,
  })
}

/** Forgets the cancellations that the position and the backlogs have passed. */
export function forgetPassed(state: ShardState, partition: GroupPartition): void {
  for (const cancellation of partition.cancellations?.values() ?? [])
    if (!isUnreached(partition, cancellation)) state.removeCancellation(cancellation)
}

/** Forgets the trimmed cancellations, which must not count as lost a second time. Returns how many were ahead of the position. */
export function forgetTrimmed(
  state: ShardState,
  { cancellations, backlogs, start, next }: GroupPartition,
): number {
  let aheadCount = 0
  for (const cancellation of cancellations?.values() ?? []) {
    const { offset, key } = cancellation
    if (offset >= start) continue
    state.removeCancellation(cancellation)
    const backlog = key === undefined ? undefined : backlogs?.get(key)
    if (offset >= next) aheadCount++
    else if (backlog !== undefined) {
      backlog.count--
      state.save(backlog)
    }
  }
  return aheadCount
}
