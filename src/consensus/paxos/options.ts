import type { ReplicaId } from '../../base/ids.ts'
import type { Checksum } from './state.ts'

/** Times in milliseconds of the host's monotonic clock. */
export interface PaxosTuning {
  readonly maxLagMs: number
  readonly maxLagSlots: number
  /** In-sync voters needed to admit a proposal; undefined: a majority. */
  readonly minInSync: number | undefined
  /** The delay before a pre-vote: a random part, plus a fixed part per position in the list of voters. */
  readonly preVoteJitterMs: number
  readonly preVoteRankMs: number
  /** The timeout of a pre-vote. A candidacy gets a multiple of it. */
  readonly electionTimeoutMs: number
  readonly retransmitMs: number
  /**
   * The leader sends a Learn if no Accept carries the new commit index within this time. It delays readers on
   * followers: from produce to read took 6.8 ms with a value of 5 ms, and 2.3 ms with 1 ms.
   */
  readonly learnDelayMs: number
  readonly idleLearnMs: number
  /** A leader resigns after this long without a quorum, or without progress on pending entries. */
  readonly quorumLossMs: number
  readonly undecidedMs: number
  /** The timeout of a leader transfer. */
  readonly transferMs: number
  /** Limits on the Accepts in flight to one follower. */
  readonly windowMessagesMax: number
  readonly windowBytesMax: number
  /** Limits on the entries that are not chosen yet. */
  readonly uncommittedSlotsMax: number
  readonly uncommittedBytesMax: number
  /** Chosen entries kept in memory for lagging followers. Raised to `windowBytesMax` while a follower rejoins. */
  readonly tailBytesMax: number
}

export const DEFAULT_TUNING: PaxosTuning = {
  maxLagMs: 10_000,
  maxLagSlots: 1_000,
  minInSync: undefined,
  preVoteJitterMs: 300,
  preVoteRankMs: 75,
  electionTimeoutMs: 1_000,
  retransmitMs: 500,
  learnDelayMs: 1,
  idleLearnMs: 50,
  quorumLossMs: 1_000,
  undecidedMs: 5_000,
  transferMs: 1_000,
  windowMessagesMax: 64,
  windowBytesMax: 8 * 1024 * 1024,
  uncommittedSlotsMax: 1_024,
  uncommittedBytesMax: 32 * 1024 * 1024,
  tailBytesMax: 1024 * 1024,
}

export interface PaxosOptions {
  readonly self: ReplicaId
  readonly tuning: PaxosTuning
  readonly checksum: Checksum
  /** Must differ at each start, so that read ids are never reused. */
  readonly bootNumber: number
}
