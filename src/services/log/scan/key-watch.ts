import { sleep, type Timers } from '../../../base/time/clock.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import type { ReadResult } from '../port/log.ts'
import { selectedKeys, type Selection } from '../port/selection.ts'
import { encodedRecords } from '../records/committed-batch.ts'
import { keyOfRecord } from '../records/record-codec.ts'

/** A key stays watched at least this long after its last read, so that a returning reader need not scan for what it missed. */
export const KEY_LINGER_MS = 10_000
/** The most keys that stay watched without a reader, over all partitions. They count against no caller's quota. */
const IDLE_KEYS_MAX = 50_000
/** How many recent offsets are remembered for each watched key. A reader that is further behind has to scan. */
const OFFSETS_MAX = 32
/** The pause after a read that returned nothing without having waited. */
const PAUSE_MS = 100

/** What the watches of one broker share. */
export interface WatchResources {
  readonly timers: Timers
  /** A hash seed, which keeps callers from choosing keys that collide. */
  readonly seed: number
  idleKeyCount: number
}

/** Reads all records of the partition from an offset, and waits up to `KEY_LINGER_MS` for the first. */
type Follow = (fromOffset: number, signal: AbortSignal) => Promise<ReadResult>

/** The readers and the recent offsets of a watched key. Keys with the same hash share one entry. */
interface WatchedKey {
  readonly readers: Set<KeyReader>
  /** From this offset on, `offsets` lists all records of this key that have been read so far. */
  since: number
  offsets: number[]
  /** No reader has asked for this key since the last sweep, so the next sweep removes it. */
  isStale: boolean
}

/** One read's registration with a watch. */
export interface KeyReader {
  readonly keys: readonly WatchedKey[]
  /** Set while the reader waits. It collects the offsets of newly arrived records, in one list for each of the reader's keys. */
  news: (readonly number[])[] | undefined
  newest: ReadResult | undefined
}

/**
 * Follows one partition for all its live readers of keys. It looks up each record's key once, and wakes only the readers of that
 * key. It remembers offsets but no records, so it cannot serve any that were trimmed or erased.
 */
export class KeyWatch {
  /** The latest read, without its records. All records below its `nextOffset` have been looked up. */
  state: ReadResult
  /** Resolves when the watch has ended. */
  readonly ended: Promise<void>
  readonly #commons: WatchResources
  readonly #keys = new Map<number, WatchedKey>()
  readonly #waiters = new Waiters<KeyReader>()
  /** The waiting readers that stop at an offset, which the log can reach without a record of their keys. */
  readonly #ends = new Map<KeyReader, number>()
  readonly #abort = new AbortController()
  #failure: { readonly error: unknown } | undefined

  constructor(commons: WatchResources, start: ReadResult, follow: Follow) {
    this.#commons = commons
    this.state = withoutRecords(start)
    this.ended = this.#run(follow).catch((error: unknown) => this.stop(error))
  }

  get isEnded(): boolean {
    return this.#abort.signal.aborted
  }

  /** Registers a reader for the keys of the selection. Call `leave` when the read is over. */
  enter(selection: Selection): KeyReader {
    const keys: WatchedKey[] = []
    const reader: KeyReader = { keys, news: undefined, newest: undefined }
    for (const hash of hashesOf(selection, this.#commons.seed)) {
      let key = this.#keys.get(hash)
      if (key === undefined)
        this.#keys.set(
          hash,
          (key = { readers: new Set(), since: this.state.nextOffset, offsets: [], isStale: false }),
        )
      else if (key.readers.size === 0) this.#commons.idleKeyCount--
      key.isStale = false
      key.readers.add(reader)
      keys.push(key)
    }
    return reader
  }

