import type { Slot } from '../../base/ids.ts'
import type { Ballot } from './ballot.ts'
import type { Checkpoint, Entry } from './state.ts'

/**
 * The messages between the replicas of a group (docs/explanation/protocol.md#messages). The envelope carries sender, receiver and
 * group. `commit` is always the sender's commit index.
 */
export type Message =
  | PreVote
  | PreVoteGranted
  | PreVoteRejected
  | Prepare
  | Promised
  | PrepareRequest
  | AcceptSync
  | Accept
  | Accepted
  | Nack
  | Learn
  | SyncRequired
  | SyncRequest
  | SyncChunk
  | SyncReset
  | Resign
  | ReadProbe
  | ReadAck
  | TransferNow
  | RepairRequest
  | RepairResponse
  | RepairTrimmed

export type MessageKind = Message['kind']

/** Asks whether the receiver would support a campaign. The response is not binding. */
export interface PreVote {
  readonly kind: 'preVote'
  readonly configNumber: number
  readonly commit: Slot
  readonly accepted: Ballot
  readonly lastSlot: Slot
  /** Counts from 1. From the third attempt on, voters ignore the sender's lag. */
  readonly attempt: number
}
export interface PreVoteGranted {
  readonly kind: 'preVoteGranted'
  readonly configNumber: number
  readonly attempt: number
  readonly commit: Slot
}
export interface PreVoteRejected {
  readonly kind: 'preVoteRejected'
  readonly configNumber: number
  readonly attempt: number
  readonly commit: Slot
  readonly promised: Ballot
}

/** Phase 1a, over all slots above commit. */
export interface Prepare {
  readonly kind: 'prepare'
  readonly ballot: Ballot
  readonly accepted: Ballot
  readonly lastSlot: Slot
  readonly commit: Slot
}
/** Phase 1b. The name `Promise` is taken by JavaScript. */
export interface Promised {
  readonly kind: 'promise'
  readonly ballot: Ballot
  readonly accepted: Ballot
  readonly lastSlot: Slot
  readonly commit: Slot
  /** `suffix` holds the slots (base, lastSlot] if the candidate lacks them, and is empty otherwise. */
  readonly base: Slot
  readonly suffix: readonly Entry[]
  /**
   * Do not count this promise, and synchronize the sender from its commit index. Its log is damaged or does not match.
   */
  readonly nonVoting: boolean
  /** The candidate is too far behind to get its missing entries in this message. It has to fetch them with SyncRequests first. */
  readonly tooFar: boolean
}
/** Asks the leader for a Prepare, because the sender does not hold the log of this ballot yet. */
export interface PrepareRequest {
  readonly kind: 'prepareRequest'
  readonly ballot: Ballot
}

/** The leader's whole log above `base`. The receiver adopts it atomically. */
export interface AcceptSync {
  readonly kind: 'acceptSync'
  readonly ballot: Ballot
  readonly base: Slot
  readonly chainAtBase: number
  readonly entries: readonly Entry[]
  readonly commit: Slot
}
/** Phase 2a, for a follower that holds the leader's log up to `previous`. */
export interface Accept {
  readonly kind: 'accept'
  readonly ballot: Ballot
  readonly previous: Slot
  readonly entries: readonly Entry[]
  readonly commit: Slot
}
/** Phase 2b: the sender has durably accepted all slots up to `lastSlot` at this ballot. */
export interface Accepted {
  readonly kind: 'accepted'
  readonly ballot: Ballot
  readonly lastSlot: Slot
  readonly commit: Slot
  /** The sender has no readers, so a Learn to it may wait. Only hosts set and use this. */
  readonly isUnread?: true
}
export interface Nack {
  readonly kind: 'nack'
  readonly promised: Ballot
}

/** The log of this ballot is chosen up to `commit`. */
export interface Learn {
  readonly kind: 'learn'
  readonly ballot: Ballot
  readonly commit: Slot
}
/** The follower is too far behind for the leader to push entries, and must pull them. */
export interface SyncRequired {
  readonly kind: 'syncRequired'
  readonly ballot: Ballot
  readonly commit: Slot
}
/**
 * Requests chosen entries. In case `fromSlot` is trimmed, `resetSlot` and `part` name the checkpoint that the sender is
 * receiving and the next part that it needs. Both are 0 if there is none.
 */
export interface SyncRequest {
  readonly kind: 'syncRequest'
  readonly fromSlot: Slot
  readonly resetSlot: Slot
  readonly part: number
}
/** Consecutive chosen entries from the requested slot. Empty if the sender knows of none. */
export interface SyncChunk {
  readonly kind: 'syncChunk'
  readonly fromSlot: Slot
  readonly entries: readonly Entry[]
  readonly commit: Slot
}
/** The requested slot is trimmed, so continue from this checkpoint. Each message carries one part of its rows. */
export interface SyncReset {
  readonly kind: 'syncReset'
  readonly checkpoint: Checkpoint
  readonly part: number
  readonly rows: Uint8Array
  /** crc32 of `rows`. */
  readonly crc: number
}

/** The leader of this ballot has stepped down. Best effort. */
export interface Resign {
  readonly kind: 'resign'
  readonly ballot: Ballot
}
/** Asks whether the receiver still supports this ballot. A `readId` is never reused within one process and ballot. */
export interface ReadProbe {
  readonly kind: 'readProbe'
  readonly ballot: Ballot
  readonly readId: number
}
export interface ReadAck {
  readonly kind: 'readAck'
  readonly ballot: Ballot
  readonly readId: number
}

/** Asks a follower that holds the leader's whole log to campaign now (docs/explanation/protocol-leaders.md#leader-transfer). */
export interface TransferNow {
  readonly kind: 'transferNow'
  readonly ballot: Ballot
  readonly lastSlot: Slot
  readonly transferId: number
}
/** Requests a copy of exactly this entry, chosen or not (docs/explanation/protocol-disks.md#repair). */
export interface RepairRequest {
  readonly kind: 'repairRequest'
  readonly slot: Slot
  readonly origin: Ballot
  readonly chain: number
}
/** The sender has trimmed the requested entry. */
export interface RepairTrimmed {
  readonly kind: 'repairTrimmed'
  readonly logStart: Slot
}
/** A copy of an entry that is damaged at the receiver. The receiver verifies it, so the sender need not be a voter. */
export interface RepairResponse {
  readonly kind: 'repairResponse'
  readonly entry: Entry
}
