import type { BrokerId, GroupId, StoreId, TopicId } from '../../../base/ids.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Author } from '../../access/principal.ts'
import type { TextOrBytes } from '../../log/port/record.ts'

export const ERASED_KEYS_MAX = 1_000

/**
 * Long-running changes. Each call resolves when its operation has begun. Besides the listed errors, each can fail with
 * 'no-leader', 'no-quorum' or 'outcome-unknown'.
 */
export interface OperationsPort {
  /** The newest first, as far as this broker knows; at most `limit`. */
  list(limit?: number): readonly Operation[]
  /** Asks the controller if the id is unknown here. */
  find(id: string): Promise<Operation | undefined>
  /** Moves a partition to `target`. Errors: 'reassignment-in-progress', 'not-enough-brokers', 'invalid-config', 'topic-not-found'. */
  moveReplicas(topic: Topic, partition: number, target: readonly BrokerId[], by: Author): Promise<Operation>
  /** Moves all replicas off a broker. Errors: 'not-found', 'reassignment-in-progress', 'would-lose-quorum', 'not-enough-brokers'. */
  drain(broker: BrokerId, by: Author): Promise<Operation>
  /** Drains a broker and removes it. Fails as draining does, and with 'invalid-parameter' if `isForced` is set for a live broker. */
  remove(broker: BrokerId, isForced: boolean, by: Author): Promise<Operation>
  /** A dry run of `rebalance`. Error: 'not-enough-brokers'. */
  planRebalance(): Promise<readonly PlannedMove[]>
  /** Evens out replicas and preferred leaders. Errors: 'not-enough-brokers', 'reassignment-in-progress', 'upgrade-unfinished'. */
  rebalance(by: Author): Promise<Operation>
  /**
   * Erases from all disks the records of these keys, and what was trimmed or deleted. Without keys, the topic need not exist. It also
   * compacts the `internal` partitions. Errors: 'topic-not-found', 'overloaded', 'upgrade-unfinished'.
   */
  erase(
    topic: string,
    keys: readonly TextOrBytes[],
    by: Author,
    internal?: readonly { readonly group: GroupId; readonly beforeOffset: number }[],
  ): Promise<Operation>
  /** Runs an unsafe recovery, and resolves only when it has ended. Errors: 'would-lose-quorum', 'replica-damaged', 'overloaded'. */
  recover(request: RecoveryRequest): Promise<Recovery>
  /** Returns a drained broker to service. Errors: 'not-found', 'reassignment-in-progress'. */
  activate(broker: BrokerId, by: Author): Promise<void>
  /** Errors: 'not-found', 'operation-ended'. */
  cancel(id: string, by: Author): Promise<Operation>
  /** Raises the cluster's feature level now. Fails with 'upgrade-unfinished' if a broker is too old. */
  finishUpgrade(by: Author): Promise<void>
  /** Resolves when this broker knows the name. Error: 'upgrade-unfinished'. */
  renameCluster(name: string, by: Author): Promise<void>
}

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
   * Drains the broker, then removes it. `isForced`: it is permanently lost, and partitions may have fewer replicas for a while.
   */
  | { readonly kind: 'remove-broker'; readonly broker: BrokerId; readonly isForced: boolean }
  /** Rebuilds the replicas of a dead broker on other brokers. The broker may return. */
  | { readonly kind: 'repair-broker'; readonly broker: BrokerId }
  /** Gives a broker's new store the votes of its registered store, group by group. */
  | { readonly kind: 'replace-store'; readonly broker: BrokerId; readonly store: StoreId }
  /** Records an unsafe recovery, which this broker has already carried out. */
  | { readonly kind: 'unsafe-recover'; readonly broker: BrokerId; readonly store: StoreId }
  /** Adds replicas to the partitions that have fewer than their replication factor. */
  | { readonly kind: 'restore-replicas' }
  /** Spreads replicas and preferred leaders evenly over the brokers. */
  | { readonly kind: 'rebalance' }
  /** Removes the records of some keys, and those that were trimmed or deleted, from all disks. */
  | {
      readonly kind: 'erase'
      readonly topic: string
      readonly keyCount: number
      /** A lower bound on the number of erased records, because a leader's count is lost if it fails. */
      readonly recordCount?: number
    }

/** One change that a rebalance would make. The first broker of each list is the preferred leader. */
export interface PlannedMove {
  readonly topic: string
  readonly partition: number
  readonly from: readonly BrokerId[]
  readonly to: readonly BrokerId[]
}

export type OperationState = 'running' | 'done' | 'failed' | 'cancelled'

/**
 * A long-running operation in the metadata. Its steps are partitions, brokers, or the phases of a move.
 * `endedAtMs` is set when `state` leaves `running`, and no field changes after that.
 */
export interface Operation {
  readonly id: string
  readonly subject: OperationSubject
  readonly state: OperationState
  readonly stepsDone: number
  readonly stepsTotal: number
  readonly startedAtMs: number
  readonly endedAtMs: number | undefined
  /**
   * Why the operation failed, was cancelled or is waiting. For an unsafe recovery: the operator, and what may be lost. For an erasure: what
   * it could not reach.
   */
  readonly problem: string | undefined
}

export interface RecoveryRequest {
  readonly isDryRun: boolean
  /** The brokers that the operator knows to be lost. If others are missing too, the recovery is rejected. */
  readonly lost: readonly BrokerId[] | undefined
  /** The operator's name, which is recorded in the metadata. */
  readonly by: string
}

/** A group without a majority, and the copy with which it continues. */
export interface RecoveredCopy {
  readonly voters: readonly BrokerId[]
  /** The broker whose copy the group continues from. */
  readonly broker: BrokerId
  /** 'none': no copy survives, so the partition starts empty. 'damaged': no copy can continue. */
  readonly copy: 'kept' | 'none' | 'damaged'
  /** Records below this offset are kept. Later ones may be lost. Undefined for a group without records. */
  readonly nextOffset: number | undefined
  /** Log entries of the copy that are not known to be chosen. They are kept too. */
  readonly undecidedCount: number
}

/** The plan or the result of an unsafe recovery (docs/explanation/protocol-disks.md#unsafe-recovery). */
export interface Recovery {
  /** The brokers that are gone, or have lost their store. */
  readonly lost: readonly BrokerId[]
  /** Undefined if the metadata has kept its majority. */
  readonly metadata: RecoveredCopy | undefined
  readonly partitions: readonly (RecoveredCopy & { readonly topic: string; readonly partition: number })[]
  /** Partitions that have kept their majority, and so lose nothing. */
  readonly healthyCount: number
  /** The operation that records the recovery. Undefined for a dry run. */
  readonly operation: string | undefined
  /** Whether deletions in the archive are paused, as they are after a recovery of a cluster that has one. */
  readonly areDeletionsPaused: boolean
}

/** The form that both the API and `synod unsafe-recover` show. */
export function recoveryJson({
  lost,
  metadata,
  partitions,
  healthyCount,
  operation,
  areDeletionsPaused,
}: Recovery) {
  return {
    lost: lost.map(String),
    metadata: metadata && copyJson(metadata),
    partitions: partitions.map((each) => ({
      topic: each.topic,
      partition: each.partition,
      ...copyJson(each),
    })),
    healthyCount,
    operation,
    ...(areDeletionsPaused && { deletionsPaused: true }),
  }
}

function copyJson({ voters, broker, copy, nextOffset, undecidedCount }: RecoveredCopy) {
  return { voters: voters.map(String), broker: String(broker), copyState: copy, nextOffset, undecidedCount }
}
