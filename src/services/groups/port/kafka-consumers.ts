// The members of Kafka's two newer protocols, whose partitions the coordinator assigns: KIP-848 and share groups.
import type { Topic } from '../../../base/topic.ts'
import type { KafkaGroupRef, KafkaMemberId, KafkaProtocol, KafkaRejection } from './kafka.ts'
import type { KafkaGroupSettings } from './kafka-settings.ts'

/** Replicas enforce these bounds, so changing one needs a new feature level. */
export const CONSUMER_LIMITS = {
  topicsPerMember: 1_000,
  /** Limits for KIP-848, whose rebalances visit all topics of all members. They are checked when a member adds a topic. */
  subscriptionsPerGroup: 20_000,
  partitionsPerGroup: 50_000,
} as const

export const CONSUMER_PROTOCOLS = ['consumer', 'share'] as const
export type ConsumerProtocol = (typeof CONSUMER_PROTOCOLS)[number]

/** The first is the default. */
export const ASSIGNORS = ['uniform', 'range'] as const
export type Assignor = (typeof ASSIGNORS)[number]

/** What a member says about itself. */
export interface ConsumerProfile {
  readonly clientId: string
  readonly clientHost: string
  readonly rack?: string | undefined
  readonly topicNames: readonly string[]
  readonly regex?: string | undefined
  readonly assignor?: Assignor | undefined
  /** How long the member may take to give up a partition. */
  readonly rebalanceMs: number
}

export interface TopicPartitions {
  readonly topicId: string
  readonly partitions: readonly number[]
}

export interface ConsumerBeat extends KafkaMemberId {
  readonly protocol: ConsumerProtocol
  /** 0 to join. */
  readonly epoch: number
  readonly profile: ConsumerProfile
  /** The partitions that the member works on. Undefined if that has not changed. */
  readonly owned?: readonly TopicPartitions[] | undefined
  /** Whether to create the consumer group in subscribed topics that do not have it yet. */
  readonly mayCreate: boolean
  /** See `KafkaCommit`. */
  readonly creator?: number | undefined
}

export interface ConsumerState {
  readonly epoch: number
  readonly heartbeatMs: number
  /** All partitions that the member may work on. Empty in a share group, whose members work on all partitions. */
  readonly assignment: readonly TopicPartitions[]
  /** The ids of the topics in which this heartbeat created the consumer group. */
  readonly created: readonly string[]
}

export interface ConsumerLookup {
  readonly protocol?: KafkaProtocol | undefined
  readonly settings: KafkaGroupSettings
  /** Undefined if the group has no such member. */
  readonly member?: Pick<DescribedConsumer, 'epoch' | 'profile'> | undefined
  /** A share group works through a consumer group of the same name, in queue mode, on each of its topics. These topics have one. */
  readonly queues: readonly string[]
}

export interface DescribedConsumer extends KafkaMemberId {
  readonly epoch: number
  readonly profile: ConsumerProfile
  /** The partitions that the member may be working on, and (below) those that it is meant to keep. */
  readonly held: readonly NamedPartitions[]
  readonly kept: readonly NamedPartitions[]
}

export interface NamedPartitions {
  readonly topic: string
  readonly partitions: readonly number[]
}

export interface ConsumerGroupDescription {
  readonly state: string
  readonly epoch: number
  readonly assignor: Assignor
  readonly members: readonly DescribedConsumer[]
}

export interface ShareProgress {
  readonly topic: string
  /** By partition. `start` is the oldest record that is neither done nor parked. `lag` is missing if the log does not respond. */
  readonly partitions: readonly { readonly start: number; readonly lag?: number | undefined }[]
}

/** Serves KIP-848 and share groups. Calls work at any broker, with the same guarantees and errors as those of `KafkaGroups`. */
export interface KafkaConsumers {
  lookUp(group: KafkaGroupRef, member?: string): Promise<ConsumerLookup>
  /**
   * `topics`: those that the member's subscription covers now. A share group's queues must exist. Errors:
   * 'group-config-differs', 'group-not-found', 'too-many-groups'.
   */
  heartbeat(
    group: KafkaGroupRef,
    beat: ConsumerBeat,
    topics: readonly Topic[],
  ): Promise<ConsumerState | KafkaRejection>
  /** With `mayReturn`, a static member keeps its partitions for the next process with its instance id, until its session ends. */
  leave(group: KafkaGroupRef, member: KafkaMemberId, mayReturn: boolean): Promise<object | KafkaRejection>
  describe(
    group: KafkaGroupRef,
    protocol: ConsumerProtocol,
  ): Promise<ConsumerGroupDescription | KafkaRejection>
  /** The progress of the queues with the group's name in these topics. */
  progress(group: KafkaGroupRef, topics: readonly string[]): Promise<readonly ShareProgress[]>
  /** Null restores a default. The group need not exist. Error: 'too-many-groups'. */
  configure(group: KafkaGroupRef, changes: Readonly<Record<string, string | null>>): Promise<void>
}
