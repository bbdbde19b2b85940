// The commands of a shard and their results. All are plain JSON. Names that end in `At` are shard time, in milliseconds.
import type {
  AlteredGroup,
  DeadLetterOwnership,
  Failure,
  Fetched,
  GroupChange,
  MemberCommit,
  Settlement,
} from '../port/groups.ts'
import type { Selection } from '../../log/port/selection.ts'
import type { WriteRefusal } from '../../log/port/participation.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import type { GroupConfig, GroupMode } from '../port/settings.ts'
import type { GroupInfo, GroupPosition, RecordAction, RecordId } from '../port/status.ts'
import type { KafkaCommand, KafkaResults } from './kafka/commands.ts'

/** Consecutive records of one partition. */
export type RecordRun = readonly [partition: number, first: number, count: number]

/** What the coordinator knows about the log of a consumed partition. */
export interface LogRange {
  readonly partition: number
  readonly start: number
  /** The high watermark. */
  readonly end: number
  /** If the log may have gaps: the offsets of all records of the group from `from` up to `end`, ascending. */
  readonly sparse?: { readonly from: number; readonly offsets: readonly number[] } | undefined
  /** For `order: key`: an integer hash of the key, or null without one, for each record from offset `from` on. */
  readonly keys?: { readonly from: number; readonly hashes: readonly (number | null)[] } | undefined
}

export interface MemberInstance {
  readonly member: string
  /** A random id for each join, so that late commands of an earlier connection have no effect. */
  readonly instance: string
}

interface ToGroup<Kind> {
  readonly kind: Kind
  /** The id of the group. A shard never uses an id twice. */
  readonly group: number
}

export interface CreateCommand extends DeadLetterOwnership {
  readonly kind: 'create'
  /** A random id for each call, like every `request`. It identifies retries. */
  readonly request: string
  readonly topicId: string
  readonly name: string
  /** Default: ordered. An existing group is returned as it is, and the caller compares its mode and config. */
  readonly mode?: GroupMode | undefined
  readonly selection?: Selection | undefined
  readonly config: Partial<GroupConfig>
  readonly partitions: number
  /** Other partitions start at 0. */
  readonly starts: readonly GroupPosition[]
  /** For a group from a backup. */
  readonly restored?: { readonly paused: boolean; readonly progress?: string | undefined } | undefined
}

export interface AlterCommand extends ToGroup<'alter'>, GroupChange {
  readonly request: string
  /** The expected revision. Without it, a command that is delayed can overwrite a later change. */
  readonly ifRevision?: number | undefined
}

export interface DeleteCommand extends ToGroup<'delete'> {
  readonly ifRevision?: number | undefined
}

/** Works in both modes. It first applies `logs` like `grow` and `trim`. */
export interface LeaseCommand extends ToGroup<'lease'> {
  /** A repetition returns the records that the delivery still holds. */
  readonly request: string
  readonly worker?: string | undefined
  readonly limit: number
  /** Retries come only from these partitions. Default: all. */
  readonly partitions?: readonly number[] | undefined
  /** New records come only from these partitions. */
  readonly logs: readonly LogRange[]
}

/** Works in both modes. If a record is named twice, `nack` wins over `release`, and `release` over `ack`. */
export interface SettleCommand extends ToGroup<'settle'>, Pick<Settlement, 'rest' | 'extend' | 'delayMs'> {
  readonly delivery: number
  /** The records that the client received, from its token. Named records outside them are reported as lost. */
  readonly runs: readonly RecordRun[]
  readonly ack?: readonly RecordRun[] | undefined
  readonly nack?: readonly (RecordId & Failure)[] | undefined
  readonly release?: readonly RecordRun[] | undefined
  /** The command has no effect if the lease was requested twice, because the other call may have delivered the records. */
  readonly unlessRepeated?: boolean | undefined
  /** Applied last, like a `skip`. */
  readonly gaps?: readonly RecordRun[] | undefined
  readonly lost?: readonly RecordRun[] | undefined
}

/**
 * The group has no records at these offsets. A gap never fills again, so the command may come late or twice. It leaves leased
 * records alone, because their workers may have read them in time.
 */
export interface SkipCommand extends ToGroup<'skip'> {
  readonly gaps: readonly RecordRun[]
  /** The waiting and parked records in the gaps that nothing has replaced. Each counts as lost when it leaves the group. */
  readonly lost?: readonly RecordRun[] | undefined
}

/** Opens the next records of a key's backlog. */
export interface RefillCommand extends ToGroup<'refill'> {
  readonly partition: number
  readonly key: number
  /** The start of the backlog. A repetition has no effect, because that has moved. */
  readonly from: number
  readonly to: number
  /** All offsets of the key from `from` up to `to`, ascending. */
  readonly offsets: readonly number[]
}

export interface JoinCommand extends ToGroup<'join'>, MemberInstance {
  /** The process of the previous instance is back, so its silence was no crash. */
  readonly isResumed?: boolean | undefined
}

