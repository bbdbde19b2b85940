import type { ReplicaId, Slot } from '../../base/ids.ts'
import { NO_BALLOT, type Ballot } from './ballot.ts'

/** These numbers are stored, so they must not change. The body of DATA is opaque to the core. */
export const ENTRY_KIND = { DATA: 1, NOOP: 2, TRIM: 3, STOPSIGN: 5 } as const
export type EntryKind = (typeof ENTRY_KIND)[keyof typeof ENTRY_KIND]

/** The immutable value of one slot (docs/explanation/protocol.md#ballots). */
export interface Entry {
  readonly slot: Slot
  readonly kind: EntryKind
  /** The ballot that first proposed the entry. */
  readonly origin: Ballot
  /** Records in the body; 0 for control entries. The state machine may drop some as duplicates. */
  readonly recordCount: number
  readonly body: Uint8Array
  /** crc32 of `body`. */
  readonly crc: number
  /** A checksum of this entry and all earlier ones; see `chainOf`. */
  readonly chain: number
}

export const VOTERS_MAX = 7

/**
 * The voters of a group. `number` counts from 1. `fromSlot` is the slot of the chosen stop-sign that created the
 * configuration, or 0 for the first. A replica that is created as a learner starts in configuration 0, where `voters`
 * only lists the replicas to pull from.
 */
export interface Configuration {
  readonly number: number
  readonly voters: readonly ReplicaId[]
  readonly learners: readonly ReplicaId[]
  readonly fromSlot: Slot
}

/** The counters that the state machine stores in a checkpoint, in addition to its serialized state. */
export interface MachineFacts {
  /** Offset of the next record. */
  readonly offset: number
  /** Epoch milliseconds of the newest batch. */
  readonly lastAppendedAtMs: number
  /** The total size of all entry bodies so far, including trimmed ones. */
  readonly logBytes: number
}

/**
 * Replaces the log below `slot` (docs/explanation/protocol-leaders.md#trimming). It is created by applying the TRIM entry at slot-1. The
 * state machine's rows are stored separately, in `partCount` opaque parts.
 */
export interface Checkpoint extends MachineFacts {
  readonly slot: Slot
  /** Chain value at slot-1. */
  readonly chain: number
  /** The configuration in force at slot-1. */
  readonly configuration: Configuration
  readonly partCount: number
}

/**
 * A replica's durable state except its entries, always written whole (docs/explanation/protocol.md#replica-state). At replay it
 * truncates the log to [logStart.slot, lastSlot].
 */
export interface StateRecord {
  readonly promised: Ballot
  /** The ballot whose log this replica holds; never above `promised`. */
  readonly acceptedBallot: Ballot
  readonly configuration: Configuration
  /** The log is trimmed below this checkpoint's slot. */
  readonly logStart: Checkpoint
  /** Possible future log starts, in ascending order. At most CHECKPOINTS_MAX. */
  readonly checkpoints: readonly Checkpoint[]
  /** The replica votes only in configurations above this number. 0 unless an earlier replica of the group was deleted here. */
  readonly minConfiguration: number
  readonly lastSlot: Slot
}

/** Identifies a corrupt entry well enough to verify a copy of it (docs/explanation/protocol-disks.md#repair). */
export interface DamagedEntry {
  readonly slot: Slot
  readonly origin: Ballot
  readonly chain: number
  /** Chain value at the slot before it. */
  readonly chainBefore: number
}

/** The state that the core needs from the store at startup. */
export interface RecoveredState {
  readonly state: StateRecord
  /** The highest applied slot. */
  readonly commit: Slot
  readonly chainAtCommit: number
  /** The highest slot that the newest persist recorded as chosen, at most the end of the log. Defaults to `commit`. */
  readonly known?: Slot
  /** The entries above `commit`, except damaged ones. */
  readonly tail: readonly Entry[]
  /** The corrupt entries, in slot order. May include slots at or below `commit`. */
  readonly damaged?: readonly DamagedEntry[]
}

export type Role = 'follower' | 'candidate' | 'leader' | 'retired'
export type ReplicaStatus = 'ok' | 'syncing' | 'repairing' | 'abstaining'

/** zlib's crc32. It is injected so that the core does not depend on Node. */
export type Checksum = (data: Uint8Array, seed: number) => number

/**
 * The state of a new replica. `minConfiguration` comes from a replica of this group that was deleted from this store.
 */
export function initialState(configuration: Configuration, minConfiguration = 0): StateRecord {
  return {
    promised: NO_BALLOT,
    acceptedBallot: NO_BALLOT,
    configuration,
    logStart: firstCheckpoint(configuration),
    checkpoints: [],
    minConfiguration,
    lastSlot: 0 as Slot,
  }
}

/** The checkpoint of an empty log. */
function firstCheckpoint(configuration: Configuration): Checkpoint {
  return {
    slot: 1 as Slot,
    chain: 0,
    configuration,
    partCount: 0,
    offset: 0,
    lastAppendedAtMs: 0,
    logBytes: 0,
  }
}
