import type { GroupId, Slot } from '../base/ids.ts'

/** A summary of the rows of a state machine after a slot. */
export interface StateChecksum {
  readonly slot: Slot
  /** The broker's highest feature level. Only checksums of equal levels are compared, as versions may encode a state differently. */
  readonly level: number
  /** The checksum, a u32. */
  readonly sum: number
}

/** A summary of the log that a replica has applied. Replicas with equal positions hold the same data. */
export interface AppliedPosition {
  readonly group: GroupId
  /** The last applied slot. */
  readonly slot: Slot
  /** The running checksum (u32) of all applied entries. */
  readonly chain: number
  /** The offset that follows the last applied record; 0 in a group that holds no records. */
  readonly nextOffset: number
  /** The latest state checksum that the replica has computed. It is usually of an earlier slot. */
  readonly state?: StateChecksum | undefined
}

/**
 * - `probe`: the sender's current position.
 * - `reply`: the same, in response to a probe from a replica that is behind.
 * - `ack`: the sender's position at the slot that it was probed with.
 * - `recheck`: a probe during a dispute. A receiver at another slot responds too, so that the sender learns whether the logs match.
 * - `chain`: the sender's chain value at an earlier slot, which the receiver has named. Its `nextOffset` is 0.
 */
export type DigestKind = 'probe' | 'reply' | 'ack' | 'recheck' | 'chain'

/** One message of a consistency check: positions of groups that both brokers host. */
export interface Digest {
  readonly kind: DigestKind
  readonly positions: readonly AppliedPosition[]
}

export const DIGEST_POSITIONS_MAX = 64
