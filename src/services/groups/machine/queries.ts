// Read-only views of a group. `at` is the coordinator's current shard time, which is newer than the last entry.
import { leaseSettingsOf, limitsKeys } from '../port/settings.ts'
import type { GroupInfo, GroupStatus, GroupMemberStatus, ParkedRecord } from '../port/status.ts'
import type { LogRange, MemberInstance } from './commands.ts'
import { lowerBound } from './runs.ts'
import { newPartition, sortedPartitions, type ConsumerGroup, type GroupPartition } from './state.ts'
import type { MemberView, GroupPartitionView, RecordsAhead } from './views.ts'

/** A group's settings and positions. If a seek is still waiting for leases to end, its target is shown as the position. */
export function groupInfo({
  name,
  id,
  mode,
  selection,
  config,
  paused,
  revision,
  partitions,
}: ConsumerGroup): GroupInfo {
  const positions = partitions.map((partition) => ({
    partition: partition.index,
    nextOffset: partition.seekTo ?? partition.next,
    ...((limitsKeys(config) || partition.backlogs !== undefined) && { heldByKey: heldByKey(partition) }),
  }))
  return { name, id, mode, ...(selection && { selection }), config, paused, revision, positions }
}

/** 'fenced' if another instance has replaced this one, and 'gone' if the group does not know it. */
export function memberView(
  group: ConsumerGroup,
  { member, instance }: MemberInstance,
  at: number,
): MemberView | 'fenced' | 'gone' {
  const known = group.members.get(member)
  if (known?.instance !== instance) return known?.former.includes(instance) === true ? 'fenced' : 'gone'
  const partitions = sortedPartitions(known).map((partition) => ({
    partition: partition.index,
    fence: partition.fence,
    nextOffset: partition.next,
    attempt: partition.attempts + 1,
    isolateBelow: partition.isolateBelow,
    seekFence: partition.seekFence,
    cause: partition.cause,
    releaseInMs: releaseInMs(partition, at),
    releaseBy: partition.releaseBy,
    isBackingOff: partition.retryAt !== undefined,
  }))
  return { paused: group.paused, ...leaseSettingsOf(group.config), partitions }
}

/** The oldest member comes first. */
export function memberPartitions(group: ConsumerGroup): Omit<GroupMemberStatus, 'running' | 'heardMs'>[] {
  return [...group.members.values()]
    .sort((a, b) => a.id - b.id)
    .map((member) => ({
      member: member.name,
      partitions: sortedPartitions(member).map(({ index }) => index),
    }))
}

/** Computes a partition's status, which visits all its unfinished records. The group need not have the partition yet. */
export function partitionView(
  group: ConsumerGroup,
  index: number,
  log: Pick<LogRange, 'start' | 'end'> | undefined,
  at: number,
  ahead?: RecordsAhead,
): GroupPartitionView {
  const partition = group.partitions[index] ?? newPartition(group, index)
  const { next, records, cancellations, attempts, reason } = partition
  const start = Math.max(partition.start, log?.start ?? 0)
  const unseenFrom = ahead?.to ?? Math.max(next, start)
  let oldestOffset = ahead?.offsets.find((offset) => !cancellations?.has(offset)) ?? unseenFrom
  while (cancellations?.has(oldestOffset)) oldestOffset++
  let lag = (ahead?.offsets.length ?? 0) + Math.max(0, (log?.end ?? 0) - unseenFrom)
  if (isUndecided(partition)) lag = 0
  for (const [offset, { state }] of records?.byOffset ?? []) {
    if (state === 'parked' || offset < start) continue
    lag++
    oldestOffset = Math.min(oldestOffset, offset)
  }
  for (const { from, count } of partition.backlogs?.values() ?? []) {
    lag += count
    oldestOffset = Math.min(oldestOffset, Math.max(from, start))
  }
  for (const offset of cancellations?.keys() ?? []) {
    const isCounted =
      offset < next || offset >= unseenFrom || ahead?.offsets[lowerBound(ahead.offsets, offset)] === offset
    if (isCounted && lag > 0) lag--
  }
  const { running = 0, delayed = 0, parked = 0 } = records?.counts ?? {}
  const { leaseEnd, fence, owner, seekTo } = partition
  const isAtRest = leaseEnd <= next && attempts === 0 && owner === undefined && seekTo === undefined
  const delivery = leaseEnd > next ? [...group.deliveries.values()].find(({ id }) => id === fence) : undefined
  const orderedLeased = delivery?.runs.reduce(
    (sum, [, first, count]) => sum + Math.max(0, Math.min(leaseEnd, first + count) - Math.max(next, first)),
    0,
  )
  return {
    partition: index,
    // For an idle partition, show the position past any gap. The stored position catches up within seconds.
    nextOffset: isAtRest ? (ahead?.offsets[0] ?? ahead?.to ?? next) : next,
    highWatermark: log?.end,
    lag: log && lag,
    oldestOffset: lag > 0 ? oldestOffset : undefined,
    owner: partition.owner,
    releaseInMs: group.mode === 'ordered' ? releaseInMs(partition, at) : undefined,
    stuck: attempts > 0 ? { attempts, reason } : undefined,
    running: orderedLeased ?? running,
    delayed,
    parked,
  }
}

/** Whether the partition has no starting point yet. A Kafka consumer without a committed offset may begin at either end. */
export function isUndecided({ isUnset, attempts, leaseEnd, next }: GroupPartition): boolean {
  return isUnset === true && attempts === 0 && leaseEnd <= next
}

/** Sorted by partition, then by offset. */
export function parkedRecords(group: ConsumerGroup, limit: number): ParkedRecord[] {
  const page: ParkedRecord[] = []
  for (const { index, records } of group.partitions) {
    for (const offset of records?.parkedOffsets() ?? []) {
      if (page.length >= limit) return page
      const { attempts, reason, time } = records!.get(offset)!
      page.push({ partition: index, offset, attempts, reason, parkedAtMs: time })
    }
  }
  return page
}

/** The most common state among the group's unfinished records. `key` means waiting for an earlier record with the same key. */
export function largestBacklog(group: ConsumerGroup): GroupStatus['blockedBy'] {
  const counts = { running: 0, delayed: 0, parked: group.parked, key: group.backlogCount }
  for (const { records } of group.partitions) {
    if (records === undefined) continue
    counts.running += records.counts.running
    counts.delayed += records.counts.delayed - records.heldByKey
    counts.key += records.heldByKey
  }
  return (['parked', 'key', 'delayed', 'running'] as const).reduce((a, b) => (counts[b] > counts[a] ? b : a))
}

/** Counts the records that wait for an earlier one with the same key, both individually tracked ones and those in a `Backlog`. */
export function heldByKey({ records, backlogs }: GroupPartition): number {
  let count = records?.heldByKey ?? 0
  for (const backlog of backlogs?.values() ?? []) count += backlog.count
  return count
}

function releaseInMs({ releaseBy }: GroupPartition, at: number): number | undefined {
  return releaseBy === undefined ? undefined : Math.max(0, Math.floor(releaseBy - at))
}
