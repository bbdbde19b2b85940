import type { LevelRange } from './feature-level.ts'
import { PROCESS_ID_STEP, type BrokerId, type GroupId, type ReplicaId, type TopicId } from './ids.ts'
import type { History } from './terms.ts'
import { majority } from './majority.ts'
import type { ConfigProblem } from './settings.ts'
import { hasKeyIndex, topicSettings, type TopicConfig } from './topic-settings.ts'

export const PARTITIONS_PER_TOPIC_MAX = 1_000
export const PARTITIONS_PER_CLUSTER_MAX = 20_000

export const TOPIC_NAME = /^[A-Za-z0-9_][A-Za-z0-9._-]{0,248}$/
export const TOPIC_NAME_HINT =
  'A name has 1 to 249 letters, digits, dots, underscores and dashes, and does not begin with a dot or a dash.'
/** Marks internal topics, which clients cannot change. They can see none but the audit topic. */
export const RESERVED_TOPIC_PREFIX = '_synod.'
/** Holds the audit log, as ordinary records. */
export const AUDIT_TOPIC = '_synod.audit'
/** Holds the records that are not due yet, as ordinary records. */
export const SCHEDULES_TOPIC = '_synod.schedules'
/** The internal topics that hold records, as users' topics do. The others have state machines of their own. */
export const INTERNAL_RECORD_TOPICS = [AUDIT_TOPIC, SCHEDULES_TOPIC] as const

export function isInternalTopic(name: string): boolean {
  return name.startsWith(RESERVED_TOPIC_PREFIX)
}

/** A status mentions a transaction only after it has held readers back for this long. Most end within milliseconds. */
export const HELD_BACK_MS = 5_000
export const HELD_BACK_HINT = 'To see its owner, or to abort it: synod transaction list'

/** The default number of replicas. A cluster with fewer brokers puts one replica on each. */
export const REPLICATION_FACTOR_DEFAULT = 3
export const REPLICATION_FACTOR_MAX = 7

/** The brokers of one partition. It has `learners` only during a `change`, and none is in `replicas`. */
export interface PartitionPlacement {
  readonly partition: number
  readonly group: GroupId
  /** The voters of the latest recorded configuration. The first is the preferred leader. */
  readonly replicas: readonly BrokerId[]
  /** The number of the latest recorded Paxos configuration; 1 for a new partition. */
  readonly configuration: number
  /** The brokers in `replicas`, each with its store id. If undefined, the brokers' registered stores apply. */
  readonly voters?: readonly ReplicaId[] | undefined
  /**
   * Future replicas, which pull the log without voting. Once a learner's promotion to voter has been requested, it stays listed until the
   * metadata records a newer Paxos configuration, because until then the promotion may still take effect.
   */
  readonly learners: readonly BrokerId[]
  /** Set while replicas are being moved. */
  readonly change?: PlacementChange | undefined
  /** The intended number of replicas. Set only after the partition was forced to shrink below it, so that it can grow back later. */
  readonly replicationFactor?: number
}

/** How many replicas a partition should have: as many as its topic was created with, or as an operator last moved it to. */
export function replicationFactorOf({ replicationFactor, replicas }: PartitionPlacement): number {
  return replicationFactor ?? replicas.length
}

/** A replica move. It can be cancelled while new replicas catch up (`learning`), but only reverted once voters change (`switching`). */
export interface PlacementChange {
  /** The id of the operation that requested it. */
  readonly operation: string
  /** The desired replicas, with the preferred leader first. */
  readonly target: readonly BrokerId[]
  readonly phase: 'learning' | 'switching'
}

/** `partitions[n]` is partition n. Until a topic is deleted, it keeps its `id` and loses no partition. */
export interface Topic extends History {
  readonly id: TopicId
  readonly name: string
  readonly config: TopicConfig
  readonly partitions: readonly PartitionPlacement[]
  readonly createdAtMs: number
  /** Incremented by every change. Used as the ETag. */
  readonly revision: number
  /** A standby is taking over. Unlike the setting `closed`, this ends no reader, and the topic's owner cannot undo it. */
  readonly isClosedForSwitch?: true
}

export function isClosedToWriters({ config, isClosedForSwitch }: Topic): boolean {
  return config.closed || isClosedForSwitch === true
}

