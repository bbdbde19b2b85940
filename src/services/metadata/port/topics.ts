import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { PaxosState } from '../../../base/status.ts'
import type { TopicTerm } from '../../../base/terms.ts'
import type { Topic, TopicChange, TopicCondition, TopicQuery, TopicSpec } from '../../../base/topic.ts'
import type { ClusterRole } from './role.ts'
import type { Episode } from '../../../consensus/trace/event.ts'
import type { RecentHistory } from '../../../consensus/trace/recent-history.ts'
import type { Author } from '../../access/principal.ts'
import type { ArchiveStatus } from '../../log/port/archive.ts'
import type { HeldBack } from '../../log/port/transaction.ts'

/** What is left of the limits that all topics share. */
export type TopicRoom = Readonly<Record<'partitions' | 'schemaBytes', number>>

export interface Topics {
  /**
   * Asks the controller if the name is unknown here, so that it finds a topic that was just created. With
   * `linearizable` it always asks, so that it also notices a deletion. Errors: 'no-leader', 'no-quorum'.
   */
  find(name: string, options?: { readonly linearizable: boolean }): Promise<Topic | undefined>
  /** The topic as this broker knows it, which may be an internal one. */
  known(name: string): Topic | undefined
  /** The topic whose partition is this Paxos group, according to this broker's metadata. It may be an internal topic. */
  ofGroup(group: GroupId): Topic | undefined
  /** Calls the listener now, and after each change of the topic's settings, terms or partition count. Returns an unsubscribe function. */
  watch(name: string, listener: (topic: Topic) => void): () => void
  list(query: TopicQuery): readonly Topic[]
  /** A counter that grows whenever a topic may have been created or deleted. */
  changeCount(): number
  /** An existing topic with a similar name. */
  suggest(name: string, isVisible: (name: string) => boolean): string | undefined
  /** Errors: 'topic-config-differs' {differences}, 'not-enough-brokers', 'invalid-config'. */
  create(
    name: string,
    spec: TopicSpec,
    by: Author,
  ): Promise<{ readonly topic: Topic; readonly created: boolean }>
  /** Partitions can only be added. Errors: 'topic-not-found' or 'etag-mismatch' unless `condition` holds. */
  alter(name: string, change: TopicChange, condition: TopicCondition | undefined, by: Author): Promise<Topic>
  /** From these offsets on, records belong to a new term. Error: 'topic-not-found'. */
  openTerm(topic: Topic, starts: TopicTerm['starts'], by: Author): Promise<Topic>
  /**
   * Gives a restored topic the terms of its backup, so that old cursors below the offsets `ends` (one per partition) stay valid. Only the
   * first call has an effect. Errors: 'topic-not-found', 'topic-not-restoring', 'invalid-field'.
   */
  inheritTerms(
    topic: Topic,
    inherited: readonly TopicTerm[],
    ends: readonly number[],
    by: Author,
  ): Promise<Topic>
  /** Dry runs: they fail as `create` would for a new topic, and as `alter` would. */
  checkCreate(name: string, spec: TopicSpec, by: Author): Promise<void>
  checkAlter(name: string, change: TopicChange, by: Author): Promise<void>
  /** From this broker's metadata. */
  room(): TopicRoom
  /** Waits until this broker knows all changes from before the call. Errors: 'no-leader', 'no-quorum'. */
  catchUp(): Promise<void>
  /** From this broker's metadata. */
  role(): ClusterRole
  /** Closes and opens topics as `closedTopics` says. Errors: 'etag-mismatch', 'no-leader', 'no-quorum'. */
  setRole(role: ClusterRole, by: Author): Promise<void>
  /** Waits until the live brokers know all changes that this one knows, or for a few seconds. */
  propagate(): Promise<unknown>
  /** Error: 'topic-not-found'. */
  delete(name: string, condition: TopicCondition | undefined, by: Author): Promise<void>
  /** Discards all that a stopped partition of an internal topic holds. Errors: 'partition-not-found', 'invalid-parameter'. */
  resetPartition(name: string, partition: number, by: Author): Promise<void>
  /** The live state of each partition, from its leader. Unknown fields are undefined. */
  describe(topic: Topic): Promise<readonly PartitionState[]>
  /**
   * Resolves when the transfer has begun. Errors: 'not-a-replica', 'not-enough-in-sync' if `to` cannot lead now,
   * 'overloaded', 'no-leader', 'no-quorum'.
   */
  moveLeader(topic: Topic, partition: number, to: BrokerId): Promise<void>
  /**
   * Removes the records below `beforeOffset`, and resolves with the new start of
   * the log. Errors: 'offset-out-of-range' {highWatermark}, 'no-leader', 'no-quorum', 'not-enough-in-sync',
   * 'overloaded', 'draining', 'replica-damaged', 'outcome-unknown'.
   */
  trim(topic: Topic, partition: number, beforeOffset: number): Promise<number>
  /** The Paxos state at the leader, or at the local replica if the leader is unreachable. */
  paxos(topic: Topic, partition: number): Promise<PaxosState & RecentHistory>
  /**
   * Streams the replicas' Paxos traces: first the retained history, then anything new twice a second. With `slot`, it includes the trace of
   * that slot if it is still retained. Errors: 'topic-not-found' once the topic is deleted.
   */
  trace(topic: Topic, partition: number, slot: number | undefined): AsyncIterable<readonly Episode[]>
}

export interface PartitionState {
  readonly partition: number
  readonly leader: BrokerId | undefined
  readonly replicas: readonly BrokerId[]
  readonly inSync: readonly BrokerId[] | undefined
  readonly logStart: number | undefined
  readonly highWatermark: number | undefined
  readonly sizeBytes: number | undefined
  /** Compaction or an erasure may have removed records between the offsets. */
  readonly hasGaps?: boolean
  /** Why retention, compaction or an erasure is blocked at a replica. */
  readonly problem?: string
  readonly heldBack?: HeldBack
  /** Only for a partition with an archive, and only if its leader has responded. */
  readonly archive?: ArchiveStatus
}
