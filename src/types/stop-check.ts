/**
 * What happens to a Paxos group without one broker, from best to worst. `none`: the broker is not a voter. `spare`: writes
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
  /** The partitions of the other topics. */
  readonly partitionCounts: Readonly<Record<Impact, number>>
  /** Some of these partitions that make a stop unsafe. */
  readonly examples: readonly {
    readonly topic: string
    readonly partition: number
    readonly impact: Impact
    readonly replicaCount: number
  }[]
}
