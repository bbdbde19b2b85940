import type { Access } from '../../services/access/port.ts'
import type { Author } from '../../services/access/principal.ts'
import type { Audit } from '../../services/access/audit/events.ts'
import type { Statistics } from '../../services/insight/port/statistics.ts'
import type { Episode } from '../../consensus/trace/event.ts'
import type { ConsumerGroups } from '../../services/groups/port/groups.ts'
import type { ClusterEvent, ClusterFeedOptions } from '../../services/insight/port/cluster-events.ts'
import type { Feed } from '../../services/insight/port/feed.ts'
import type { RecentPast } from '../../consensus/trace/recent-past.ts'
import type { BrokerHealth } from '../../base/observability/health.ts'
import type { BrokerId } from '../../base/ids.ts'
import type {
  Operation,
  PlannedMove,
  Recovery,
  RecoveryRequest,
} from '../../services/metadata/port/operation.ts'
import type { BrokerStatus, Health, MemberStatus, PaxosState, StopCheck } from '../../base/status.ts'
import type { Topic, TopicQuery, TopicSpec } from '../../base/topic.ts'
import type { TopicConfig } from '../../base/topic-settings.ts'
import type { Log } from '../../services/log/port/log.ts'

export type * from '../../services/log/port/log.ts'

/**
 * Everything that the gateway needs from the broker; tests pass fakes. Each call works at any broker, which forwards it
 * to the leader if necessary. Errors are SynodErrors. A change with an author `by` can also fail with 'forbidden' or
 * 'unauthenticated', because the metadata checks the author again when it applies the change.
 */
export interface Ports {
  readonly log: Log
  readonly topics: Topics
  readonly cluster: ClusterView
  readonly operations: OperationsPort
  readonly groups: ConsumerGroups
  /** Reading this member or the next throws 'no-leader' until the broker belongs to a cluster. */
  readonly access: Access
  readonly statistics: Statistics
  readonly audit: Audit
}

export interface Topics {
  /**
   * Asks the controller if the name is unknown here, so that it finds a topic that was just created. With
   * `linearizable` it always asks, so that it also notices a deletion. Errors: 'no-leader', 'no-quorum'.
   */
  find(name: string, options?: { readonly linearizable: boolean }): Promise<Topic | undefined>
  /** Calls the listener with the topic now, and after each change of its settings or partition count. The result ends that. */
  watch(name: string, listener: (topic: Topic) => void): () => void
  list(query: TopicQuery): readonly Topic[]
  /** An existing topic with a similar name. */
  suggest(name: string, isVisible: (name: string) => boolean): string | undefined
  /** Errors: 'topic-config-differs' {differences}, 'not-enough-brokers', 'invalid-config'. */
  create(
    name: string,
    spec: TopicSpec,
    by: Author,
  ): Promise<{ readonly topic: Topic; readonly created: boolean }>
  /** Partitions can only be added. Errors: 'etag-mismatch' if the topic has changed since `ifRevision`. */
  alter(
    name: string,
    change: { readonly config: Partial<TopicConfig>; readonly partitions: number | undefined },
    ifRevision: number | undefined,
    by: Author,
  ): Promise<Topic>
  /** Error: 'topic-not-found'. */
  delete(name: string, ifRevision: number | undefined, by: Author): Promise<void>
  /** The live state of each partition, from its leader. Unknown fields are undefined. */
  describe(topic: Topic): Promise<readonly PartitionState[]>
  /**
   * Resolves when the transfer has begun. Errors: 'not-a-replica', 'not-enough-in-sync' if `to` cannot lead now,
   * 'overloaded', 'no-leader', 'no-quorum'.
   */
  moveLeader(topic: Topic, partition: number, to: BrokerId): Promise<void>
  /**
   * Removes the records below `beforeOffset`, rounded down to the start of a batch, and resolves with the new start of
   * the log. Errors: 'offset-out-of-range' {highWatermark}, 'no-leader', 'no-quorum', 'not-enough-in-sync',
   * 'overloaded', 'draining', 'replica-damaged', 'outcome-unknown'.
   */
  trim(topic: Topic, partition: number, beforeOffset: number): Promise<number>
  /** The Paxos state at the leader, or at the local replica if the leader is unreachable. */
  paxos(topic: Topic, partition: number): Promise<PaxosState & RecentPast>
  /**
   * What the replicas have traced: first the kept history, then the news twice a second, which may be none. With `slot`,
   * it includes the path of that slot if it was kept. Errors: 'topic-not-found' once the topic is deleted.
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
}

export interface ClusterView {
  readonly broker: BrokerId
  readonly clusterId: string
  /** The name that an operator has given to the cluster. `clusterName` adds the default. */
  name(): string | undefined
  /** The controller, as far as this broker knows. */
  controller(): BrokerId | undefined
  featureLevel(): number | undefined
  /** Its cost does not depend on the number of partitions, because even requests without credentials need it. */
  brokers(): readonly MemberStatus[]
  /** Like `brokers`, but also counts partitions, and asks each broker for its exact `leaderCount`. */
  describe(): Promise<readonly BrokerStatus[]>
  /** A snapshot and the recent history, then each change. It needs no majority. */
  watch(options: ClusterFeedOptions): Feed<ClusterEvent>
  /** Whether writes would continue without this broker. */
  checkStop(broker: BrokerId): Promise<StopCheck>
  /** A broker is ready once it has recovered its store and registered with the controller. */
  health(): Health
  /** Asks every member for its own view, and has it probe its links. */
  gatherHealth(): Promise<readonly BrokerHealth[]>
}

/**
 * Long-running changes. Each call resolves when its operation has begun. Besides the listed errors, each can fail with
 * 'no-leader', 'no-quorum' or 'outcome-unknown'.
 */
export interface OperationsPort {
  /** The newest first, as far as this broker knows; at most `limit`. */
  list(limit?: number): readonly Operation[]
  /** Asks the controller if the id is unknown here. */
  find(id: string): Promise<Operation | undefined>
  /** 'reassignment-in-progress', 'not-enough-brokers', 'invalid-config', 'topic-not-found'. */
  moveReplicas(topic: Topic, partition: number, target: readonly BrokerId[], by: Author): Promise<Operation>
  /** 'not-found', 'reassignment-in-progress', 'would-lose-quorum', 'not-enough-brokers'. */
  drain(broker: BrokerId, by: Author): Promise<Operation>
  /** The same, and 'invalid-parameter' for a broker that is alive and needs no force. */
  remove(broker: BrokerId, isForced: boolean, by: Author): Promise<Operation>
  /** A dry run of `rebalance`. 'not-enough-brokers'. */
  planRebalance(): Promise<readonly PlannedMove[]>
  /** The same, and 'reassignment-in-progress', 'upgrade-unfinished'. */
  rebalance(by: Author): Promise<Operation>
  /** Resolves only when it has ended. 'would-lose-quorum', 'replica-damaged', 'overloaded'. */
  recover(request: RecoveryRequest): Promise<Recovery>
  /** Returns a drained broker to service. 'not-found', 'reassignment-in-progress'. */
  activate(broker: BrokerId, by: Author): Promise<void>
  /** 'not-found', 'operation-ended'. */
  cancel(id: string, by: Author): Promise<Operation>
  /** 'upgrade-unfinished'. */
  finishUpgrade(by: Author): Promise<void>
  /** Resolves when this broker knows the name. 'upgrade-unfinished'. */
  renameCluster(name: string, by: Author): Promise<void>
}
