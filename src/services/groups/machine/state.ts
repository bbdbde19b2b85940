// The state of a group. Only the machine changes it. Names that end in `At` or `By` are shard time, and `AtMs` is epoch time.
// A checkpoint keeps references to stored arrays and objects, so the machine replaces them instead of changing them.
import type { Owner } from '../../access/owner.ts'
import type { Silence } from '../port/groups.ts'
import type { Assignor } from '../port/kafka-consumers.ts'
import type { Selection } from '../../log/port/selection.ts'
import type { GroupConfig, GroupMode } from '../port/settings.ts'
import type { Results, RecordRun } from './commands.ts'
import { KeyLimit } from './key-limit.ts'
import type { OpenRecords } from './open-records.ts'
import { RecentAttempts } from './recent-attempts.ts'
import type { FenceCause, GroupCounters } from './views.ts'

/** How many request ids a group remembers. A retry arrives within seconds, so a few are enough. */
export const REQUESTS_REMEMBERED = 8
/** The start of `createRequest` in a group that a Kafka consumer has created. */
export const CREATE_REQUEST_PREFIX = 'kafka '

/**
 * A consumer group of one topic. No other group has the same `topicId` and `name`.
 * - `open` counts the `records` of all partitions, of which `running` are leased and `parked` are parked.
 *   `backlogCount` counts their `backlogs`.
 * - Only an ordered group has `members`. Only a queue has running records and backlogs.
 */
export interface ConsumerGroup {
  readonly kind: 'group'
  readonly id: number
  readonly topicId: string
  readonly name: string
  readonly mode: GroupMode
  /** Only the coordinator evaluates the selection. The machine learns from commands which offsets match. */
  readonly selection: Selection | undefined
  readonly createRequest: string
  /** Set for a queue whose topic has `priorities`. Its leases prefer lower partitions. */
  readonly hasPriorities?: true | undefined
  config: GroupConfig
  paused: boolean
  revision: number
  /** The request ids of the most recent changes, to recognise retries. */
  alterRequests: readonly string[]
  actRequests: readonly (readonly [request: string, result: Results['act']])[]
  /** Records that were trimmed before they were acknowledged. */
  lost: number
  /** The partition that the next lease tries first. */
  turn: number
  usedAtMs: number
  /** After `leaseMs` was lowered: the shard time until which a member may still rely on a lease of the former, longer duration. */
  longLeaseEndsAt: number
  /** Retries filled the last lease, so the next one begins with new records. */
  isNewFirst: boolean
  /** With `ratePerSecond`: when the next attempt may begin. */
  rateAt: number
  /** A worker has released a record with `holdGroup`, so no attempt begins before this time. */
  holdEndsAt: number | undefined
  /** The failures since the last success. Expiries are left out, because they do not show that a worker exists. */
  failedInARow: number
  /** Retention has deleted unfinished records since the last success. */
  isLosing: boolean
  /** The caller that has last set `config.deadLetterTopic`. */
  deadLetterOwner: Owner | undefined
  /** When a Kafka consumer created the group. Undefined once another worker or an operator has used it: only Kafka's groups expire. */
  kafkaSinceMs: number | undefined
  /** A hash of the caller whose Kafka consumer has created the group. */
  kafkaCreator: number | undefined

  // The remaining fields are not part of the group's row.
  partitions: readonly GroupPartition[]
  readonly members: Map<string, StoredMember>
  /** The current deliveries, by the request id of their fetch. */
  readonly deliveries: Map<string, Delivery>
  open: number
  running: number
  parked: number
  backlogCount: number
  keyLimit: KeyLimit
  isDeleted: boolean
  readonly counters: GroupCounters
  readonly recentAttempts: RecentAttempts
}

/**
 * A group's progress in one partition.
 * - In a queue, each running record names a delivery that exists. `releaseBy` is set only with `seekTo`.
 * - An ordered partition has at most one holder: `owner`, the delivery `fence`, or `formerHolder`. It gets
 *   another only when it has none, and `stagedCount` is 0.
 * - `owner` names a member of the group, and only that member has the partition in its `partitions`.
 * - `next` may be below `start`, because a holder can still finish trimmed records.
 */
