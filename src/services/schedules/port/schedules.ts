import type { GroupId } from '../../../base/ids.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Topic } from '../../../base/topic.ts'
import type { KeyPattern } from '../../access/key-patterns.ts'
import type { Owner } from '../../access/owner.ts'
import type { TextOrBytes } from '../../log/port/record.ts'

export const SCHEDULE_YEARS_MAX = 10

/** The limits on schedules. They are mutable so that tests can lower them. */
export const SCHEDULE_LIMITS = {
  perTopic: 1_000_000,
  /** The capacity of one shard, which all its topics share. */
  quotaBytes: 1.5 * 2 ** 30,
  /** How long the end of a schedule is remembered, for retries and late cancellations. */
  endedMs: 10 * 60_000,
  endedPerTopic: 100_000,
  /** The most schedules that one page of a search by name or key examines. */
  searchedPerPage: 20_000,
}

/**
 * Records that are appended to their topic when they are due. Each call works at any broker, and sees all changes that were
 * confirmed before it. The caller checks rights. Errors of all calls: 'no-leader', 'no-quorum', 'overloaded'. A change can also
 * fail with 'disk-full', 'not-enough-in-sync' and 'outcome-unknown'.
 */
export interface Schedules {
  /**
   * Creates or replaces a schedule. The caller has checked the record against the topic. Errors: 'too-many-schedules',
   * 'idempotency-key-reused', 'upgrade-unfinished', 'clocks-disagree', and 'invalid-field' for a time that is out of reach.
   */
  put(topic: Topic, request: PutSchedule, holder: Holder): Promise<ScheduleChange>
  /** Errors: 'schedule-not-found'. */
  cancel(topic: Topic, target: ScheduleTarget, holder: Holder): Promise<ScheduleChange>
  /**
   * Changes a schedule's next due time and nothing else. A recurring one then follows its cron expression again. Errors:
   * 'schedule-not-found', 'clocks-disagree', 'invalid-field' for a time outside the allowed range, and 'forbidden' for bringing forward a
   * schedule whose owner has lost the right to append its record.
   */
  move(topic: Topic, request: ScheduleTarget & DueTime, holder: Holder): Promise<ScheduleChange>
  /** Errors: 'schedule-not-found'. */
  get(topic: Topic, name: string, holder: Holder): Promise<Schedule>
  /** Lists a topic's schedules by due time, and then in the order of their last changes. */
  list(topic: Topic, query: ScheduleQuery, holder: Holder): Promise<SchedulePage>
  /** Counts the schedules of the owners whose `Owner.group` is `group`. Sorted by topic. */
  ownedBy(group: string, holder: Holder): Promise<OwnedSchedules[]>
  /** Gives all schedules of the owners in `group` to another owner, and changes nothing else. Errors: 'too-many-schedules'. */
  transfer(group: string, to: Owner, holder: Holder): Promise<void>
  /**
   * Cancels the schedules whose records have these keys, and those of deleted topics. Returns the parts of the internal log that
   * may still hold their bytes.
   */
  erase(topic: Topic | undefined, keys: readonly TextOrBytes[], holder: Holder): Promise<ScheduleLogEnd[]>
}

export interface OwnedSchedules {
  readonly topic: string
  readonly count: number
}

export interface Recurrence {
  readonly cron: string
  /** An IANA name. */
  readonly timeZone: string
}

export interface DueTime {
  /** In epoch milliseconds. */
  readonly atMs?: number | undefined
  readonly delayMs?: number | undefined
}

/** A timing has a due time (`atMs` or `delayMs`), a `recurrence`, or both. With both, the due time is that of the first turn. */
export interface ScheduleTiming extends DueTime {
  readonly recurrence?: Recurrence | undefined
}

export interface PutSchedule extends ScheduleTiming {
  readonly name: string
  readonly owner: Owner
  /** The record, encoded by `encodeScheduled`. */
  readonly record: string
  /**
   * A short digest of the caller and its idempotency key, or empty without a key. Repeating a put with the same name and id changes
   * nothing, until `endedMs` after the schedule has ended or been replaced.
   */
  readonly requestId: string
  /** A short digest of the request. A repeated `requestId` with a different fingerprint gets 'idempotency-key-reused'. */
  readonly fingerprint: string
  /** Only look for an earlier put with this `requestId`, and store nothing. If there is none, fail with 'schedule-not-found'. */
  readonly isRetryOnly?: boolean
  /** If true, a pending schedule of this name gets 'already-exists'. */
  readonly onlyCreates?: boolean
}

export interface ScheduleTarget {
  readonly name: string
  /** The record keys that the caller may access. A schedule with any other key counts as missing. Undefined allows all. */
  readonly keys: readonly KeyPattern[] | undefined
}

export interface ScheduleChange {
  readonly outcome: 'created' | 'replaced' | 'duplicate' | 'moved' | 'cancelled' | 'too-late'
  /** The size of the record, if a move has made it due sooner. */
  readonly hastenedBytes?: number | undefined
  /** In epoch milliseconds. */
  readonly dueMs: number
}

export interface Schedule {
  readonly name: string
  /** In epoch milliseconds. */
  readonly dueMs: number
  readonly recurrence?: Recurrence | undefined
  /** The id of its owner. */
  readonly owner: string
  /** Set while its owner lacks the right to append the record. */
  readonly problem?: string | undefined
  /** The encoded record. `decodeScheduled` reads it. */
  readonly record: string
}

/** The position of a schedule in the list of its topic. Each change gives it a new offset. */
export type DuePosition = readonly [dueMs: number, offset: number]

/** A paging cursor. With `ScheduleQuery.isComplete`, `since` is where the shard's log ended when the first page was read. */
export type ListPosition = readonly [...DuePosition, since?: number]

/** A sentinel due time for paging cursors. It marks the last phase of a listing: the schedules that changed during the paging. */
export const CHANGES_DUE_MS = 10 ** 15 - 1
/** How many log records are examined per page, when a listing returns the schedules that changed during the paging. */
export const CHANGES_PER_PAGE = 2_000

/** A schedule must meet all conditions that are set. */
export interface ScheduleFilter {
  /** The start of its name. */
  readonly prefix?: string | undefined
  /** The start of its record's key. */
  readonly keyPrefix?: string | undefined
  readonly recurringOnly?: boolean | undefined
}

export interface ScheduleQuery extends ScheduleFilter {
  readonly from: ListPosition
  readonly limit: number
  /** If true, the last pages add the schedules that changed during the paging, so one that moved to an earlier page is not missed. */
  readonly isComplete?: boolean | undefined
}

export interface SchedulePage {
  /** A page has fewer schedules than the limit if they are large, or if a search has reached its bounds. */
  readonly items: readonly Schedule[]
  readonly next?: ListPosition | undefined
  readonly total: number
  /** What a search by name or key has examined for this page, whether it matched or not. */
  readonly searched?: { readonly count: number; readonly bytes: number } | undefined
  /** Why schedules that are due have not been appended. */
  readonly problem?: string | undefined
}

export interface ScheduleLogEnd {
  readonly group: GroupId
  readonly beforeOffset: number
}
