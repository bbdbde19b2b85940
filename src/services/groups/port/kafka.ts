// A Kafka group spans topics. It consists of all consumer groups with its name, which keep its offsets, and of its members.
import type { GroupId } from '../../../base/ids.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Topic } from '../../../base/topic.ts'
import type { TransactionRef } from '../../log/port/transaction.ts'
import type { GroupMode } from './settings.ts'

/** Replicas enforce these bounds, so changing one needs a new feature level. Bytes are counted as stored, so in base64. */
export const KAFKA_GROUP_LIMITS = {
  /** The size of each id or name that a client chooses. */
  textBytes: 512,
  protocolsPerMember: 32,
  sessionMsMin: 2_000,
  sessionMsMax: 1_800_000,
  /** The size of a member's metadata and subscription. The same limit applies separately to its assignment. */
  memberBytes: 1024 * 1024,
  /** The total size of a group's members. It also bounds a command, which must fit into one entry. */
  groupBytes: 6 * 1024 * 1024,
  /** The total size of a shard's members and offset metadata. */
  shardBytes: 64 * 1024 * 1024,
  /** The size of the offsets that one open transaction has in a shard. It is enough for 16,000 without metadata. */
  transactionBytes: 1024 * 1024,
  offsetMetadataChars: 4_096,
  /** Offset metadata up to this size may use the bytes that a shard reserves for small groups. Streams and librdkafka write less. */
  smallMetadataBytes: 64,
} as const

/** `consumer` is KIP-848, and `share` is KIP-932. */
export type KafkaProtocol = 'classic' | 'consumer' | 'share'

/** An expected error of Kafka's group protocols; nothing was changed. These never reach HTTP, so they keep Kafka's names. */
export interface KafkaRejection {
  readonly rejected:
    | 'FENCED_INSTANCE_ID'
    | 'FENCED_MEMBER_EPOCH'
    | 'GROUP_ID_NOT_FOUND'
    | 'GROUP_MAX_SIZE_REACHED'
    | 'GROUP_SUBSCRIBED_TO_TOPIC'
    | 'ILLEGAL_GENERATION'
    | 'INCONSISTENT_GROUP_PROTOCOL'
    | 'INVALID_COMMIT_OFFSET_SIZE'
    | 'NON_EMPTY_GROUP'
    | 'REBALANCE_IN_PROGRESS'
    | 'STALE_MEMBER_EPOCH'
    | 'UNKNOWN_MEMBER_ID'
    | 'UNRELEASED_INSTANCE_ID'
  /** An explanation, set only if the error's name alone would mislead. */
  readonly detail?: string | undefined
}

export function isKafkaRejection(result: object): result is KafkaRejection {
  return 'rejected' in result
}

export interface KafkaGroupRef {
  readonly name: string
  /** Identifies the caller, so that the call to the coordinator counts against its share of the broker's concurrent calls. */
  readonly holder?: Holder | undefined
}

export interface KafkaMemberId {
  readonly member: string
  /** The `group.instance.id` of a static member. */
  readonly instance?: string | undefined
}

/** The sender of a request. A non-member has generation -1 and an empty id. Under KIP-848, the generation is the member's epoch. */
export interface KafkaClaim extends KafkaMemberId {
  readonly generation: number
}

export interface KafkaOffset {
  readonly partition: number
  /** Negative if the group has no committed offset in this partition. */
  readonly offset: number
  readonly metadata?: string | undefined
  readonly leaderEpoch?: number | undefined
}

export interface KafkaCommit extends KafkaClaim {
  /** Each topic at most once. */
  readonly topics: readonly { readonly topic: Topic; readonly offsets: readonly KafkaOffset[] }[]
  /** Whether to create the group in a topic that lacks it. */
  readonly mayCreate: boolean
  /** A hash of the caller. A crowded shard evicts the groups of the caller that has left most behind. */
  readonly creator?: number | undefined
  /**
   * If set, the offsets count only if this transaction commits. The group's shard (from `locate`) must already be a participant. The commit
   * can then also fail with 'transaction-ended', 'transaction-busy' or 'too-many-transactions'.
   */
  readonly transaction?: TransactionRef | undefined
}

export interface KafkaCommitted {
  /** The ids of the topics in which this commit created the consumer group. */
  readonly created: readonly string[]
}

export interface KafkaTopicOffsets {
  readonly topic: string
  /** Omits the partitions without an offset. */
  readonly offsets: readonly KafkaOffset[]
  /** The partitions whose offset an open transaction may still change. */
  readonly unstable: readonly number[]
}

/** A protocol's name, and the member's metadata for it in base64. */
export type ClassicProtocol = readonly [name: string, metadata: string]

/** What a member of the classic protocol says about itself. */
export interface ClassicProfile extends KafkaMemberId {
  readonly clientId: string
  readonly clientHost: string
  readonly sessionMs: number
  readonly rebalanceMs: number
  /** The preferred one comes first. */
  readonly protocols: readonly ClassicProtocol[]
  /** The ids of the topics that it subscribes to. Empty unless it is a consumer. */
  readonly topicIds: readonly string[]
}

