import type { Write } from '../../consensus/paxos/effects.ts'
import type { DamagedEntry, Entry, StateRecord } from '../../consensus/paxos/state.ts'
import type { BrokerId, GroupId, Slot, StoreId } from '../../base/ids.ts'
import type { DiskSpace } from './folder.ts'
import type { DerivedDatabase } from './key-value.ts'
import type { Doubt, Notes } from './notes.ts'

/** Identifies the owner of a data folder. `clusterId` is empty until the broker joins a cluster. */
export interface StoreIdentity {
  readonly storeId: StoreId
  readonly brokerId: BrokerId
  readonly clusterId: string
  readonly format: number
}

/** One atomic persist of one group. */
export interface JournalWrite {
  readonly group: GroupId
  readonly writes: readonly Write[]
  /** The commit index after these writes, if known. */
  readonly known?: Slot
  /** Called once when the writes are durable, in the order of the `append` calls. Must not throw. */
  readonly onDurable: () => void
}

/** A row of a group's state machine, which chooses the keys. An undefined `value` deletes the row. */
export interface Row {
  readonly key: Uint8Array
  readonly value: Uint8Array | undefined
}

/** Maps offsets to a slot. There is one location for each applied slot that added records. */
export interface BatchLocation {
  readonly slot: Slot
  readonly baseOffset: number
  readonly recordCount: number
  /** Epoch milliseconds. Decreases only after a large clock error. */
  readonly appendedAtMs: number
}

/** A state machine's changes up to `slot`. The index stores them atomically (docs/explanation/protocol.md#replica-state). */
export interface AppliedState {
  readonly group: GroupId
  readonly slot: Slot
  readonly nextOffset: number
  readonly lastAppendedAtMs: number
  /** The offsets and slots of the batches that were applied since the group's last update. */
  readonly locations: readonly BatchLocation[]
  readonly rows: readonly Row[]
  /** Bytes of all bodies up to `slot`, trimmed ones included. */
  readonly logBytes: number
  /** The state machine was restored from a checkpoint, so `rows` replaces the whole table. */
  readonly isReset?: boolean
}

/** Damage that reads found in one group. */
export interface DamageReport {
  readonly group: GroupId
  /** The corrupt entries in slot order, as the index describes them. A write after the failed read may have replaced them. */
  readonly entries: readonly DamagedEntry[]
  /** The newest `StateRecord` (ballots and configuration) is unreadable in the journal, but still exists in the index or in memory. */
  readonly isStateLost: boolean
}

/** A group as found at startup. Its unapplied entries have been verified. */
export interface RecoveredGroup {
  readonly group: GroupId
  readonly state: StateRecord
  /** The applied position in the index. Never beyond the journal. The slot is `logStart.slot - 1` if unknown. */
  readonly applied: {
    readonly slot: Slot
    readonly nextOffset: number
    readonly lastAppendedAtMs: number
    readonly logBytes: number
  }
  readonly chainAtApplied: number
  /** The commit index according to the journal. Never beyond the last slot. */
  readonly known: Slot
  /**
   * The chosen entries (applied.slot, replayedThrough] did not fit in memory. The caller must read and apply them
   * before it starts the group. They are intact and never include the last entry. Usually equal to `applied.slot`.
   */
  readonly replayedThrough: Slot
  /** The intact entries after `replayedThrough`. */
  readonly tail: readonly Entry[]
  /** All damaged entries above the applied slot, plus older ones that recovery happened to read. In slot order. */
  readonly damaged: readonly DamagedEntry[]
}

export interface StoreUsage {
  /** Bytes appended to the journal since startup, including headers. */
  readonly journalBytes: number
  readonly syncCount: number
  readonly syncedWriteCount: number
  /** Age of the oldest unsynced write, or 0. The failure detector uses it to detect a stalled disk. */
  readonly oldestPendingMs: number
  readonly pendingBytes: number
}

/** The result of one scrub pass. */
export interface ScrubResult {
  readonly entryCount: number
  readonly bytes: number
  /** The number of damaged entries and damaged `StateRecord`s (a group's ballots and configuration). */
  readonly damagedCount: number
  /** Damaged checkpoint parts. */
  readonly damagedPartCount: number
}

/**
 * A broker's durable state: one synced journal for all groups, and an index that can be rebuilt from it (DESIGN.md).
 * Every read verifies checksums. A failed write is fatal: `onFailure` is called once, and no later write is confirmed.
 */
export interface LogStore {
  readonly identity: StoreIdentity
  /** The highest durable LSN, excluding startup records. The broker reports it to its peers. */
  readonly durableLsn: number
  /** The `durableLsn` that `recover` found, or 0 before recovery. */
  readonly recoveredLsn: number
  /** The journal is shorter than at the last clean shutdown. The disk lost writes, so the store must not vote. */
  readonly hasLostWrites: boolean
  /** Set by `recover`. It outlasts restarts until `endDoubt` (docs/explanation/protocol-disks.md#an-unreadable-last-write). */
  readonly doubt: Doubt | undefined
  readonly notes: Notes
  /** The database for the key indexes of topics. Its users open and write it; the store just closes it at shutdown. */
  readonly keyDatabase: DerivedDatabase | undefined

