import { whyStopped, type Owner, type Owners } from '../../access/owner.ts'
import type { WaitSignal } from '../../../base/time/light-abort.ts'
import type { GroupConfig, GroupMode, LeaseSettings } from './settings.ts'
import type {
  ErrorSummary,
  GroupInfo,
  GroupPosition,
  GroupState,
  GroupStatus,
  GroupPage,
  JobStatus,
  LagSample,
  RecordAction,
  RecordId,
  RecordPage,
  RecordPosition,
  RecordState,
} from './status.ts'
import type { CommittedBatch, StoredRecord } from '../../log/port/record.ts'
import type { Selection } from '../../log/port/selection.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Topic } from '../../../base/topic.ts'

export interface GroupRef {
  readonly topic: Topic
  readonly name: string
  /** If given, a newer group with the same name counts as not found. */
  readonly id?: number | undefined
  /** Identifies the caller, so that the call to the coordinator counts against its share of the broker's concurrent calls. */
  readonly holder?: Holder | undefined
}

/**
 * The consumer groups of the cluster. Each call works at any broker and is safe to repeat. Besides the listed errors, each can
 * fail with 'group-not-found', 'topic-deleted', 'no-leader', 'no-quorum', 'overloaded' or 'outcome-unknown' (with `isSafeToRetry`).
 * 'group-not-found' has the fact `deleted` if the caller had already reached the group, and must not create it again.
 */
export interface ConsumerGroups {
  /**
   * `starts` apply only to a new group. Errors: 'group-config-differs' {differences}, 'invalid-config', 'too-many-groups',
   * 'upgrade-unfinished'.
   */
  create(
    group: GroupRef,
    spec: DeadLetterOwnership & {
      readonly mode: GroupMode | undefined
      /** From `parseSelection`. */
      readonly selection?: Selection | undefined
      readonly config: Partial<GroupConfig>
      readonly starts: readonly GroupPosition[]
    },
  ): Promise<{ readonly group: GroupInfo; readonly created: boolean }>
  /**
   * Adapts the topic's groups to a new term, once per term: workers get higher fencing tokens, and new producer ids for writing their
   * results. No position moves, so the groups must already have been rolled back together with the topic.
   */
  enterTerm(topic: Topic): Promise<void>
  /** Runs `grow` while the topic's groups have room for `partitions` in all. Error: 'too-many-groups', and then `grow` has not run. */
  withRoom(topic: Topic, partitions: number, holder: Holder, grow: () => Promise<Topic>): Promise<Topic>
  /** How many more groups the topic may have. */
  roomFor(topic: Topic): Promise<number>
  find(group: GroupRef): Promise<GroupInfo | undefined>
  /** The group at one moment, for a backup. Error: 'upgrade-unfinished'. */
  copyOf(group: GroupRef): Promise<GroupCopy>
  /**
   * Replaces the group. A position beyond the end of its partition moves back to it.
   * Errors: 'topic-not-restoring', 'partition-not-found', 'invalid-field'.
   */
  restore(group: GroupRef, copy: GroupCopy & DeadLetterOwnership): Promise<GroupInfo>
  describe(group: GroupRef): Promise<GroupStatus>
  /** Oldest first. Asking makes the coordinator sample the group, if it does not already. */
  lagSamples(group: GroupRef): Promise<readonly LagSample[]>
  /** Lists the groups of all shards. If some shards do not respond, the page is marked incomplete; if none does, the call fails. */
  list(query: GroupQuery): Promise<GroupPage>
  /** The consumer groups whose dead-letter copying was set up by a principal with this `Owner.group`. Fails unless all shards respond. */
  deadLettersOwnedBy(ownerGroup: string, holder: Holder): Promise<OwnedDeadLetters[]>
  /** Errors: 'etag-mismatch', 'invalid-config'. */
  alter(group: GroupRef, change: GroupChange, ifRevision: number | undefined): Promise<AlteredGroup>
  /** Error: 'etag-mismatch'. */
  delete(group: GroupRef, ifRevision: number | undefined): Promise<void>
  /** Lists a page of unfinished records. Leased ones are sorted longest-running first, and others by partition and offset. */
  records(group: GroupRef, query: RecordQuery): Promise<RecordPage>
  /** Errors: 'record-not-in-group', 'offset-trimmed', and those of a read. */
  job(group: GroupRef, record: RecordId): Promise<JobStatus>
  errors(group: GroupRef, state: RecordState): Promise<ErrorSummary>
  /**
   * Applies an operator's action to those records that it fits, and returns their number. Errors: 'invalid-field' for a replay in ordered
   * mode, which would break the order, and if the group has no capacity to park a record. A retry with the same key gets the same number.
   */
  act(
    group: GroupRef,
    action: RecordAction,
    records: readonly RecordId[] | RecordSelection,
    idempotencyKey?: string,
  ): Promise<number>
  /** Error: 'not-found'. */
  removeMember(group: GroupRef, member: string): Promise<void>