export interface GroupPartition {
  readonly kind: 'partition'
  readonly group: ConsumerGroup
  readonly index: number
  /** In an ordered group, the committed position. In a queue, the first offset that no lease has reached yet. */
  next: number
  /** The start of the log, as last reported. */
  start: number
  /** The serial number of the last seek, or 0. Deliveries with a lower id are from before it. */
  seekFence: number
  /** Queue: the target of a seek that waits for leases to end. */
  seekTo: number | undefined
  /** The running, delayed and parked records, or undefined if there are none. An ordered partition stores only parked ones here. */
  records: OpenRecords | undefined
  /** For each busy key, by its hash, the records that are only counted and not tracked yet. Undefined if there are none. */
  backlogs: Map<number, Backlog> | undefined
  /** Queue: the records that leases and refills must pass over, by offset. Undefined if there are none. */
  cancellations: Map<number, CancelledRecord> | undefined
  /** Ordered: when the partition becomes free, unless it is released earlier. Queue: when the seek stops waiting. */
  releaseBy: number | undefined

  // The remaining fields are for ordered mode.
  fence: number
  cause: FenceCause
  /** The name of the member that owns the partition. If a delivery holds it instead, `fence` is that delivery's id. */
  owner: string | undefined
  /** The id of the member instance or delivery from which the partition was taken. Its worker may keep running until `releaseBy`. */
  formerHolder: string | number | undefined
  /** The end of the leased offsets. The delivery whose id equals `fence` may acknowledge those below it, even after it expired. */
  leaseEnd: number
  /** Failed attempts of the record at `next`, including expiries. */
  attempts: number
  expiries: number
  /** Records below this offset are delivered one at a time, because workers kept dying with them, and any may be the cause. */
  isolateBelow: number | undefined
  reason: string | undefined
  retryAt: number | undefined
  /** Set while the owner is unresponsive but may still return. It describes the records that the owner held. */
  silence: Silence | undefined
  /** How many open transactions will move the position. It is derived from their rows. */
  stagedCount: number
  /** Kafka's consumers have stored no offset, so they decide where to begin. Other workers begin at `next`. */
  isUnset: true | undefined
  /**
   * The offset that a Kafka consumer has stored, until another worker or an operator moves the position. Trims and gaps move only
   * `next`, so that the consumer itself meets them, and its `auto.offset.reset` decides.
   */
  storedOffset: number | undefined
  /** What a Kafka consumer has stored with the position. Only `ShardState.annotate` changes them. */
  metadata: string | undefined
  leaderEpoch: number | undefined
}

/** The further records of a busy key, from `from` up to the partition's `next`. They are counted, but not tracked individually. */
export interface Backlog {
  readonly kind: 'backlog'
  readonly group: ConsumerGroup
  readonly partition: number
  readonly key: number
  from: number
  /** The offset of its last record. */
  last: number
  /** The number of records. After a trim, a seek or compaction, this can be too high. */
  count: number
  /** A backward seek has shortened the backlog. If it has fewer records than `count`, the missing ones do not count as lost. */
  wasCut: boolean
  /** Retention has trimmed part of the backlog. Only then do missing records count as lost, instead of as gaps. */
  wasTrimmed: boolean
}

/** A record that was parked before the group reached it. It is either still parked, or dismissed. */
export interface CancelledRecord {
  readonly kind: 'cancellation'
  readonly group: ConsumerGroup
  readonly partition: number
  readonly offset: number
  /** The hash of its key, if it has one. */
  readonly key: number | undefined
}

/** The result of an action on named records, which a retry of its request gets again. */
export interface ActionReceipt {
  readonly kind: 'receipt'
  readonly group: ConsumerGroup
  /** A serial number, so it also orders receipts by age. */
  readonly id: number
  readonly request: string
  readonly changed: number
}

export interface StoredMember {
  readonly kind: 'member'
  readonly group: ConsumerGroup
  /** A serial number, so it also orders members by age. */
  readonly id: number
  readonly name: string
  instance: string
  /** The most recent `instance` ids that a new join under this name has replaced. They cannot join again. */
  former: readonly string[]
  /** The member is stopping, so its share of the partitions is 0. */
  isDraining?: true | undefined
  /** Set for a member of KIP-848. It has a session in its Kafka group instead of a lease. */
  kafka?: KafkaMemberSpec | undefined
  /** Derived from `GroupPartition.owner`. */
  readonly partitions: Set<GroupPartition>
}

