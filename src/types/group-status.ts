import type { GroupConfig, GroupMode } from './group-settings.ts'

/** The API writes it as `0@17`. */
export interface RecordId {
  readonly partition: number
  readonly offset: number
}

export interface GroupPosition {
  readonly partition: number
  readonly nextOffset: number
}

/** A consumer group as its shard stores it. */
export interface GroupInfo {
  readonly name: string
  /** Changes if the group is deleted and created again. */
  readonly id: number
  readonly mode: GroupMode
  readonly config: GroupConfig
  readonly paused: boolean
  /** Changes with every change by an administrator. Used as the ETag. */
  readonly revision: number
  readonly positions: readonly GroupPosition[]
}

export interface GroupSummary {
  readonly name: string
  readonly topic: string
  readonly mode: GroupMode
  readonly paused: boolean
  readonly members: number
  /** Retained records that are neither acknowledged nor parked. */
  readonly lag: number
  /** The age of the oldest of them, or 0. */
  readonly lagMs: number
  readonly parked: number
  /** Partitions that `lag` omits, because none of their replicas responded. */
  readonly unknownPartitions: number
  /** Ordered partitions whose next record has failed. */
  readonly stuckPartitions: number
  /** Fetches that wait for records or hold some. This is all that a coordinator knows of workers that are not members. */
  readonly fetches: number
  /** Set while no new records are leased. Names what holds most of the open records. */
  readonly blockedBy: 'leased' | 'waiting' | 'parked' | 'key' | 'shard' | undefined
  /** Undefined while the group is not sampled. */
  readonly rates: GroupRates | undefined
  /** Epoch milliseconds. */
  readonly usedAtMs: number
}

/** Records per second. */
export interface GroupRates {
  readonly appended: number
  readonly done: number
}

/** How a coordinator samples the lag of active groups. A group counts as idle after `windowMs` without a change. */
export const LAG_HISTORY = { intervalMs: 5_000, windowMs: 900_000, groupsPerShard: 100 } as const

export interface LagSample {
  /** Epoch milliseconds. */
  readonly atMs: number
  readonly lag: number
  readonly members: number
}

export interface GroupPage {
  readonly groups: readonly GroupSummary[]
  /** Some shards did not respond, so their groups are missing. */
  readonly isIncomplete: boolean
}

export interface GroupStatus extends Omit<GroupInfo, 'positions'>, Omit<GroupSummary, 'members'> {
  /** The id of the broker that leads the shard of this group. */
  readonly coordinator: number
  /** Records that count towards `openMax`: leased, waiting or parked. */
  readonly open: number
  /** Records that were trimmed before they were acknowledged. */
  readonly lost: number
  readonly members: readonly MemberStatus[]
  readonly partitions: readonly GroupPartitionStatus[]
}

export interface MemberStatus {
  readonly member: string
  readonly partitions: readonly number[]
  /** Records that the member had received but not acknowledged when it was last heard. */
  readonly leased: number
  /** The time since the coordinator last heard from the member. */
  readonly heardMs: number
}

export interface GroupPartitionStatus extends GroupPosition {
  /** Undefined, like `lag`, if no replica of the partition responded. */
  readonly highWatermark: number | undefined
  readonly lag: number | undefined
  /** The append time of the oldest record that counts as lag, in epoch milliseconds. */
  readonly oldestAtMs: number | undefined
  readonly owner: string | undefined
  readonly releaseInMs: number | undefined
  /** Set while the record at `nextOffset` keeps failing and holds up an ordered partition. */
  readonly stuck: { readonly attempts: number; readonly reason: string | undefined } | undefined
  readonly leased: number
  readonly waiting: number
  readonly parked: number
}

export interface ParkedRecord extends RecordId {
  readonly attempts: number
  readonly reason: string | undefined
  /** Epoch milliseconds. */
  readonly parkedAtMs: number
}