  /** Leases records and reads them, in either mode. Errors: 'group-config-differs', 'invalid-delivery', 'replica-damaged'. */
  fetch(group: GroupRef, request: FetchRequest): Promise<Fetched>
  /** Acknowledges, fails or releases the records of a delivery, or extends its lease. Error: 'invalid-delivery'. */
  settle(group: GroupRef, settlement: Settlement): Promise<Settled>
  /** The group's shard. A transaction must register it as a participant before it calls `stage`. */
  participantOf(group: GroupRef): Promise<GroupId>
  /**
   * Acknowledges records if the transaction commits. No other worker gets them meanwhile. In one transaction, call it only once per
   * delivery or member's fencing token. Errors: 'delivery-lost', 'invalid-delivery', 'invalid-field', 'offset-out-of-range',
   * 'transaction-busy', 'transaction-ended', 'too-many-transactions'.
   */
  stage(group: GroupRef, transaction: TransactionRef, ack: TransactionAck): Promise<void>
  /**
   * Joins an ordered group. This broker then renews the member's lease. `isResumed`: the process that had this name is back,
   * so it did not crash. Errors: 'too-many-members', 'group-config-differs'.
   */
  join(group: GroupRef, member: string, listener: MemberListener, isResumed?: boolean): Promise<GroupMember>
}

export interface DeadLetterOwnership {
  /** If `config` sets `deadLetterTopic`: the principal whose rights are used to copy records there. Without one, they stay parked. */
  readonly deadLetterOwner?: Owner | undefined
}

/** A group of `topic` whose dead letters are copied to `target`. */
export interface OwnedDeadLetters extends Pick<GroupInfo, 'id' | 'revision'> {
  readonly topic: string
  readonly group: string
  readonly target: string
  readonly owner: Owner
}

/** Why dead letters may not be copied, if so. The principal that set this up must be allowed to read `topic` and write `target`. */
export function whyCopyingStopped(
  owners: Owners,
  owner: Owner | undefined,
  topic: string,
  target: string,
): string | undefined {
  if (owner === undefined) return 'It has no owner.'
  const rights = owners.rightsOf(owner)
  return (
    whyStopped(owner, rights, 'read', { topic }) ?? whyStopped(owner, rights, 'produce', { topic: target })
  )
}

export interface GroupCopy {
  readonly mode: GroupMode
  readonly selection?: Selection | undefined
  readonly config: Partial<GroupConfig>
  readonly paused: boolean
  readonly positions: readonly GroupPosition[]
  readonly createdByKafka: boolean
  /** Dead letters are not being copied, because the principal that set `deadLetterTopic` lacks the rights for it. */
  readonly deadLettersStopped?: boolean | undefined
  /** The rest of the group's state, in an opaque encoding: unfinished and parked records, their attempts, and Kafka's commit metadata. */
  readonly progress?: string | undefined
}

export interface GroupQuery {
  /** The caller's grants. The list has only the groups that they allow it to see. */
  readonly grants: readonly string[]
  readonly topic: Topic | undefined
  readonly prefix: string
  /** By topic name and group name. `state` puts the worst state first. */
  readonly sort?: 'name' | 'state' | undefined
  /** The last group of the previous page. With `sort: state`, it must have a `state`. */
  readonly after:
    | { readonly topic: string; readonly name: string; readonly state?: GroupState | undefined }
    | undefined
  readonly limit: number
}

export interface RecordSelection {
  readonly state: RecordState
  /** Only records with this reason, or with one that differs from it only in ids and numbers. */
  readonly error?: string | undefined
}

export interface RecordQuery extends RecordSelection {
  readonly after: RecordPosition | undefined
  readonly limit: number
}

