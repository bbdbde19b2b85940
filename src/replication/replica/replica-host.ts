import type { Stages } from '../../base/observability/stages.ts'
import type { AppliedPosition } from '../digest.ts'
import type { BrokerId, GroupId, ReplicaId } from '../../base/ids.ts'
import type { Ballot } from '../../consensus/paxos/ballot.ts'
import type { LinkView } from '../../consensus/paxos/link-view.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import type { PaxosTuning } from '../../consensus/paxos/options.ts'
import type { Checksum, Entry, RecoveredState, Role } from '../../consensus/paxos/state.ts'
import type { LogStore } from '../storage/log-store.ts'
import type { Tracer } from '../../consensus/trace/tracer.ts'
import type { CatchUpPace } from './catch-up-pace.ts'
import type { Loop } from './loop.ts'
import type { QueuedBytes, Waiting } from './proposals.ts'
import type { ReplicaObserver } from './replica-history.ts'
import type { Snapshots } from './snapshots.ts'
import type { MachineFailure, StateMachine } from './state-machine.ts'

/** The resources that all replicas of one broker share. */
export interface ReplicaHost {
  readonly loop: Loop
  readonly store: LogStore
  readonly pace: CatchUpPace
  readonly snapshots: Snapshots
  readonly checksum: Checksum
  readonly bootNumber: number
  /** How long the failure detector waits for a silent broker. */
  readonly suspectMs: number
  readonly queued: QueuedBytes
  readonly stages: Pick<Stages, 'queue' | 'replication' | 'apply'>
  /** Without a tracer, the replicas keep no trace. */
  readonly tracer?: Tracer
  readonly observer?: ReplicaObserver
  send(to: BrokerId, group: GroupId, message: Message): void
  /** The failure detector's current view, as it applies to this group. Undefined until it has one. */
  links(group: GroupId): LinkView | undefined
  /** A replica has applied an entry. It calls this in the middle of a step. */
  applied(position: AppliedPosition): void
  /** Stops the broker, for example after a broken invariant. */
  fatal(error: unknown): void
}

/** Hooks for the owner of a replica. The loop calls them synchronously. */
export interface ReplicaListener<Result> {
  /** May merge queued proposals into fewer entries, just before they are proposed. */
  join?(waiting: readonly Waiting<Result>[]): readonly Waiting<Result>[]
  /** Before a proposal is appended: the last chance to write the leader's time into its body. */
  stamp?(body: Uint8Array): void
  applied(entry: Entry, result: Result): void
  /** Runs after the last `applied` of a turn. */
  turnEnded(): void
  roleChanged(role: Role, ballot: Ballot, leader: BrokerId | undefined): void
  /** The state machine was restored from a checkpoint, and the log before that is gone. */
  wasReset?(): void
  /** Whether a reader waits for a later entry. */
  hasWaitingReaders?(): boolean
  /** When the owner needs its next `turnEnded` at the latest, in monotonic milliseconds. */
  dueMs?(): number | undefined
}

export interface ReplicaOptions<Result> {
  readonly group: GroupId
  readonly self: ReplicaId
  readonly recovered: RecoveredState
  /** Bytes of all bodies up to `recovered.commit`, trimmed ones included. */
  readonly logBytes: number
  readonly machine: StateMachine<Result>
  readonly tuning: PaxosTuning
  /** The replica catches up even while the disk is busy, and hears of each commit at once. Meant for a small group that other groups depend on. */
  readonly isUrgent?: boolean | undefined
  /** Called if the state machine throws, and must stop the replica. Without it, the whole broker stops. */
  readonly onMachineFailure?: ((failure: MachineFailure) => void) | undefined
  readonly host: ReplicaHost
  readonly listener: ReplicaListener<Result>
}
