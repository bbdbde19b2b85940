// What the queries of a shard return.
import type { Assignment } from '../port/groups.ts'
import type { LeaseSettings } from '../port/settings.ts'
import type { GroupPartitionStatus } from '../port/status.ts'
import type { EmptyReason } from './commands.ts'

export interface Availability {
  /** At most this many records can be leased, capped at `recordsPerDelivery`. */
  readonly records: number
  /** The most fetches that could get records now. In ordered mode, this is the number of free partitions with records. */
  readonly deliveries: number
  /** Set if `records` is 0. */
  readonly why: EmptyReason | undefined
  /** If `records` is 0: when to ask again, even if neither the group nor a log changes. */
  readonly retryAt: number | undefined
}

/** What the coordinator has read ahead of a position: all records of the group up to `to`. */
export interface RecordsAhead {
  readonly offsets: readonly number[]
  readonly to: number
}

/** Why a partition's fencing token was last raised. */
export type FenceCause = 'assigned' | 'failed' | 'seek'

export interface OwnedPartition extends Omit<Assignment, 'source'> {
  /** The fencing token that the partition's last seek issued, or 0. */
  readonly seekFence: number
  readonly cause: FenceCause
  /** The time left to release the partition, if the member must do so. A new fencing token does not reset it. */
  readonly releaseInMs: number | undefined
  /** The release deadline in shard time. Unlike `releaseInMs`, it changes only when the member gets more time. */
  readonly releaseBy: number | undefined
  /** The record at `nextOffset` failed, and must not be delivered until an entry clears this flag. */
  readonly isBackingOff: boolean
}

export interface MemberView extends LeaseSettings {
  readonly paused: boolean
  readonly partitions: readonly OwnedPartition[]
}

export interface GroupPartitionView extends Omit<GroupPartitionStatus, 'oldestAtMs'> {
  /** The oldest record that counts as lag. */
  readonly oldestOffset: number | undefined
}

/** Totals since this replica loaded the group. They are not replicated. */
export interface GroupCounters {
  done: number
  failed: number
  silent: number
  released: number
  /** Offsets that were passed or finished because the group has no record there. */
  skipped: number
  /** Assignments of a partition to a member. */
  moves: number
}