export interface ClassicJoin extends ClassicProfile {
  readonly protocolType: string
  /** True on a first join, for which the broker has just generated the member id. If false, the id must be an existing member's. */
  readonly isNew: boolean
  /** Whether the join may create the group if no topic has a group with this name. */
  readonly mayCreate: boolean
}

export interface ClassicGeneration {
  readonly generation: number
  readonly protocolType: string
  readonly protocol: string
  readonly leader: string
  /** Only the group's leader gets the list of members. */
  readonly members: readonly (KafkaMemberId & { readonly metadata: string })[]
  /** The generation already has its assignments, as when a static member returns. */
  readonly isAssigned: boolean
}

export interface ClassicSync extends KafkaClaim {
  readonly protocolType?: string | undefined
  readonly protocol?: string | undefined
  /** From the leader, in base64. */
  readonly assignments: readonly (readonly [member: string, assignment: string])[]
}

export interface ClassicAssignment extends Pick<ClassicGeneration, 'protocolType' | 'protocol'> {
  readonly assignment: string
}

/** A request that waits for other members. */
export interface ClassicWait {
  /** Aborts the wait, which then throws the signal's reason. The member stays in the group until its session ends. */
  readonly signal: AbortSignal
  /** Counts a request against the client's rate limit. It is called each time the broker polls the coordinator again. */
  pay(): void
}

export interface KafkaGroupSummary {
  readonly name: string
  readonly protocol: KafkaProtocol
  /** Such as `consumer` or `connect`. Empty if the group has only ever stored offsets. */
  readonly protocolType: string
  /** In Kafka's words, such as `Stable`. */
  readonly state: string
  /** The consumer groups with this name. */
  readonly groups: readonly { readonly id: number; readonly topic: string; readonly mode: GroupMode }[]
}

export interface KafkaGroupDescription extends KafkaGroupSummary {
  /** The protocol that the members have chosen. Like their metadata and assignments, it is empty unless the group is stable. */
  readonly classicProtocol: string
  readonly members: readonly (Pick<ClassicProfile, 'member' | 'instance' | 'clientId' | 'clientHost'> & {
    readonly metadata: string
    readonly assignment: string
  })[]
}

type Answer<Result = object> = Promise<Result | KafkaRejection>

/**
 * Each call works at any broker and is safe to repeat. Reads are linearizable. Each call can fail with 'no-leader', 'no-quorum',
 * 'overloaded', 'outcome-unknown' or 'upgrade-unfinished'.
 */
export interface KafkaGroups {
  /** Returns the Paxos group of the shard that stores this Kafka group. Creates the shards if they do not exist yet. */
  locate(name: string): Promise<{ readonly shard: GroupId }>
  /** The broker that coordinates the group, if this one knows it. It creates nothing. */
  leaderOf(name: string): Promise<number | undefined>

  /** Stores all offsets or none. Errors: 'group-config-differs', 'group-not-found', 'too-many-groups'. */
  commit(group: KafkaGroupRef, commit: KafkaCommit): Answer<KafkaCommitted>
  /** The committed offsets in `topics`, or by default in all topics. Error: 'group-config-differs'. */
  offsets(
    group: KafkaGroupRef,
    topics: readonly Topic[] | undefined,
  ): Answer<{ readonly topics: readonly KafkaTopicOffsets[] }>
  /** Skips the topics that have members, and returns their ids. A group that is left without offsets and settings goes away. */
  deleteOffsets(
    group: KafkaGroupRef,
    topics: readonly { readonly topicId: string; readonly partitions: readonly number[] }[],
  ): Answer<{ readonly subscribed: readonly string[] }>

  /** Serves JoinGroup. Resolves when the join phase of the rebalance has ended, and the new generation is in the log. */
  join(group: KafkaGroupRef, join: ClassicJoin, wait: ClassicWait): Answer<ClassicGeneration>
  /** Resolves when the leader's assignments are in the log. */
  sync(group: KafkaGroupRef, sync: ClassicSync, wait: ClassicWait): Answer<ClassicAssignment>
  heartbeat(group: KafkaGroupRef, claim: KafkaClaim): Answer
  /** A static member may be named by its instance alone. Returns one answer for each member. */
  leave(group: KafkaGroupRef, members: readonly KafkaMemberId[]): Promise<readonly (KafkaRejection | null)[]>

  /** Lists the groups of each shard for whose replica list `includes` returns true. Fails if such a shard does not respond. */
  list(query: {
    includes(replicas: readonly number[]): boolean
    readonly holder: Holder
  }): Promise<KafkaGroupSummary[]>
  describe(group: KafkaGroupRef): Answer<KafkaGroupDescription>
  /** Deletes a Kafka group, and those of its per-topic groups whose ids are in `groups`. Take the ids from `describe`. */
  delete(group: KafkaGroupRef, groups: readonly number[]): Answer
}
