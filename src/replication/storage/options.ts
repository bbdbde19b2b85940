import type { DiskSpace } from './folder.ts'
import type { IdentityFile, IdentityOptions } from './identity.ts'
import type { DerivedDatabase, KeyValue } from './key-value.ts'
import type { DamageReport } from './log-store.ts'
import type { Notes } from './notes.ts'

/** Limits of a store. The defaults suit thousands of groups. Tests and simulators use smaller values. */
export interface StoreTuning {
  /** Size of one synced batch. A larger persist is written alone. */
  readonly batchBytesMax: number
  /** Size of the write queue. Above it the disk is considered broken, and the store fails. */
  readonly pendingBytesMax: number
  /** Index changes are written after this delay, or when they reach `indexBatchBytes`. */
  readonly indexDelayMs: number
  readonly indexBatchBytes: number
  /** The journal pauses while the buffered index changes exceed this size. */
  readonly indexPendingBytesMax: number
  /**
   * Memory that recovery may use for chosen but unapplied entries. After an index rebuild, all entries are unapplied.
   */
  readonly unappliedBytesMax: number
  /**
   * An index batch counts as durable once this many bytes (three write buffers) have followed it, because LevelDB has then synced it to a
   * table. A simulated disk may lose any newer batch, unless the batch existed when the store was opened.
   */
  readonly indexSettleBytes: number
  /** Garbage collection starts at this many superseded journal records, or when they reach `sweepBytesMin`. */
  readonly sweepCountMin: number
  readonly sweepBytesMin: number
  /** The garbage records in one page of the collector. Also the minimum budget of index rows for a `Sweeper` step. */
  readonly sweepCountMax: number
  /** Size of the journal range that is compacted at a time. LevelDB rewrites its live records. */
  readonly sweepWindowBytes: number
  /** The most garbage records in a journal range that is compacted at once. Limits the memory for their LSNs and row deletions. */
  readonly sweepWindowCountMax: number
  /** A range of the journal is compacted only if at least this share of it is garbage, or a quarter of that while space is short. */
  readonly sweepShareMin: number
  /** How long appends wait for each of the two flushes around a deletion. */
  readonly flushMsMax: number
  /** The delay from a deletion or trim to the purge that erases its data from the files. Longer if the last purge rewrote much data. */
  readonly purgeDelayMs: number
}

/** LevelDB's write buffer for the index. */
export const INDEX_WRITE_BUFFER_BYTES = 4 * 1024 * 1024

export const DEFAULT_STORE_TUNING: StoreTuning = {
  batchBytesMax: 4 * 1024 * 1024,
  pendingBytesMax: 256 * 1024 * 1024,
  indexDelayMs: 200,
  indexBatchBytes: 1024 * 1024,
  indexPendingBytesMax: 16 * 1024 * 1024,
  unappliedBytesMax: 64 * 1024 * 1024,
  indexSettleBytes: 3 * INDEX_WRITE_BUFFER_BYTES,
  sweepCountMin: 1_000,
  sweepBytesMin: 4 * 1024 * 1024,
  sweepCountMax: 1_000,
  sweepWindowBytes: 16 * 1024 * 1024,
  sweepWindowCountMax: 50_000,
  sweepShareMin: 1 / 2,
  flushMsMax: 100,
  purgeDelayMs: 30_000,
}

/** The host supplies the clock, timers and randomness, so that simulators can control them. */
export interface StoreOptions extends IdentityOptions {
  /** Monotonic milliseconds. */
  readonly nowMs: () => number
  /** Calls `run` once after the delay; it may be called late, or never after `close`. */
  readonly schedule: (run: () => void, delayMs: number) => void
  /** Called once, with the first error. Nothing is confirmed after it; the broker has to stop. */
  readonly onFailure: (error: Error) => void
  /** Called after a batch's `onDurable` callbacks. The host should queue its accumulated writes now. */
  readonly onIdle?: () => void
  /** Called asynchronously each time a read finds damage, so the same entry may be reported repeatedly. */
  readonly onDamaged?: (report: DamageReport) => void
  readonly onSync?: (info: SyncInfo) => void
  readonly space?: () => Promise<DiskSpace>
  readonly tuning?: Partial<StoreTuning>
}

/** Everything that a store persists. */
export interface StoreFiles {
  readonly journal: KeyValue
  readonly index: KeyValue
  /** The database of key indexes. Only topics with a key index need it. */
  readonly keys?: DerivedDatabase
  readonly identity: IdentityFile
  readonly notes: Notes
  /** Replaces the index with an empty database. Default: delete all rows. */
  readonly setIndexAside?: () => Promise<void>
  /**
   * Deletes a damaged index that was kept for inspection. Throws DataFolderError if a whole damaged store was kept, because that may hold
   * the only copy of some data.
   */
  readonly clearSetAside?: () => Promise<void>
}

/** Metrics of one synced batch. */
export interface SyncInfo {
  readonly durationMs: number
  readonly writeCount: number
  readonly bytes: number
}
