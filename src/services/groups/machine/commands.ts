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

export function countInRuns(runs: readonly RecordRun[]): number {
  return runs.reduce((sum, [, , count]) => sum + count, 0)
}

/** What the coordinator knows about the log of a consumed partition. */
export interface LogRange {
  readonly partition: number
  readonly start: number
  /** The high watermark. */
  readonly end: number
  /** If the log may have gaps: the offsets of all records of the group from `from` up to `end`, ascending. */
  readonly sparse?: { readonly from: number; readonly offsets: readonly number[] } | undefined
  /** If the group limits keys: an integer hash of the key, or null without one, for each record from offset `from` on. */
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
  /** Whether the topic has `priorities`, which never changes. */
  readonly hasPriorities?: boolean | undefined
  /** The initial positions. Partitions that are not listed start at offset 0. */
  readonly starts: readonly GroupPosition[]
  /** Set if the group is restored from a backup: whether it was paused, its encoded unfinished records, and where the logs end. */
  readonly restored?:
    | {
        readonly paused: boolean
        readonly progress?: string | undefined
        readonly ends?: readonly GroupPosition[] | undefined
      }
    | undefined
}

export interface AlterCommand extends ToGroup<'alter'>, GroupChange {
  readonly request: string
  /** The expected revision. Without it, a command that is delayed can overwrite a later change. */
  readonly ifRevision?: number | undefined
}

export interface DeleteCommand extends ToGroup<'delete'> {
  readonly ifRevision?: number | undefined
}

/** Leases records of a queue or an ordered group. It first adds new partitions and applies trims, according to `logs`. */
export interface LeaseCommand extends ToGroup<'lease'> {
  /** The id of the fetch. Repeating the command with the same id returns the records that its delivery still holds. */
  readonly request: string
  readonly worker?: string | undefined
  readonly limit: number
  /** Records that are due for a retry are leased only from these partitions. Default: all. */
  readonly partitions?: readonly number[] | undefined
  /** The partitions from which records may be leased for the first time, each with the offset range of its log. */
  readonly logs: readonly LogRange[]
}

/** Reports the outcome of a delivery's records. If one is listed twice, `nack` wins over `release`, and `release` over `ack`. */
export interface SettleCommand
  extends ToGroup<'settle'>, Pick<Settlement, 'rest' | 'extend' | 'delayMs' | 'holdGroup'> {
  readonly delivery: number
  /** The records that the client received, from its token. Acks, nacks and releases of any other record are reported as lost. */
  readonly runs: readonly RecordRun[]
  readonly ack?: readonly RecordRun[] | undefined
  readonly nack?: readonly (RecordId & Failure)[] | undefined
  readonly release?: readonly RecordRun[] | undefined
  /** Ignore this command if the client retried the fetch that created the delivery, as the retry may have delivered these records. */
  readonly unlessRepeated?: boolean | undefined
  /** Offsets that turned out to have no record. They are skipped as by a `SkipCommand`, after the rest of this command. */
  readonly gaps?: readonly RecordRun[] | undefined
  readonly lost?: readonly RecordRun[] | undefined
}

/**
 * The group has no records at these offsets. A gap never fills again, so the command may come late or twice. It leaves leased
 * records alone, because their workers may have read them in time.
 */
export interface SkipCommand extends ToGroup<'skip'> {
  readonly gaps: readonly RecordRun[]
  /** The delayed and parked records in `gaps` that no later record of their key has replaced. The group counts them as lost. */
  readonly lost?: readonly RecordRun[] | undefined
}

/** Makes the next records of a busy key leasable, by moving them from its `Backlog` (only a count) to the tracked records. */
export interface RefillCommand extends ToGroup<'refill'> {
  readonly partition: number
  readonly key: number
  /** The offset at which the key's backlog starts. A repeated command has no effect, because the start has moved by then. */
  readonly from: number
  readonly to: number
  /** All offsets of the key from `from` up to `to`, ascending. */
  readonly offsets: readonly number[]
}

export interface JoinCommand extends ToGroup<'join'>, MemberInstance {
  /** The same process is reconnecting. It did not crash, so the records that it held are not charged an attempt. */
  readonly isResumed?: boolean | undefined
}

/** An operator's action on records; it skips those it does not apply to. In ordered mode, the caller checks that they exist. */
export interface ActCommand extends ToGroup<'act'> {
  readonly request: string
  readonly action: RecordAction
  readonly runs: readonly RecordRun[]
  /** For `park` in a queue: those of `runs` that may still be waiting. The caller has found them in the log and in the selection. */
  readonly waiting?: readonly KeyedRecord[] | undefined
  /** A client has named the records. It would take a retry that changes nothing for a failure, so the shard keeps a receipt. */
  readonly isNamed?: boolean | undefined
}