/** Ignores the records that the action does not apply to. The caller checks that the position of an ordered partition is a record. */
export interface ActCommand extends ToGroup<'act'> {
  readonly request: string
  readonly action: RecordAction
  readonly runs: readonly RecordRun[]
}

export interface LeaveCommand extends ToGroup<'leave'> {
  readonly members: readonly MemberInstance[]
  /**
   * `left`: the member has stopped, so its partitions are free at once. `expired`: the same, unless a longer lease from
   * before a change of `leaseMs` may still run. `removed`: the member may still work, so its partitions stay blocked
   * until its lease ends or a `left` follows. `draining`: it stays until `left`, and is asked to release all partitions.
   */
  readonly why: 'left' | 'expired' | 'removed' | 'draining'
  /** For `removed`: the time since the last heartbeat, which shortens the wait. */
  readonly silentMs?: number | undefined
}

/** The caller checks that no offset is beyond the end of the log. */
export interface CommitCommand extends ToGroup<'commit'>, MemberCommit {
  readonly member: string
}

/** Acknowledges records if the transaction commits. */
export interface StageCommand extends ToGroup<'stage'> {
  readonly transaction: TransactionRef
  /** The id of a delivery, or the fence of a member. */
  readonly holder: number
  /** The runs in the delivery's token. Undefined for a member. */
  readonly runs?: readonly RecordRun[] | undefined
  /** Default: the rest of the delivery. For a member, the caller checks that they are not beyond the end of the log. */
  readonly done?: readonly RecordRun[] | undefined
}

export interface MarkerCommand {
  readonly kind: 'marker'
  readonly transaction: TransactionRef
  readonly isCommit: boolean
}

/** Written by an unsafe recovery, and for each other new term of a topic. */
export interface RecoverCommand {
  readonly kind: 'recover'
  readonly topics: readonly {
    readonly topicId: string
    /** The recovered partitions. Without them, all partitions get a new source, and no position moves. */
    readonly ends?: readonly GroupPosition[] | undefined
    /** A group ignores a repetition with the same term. */
    readonly term?: string | undefined
  }[]
}

/** Writes the shard time to the log. */
export interface TickCommand {
  readonly kind: 'tick'
  /** Raises the shard to this feature level. */
  readonly level?: number | undefined
}

export type GroupCommand =
  | AlterCommand
  | DeleteCommand
  | LeaseCommand
  | SettleCommand
  | ActCommand
  | LeaveCommand
  | CommitCommand
  | RefillCommand
  | SkipCommand
  | StageCommand
  | JoinCommand
  | (ToGroup<'grow'> & { readonly partitions: number })
  | (ToGroup<'trim'> & { readonly logs: readonly Pick<LogRange, 'partition' | 'start'>[] })

export type ShardCommand =
  | GroupCommand
  | CreateCommand
  | MarkerCommand
  | RecoverCommand
  | { readonly kind: 'deleteTopic'; readonly topicId: string }
  | TickCommand
  | KafkaCommand

export type WhyEmpty = NonNullable<Fetched['why']>

export interface Lease {
  /** Unique in the shard, even if `request` is used again. In ordered mode it is also the fence. */
  readonly delivery: number
  readonly expiresAt: number
  readonly runs: readonly RecordRun[]
  /** For each run, the `seekFence` of its partition. */
  readonly seekFences: readonly number[]
  /** For each record, in the order of `runs`. */
  readonly attempts: readonly number[]
  /** The delivery has a single record, which is suspected of crashing its workers. */
  readonly isIsolated: boolean
  /** An earlier command created the delivery, so another call may have handed it to the client. */
  readonly isRepeat: boolean
}

type Empty = Record<never, never>

export interface Results extends KafkaResults {
  create: { readonly group: GroupInfo; readonly created: boolean }
  alter: AlteredGroup
  delete: Empty
  deleteTopic: Empty
  grow: Empty
  trim: Empty
  refill: Empty
  skip: Empty
  stage: Empty
  marker: Empty
  tick: Empty
  recover: Empty
  lease: Lease | { readonly why: WhyEmpty }
  /** `expiresAt` is set if the lease was extended. */
  settle: {
    readonly settled: number
    readonly lost: readonly RecordId[]
    readonly expiresAt: number | undefined
  }
  act: { readonly changed: number }
  join: Empty
  leave: Empty
  /** The partitions whose fence was stale. */
  commit: { readonly fenced: readonly number[] }
}

/** The command changed nothing. The fields are those of a `SynodError`. */
export interface ShardRefusal {
  readonly error:
    | 'group-not-found'
    | 'group-config-differs'
    | 'delivery-lost'
    | 'transaction-busy'
    | WriteRefusal
    | 'etag-mismatch'
    | 'invalid-config'
    | 'invalid-field'
    | 'member-fenced'
    | 'too-many-groups'
    | 'too-many-members'
  readonly detail: string
  readonly hint?: string
  readonly facts?: { readonly field: string }
}

export type ResultOf<Kind extends ShardCommand['kind'] = ShardCommand['kind']> = Results[Kind] | ShardRefusal

export function isRefusal(result: object): result is ShardRefusal {
  return 'error' in result
}
