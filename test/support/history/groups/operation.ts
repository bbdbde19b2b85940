import type { GroupConfig, GroupMode } from '../../../../src/services/groups/port/settings.ts'
import type { GroupPosition, RecordId } from '../../../../src/services/groups/port/status.ts'
import type { Outcome } from '../operation.ts'

/** The settings of the group, which must not change during the history. */
export interface CheckedGroup extends Pick<GroupConfig, 'maxAttempts' | 'order'> {
  readonly mode: GroupMode
  /** The first offset of the group in each partition. Default: 0. */
  readonly starts?: readonly number[]
}

/** One observation of a client of a consumer group. The order is irrelevant, but all times must come from one clock. */
export type GroupOperation =
  | WorkOperation
  | OwnOperation
  | PositionOperation
  | AlterOperation
  | ParkOperation
  | GroupEndOperation

export const RESULTS = ['done', 'failed', 'released', 'abandoned'] as const

/** `key` is needed only with `order: key`. */
export type WorkedRecord = readonly [partition: number, offset: number, attempt: number, key?: string]

/** Records that a client received together and finished in the same way. Every ack that was sent must be in the history. */
export interface WorkOperation {
  readonly type: 'work'
  /** For a member, its name. */
  readonly client: string
  readonly records: readonly WorkedRecord[]
  /** Required if the history has seeks. The records must then belong to one partition. */
  readonly source?: string | undefined
  /** Required in ordered mode. */
  readonly fence?: number | undefined
  /** A time before the lease was granted: the first try of the fetch, or the start of the subscription. */
  readonly askedMs: number
  readonly receivedMs: number
  /** The client could rely on its lease until then, including extensions. */
  readonly leaseEndMs: number
  /** When the client stopped working on the records, before it first sent the result. */
  readonly finishedMs: number
  /** `released`: the work never began. `abandoned`: the client crashed or lost the records, and sent no result. */
  readonly result: (typeof RESULTS)[number]
  /** The requested delay of a failure. */
  readonly delayMs?: number | undefined
  /** When a broker confirmed that the result counted under this delivery or fence. */
  readonly confirmedMs?: number | undefined
  /** Explains a repetition of this work in the report, for example 'worker killed'. Default: derived from the result. */
  readonly cause?: string | undefined
}

/** A member could rely on owning a partition during this time, even if it received no records. */
export interface OwnOperation {
  readonly type: 'own'
  readonly client: string
  readonly partition: number
  readonly source?: string | undefined
  readonly startMs: number
  readonly endMs: number
}

/** An ordered group had committed this position at some time in the interval. */
export interface PositionOperation extends GroupPosition {
  readonly type: 'position'
  readonly startMs: number
  readonly endMs: number
}

/** One try of a change by an administrator. */
export interface AlterOperation {
  readonly type: 'alter'
  readonly startMs: number
  readonly endMs: number
  readonly outcome: Outcome
  readonly seek?: readonly GroupPosition[] | undefined
  /** The client knows that the seek did not move the group forward, so it skipped nothing. */
  readonly isBackward?: boolean
  readonly ifRevision?: number | undefined
  /** From the response. */
  readonly revision?: number | undefined
}

/** `parked`: the records were listed as parked or found in the dead-letter topic. `replay`: one try to replay them. */
export interface ParkOperation {
  readonly type: 'parked' | 'replay'
  readonly records: readonly RecordId[]
}

/** The group reported no lag after all faults and producers had stopped. The lists are indexed by partition. */
export interface GroupEndOperation {
  readonly type: 'end'
  readonly ends: readonly number[]
  /** Required if the topic was trimmed. */
  readonly logStarts?: readonly number[]
  /** The offsets that have no record for the group by now. Some may have had one before. */
  readonly gaps?: readonly (readonly number[])[]
  /** The group's count of lost records. */
  readonly lost: number
}