export interface KafkaMemberSpec {
  /** How long the member may take to release a partition. */
  readonly releaseMs: number
  readonly assignor?: Assignor | undefined
}

/** Records under one lease. It exists while it holds at least one. */
export interface Delivery {
  readonly kind: 'delivery'
  readonly group: ConsumerGroup
  readonly id: number
  readonly request: string
  /** The records that were originally leased. */
  readonly runs: readonly RecordRun[]
  readonly isIsolated: boolean
  readonly leasedAt: number
  /** The worker's name, which is shown to operators. */
  readonly worker: string | undefined
  expiresAt: number
  /** The fetch that created this delivery was retried, so either attempt may have returned the records to the client. */
  wasRepeated?: true | undefined
  /** The records that an operator has parked during this lease. The worker still believes that it holds them. */
  taken?: readonly RecordRun[] | undefined
  /** The records that the worker gave back while a transaction held them. An abort releases them. */
  givenBack?: readonly RecordRun[] | undefined
}

/** The objects that are each stored in their own row. */
export type Entity =
  | ConsumerGroup
  | GroupPartition
  | StoredMember
  | Delivery
  | Backlog
  | CancelledRecord
  | ActionReceipt

export function newGroup(
  fields: Pick<
    ConsumerGroup,
    | 'id'
    | 'topicId'
    | 'name'
    | 'mode'
    | 'selection'
    | 'createRequest'
    | 'config'
    | 'usedAtMs'
    | 'hasPriorities'
  >,
): ConsumerGroup {
  return {
    kind: 'group',
    id: fields.id,
    topicId: fields.topicId,
    name: fields.name,
    mode: fields.mode,
    selection: fields.selection,
    createRequest: fields.createRequest,
    hasPriorities: fields.hasPriorities,
    config: fields.config,
    paused: false,
    revision: 1,
    alterRequests: [],
    actRequests: [],
    lost: 0,
    turn: 0,
    usedAtMs: fields.usedAtMs,
    longLeaseEndsAt: 0,
    isNewFirst: false,
    rateAt: 0,
    holdEndsAt: undefined,
    failedInARow: 0,
    isLosing: false,
    deadLetterOwner: undefined,
    kafkaSinceMs: undefined,
    kafkaCreator: undefined,
    partitions: [],
    members: new Map(),
    deliveries: new Map(),
    open: 0,
    running: 0,
    parked: 0,
    backlogCount: 0,
    keyLimit: new KeyLimit(fields.config, fields.hasPriorities === true),
    isDeleted: false,
    counters: { done: 0, failed: 0, silent: 0, released: 0, skipped: 0, moves: 0 },
    recentAttempts: new RecentAttempts(),
  }
}

export function isCreatedByKafka({ createRequest }: ConsumerGroup): boolean {
  return createRequest.startsWith(CREATE_REQUEST_PREFIX)
}

export function newPartition(group: ConsumerGroup, index: number): GroupPartition {
  return {
    kind: 'partition',
    group,
    index,
    next: 0,
    start: 0,
    seekFence: 0,
    seekTo: undefined,
    records: undefined,
    backlogs: undefined,
    cancellations: undefined,
    releaseBy: undefined,
    fence: 0,
    cause: 'assigned',
    owner: undefined,
    formerHolder: undefined,
    leaseEnd: 0,
    attempts: 0,
    expiries: 0,
    isolateBelow: undefined,
    reason: undefined,
    retryAt: undefined,
    silence: undefined,
    isUnset: undefined,
    storedOffset: undefined,
    metadata: undefined,
    leaderEpoch: undefined,
    stagedCount: 0,
  }
}

/** The map's values in a deterministic order. Insertion order differs between replicas, as a restore inserts in row order. */
export function sortedById<T extends { id: number }>(map: ReadonlyMap<unknown, T>): T[] {
  return [...map.values()].sort((a, b) => a.id - b.id)
}

export function sortedPartitions(member: StoredMember): GroupPartition[] {
  return [...member.partitions].sort((a, b) => a.index - b.index)
}
