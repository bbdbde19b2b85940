import type { BrokerId, ReplicaId, Slot } from '../../base/ids.ts'
import type { Ballot } from './ballot.ts'
import type { Promised } from './messages.ts'
import type { Checkpoint, Configuration, Entry } from './state.ts'

/** A pre-vote in progress (docs/explanation/protocol-leaders.md#leader-election). */
export interface PreVoteRound {
  readonly attempt: number
  readonly granted: Set<BrokerId>
  readonly rejected: Set<BrokerId>
  readonly deadlineMs: number
}

/** Phase 1 in progress (docs/explanation/protocol.md#prepare). */
export interface Candidacy {
  readonly ballot: Ballot
  /** The persist of the candidate's own promise. Prepares wait for it, and the promise counts only afterwards. */
  readonly persistId: number
  /** The candidate's log as described in its Prepares. */
  readonly accepted: Ballot
  readonly lastSlot: Slot
  readonly commit: Slot
  isOwnPromiseDurable: boolean
  /** Other voters' promises that count towards the majority. */
  readonly promises: Map<BrokerId, Promised>
  /** Promises that do not count, as the voter's log is damaged or too far ahead. These voters are synchronized after the election. */
  readonly uncounted: Map<BrokerId, Promised>
  retransmitAtMs: number
  readonly deadlineMs: number
}

/**
 * - `preparing`: the leader waits for the voter's promise.
 * - `syncing`: an AcceptSync is in flight.
 * - `pulling`: the voter is too far behind and fetches chosen entries itself.
 * - `synced`: the voter holds this ballot's log and receives Accepts.
 */
export type PeerState = 'preparing' | 'syncing' | 'pulling' | 'synced'

/**
 * The leader's replication state for one other voter.
 * - `accepted` and `sentCommit` never fall. They are at most the leader's last slot and its commit index.
 * - While the voter is `synced`, `accepted <= lastSent`, and `inflight` covers exactly the slots after
 *   `accepted` up to `lastSent`. In other states the leader sends no Accepts, and does not use `lastSent` or
 *   `inflight`.
 * - `inflightBytes` is the sum of the bytes in `inflight`.
 */
export interface Peer {
  readonly broker: BrokerId
  state: PeerState
  /** The last slot at which the voter's log is known to match the leader's before AcceptSync (docs/explanation/protocol.md#accept). */
  base: Slot
  /** The last slot that the voter has durably accepted at this ballot. */
  accepted: Slot
  /** The next Accept begins after this slot. To send entries again, the leader moves it back to `accepted`. */
  lastSent: Slot
  /** The highest commit index sent to the voter. */
  sentCommit: Slot
  /** Unacknowledged Accepts, oldest first. Limited by windowMessagesMax and windowBytesMax. */
  readonly inflight: { readonly end: Slot; readonly bytes: number }[]
  inflightBytes: number
  /** When the voter last made progress or was sent a request. */
  activeAtMs: number
  /** The last slot that the leader has sent to the voter more than once, or -1. */
  resentSlot: number
  /** The voter has asked to rejoin (PrepareRequest) since the leader last sent it off to catch up (SyncRequired). */
  hasCaughtUp: boolean
  isInSync: boolean
}

/** A linearizable read that waits for a majority to confirm the leader (docs/explanation/protocol-leaders.md#reads). */
export interface WaitingRead {
  readonly token: number
  /** The commit index when the read arrived. */
  readonly slot: Slot
  readonly arrivedAtMs: number
}

/** The leader's pending linearizable reads. The ReadProbe in flight covers `probed`; `waiting` reads arrived after it was sent. */
export interface Reads {
  waiting: WaitingRead[]
  probed: WaitingRead[]
  /** The id of the probe in flight, or 0. */
  readId: number
  readonly acknowledged: Set<BrokerId>
  retryAtMs: number
}

/** When a range of slots was chosen. Used to estimate a voter's lag in time. */
export interface CommitTime {
  readonly firstSlot: number
  readonly atMs: number
}

/** A leader transfer in progress (docs/explanation/protocol-leaders.md#leader-transfer). */
export interface Transfer {
  readonly to: BrokerId
  readonly id: number
  readonly deadlineMs: number
  /** Until this time, the handover waits for all in-sync replicas to hold the whole log, not just the target. Then set to NEVER. */
  waitForAllUntilMs: number
  /** The `lastSlot` of the TransferNow; undefined until that is sent. */
  sentLastSlot: Slot | undefined
}

export interface Leadership {
  readonly ballot: Ballot
  /** The end of the log adopted in phase 1. Linearizable reads are rejected until it is chosen. */
  readonly adopted: Slot
  /** The accepted ballot and end of the log that won phase 1. They show how far each follower's log matches the leader's. */
  readonly bestAccepted: Ballot
  readonly bestLastSlot: Slot
  readonly peers: readonly Peer[]
  /** The last slot that the leader itself has durably accepted at this ballot. */
  ownAccepted: Slot
  /** The leader's pending writes, oldest first. */
  readonly ownWrites: { readonly persistId: number; readonly lastSlot: Slot }[]
  commitTimes: CommitTime[]
  /** The entries of the latest Accept, reused for other followers at the same position. */
  lastBatch:
    | { readonly after: number; readonly entries: readonly Entry[]; readonly bytes: number }
    | undefined
  readonly reads: Reads
  /** Proposals are rejected while this is set. */
  transfer: Transfer | undefined
  learnAtMs: number
  idleAtMs: number
  retransmitAtMs: number
  quorumLossAtMs: number
  undecidedAtMs: number
}

/** A non-voting replica and the commit index that it last reported. */
export interface Learner {
  readonly replica: ReplicaId
  commit: number
}

/** Facts about the previous configuration that decide which voter campaigns first. */
export interface Activation {
  readonly formerVoters: readonly BrokerId[]
  readonly formerLeader: BrokerId | undefined
}

/** A reconfiguration request whose outcome is not known yet. */
export interface ReconfigureRequest {
  readonly token: number
  readonly number: number
  readonly voters: readonly ReplicaId[]
}

/** A catch-up in progress (docs/explanation/protocol.md#synchronize). */
export interface Pull {
  from: BrokerId
  /** The commit index to reach. */
  target: number
  /** The leader sent SyncRequired and expects a PrepareRequest at the end. */
  readonly isRequired: boolean
  /** A request timed out, and there has been no progress since. */
  isUnanswered: boolean
  retryAtMs: number
}

/** A TRIM entry that waits for its checkpoint. By the time that arrives, the entry may have left memory. */
export interface OpenMark {
  readonly slot: Slot
  readonly chain: number
  readonly configuration: Configuration
  /** The slot of an earlier TRIM entry, up to which the log may be deleted. 0 if this entry only creates a checkpoint. */
  readonly upTo: number
}

/** A checkpoint that is being received part by part. */
export interface IncomingCheckpoint {
  readonly from: BrokerId
  readonly checkpoint: Checkpoint
  readonly parts: Uint8Array[]
}