  leave(reader: KeyReader, selection: Selection): void {
    if (this.isEnded) return
    for (const [index, key] of reader.keys.entries()) {
      key.readers.delete(reader)
      if (key.readers.size > 0) continue
      if (this.#commons.idleKeyCount < IDLE_KEYS_MAX) this.#commons.idleKeyCount++
      else this.#keys.delete(hashesOf(selection, this.#commons.seed)[index]!)
    }
  }

  /** The offset from which this watch has tracked all records with the reader's keys. Earlier records must be scanned. */
  knownFrom({ keys }: KeyReader): number {
    return keys.reduce((offset, { since }) => Math.max(offset, since), 0)
  }

  /** The offsets from `fromOffset` up to the watch's position that may hold the reader's keys. */
  offsetsFrom({ keys }: KeyReader, fromOffset: number): number[] {
    return mergedFrom(
      keys.map(({ offsets }) => offsets),
      fromOffset,
    )
  }

  /**
   * Waits for a record that may have one of the reader's keys, or for the log to reach `untilOffset`. Without such a record, the result has
   * no batches, and its `nextOffset` says how far the log was checked. Rejects if the watch fails or is stopped.
   */
  async next(
    reader: KeyReader,
    fromOffset: number,
    waitMs: number,
    signal: AbortSignal | undefined,
    untilOffset?: number,
  ): Promise<{ readonly read: ReadResult; readonly offsets: readonly number[] }> {
    if (this.#failure !== undefined) throw this.#failure.error
    const news = (reader.news = [])
    reader.newest = undefined
    if (untilOffset !== undefined) this.#ends.set(reader, untilOffset)
    try {
      await this.#waiters.next(reader, waitMs, this.#commons.timers, signal)
      return { read: reader.newest ?? this.state, offsets: mergedFrom(news, fromOffset) }
    } finally {
      reader.news = reader.newest = undefined
      this.#ends.delete(reader)
    }
  }

  /** Stops following the partition, and rejects the waiting readers with `error`. */
  stop(error: unknown): void {
    if (this.isEnded) return
    this.#failure = { error }
    this.#abort.abort(null)
    for (const key of this.#keys.values()) if (key.readers.size === 0) this.#commons.idleKeyCount--
    this.#keys.clear()
    this.#waiters.rejectAll(error as Error)
  }

  async #run(follow: Follow): Promise<void> {
    const { timers } = this.#commons
    for (let sweptMs = timers.nowMs(); !this.isEnded;) {
      const startedMs = timers.nowMs()
      const from = this.state.nextOffset
      const read = await follow(from, this.#abort.signal)
      if (this.isEnded) return
      this.#lookUp(read)
      if (read.nextOffset <= from && timers.nowMs() - startedMs < PAUSE_MS) await sleep(timers, PAUSE_MS)
      if (timers.nowMs() - sweptMs < KEY_LINGER_MS) continue
      sweptMs = timers.nowMs()
      this.#sweep()
    }
  }

  #lookUp(read: ReadResult): void {
    const from = this.state.nextOffset
    const hits = new Map<WatchedKey, number[]>()
    for (const batch of read.batches)
      for (const { bytes, offset } of encodedRecords(batch, from)) {
        const name = keyOfRecord(bytes)
        const key = name && this.#keys.get(hashOf(name, this.#commons.seed))
        if (key === undefined) continue
        const offsets = hits.get(key)
        if (offsets === undefined) hits.set(key, [offset])
        else offsets.push(offset)
      }
    this.state = withoutRecords(read)
    for (const [key, offsets] of hits) {
      const all = key.offsets.concat(offsets)
      if (all.length > OFFSETS_MAX) key.since = all.at(-OFFSETS_MAX - 1)! + 1
      key.offsets = all.slice(-OFFSETS_MAX)
      for (const reader of key.readers) {
        // Skip a reader that is not waiting, or was already woken for earlier records. Its next read finds these offsets in `key.offsets`.
        if (reader.news === undefined || (reader.newest ??= read) !== read) continue
        reader.news.push(offsets)
        this.#waiters.wake(reader)
      }
    }
    for (const [reader, end] of this.#ends) if (read.nextOffset >= end) this.#waiters.wake(reader)
  }

  #sweep(): void {
    for (const [hash, key] of this.#keys) {
      if (key.readers.size > 0) continue
      if (key.isStale && this.#keys.delete(hash)) this.#commons.idleKeyCount--
      key.isStale = true
    }
    if (this.#keys.size === 0) this.#abort.abort(null)
  }
}

function withoutRecords(read: ReadResult): ReadResult {
  return { ...read, batches: [], scanned: undefined }
}

function mergedFrom(lists: readonly (readonly number[])[], fromOffset: number): number[] {
  const offsets = lists.flatMap((list) => list.filter((offset) => offset >= fromOffset))
  return lists.length === 1 ? offsets : offsets.sort((a, b) => a - b)
}

const knownHashes = new WeakMap<Selection, { readonly seed: number; readonly hashes: readonly number[] }>()

function hashesOf(selection: Selection, seed: number): readonly number[] {
  let known = knownHashes.get(selection)
  if (known?.seed !== seed) {
    known = { seed, hashes: [...new Set(selectedKeys(selection).map((key) => hashOf(key, seed)))] }
    knownHashes.set(selection, known)
  }
  return known.hashes
}

/** Hashes a key with FNV-1a to 30 bits, which V8 stores without allocating. Collisions are harmless: readers compare the real key. */
function hashOf(key: Buffer, seed: number): number {
  let hash = seed
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key[at]!, 0x01000193)
  return hash >>> 2
}
