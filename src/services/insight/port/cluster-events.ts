import type { BrokerId } from '../../../base/ids.ts'
import type { Operation } from '../../metadata/port/operation.ts'
import type { BrokerStatus } from '../../../base/status.ts'
import type { FeedOptions } from './feed.ts'
import type { TermStart } from '../../../consensus/trace/leadership.ts'

/** `process-ended`: the broker's port refuses connections. `silent`: it may also be paused or cut off. */
export type BrokerCause = 'started' | 'process-ended' | 'silent'

interface PartitionName {
  readonly topic: string
  readonly partition: number
}

export interface BrokerChange {
  readonly type: 'broker'
  readonly broker: BrokerId
  readonly state: BrokerStatus['state'] | 'removed'
  readonly cause: BrokerCause | undefined
}

/** Something that has happened in the cluster. Brokers exchange these as JSON. */
export type ClusterChange = { readonly timeMs: number } & (
  | BrokerChange
  | ({ readonly type: 'leader'; readonly leadership: TermStart } & PartitionName)
  | { readonly type: 'controller'; readonly leadership: TermStart }
  | ({ readonly type: 'replica'; readonly broker: BrokerId; readonly isLagging: boolean } & PartitionName)
  | {
      readonly type: 'topic'
      readonly topic: string
      readonly change: 'created' | 'altered' | 'deleted'
      readonly partitionCount: number
    }
  | { readonly type: 'operation'; readonly operation: Operation }
)

export interface BrokerSummary extends Pick<
  BrokerStatus,
  'id' | 'publicUrl' | 'state' | 'membership' | 'disk'
> {
  readonly sinceMs: number | undefined
  readonly cause: BrokerCause | undefined
  /** Whether the broker is a voter of the metadata group. */
  readonly isVoter: boolean
  readonly leaderCount: number
  readonly laggingCount: number
}

export interface PartitionSummary {
  readonly leader: BrokerId | undefined
  readonly replicaCount: number
  /** 0 without a leader. Undefined if the leader has not reported it. */
  readonly inSyncCount: number | undefined
}

/** How many partitions have this many replicas, and this many of them in sync. */
export interface CopiesCount {
  readonly replicaCount: number
  readonly inSyncCount: number
  /** The number of in-sync replicas that these partitions need to accept records. */
  readonly inSyncNeeded: number
  readonly partitionCount: number
}

/** The state of the cluster, limited to what one caller may see. Its size does not grow with the number of partitions. */
export interface ClusterSnapshot {
  readonly type: 'snapshot'
  readonly timeMs: number
  readonly broker: BrokerId
  /** If true, the recent history follows this snapshot, and replaces all events that the caller has. */
  readonly isReset: boolean
  readonly controller: BrokerId | undefined
  readonly hasMajority: boolean
  readonly brokers: readonly BrokerSummary[]
  readonly topicCount: number
  readonly partitionCount: number
  readonly copies: readonly CopiesCount[]
  /** Undefined if there are too many partitions. */
  readonly topics:
    | readonly { readonly name: string; readonly partitions: readonly PartitionSummary[] }[]
    | undefined
  readonly operations: readonly Operation[]
}

export type ClusterEvent = ClusterSnapshot | ClusterChange

/** The feed checks visibility again for each batch, because the caller's rights can change. */
export interface ClusterFeedOptions extends FeedOptions {
  readonly seesTopic: (name: string) => boolean
  readonly seesOperations: () => boolean
}
