import type { BrokerId, StoreId } from '../../base/ids.ts'

/** The liveness part of a heartbeat (docs/explanation/protocol-leaders.md#leader-election). */
export interface Pulse {
  /** Random for each start of the process. */
  readonly bootId: string
  readonly sequence: number
  /** The highest sequence received from the recipient, or 0. Proves that the link works in both directions. */
  readonly acknowledged: number
  /** The brokers that the sender has two-way links with. */
  readonly heard: readonly BrokerId[]
  readonly stalled: boolean
  readonly draining: boolean
  /** The sender's disk is nearly full. */
  readonly full: boolean
}

/** A "sighting" of a store: in the process run `bootId`, the store reported that its journal was durable up to `lsn`. */
export interface SeenStore {
  readonly storeId: StoreId
  readonly bootId: string
  readonly lsn: number
}

/** One start of a store, and the last LSN that it recovered from the journal. */
export interface StoreStart {
  readonly bootId: string
  readonly recovered: number
}

/** The part of a heartbeat that detects lost writes (docs/explanation/protocol-disks.md#lost-writes). */
export interface StoreReport {
  readonly storeId: StoreId
  /** What the store recovered at each of its latest startups, ending with the current one. */
  readonly starts: readonly StoreStart[]
  /** The last LSN that is synced to disk. Counting pending writes would make every power cut look like data loss. */
  readonly durableLsn: number
  /** The sender's store has lost writes. It does not vote, and its reports that other stores are intact do not count. */
  readonly isFenced: boolean
  /**
   * The sender's check of the recipient's store, valid for the recipient's process `bootId`. `lost` is the highest LSN that the store has
   * lost, or 0. `bootId` is empty until the sender has heard from the recipient.
   */
  readonly view: { readonly bootId: string; readonly lost: number }
  /** Some of the durable LSNs that the sender knows of other stores. They are gossiped, so that they survive the sender's failure. */
  readonly seen: readonly SeenStore[]
}

/** Sent to every peer every 100 ms, regardless of the number of groups. */
export interface Heartbeat extends Pulse {
  /** The sender's clock in epoch milliseconds; see `ClusterTime`. */
  readonly wallMs: number
  /** How far the sender's wall clock has jumped ahead of `wallMs`, or behind it if this is negative. */
  readonly jumpMs?: number
  /** The clocks of a majority agree with `wallMs`. */
  readonly isClockConfirmed?: boolean
  readonly store: StoreReport
}