/** What a broker reports when it registers. */
export interface BrokerInfo {
  readonly id: BrokerId
  readonly store: string
  /** Where clients reach the broker. */
  readonly publicUrl: string
  readonly internalHost: string
  readonly internalPort: number
  readonly failureDomain: string
  readonly version: string
  /** The feature levels that the broker supports. */
  readonly levels: LevelRange
  /** The broker's new store, which is waiting to take over the votes of the registered one. */
  readonly pendingStore?: string | undefined
}

/** Identifies a broker's machine. Only the brokers of one `synod serve --processes` share one, because they fail and stop together. */
export function machineOf(broker: {
  readonly id: number
  readonly failureDomain: string
  readonly internalHost: string
}): string {
  return `${broker.id % PROCESS_ID_STEP} ${broker.internalHost} ${broker.failureDomain}`
}

/** Where Kafka clients reach a broker. */
export interface KafkaAddress {
  readonly host: string
  readonly port: number
}

/** A broker's address for each of its Kafka listeners. A client learns only the addresses of the listener through which it came. */
export interface KafkaAddresses {
  readonly kafka?: KafkaAddress | undefined
  readonly kafkaSecond?: KafkaAddress | undefined
}

/** Puts an IPv6 address in brackets (RFC 3986 section 3.2.2). */
export function hostAndPort({ host, port }: KafkaAddress): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}

/** A broker in the metadata. A 'draining' broker gets no new replicas. A 'removed' one is kept only as a record. */
export interface Member extends BrokerInfo, KafkaAddresses {
  readonly membership: 'active' | 'draining' | 'removed'
}

/** A request to create a topic. Omitted values take their defaults. */
export interface TopicSpec {
  readonly partitions: number | undefined
  readonly replicationFactor: number | undefined
  readonly config: Partial<TopicConfig>
  /** The brokers of each partition, if the client chooses them instead of the controller. */
  readonly replicas?: readonly (readonly BrokerId[])[] | undefined
}

/** A request to change a topic. `partitions` is the new total, and `replicas` covers only the added ones. */
export type TopicChange = Omit<TopicSpec, 'replicationFactor'>

/** One page of the topics with this prefix, in name order, starting after the name `after`. */
export interface TopicQuery {
  readonly prefix: string
  readonly after: string
  readonly limit: number
}

/** The first part of `spec` that an existing topic cannot be changed to. */
export function fixedTopicProblem(
  before: { readonly partitions: number; readonly replicationFactor: number; readonly config: TopicConfig },
  { partitions = before.partitions, replicationFactor = before.replicationFactor, config }: TopicSpec,
): ConfigProblem | undefined {
  const after = topicSettings.merge(before.config, config)
  if (replicationFactor !== before.replicationFactor)
    return {
      field: 'replicationFactor',
      detail: `The topic has the replicationFactor ${before.replicationFactor}, not ${replicationFactor}.`,
      hint: 'Leave it out. To change the replicas of a partition, use `synod partition move`.',
    }
  if (partitions < before.partitions || (partitions > before.partitions && hasKeyIndex(after)))
    return {
      field: 'partitions',
      detail: `The number of partitions is ${before.partitions}, and ${partitions < before.partitions ? 'cannot shrink' : 'is fixed, because the topic has a key index'}.`,
      hint: 'Leave it out, or create another topic.',
    }
  if (after.origin !== null && after.origin !== before.config.origin)
    return { field: 'origin', detail: 'Only a new topic can get an origin.', hint: 'Choose another name.' }
  return topicSettings.fixedProblem(before.config, after)
}

/** Checks the range of `minInSync`. Less than a majority would guarantee nothing; more than the replicas would reject every record. */
export function minInSyncProblem(
  minInSync: number | null,
  replicationFactor: number,
): ConfigProblem | undefined {
  const lowest = majority(replicationFactor)
  if (minInSync === null || (minInSync >= lowest && minInSync <= replicationFactor)) return undefined
  return {
    field: 'minInSync',
    detail: `minInSync is ${minInSync}, but each partition has ${replicationFactor} replicas.`,
    hint: `It must be ${lowest} to ${replicationFactor} for this topic, or null: a majority of the replicas.`,
  }
}

/** The topic that a change is meant for. A revision alone would also match a newer topic of the same name. */
export interface TopicCondition {
  readonly topicId: TopicId
  readonly ifRevision?: number | undefined
}
