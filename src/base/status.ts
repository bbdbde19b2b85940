import type { BrokerId, ReplicaId } from './ids.ts'
import type { Member } from './topic.ts'

/** A broker of the cluster with its live state, as this broker sees it. */
export interface MemberStatus extends Member {
  /** In this field, 'draining' means that the broker is shutting down. `membership` says whether its replicas are being moved away. */
  readonly state: 'alive' | 'draining' | 'dead' | 'fenced'
  /** The state of the member's disk, from its heartbeats; undefined while they do not arrive. */
  readonly disk?: 'ok' | 'full' | 'stalled' | undefined
}

/** A member's status plus its partition counts, which take a pass over all partitions to compute. */
export interface BrokerStatus extends MemberStatus {
  /** Why the broker is fenced. */
  readonly reason?: string | undefined
  readonly leaderCount: number
  readonly replicaCount: number
  /** The described broker's worst replica lag, among the partitions that the responding broker leads. Undefined if there is none. */
  readonly lag?: BrokerLag | undefined
}

export interface BrokerLag {
  readonly slots: number
  readonly ms: number
}

export interface Health {
  readonly live: boolean
  readonly ready: boolean
  readonly started: boolean
  readonly clockWarning?: string | undefined
  readonly reason: string | undefined
  /** Why a record that is sent to this broker would not be stored. Undefined if it would. */
  readonly writeBlocker: string | undefined
}

export interface PaxosState {
  readonly answeredBy: BrokerId
  readonly ballot: string
  /** The group's leader. Undefined if it seems to be down, even if no new one can be elected and this replica still follows it. */
  readonly leader: BrokerId | undefined
  readonly role: 'leader' | 'candidate' | 'follower' | 'retired'
  readonly promised: string
  readonly accepted: string
  readonly acceptedSlot: number
  readonly chosen: number
  readonly highWatermark: number
  readonly voters: readonly ReplicaId[]
  /** A leader lists all replicas, a follower only itself. */
  readonly replicas: readonly VoterProgress[]
}

/** The progress of a voter or learner, for the API and metrics. A learner is in sync when it could become a voter. */
export interface VoterProgress {
  readonly broker: BrokerId
  readonly acceptedSlot: number
  readonly lagSlots: number
  readonly lagMs: number
  readonly inSync: boolean
  readonly state: 'leader' | 'synced' | 'preparing' | 'syncing' | 'learner' | 'unreachable'
}

/**
 * How stopping one broker would affect a Paxos group, from best to worst. `none`: the broker is not a voter. `spare`: writes
 * continue, even if another broker fails. `no-spare`: writes continue. `unknown`: no leader has reported. `stops`: too few
 * replicas are in sync to accept writes.
 */
export const IMPACTS = ['none', 'spare', 'no-spare', 'unknown', 'stops'] as const
export type Impact = (typeof IMPACTS)[number]

export interface StopCheck {
  readonly isSafe: boolean
  readonly metadata: Impact
  /** The worst impact on a partition of an internal topic. */
  readonly internalTopics: Impact
  /** How many partitions of non-internal topics would suffer each impact if the broker stopped. */
  readonly partitionCounts: Readonly<Record<Impact, number>>
  /** A sample of the partitions that make it unsafe to stop the broker. */
  readonly examples: readonly {
    readonly topic: string
    readonly partition: number
    readonly impact: Impact
    readonly replicaCount: number
  }[]
}
