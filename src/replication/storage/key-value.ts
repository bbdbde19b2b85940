/** One change in a batch. The caller must not modify the key or value afterwards. */
export type WriteOperation =
  | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: Uint8Array }

export interface Pair {
  readonly key: Uint8Array
  readonly value: Uint8Array
}

/** Keys from `from` (inclusive) to `below` (exclusive). */
export interface KeyRange {
  readonly from: Uint8Array
  readonly below: Uint8Array
}

/** No database stores this key, so deleting it changes nothing. It sorts before all others. */
export const UNUSED_KEY: Uint8Array = Buffer.of(0)
/** No table reaches into this range, so compacting it only flushes the write buffer. */
export const EMPTY_RANGE: KeyRange = { from: Buffer.of(0xff), below: Buffer.of(0xff) }

export interface Scan extends KeyRange {
  /** Scan in descending order. */
  readonly reverse?: boolean
  readonly countMax: number
  /** The scan stops after the pair that reaches this size. Default: unlimited. */
  readonly bytesMax?: number
}

/**
 * An ordered database: LevelDB or an in-memory equivalent. Keys sort as unsigned bytes. A rejected operation has an
 * unknown outcome, so the store stops after it.
 */
export interface KeyValue {
  /** Atomic and in order. With `sync`, the batch is durable when the promise resolves. */
  batch(operations: readonly WriteOperation[], options: { readonly sync: boolean }): Promise<void>
  /**
   * A synced batch that gets a table of its own, unless a flush takes longer than `flushMsMax`. It reaches no table before the reads in progress
   * have ended. No other write may run meanwhile. A database in memory has no tables, and does not need this.
   */
  isolatedBatch?(operations: readonly WriteOperation[], flushMsMax: number): Promise<void>
  get(key: Uint8Array): Promise<Uint8Array | undefined>
  /** Returns the values in the order of `keys`. */
  getMany(keys: readonly Uint8Array[]): Promise<readonly (Uint8Array | undefined)[]>
  /** One page in key order. A page shorter than `countMax` and `bytesMax` allow is the last one. */
  scan(scan: Scan): Promise<readonly Pair[]>
  /** Approximate size of the range on disk. Includes garbage, but not data that is only in memory. */
  sizeOf(range: KeyRange): Promise<number>
  /**
   * Reclaims the space of deleted keys in the range, and makes all completed batches durable. A key is reclaimed only if `compact` also ran
   * (on any range) between its put and its delete. Otherwise LevelDB may write both into one table and not merge them.
   */
  compact(range: KeyRange): Promise<void>
  /**
   * Waits for the reads in progress. A read keeps the values and files that it can see, even during a compaction. A database in memory does
   * not need this.
   */
  outlastReads?(): Promise<void>
  close(): Promise<void>
}

/** A database for data that a service derives from the logs. It exists only once it was opened, and losing it loses nothing. */
export interface DerivedDatabase {
  exists(): Promise<boolean>
  /** Creates the database if necessary, and replaces it if its files are damaged. Call it again only after `destroy`. */
  open(): Promise<KeyValue>
  /** Closes the database and deletes its files. */
  destroy(): Promise<void>
  /** Closes the database permanently. */
  close(): Promise<void>
}

/** Total size of the keys and values. It is a lower bound of what the batch adds to LevelDB's write buffer. */
export function operationBytes(operations: readonly WriteOperation[]): number {
  let bytes = 0
  for (const operation of operations) {
    bytes += operation.key.length + (operation.type === 'put' ? operation.value.length : 0)
  }
  return bytes
}

/** Reads a whole range page by page, so that neither memory nor one database call grows with the range. */
export async function* scanPages(database: KeyValue, scan: Scan): AsyncGenerator<readonly Pair[]> {
  let from = scan.from
  for (;;) {
    const page = await database.scan({ ...scan, from })
    const last = page.at(-1)
    if (last === undefined) return
    yield page
    if (page.length < scan.countMax && !reachesBytes(page, scan.bytesMax)) return
    from = keyAfter(last.key)
  }
}

function reachesBytes(page: readonly Pair[], bytesMax: number | undefined): boolean {
  if (bytesMax === undefined) return false
  let bytes = 0
  for (const pair of page) bytes += pair.key.length + pair.value.length
  return bytes >= bytesMax
}

/** The lowest key that is higher than this one. */
function keyAfter(key: Uint8Array): Uint8Array {
  const next = Buffer.alloc(key.length + 1)
  next.set(key)
  return next
}
