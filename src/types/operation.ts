import type { BrokerId, GroupId, StoreId, TopicId } from './ids.ts'

/** What a long-running operation does. */
export type OperationSubject =
  | {
      readonly kind: 'move-replicas'
      readonly topic: string
      readonly topicId: TopicId
      readonly partition: number
      readonly group: GroupId
      readonly target: readonly BrokerId[]
    }
  /** All replicas leave the broker, which stays a member. */
  | { readonly kind: 'drain-broker'; readonly broker: BrokerId }
  /**
   * Drains the broker, then removes it. `isForced`: it is permanently lost, and partitions may end with fewer replicas.
   */
  | { readonly kind: 'remove-broker'; readonly broker: BrokerId; readonly isForced: boolean }
  /** Rebuilds the replicas of a dead broker on other brokers. The broker may return. */
  | { readonly kind: 'repair-broker'; readonly broker: BrokerId }
  /** Gives a broker's new store the votes of its registered store, group by group. */
  | { readonly kind: 'replace-store'; readonly broker: BrokerId; readonly store: StoreId }
  /** Records an offline `synod unsafe-recover`, which has already finished. */
  | { readonly kind: 'unsafe-recover'; readonly broker: BrokerId; readonly store: StoreId }

export type OperationState = 'running' | 'done' | 'failed' | 'cancelled'

/** A long-running operation in the metadata. Its steps are a broker's replicas, or the phases of a move. */
export interface Operation {
  readonly id: string
  readonly subject: OperationSubject
  readonly state: OperationState
  readonly stepsDone: number
  readonly stepsTotal: number
  readonly startedAtMs: number
  readonly endedAtMs: number | undefined
  /** Why it failed, was cancelled or is waiting. For an unsafe recovery: the operator, and what may be lost. */
  readonly problem: string | undefined
}
