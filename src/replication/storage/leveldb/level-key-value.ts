import { readdir, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { Level } from 'level'
import { codeOf } from '../../../base/errors.ts'
import { removeDurably, syncFolder } from '../../../base/files.ts'
import { exists } from '../folder.ts'
import { DataFolderError } from '../storage-errors.ts'
import {
  EMPTY_RANGE,
  UNUSED_KEY,
  type KeyRange,
  type KeyValue,
  type WriteOperation,
  type Pair,
  type Scan,
} from '../key-value.ts'

/** In Node.js, `level` exports the LevelDB binding. Its types omit the methods that browsers lack. */
type Database = Level<Uint8Array, Uint8Array> & {
  approximateSize(from: Uint8Array, below: Uint8Array): Promise<number>
  compactRange(from: Uint8Array, below: Uint8Array): Promise<void>
}

export interface LevelOptions {
  readonly writeBufferBytes: number
  readonly cacheBytes: number
  /** If false, the database must already exist. */
  readonly mayCreate: boolean
  /** Also syncs the batches for which the caller does not ask it. */
  readonly syncsAll?: boolean
  /** Its tables must not overlap (../gc/DESIGN.md#isolated-writes). So `compact` writes nothing, and only the next batch reveals its failure. */
  readonly isSequential?: boolean
  /** Creates the error that a read throws when LevelDB reports damaged files. */
  readonly damaged: (reason: string) => Error
  /** Runs after `close`, unless a write has failed. */
  readonly onClosed?: () => Promise<void>
}

/** LevelDB messages that indicate damaged files. They come with various error codes. */
const DAMAGE = /Corruption|No such file|Invalid argument|Input\/output error/

/** Pairs that an iterator fetches from LevelDB at a time, within `READ_AHEAD_BYTES`. */
const NEXT_COUNT_MAX = 1_000
const READ_AHEAD_BYTES = 1024 * 1024

/**
 * One LevelDB database. Compression is off, because most bodies are already compressed and the index is small. LevelDB
 * does not verify checksums on reads, so every value carries its own (`seal` in ../keys.ts).
 */
export class LevelKeyValue implements KeyValue {
  readonly #folder: string
  readonly #options: LevelOptions
  readonly #reads = new Set<Promise<unknown>>()
  #hasFailed = false
  #flushing: Promise<void> | undefined
  #database: Database

  private constructor(folder: string, options: LevelOptions, database: Database) {
    this.#folder = folder
    this.#options = options
    this.#database = database
  }

  /** Rejects with LevelDB's error, whose cause has the code 'LEVEL_LOCKED' when another process has the folder open. */
  static async open(folder: string, options: LevelOptions): Promise<LevelKeyValue> {
    return new LevelKeyValue(folder, options, await openDatabase(folder, options))
  }

  /** Closes the database, runs `change`, and opens the folder again. No other call may run meanwhile. */
  async reopen(change: () => Promise<void>): Promise<void> {
    await this.#database.close()
    await change()
    this.#database = await openDatabase(this.#folder, this.#options)
  }

  async batch(operations: readonly WriteOperation[], options: { readonly sync: boolean }): Promise<void> {
    try {
      // Use a chained batch: the array form copies each operation several times and is four times slower.
      const batch = this.#database.batch()
      for (const operation of operations) {
        if (operation.type === 'put') batch.put(operation.key, operation.value)
        else batch.del(operation.key)
      }
      await batch.write({ sync: options.sync || this.#options.syncsAll === true })
    } catch (error) {
      this.#hasFailed = true
      throw error
    }
  }

  async isolatedBatch(operations: readonly WriteOperation[], flushMsMax: number): Promise<void> {
    const isFlushed = await this.#flushWithin(flushMsMax)
    await this.batch(operations, { sync: true })
    // For the snapshot of an earlier read, a compaction would keep each old value beside its replacement, and never merge them later.
    await this.outlastReads()
    if (isFlushed) await this.#flushWithin(flushMsMax)
    // The late flush may have taken the batch along during those reads. Another flush would block all writes until that one has ended.
    else await this.batch(operations, { sync: true })
  }

  /** All databases of a process share one background thread, so a flush can queue behind long compactions. It then continues by itself. */
  #flushWithin(limitMs: number): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(resolve, limitMs, false)
      this.#flushing = this.compact(EMPTY_RANGE)
        .then(() => resolve(true), reject)
        .finally(() => clearTimeout(timer))
    })
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return await this.#read(() => this.#database.get(key))
  }

  async getMany(keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]> {
    return await this.#read(() => this.#database.getMany([...keys], { fillCache: false }))
  }

  async scan(scan: Scan): Promise<readonly Pair[]> {
    return await this.#read(() => this.#scan(scan))
  }

  async #scan(scan: Scan): Promise<readonly Pair[]> {
    const iterator = this.#database.iterator({
      gte: scan.from,
      lt: scan.below,
      reverse: scan.reverse ?? false,
      limit: scan.countMax,
      highWaterMarkBytes: Math.min(READ_AHEAD_BYTES, scan.bytesMax ?? READ_AHEAD_BYTES),
    })
    const pairs: Pair[] = []
    let bytes = 0
    try {
      for (;;) {
        const part = await iterator.nextv(Math.min(NEXT_COUNT_MAX, scan.countMax))
        for (const [key, value] of part) {
          if (bytes >= (scan.bytesMax ?? Infinity)) return pairs
          pairs.push({ key, value })
          bytes += key.length + value.length
        }
        if (part.length === 0 || pairs.length >= scan.countMax) return pairs
      }
    } finally {
      await iterator.close()
    }
  }

  async sizeOf(range: KeyRange): Promise<number> {
    return await this.#database.approximateSize(range.from, range.below)
  }

  /**
   * LevelDB flushes its write buffer to synced tables and then merges the range. It does not report errors, but every
   * write fails after one, so a no-op write reveals them.
   */
  async compact(range: KeyRange): Promise<void> {
    // Each waiting compaction occupies one of the four threads that appends need too.
    await this.#flushing
    await this.#database.compactRange(range.from, range.below)
    if (this.#options.isSequential !== true) await this.#database.del(UNUSED_KEY)
  }

  async outlastReads(): Promise<void> {
    await Promise.allSettled(this.#reads)
  }

  async close(): Promise<void> {
    await this.#database.close()
    if (!this.#hasFailed) await this.#options.onClosed?.()
  }

  async #read<T>(read: () => Promise<T>): Promise<T> {
    const reading = read()
    this.#reads.add(reading)
    try {
      return await reading
    } catch (error) {
      const reason = damageOf(error)
      throw reason === undefined ? error : this.#options.damaged(reason)
    } finally {
      this.#reads.delete(reading)
    }
  }
}

/** Returns LevelDB's message if it indicates damaged files, and undefined for other errors such as a held lock. */
export function damageOf(error: unknown): string | undefined {
  for (let each = error, depth = 0; each instanceof Error && depth < 4; each = each.cause, depth++)
    if (DAMAGE.test(each.message)) return each.message
  return undefined
}

/** Throws DataFolderError if another process has the database open. It reads and changes none of the data. */
export async function requireUnlocked(folder: string): Promise<void> {
  if (!(await exists(folder))) return
  // With these options, opening always fails right after LevelDB has tried to take the lock.
  const database = new Level(folder, { createIfMissing: false, errorIfExists: true })
  await database.open().catch((error: unknown) => rejectIfLocked(folder, error))
}

/** Throws DataFolderError if `error`, from opening the database in `folder`, says that another process holds its lock. */
export function rejectIfLocked(folder: string, error: unknown): void {
  if (error instanceof Error && codeOf(error.cause) === 'LEVEL_LOCKED')
    throw new DataFolderError(`The data folder ${dirname(folder)} is in use by another broker.`, {
      cause: error,
    })
}

async function openDatabase(folder: string, options: LevelOptions): Promise<Database> {
  const database = new Level<Uint8Array, Uint8Array>(folder, {
    keyEncoding: 'buffer',
    valueEncoding: 'buffer',
    createIfMissing: options.mayCreate,
    compression: false,
    writeBufferSize: options.writeBufferBytes,
    cacheSize: options.cacheBytes,
  })
  try {
    await database.open()
  } catch (error) {
    if (!options.mayCreate || damageOf(error) === undefined || !(await isHalfCreated(folder))) throw error
    await removeDurably(join(folder, 'CURRENT'))
    await database.open()
  }
  try {
    // LevelDB syncs neither the rename of CURRENT nor the name of a folder that it creates.
    await syncFolder(folder)
    if (options.mayCreate) await syncFolder(dirname(folder))
  } catch (error) {
    await database.close()
    throw error
  }
  return database as Database
}

/**
 * Whether a power cut interrupted the creation of the database, so that it has never held data. LevelDB names its first manifest in
 * CURRENT without syncing it, and deletes that manifest when it has opened the database.
 */
async function isHalfCreated(folder: string): Promise<boolean> {
  const names = await readdir(folder)
  if (!names.includes('MANIFEST-000001')) return false
  for (const name of names)
    if (/\.(?:log|ldb)/.test(name) && (await stat(join(folder, name))).size > 0) return false
  return true
}