  /** Durably sets the cluster id, which can never change afterwards. */
  adoptCluster(clusterId: string): Promise<void>

  /** Returns all groups except deleted ones. Call it once, before any append. */
  recover(): Promise<readonly RecoveredGroup[]>
  /**
   * Writes a startup record. Call it once, after `recover` and before the first vote: records that a killed process
   * left in the page cache become durable only with a later synced write (docs/explanation/protocol-disks.md#lost-writes).
   */
  begin(): Promise<void>
  /** Durably clears `doubt`, after all persists that are queued have become durable. */
  endDoubt(): Promise<void>
  /** The rows of a group's state machine as of its `applied.slot`, in key order. */
  recoverRows(group: GroupId): Promise<readonly Row[]>

  /** Queues one persist. Persists queued during a sync form the next batch. */
  append(write: JournalWrite): void
  /** Queues applied state for the index; written lazily, never before the journal writes it reflects are durable. */
  indexApplied(update: AppliedState): void
  /** The offset up to which applied batches have reached the index. `readLocations` finds all records below it. */
  indexedOffset(group: GroupId): number
  /**
   * Resolves when all queued applied state has reached the index, and the index's backlog is small. Backpressure for callers
   * that apply many entries without appending.
   */
  indexRelieved(): Promise<void>
  /** Durably and permanently deletes a group. Pending reads of it may fail with 'not-found'. */
  deleteGroup(group: GroupId): Promise<void>
  /**
   * Like `deleteGroup`, but the broker may host the group again later. The new replica may vote only above `minConfiguration` (at least 1),
   * and must store that limit in its first write (docs/explanation/protocol-leaders.md#reconfiguration).
   */
  retireGroup(group: GroupId, minConfiguration: number): Promise<void>

  /**
   * Returns entries from `fromSlot` up to `toSlot` that fit in `bytesMax`, but at least one if any exists. Stops before
   * a damaged entry, reports it to `StoreOptions.onDamaged`, and throws `DamagedEntryError` if it is the first. Throws
   * `TrimmedSlotError` if `fromSlot` is below the log start. A concurrent trim can also cause that error, here and in
   * reads of locations.
   */
  readEntries(group: GroupId, fromSlot: Slot, toSlot: Slot, bytesMax: number): Promise<readonly Entry[]>
  /** The chain value at a slot. Undefined if the slot is trimmed, or the index does not have it as applied yet. */
  readChain(group: GroupId, slot: Slot): Promise<number | undefined>
  /** Locates the first batch that was appended at or after this time. Undefined if there is none. */
  findTime(
    group: GroupId,
    timeMs: number,
    timeOf?: (location: BatchLocation) => number,
  ): Promise<BatchLocation | undefined>
  /** Locates the first batch that extends beyond the first `bytes` of the log's entries. Undefined if there is none. */
  findBytes(group: GroupId, bytes: number): Promise<BatchLocation | undefined>
  /** Locates up to `countMax` consecutive batches, starting with the one that holds `offset`. */
  readLocations(group: GroupId, offset: number, countMax: number): Promise<readonly BatchLocation[]>
  /**
   * Returns one part of the checkpoint at `slot`, or undefined if it is no longer stored. Throws `DamagedEntryError`.
   */
  readPart(group: GroupId, slot: Slot, part: number): Promise<Uint8Array | undefined>
  /** Whether the group was permanently deleted from this store, even before a restart. */
  wasDeleted(group: GroupId): boolean
  /** The configuration passed to `retireGroup`. 0 if the replica has not retired or a new one has started. */
  retiredAt(group: GroupId): number
  /** Reads all live data once, at a limited rate, and reports damage to `onDamaged`. Ends early if the store closes. */
  scrub(bytesPerSecondMax: number): Promise<ScrubResult>
  /**
   * Resolves when no file holds the entries that were deleted, trimmed or replaced before the call (gc/DESIGN.md#purging). Calls
   * share the work. Rejects with a message for the operator if it cannot be sure of that.
   */
  purge(): Promise<void>
  /** Where the group's log durably begins. Undefined if the store has nothing of the group, or has durably deleted it. */
  firstSlot(group: GroupId): Slot | undefined
  /** Approximate size of a group's entries. */
  groupBytes(group: GroupId): number

  usage(): StoreUsage
  space(): Promise<DiskSpace>
  /** Waits for queued writes, flushes the index, closes the databases, and records the last LSN. */
  close(): Promise<void>
}