export interface GroupChange extends DeadLetterOwnership {
  readonly config?: Partial<GroupConfig> | undefined
  readonly paused?: boolean | undefined
  readonly seek?: readonly GroupPosition[] | undefined
}

export interface AlteredGroup {
  readonly group: GroupInfo
  /** A seek in a queue waits for the leases that are still running. It takes effect within this time. */
  readonly withinMs: number
}

export interface FetchRequest {
  /** The mode that the caller expects the group to have. */
  readonly mode: GroupMode | undefined
  /** Shown to operators as the holder of the records. */
  readonly worker?: string | undefined
  /** Only records of these partitions, which are ascending. */
  readonly partitions?: readonly number[] | undefined
  readonly limit: number
  /** The limit on the bytes of keys and values. The first record is returned whatever its size. */
  readonly bytesMax: number
  readonly waitMs: number
  /** A repeated fetch with the same key returns the same records while they are leased. */
  readonly idempotencyKey?: string | undefined
  /** Set by a subscription for the fetch that follows a delivery: a random id, which must never be used for a second call. */
  readonly followUp?: string | undefined
  /** Acks and nacks of earlier deliveries. They are applied first, without waiting for new records. */
  readonly settle?: readonly Settlement[] | undefined
  /** Aborted when the client has gone. Records that were leased for it are then released. */
  readonly signal: WaitSignal | undefined
  /** Reserves broker memory for bytes read for this client. If it returns false, the fetch stops reading. It is not called after an abort. */
  readonly reserve?: ((byteCount: number) => boolean) | undefined
}

export interface Fetched {
  /** An opaque token of at most 200 characters that covers exactly `records`. Undefined if there are none. */
  readonly delivery: string | undefined
  /** What is left of the lease when the call resolves. */
  readonly leaseMs: number
  readonly records: readonly LeasedRecord[]
  /** The group's settings when the records were leased. */
  readonly terms?: LeaseSettings | undefined
  readonly why:
    | 'no-records'
    | 'paused'
    | 'owned-by-members'
    | 'open-full'
    | 'limited'
    | 'held-back'
    | undefined
  /** The delivery has a single record, which is suspected of crashing its workers. The worker should hold no other. */
  readonly isIsolated: boolean
  /** The bytes that the coordinator has scanned for the group's selection since the last fetch of any worker. */
  readonly scannedBytes?: number | undefined
  /** The records of `FetchRequest.settle` that the caller no longer held. */
  readonly lost: readonly RecordId[]
}

export interface LeasedRecord {
  readonly partition: number
  readonly batch: CommittedBatch
  readonly record: StoredRecord
  /** Starts at 1. */
  readonly attempt: number
  readonly source: Assignment['source']
  /** The fencing token of the record's partition. Undefined in a queue. */
  readonly fence: number | undefined
  /** The id of the topic's term in which the record was written. Undefined for the initial term, whose id is the topic's id. */
  readonly term?: string | undefined
}

export interface Failure {
  /** The time until the next attempt. Default: the group's backoff. */
  readonly delayMs?: number | undefined
  /** The minimum time until the next attempt. It overrides `delayMs` or the group's backoff if that is shorter. */
  readonly delayMsMin?: number | undefined
  readonly reason?: string | undefined
  /** Another attempt cannot help, so the record is parked at once. */
  readonly park?: boolean | undefined
  /** In a queue without a dead-letter topic: the record is dismissed instead of parked, once parked ones fill half of `maxOpen`. */
  readonly mayDismiss?: boolean | undefined
}

export interface Settlement {
  readonly delivery: string
  readonly done?: readonly RecordId[] | undefined
  readonly failed?: readonly (RecordId & Failure)[] | undefined
  /** Given back without counting an attempt. */
  readonly released?: readonly RecordId[] | undefined
  /** How long the `released` records wait. Default: 0. */
  readonly delayMs?: number | undefined
  /** Queues only: no record of the group starts until the records that this call releases are due. */
  readonly holdGroup?: boolean | undefined
  /** The outcome of all records not listed here or in an earlier call. `abandoned` counts like an expired lease. */
  readonly rest?: (Failure & { readonly as: 'done' | 'failed' | 'released' | 'abandoned' }) | undefined
  /** Restarts the lease of the remaining records. In a queue, this also works after an expiry, until another worker gets them. */
  readonly extend?: boolean | undefined
  /** The `followUp` of the worker's next fetch, if the worker is idle until that returns. An ack may then wait briefly to share its log entry. */
  readonly idleUntil?: string | undefined
}