export interface KeyedRecord extends RecordId {
  /** The hash of its key, if it has one. */
  readonly key?: number | undefined
}

export interface LeaveCommand extends ToGroup<'leave'> {
  readonly members: readonly MemberInstance[]
  /**
   * `left`: the member has stopped, so its partitions are free at once. `expired`: the same, unless a longer lease from
   * before a change of `leaseMs` may still run. `removed`: the member may still work, so its partitions stay blocked
   * until its lease ends or a `left` follows. `draining`: it stays until `left`, and is asked to release all partitions.
   */
  readonly why: 'left' | 'expired' | 'removed' | 'draining'
  /** If `why` is `removed`: the time since the member's last heartbeat. Its partitions stay blocked only for the rest of its lease. */
  readonly silentMs?: number | undefined
}

/** Commits a member's positions, failures and releases. The caller checks that no offset is beyond the end of the log. */
export interface CommitCommand extends ToGroup<'commit'>, MemberCommit {
  readonly member: string
}

/** Acknowledges records if the transaction commits. */
export interface StageCommand extends ToGroup<'stage'> {
  readonly transaction: TransactionRef
  /** Identifies the worker that holds the records: the id of its delivery, or a member's fencing token for the partition. */
  readonly holder: number
  /** The offset ranges in the delivery's token. Undefined if a member sends the ack. */
  readonly runs?: readonly RecordRun[] | undefined
  /** The records to acknowledge. Default: the rest of the delivery. For a member, the caller checks them against the log end. */
  readonly done?: readonly RecordRun[] | undefined
}

export interface MarkerCommand {
  readonly kind: 'marker'
  readonly transaction: TransactionRef
  readonly isCommit: boolean
}

/** Adapts groups to logs that may have lost their last records: after an unsafe recovery, or whenever a topic opens a new term. */
export interface RecoverCommand {
  readonly kind: 'recover'
  readonly topics: readonly {
    readonly topicId: string
    /** The partitions' new log ends. If omitted, positions stay, but workers still get new producer ids for writing their results. */
    readonly ends?: readonly GroupPosition[] | undefined
    /** The id of the topic's new term. A group that has already applied a `recover` command for this term ignores another. */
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

/** Removes groups that Kafka's consumers have abandoned. It spares each one that has been used since `usedAtMs`. */
export interface ExpireCommand {
  readonly kind: 'expire'
  readonly groups: readonly { readonly id: number; readonly usedAtMs: number }[]
}

export type ShardCommand =
  | GroupCommand
  | CreateCommand
  | MarkerCommand
  | RecoverCommand
  | { readonly kind: 'deleteTopic'; readonly topicId: string }
  | ExpireCommand
  | TickCommand
  | KafkaCommand

export type EmptyReason = NonNullable<Fetched['why']>

export interface Lease {
  /** The delivery's id, unique in the shard even if `request` is reused. In ordered mode it is also the fencing token. */
  readonly delivery: number
  readonly expiresAt: number
  readonly runs: readonly RecordRun[]
  /** For each offset range in `runs`, the serial number of its partition's last seek, or 0. */
  readonly seekFences: readonly number[]
  /** The attempt number of each record, in the order of `runs`. */
  readonly attempts: readonly number[]
  /** The delivery has a single record, which is suspected of crashing its workers. */
  readonly isIsolated: boolean
  /** The fetch is a retry and got its existing delivery back, so the client may already have received these records. */
  readonly isRepeat: boolean
}

type Empty = Record<never, never>

export interface Results extends KafkaResults {
  create: { readonly group: GroupInfo; readonly created: boolean }
  alter: AlteredGroup
  delete: Empty
  deleteTopic: Empty
  expire: Empty
  grow: Empty
  trim: Empty
  refill: Empty
  skip: Empty
  stage: Empty
  marker: Empty
  tick: Empty
  recover: Empty
  lease: Lease | { readonly why: EmptyReason }
  /** `expiresAt` is set if the lease was extended. */
  settle: {
    readonly settled: number
    readonly lost: readonly RecordId[]
    readonly expiresAt: number | undefined
  }
  act: { readonly changed: number }
  join: Empty
  leave: Empty
  /** `fenced` lists the partitions whose commit was ignored because the member's fencing token was stale. */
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
