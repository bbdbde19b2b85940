import type { SynodError } from '../../base/errors.ts'
import type { RecoveredState } from '../../consensus/paxos/state.ts'
import type { RecoveredGroup, Row } from '../storage/log-store.ts'
import type { FeatureLevel } from '../../base/feature-level.ts'
import type { BrokerId, GroupId, ReplicaId, StoreId } from '../../base/ids.ts'
import type { TopicConfig } from '../../base/topic-settings.ts'
import type { Member, PartitionPlacement, RESERVED_TOPIC_PREFIX, Topic } from '../../base/topic.ts'
import type { ReplicaHost } from '../replica/replica-host.ts'
import type { Replica } from '../replica/replica.ts'
import type { MachineFailure, StateMachine } from '../replica/state-machine.ts'

/** A kind of Paxos group: the state machine that it replicates. Placement, elections, moves and repair are the same for all kinds. */
export interface GroupKind<Group extends HostedGroup = HostedGroup> {
  /** Starts this broker's replica of a group. */
  open(start: GroupStart, config: TopicConfig): Group
  /**
   * Creates an empty state machine, on which startup replays a long log page by page. Without it, all unapplied entries are loaded into
   * memory for the replica to apply. That suits short logs, and machines whose entries have side effects.
   */
  replayMachine?(config: TopicConfig): StateMachine<unknown>
}

/** A topic whose partitions run a state machine other than the one for records. */
export interface InternalTopic extends GroupKind {
  readonly name: `${typeof RESERVED_TOPIC_PREFIX}${string}`
  /** The feature level that the cluster needs before the topic is created, as older brokers cannot host it. Default: the first. */
  readonly level?: FeatureLevel
  readonly partitions: number
}

/** This broker's replica of a group, together with its state machine. */
export interface HostedGroup {
  readonly replica: AnyReplica
  /** The first retained offset. Like the other offsets here, it exists only for groups that store records. */
  readonly logStart?: number
  readonly highWatermark?: number
  readonly logEnd?: number
  readonly isCurrent?: boolean
  /** The settings of the group's topic changed. */
  configure?(config: TopicConfig): void
  /** The command that tells the state machine, in an unsafe recovery, that its log may have lost its end. */
  recoveryCommand?(): Uint8Array
  /** Rejects all pending calls with `error`. */
  stop(error: SynodError): void
}

/** The part of a replica that does not depend on its state machine. */
export type AnyReplica = Omit<Replica<unknown>, 'propose'>

/** A group as the store holds it. */
export interface StoredGroup {
  readonly group: GroupId
  readonly recovered: RecoveredState
  /** The state machine's rows as of `applied.slot`. */
  readonly rows: readonly Row[]
  readonly applied: RecoveredGroup['applied']
  /** The machine failed while it replayed the log, so the group cannot start. */
  readonly failure?: Error | undefined
}

export interface GroupStart extends StoredGroup {
  readonly self: ReplicaId
  readonly host: ReplicaHost
  /** The group calls this at every change of its role or leader. */
  onLeaderChange(): void
  /** Called if the state machine throws, and must stop the replica. Without it, the whole broker stops. */
  readonly onMachineFailure?: (failure: MachineFailure) => void
}

/** Names a group for an operator, such as `orders/0`. */
export function partitionName(metadata: Pick<Placements, 'partition'>, group: GroupId): string {
  const found = metadata.partition(group)
  return found === undefined ? `group ${group}` : `${found.topic.name}/${found.placement.partition}`
}

/** The part of the cluster's metadata that says where groups live, as far as this broker has applied it. */
export interface Placements {
  topics(): Iterable<Topic>
  partition(group: GroupId): { readonly topic: Topic; readonly placement: PartitionPlacement } | undefined
  groupStatus(group: GroupId): 'placed' | 'deleted' | 'unknown'
  broker(id: BrokerId): Member | undefined
  /** The store that the broker runs on. It differs from the registered one while that is being replaced. */
  currentStore(id: BrokerId): StoreId | undefined
}