/** An ack in a transaction. Without `done`, it covers the rest of the delivery. A member's position moves past its last record. */
export type TransactionAck =
  | { readonly delivery: string; readonly done: readonly RecordId[] | undefined }
  | { readonly fence: number; readonly done: readonly RecordId[] }

export interface Settled {
  readonly settled: number
  /** Records that the delivery no longer held, or whose lease could not be extended. */
  readonly lost: readonly RecordId[]
  /** The new lease, if it was extended. */
  readonly leaseMs: number | undefined
  /** The group's settings, if an extension was requested. */
  readonly terms?: LeaseSettings | undefined
  /** Set if an extension was requested, and the group is paused or held. */
  readonly paused?: true | undefined
}

/** A member's proof of owning a partition. `fence` is a fencing token that grows with each new owner, failure and seek. */
export interface PartitionClaim {
  readonly partition: number
  readonly fence: number
}

/** Copies only the partition and its fencing token, so that no other field leaks into a WebSocket frame or a command. */
export function claimOf({ partition, fence }: PartitionClaim): PartitionClaim {
  return { partition, fence }
}

export interface Assignment extends PartitionClaim, GroupPosition {
  /** The Producer-Id under which the worker can write its results for this group and partition. Only a seek changes it. */
  readonly source: string
  /** The attempt of the record at `nextOffset`, from 1. */
  readonly attempt: number
  /** A record below this offset may be crashing the members. The member should get each one alone. */
  readonly isolateBelow?: number | undefined
}

/** `unconfirmed`: the member's broker could not reach the coordinator in time, so the partition may well come back. */
export const REVOKE_REASONS = ['released', 'lease', 'unconfirmed', 'seek', 'failed', 'fenced'] as const

/** No event is reported before `GroupMember.start`, or after the member has ended. */
export interface MemberListener {
  /** The time since the client last gave a sign of life. The broker stops renewing at half a lease. */
  silentMs(): number
  /** The records that the client has received and not acknowledged yet. */
  leasedCount(): number
  /** The member owns these partitions. An unchanged `fence` cancels an earlier `revoking`; after `revoked`, `fence` is always new. */
  assigned(assignments: readonly Assignment[]): void
  /** The member must finish its records and release the partitions within `inMs`. */
  revoking(claims: readonly PartitionClaim[], inMs: number): void
  revoked(claims: readonly PartitionClaim[], reason: (typeof REVOKE_REASONS)[number]): void
  configured(state: LeaseSettings & { readonly paused: boolean }): void
  /** 'member-fenced', 'group-not-found' and 'topic-deleted' are final. After other errors the client can join again. */
  ended(error: Error): void
}

export interface MemberCommit {
  /** `logStart` is set if the reader skipped trimmed records, which then count as lost. */
  readonly positions?: readonly (PartitionClaim & GroupPosition & { readonly logStart?: number })[]
  /** Failed records. Each commits everything before it, and is delivered again. With `isReleased`, no attempt is counted. */
  readonly failed?: readonly (PartitionClaim & RecordId & Failure & { readonly isReleased?: boolean })[]
  readonly release?: readonly PartitionClaim[]
  /** Partitions that the member was asked to release but is still working on. Their deadline is extended to one lease from now. */
  readonly extend?: readonly PartitionClaim[]
  /** The partitions whose records the client held when it stopped responding. Unless it reconnects, a failed attempt is counted. */
  readonly silent?: readonly (PartitionClaim & Silence)[]
}

/** What a member held when it fell silent. */
export interface Silence {
  /** The offset after the last record that the unresponsive member may have been working on. */
  readonly endOffset: number
  /** The member held no other record, in any partition. */
  readonly isAlone: boolean
}

export interface GroupMember {
  /** Reports the current state to the listener, and from then on each change. */
  start(): void
  /** Commits take effect in the order of the calls. Resolves with the partitions whose fencing token was stale. */
  commit(commit: MemberCommit): Promise<readonly number[]>
  /** The client is stopping, so the other members get its partitions as it releases them. */
  drain(): void
  /** Finishes pending commits and stops renewing. `leave` frees the partitions at once, `detach` after the lease. Never rejects. */
  end(how: 'leave' | 'detach'): Promise<void>
}
