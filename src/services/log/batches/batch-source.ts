import { SynodError } from '../../../base/errors.ts'
import { slot, type GroupId } from '../../../base/ids.ts'
import { WorkQueue } from '../../../base/pools/work-queue.ts'
import { formatBallot } from '../../../consensus/paxos/ballot.ts'
import type { Entry } from '../../../consensus/paxos/state.ts'
import type { LogStore, BatchLocation } from '../../../replication/storage/log-store.ts'
import type { ReadBounds, ReadResult } from '../port/log.ts'
import type { CommittedBatch } from '../port/record.ts'
import { committedBatch } from '../records/committed-batch.ts'
import { isOversized, splitBatch } from '../records/batch-parts.ts'
import { isCompactionStep, restoredSegmentOf } from '../records/compaction-steps.ts'
import { batchesOfSegment } from '../records/segments.ts'
import { takeUpTo, type SizeLimits } from './offsets.ts'
import { OpenedBatches, type WorkPace } from './opened-batches.ts'
import { LoneReader, PageCache } from './page-cache.ts'
import { Tail, TailCache } from './tail-cache.ts'

/** The limits of a read. It returns whole batches, and at least one. */
export type ReadLimits = SizeLimits &
  Pick<ReadBounds, 'holder' | 'skipsArchiveWait'> & {
    readonly signal?: AbortSignal | undefined
  }

/** The fraction of cache memory reserved for the newest batches, so that readers of old records cannot evict them. */
const TAIL_PART = 1 / 4
/** The size of one read-ahead. A seek costs about as much as reading this many bytes. */
export const AHEAD: ReadLimits = { recordsMax: 10_000, bytesMax: 1024 * 1024 }
const NO_LIMITS: SizeLimits = { recordsMax: Infinity, bytesMax: Infinity }
/** The limits of batch locations that one load reads from the index. */
const LOCATIONS_COUNT = { min: 16, max: 512 }

type Batches = readonly CommittedBatch[]

/** The replica whose batches a `ReplicaBatches` serves. */
interface BatchOwner {
  readonly group: GroupId
  /** The first offset still served from its original batch. Earlier batches were trimmed, or rewritten by compaction. */
  readonly appendedFrom: number
  /** Throws if the replica has stopped, or the offset is below `appendedFrom`. */
  checkReadable(offset: number): void
  /** Whether readers may see the batch. False for transaction markers, aborted batches, and batches from the high watermark on. */
  isShown(batch: CommittedBatch): boolean
}

interface SourceOptions {
  readonly store: Pick<LogStore, 'indexedOffset' | 'readLocations' | 'readEntries'>
  readonly bytesMax: number
  readonly nowMs: () => number
  readonly pace?: WorkPace | undefined
}

/** Where all reads at a broker get their batches (DESIGN.md). It holds them in memory within one budget. */
export class BatchSource {
  /**
   * Limits concurrent disk reads. They share Node's thread pool with the journal's syncs, which would otherwise wait behind thousands of
   * them. The limit also bounds the records that are in memory before they count against any caller's quota.
   */
  readonly loads = new WorkQueue({
    name: 'disk-reads',
    unit: 'places for reads that wait for the disk',
    capacity: 50_000,
    runningMax: 4,
  })
  /** Limits the reads that open packed batches at once, and so the opened records that count against no caller's quota yet. */
  readonly openings = new WorkQueue({
    name: 'batch-openings',
    unit: 'places for reads that wait to decompress records',
    capacity: 50_000,
    runningMax: 2,
  })
  readonly #shared: SharedParts
  readonly #fetching = new Map<GroupId, Promise<unknown>>()

  constructor({ store, bytesMax, nowMs, pace }: SourceOptions) {
    const tails = new TailCache(bytesMax * TAIL_PART)
    const pages = new PageCache(bytesMax * (1 - TAIL_PART), nowMs)
    const unread = new TailCache(0)
    this.#shared = {
      store,
      pace,
      tails,
      unread,
      pages,
      loads: this.loads,
      openings: this.openings,
      replicas: new Map(),
    }
  }

  get bytes(): number {
    const { tails, unread, pages } = this.#shared
    return tails.bytes + unread.bytes + pages.bytes
  }

  open(owner: BatchOwner): ReplicaBatches {
    return new ReplicaBatches(owner, this.#shared)
  }

  /**
   * Returns the batch with the first record at or after `offset`, or, in a gap, the offset to continue at. On a cache miss, `fetch` reads
   * from any replica. Its result is cached, so that reading record by record does not load and decode a whole batch each time.
   */
  async batchAt(
    group: GroupId,
    offset: number,
    fetch: () => Promise<Pick<ReadResult, 'batches' | 'nextOffset'>>,
  ): Promise<CommittedBatch | number> {
    let batch = this.cached(group, offset)
    if (batch === undefined && this.#fetching.has(group)) {
      // Concurrent readers usually want adjacent offsets, so the running fetch may load this one too.
      await this.#fetching.get(group)
      batch = this.cached(group, offset)
    }
    if (batch !== undefined) return batch
    const fetching = fetch().then(({ batches, nextOffset }) => {
      const [first] = batches
      if (first === undefined) return nextOffset
      // Cache the fetched batches, unless they came from the local replica, which has already cached them.
      if (this.cached(group, Math.max(offset, first.baseOffset)) === undefined)
        this.#shared.pages.add(group, batches)
      return first
    })
    const forget = () => this.#fetching.delete(group)
    this.#fetching.set(group, fetching.then(forget, forget))
    return fetching
  }

  /** Drops the partition's cached batches that were fetched from other brokers. */
  forget(group: GroupId): void {
    this.#shared.pages.clear(group)
  }

  /** The batch that holds `offset`, if `batchAt` would not have to load it. */
  cached(group: GroupId, offset: number): CommittedBatch | undefined {
    const { replicas, pages } = this.#shared
    return replicas.get(group)?.cached(offset) ?? pages.find(group, offset)
  }
}

interface SharedParts extends Pick<SourceOptions, 'store' | 'pace'> {
  readonly tails: TailCache
  /** Holds the newest batches of replicas that have had no reader yet. A batch stays only until it is indexed on disk. */
  readonly unread: TailCache
  readonly pages: PageCache
  readonly loads: WorkQueue
  readonly openings: WorkQueue
  readonly replicas: Map<GroupId, ReplicaBatches>
}

/** The committed batches of one replica. Each of them is in the tail cache, or the index can find it, or both. */
export class ReplicaBatches {
  readonly opened: OpenedBatches
  readonly #owner: BatchOwner
  readonly #shared: SharedParts
  /** The cache key for batches from this replica's disk. It never serves remote ones, which may predate an unsafe recovery. */
  readonly #pageOwner = Symbol()
  readonly #survivorOwner = Symbol()
  /** Undefined until the first load. */
  #loneReader: LoneReader | undefined
  #tail: Tail
  /** The cache that holds `#tail`. */
  #cache: TailCache
  /** The average size of the entries of the last load, from which the next load estimates how many fill it. */
  #entryBytes = 1

  constructor(owner: BatchOwner, shared: SharedParts) {
    this.#owner = owner
    this.#shared = shared
    this.opened = new OpenedBatches(shared, () => this.#ownHolder())
    this.#tail = this.#newTail()
    this.#cache = shared.unread
    shared.replicas.set(owner.group, this)
  }

  /** Call this for each entry that took offsets, in the order of the log. */
  add(entry: Entry, baseOffset: number, hasParts = isOversized(entry.body)): void {
    if (hasParts) {
      for (const part of partsOf(entry, baseOffset)) this.#cache.add(this.#tail, part)
      return
    }
    const { tails } = this.#shared
    const body = this.#cache === tails ? tails.bodyOf(entry.body) : entry.body
    this.#cache.add(this.#tail, batchOf(entry, body, baseOffset))
  }

  /** Starts caching this replica's new batches for readers. That is off at first, because most followers never have a reader. */
  expectReads(): void {
    const { tails, unread } = this.#shared
    if (this.#cache === tails) return
    const held = this.#tail.from(this.#tail.oldest?.baseOffset ?? 0, NO_LIMITS) ?? []
    unread.clear(this.#tail)
    this.#tail = this.#newTail()
    this.#cache = tails
    for (const batch of held) tails.add(this.#tail, batch)
  }

  /** Evicts cached batches that exceed the memory budget and were kept only because the store had not indexed them yet. */
  turnEnded(): void {
    this.#shared.tails.evict()
    this.#shared.unread.evict()
  }

  /** Call this when the replica is reset to a checkpoint. */
  clear(): void {
    this.#cache.clear(this.#tail)
    this.#shared.pages.clear(this.#pageOwner)
    this.#shared.pages.clear(this.#survivorOwner)
    this.opened.clear()
    this.#tail = this.#newTail()
  }

  close(): void {
    const { replicas } = this.#shared
    this.clear()
    if (replicas.get(this.#owner.group) === this) replicas.delete(this.#owner.group)
  }

  /** The batch that holds `offset`, if it is in memory and readers may see it. */
  cached(offset: number): CommittedBatch | undefined {
    if (offset < this.#owner.appendedFrom) return undefined
    const newest = this.#tail.find(offset)
    if (newest === undefined) this.#loneReader?.noteOtherReader()
    const batch = newest ?? this.#shared.pages.find(this.#pageOwner, offset)
    if (batch === undefined || !this.#owner.isShown(batch)) return undefined
    return batch.packing === undefined ? batch : this.opened.partAt(batch, offset)
  }

  /** Reads from the batch that holds a committed offset. A read whose caller leaves while it waits returns nothing. */
  from(offset: number, limits: ReadLimits): Batches | Promise<Batches> {
    return this.inMemory(offset, limits) ?? this.#loadInTurn(offset, limits)
  }

  /** Returns cached batches, starting with the one that holds `offset`, or undefined if they must be loaded from disk. */
  inMemory(offset: number, limits: ReadLimits): Batches | undefined {
    if (offset < this.#owner.appendedFrom) return undefined
    const newest = this.#tail.from(offset, limits)
    if (newest !== undefined) return newest
    const older = this.#shared.pages.from(this.#pageOwner, offset, limits)
    if (older === undefined) return undefined
    this.#loneReader?.noteRead(offset, limits, older)
    return this.#continuedInTail(older, offset, limits)
  }

  /** Extends a read with batches from the tail cache. Otherwise it would stop at the end of the index, before the newest records. */
  #continuedInTail(older: Batches, offset: number, limits: ReadLimits): Batches {
    const last = older.at(-1)
    const newer = last && this.#tail.from(last.endOffset, limits)
    return newer === undefined ? older : takeUpTo([...older, ...newer], 0, offset, limits)
  }

  /** Returns a compacted batch from the cache, or else calls `load`. A cached one from another slot is from another round, so a miss. */
  async survivors(
    { slot: at, baseOffset }: { readonly slot: number; readonly baseOffset: number },
    holder: ReadLimits['holder'],
    load: () => Promise<CommittedBatch>,
  ): Promise<CommittedBatch> {
    const { loads, pages } = this.#shared
    const cached = () => {
      const batch = pages.find(this.#survivorOwner, baseOffset)
      return batch?.slot === at ? batch : undefined
    }
    return (
      cached() ??
      loads.run(holder ?? this.#ownHolder(), async () => {
        let batch = cached()
        if (batch === undefined) pages.add(this.#survivorOwner, [(batch = await load())])
        return batch
      })
    )
  }

  /** Returns at least one batch location, starting with the batch that holds the committed `offset`. */
  async locations(offset: number, countMax: number): Promise<readonly BatchLocation[]> {
    const { store } = this.#shared
    const { group } = this.#owner
    const isIndexed = offset < store.indexedOffset(group)
    const locations = isIndexed
      ? await store.readLocations(group, offset, countMax)
      : this.#tailLocations(offset).slice(0, countMax)
    return this.#required(locations, offset)
  }

  /** The locations of the newest batches, which the store has not indexed yet. */
  unindexedLocations(): readonly BatchLocation[] {
    return this.#tailLocations(this.#owner.appendedFrom)
  }

  /** The batch locations that are not indexed yet, starting with the batch that holds `offset`. */
  #tailLocations(offset: number): readonly BatchLocation[] {
    const indexed = this.#shared.store.indexedOffset(this.#owner.group)
    const locations: BatchLocation[] = []
    const unindexed = this.#tail.from(Math.max(indexed, this.#tail.oldest?.baseOffset ?? 0), NO_LIMITS) ?? []
    for (const batch of unindexed) {
      const { slot: at, baseOffset } = batch
      const recordCount = batch.endOffset - baseOffset
      const appendedAtMs = batch.appendedAtMsOf(batch.recordCount - 1)
      const last = locations.at(-1)
      // A large batch is cached in several parts with the same slot. Merge them into one location.
      if (last !== undefined && last.slot === at)
        locations[locations.length - 1] = {
          ...last,
          recordCount: last.recordCount + recordCount,
          appendedAtMs: Math.max(last.appendedAtMs, appendedAtMs),
        }
      else locations.push({ slot: slot(at!), baseOffset, recordCount, appendedAtMs })
    }
    return locations.filter(({ baseOffset, recordCount }) => baseOffset + recordCount > offset)
  }

  #newTail(): Tail {
    const { store } = this.#shared
    const { group } = this.#owner
    return new Tail(() => store.indexedOffset(group))
  }

  /** The identity under which other brokers' reads queue for the disk. Each partition has its own, so they share the disk fairly. */
  #ownHolder(): NonNullable<ReadLimits['holder']> {
    return { group: `partition:${this.#owner.group}`, caller: '', isAdmin: false }
  }

  #loadInTurn(offset: number, limits: ReadLimits): Promise<Batches> {
    const { loads, pages, pace } = this.#shared
    const { holder = this.#ownHolder(), signal } = limits
    const wasAborted = signal?.aborted
    return loads.run(holder, async () => {
      if (signal?.aborted !== wasAborted) return []
      const loneReader = (this.#loneReader ??= new LoneReader(AHEAD.bytesMax / 2))
      const isAlone = loneReader.isAt(offset, limits)
      const isAhead = !isAlone && pages.mayReadAhead(this.#pageOwner, offset, AHEAD.bytesMax)
      const batches = await this.#load(offset, isAhead ? AHEAD : limits)
      const taken = takeUpTo(batches, 0, offset, limits)
      loneReader.noteRead(offset, limits, taken)
      if (!isAlone || taken.length < batches.length) pages.add(this.#pageOwner, batches, taken.length)
      // Pace the loads while others are pending. Otherwise they would lengthen every iteration of the event loop.
      if (loads.pool.used > 0)
        await pace?.(
          batches.reduce((sum, { byteLength }) => sum + byteLength, 0),
          'disk',
        )
      return this.#continuedInTail(taken, offset, limits)
    })
  }

  /** Loads batches from disk. The result may slightly exceed the limits. */
  async #load(offset: number, { recordsMax, bytesMax }: ReadLimits): Promise<Batches> {
    this.#owner.checkReadable(offset)
    const enough = Math.max(LOCATIONS_COUNT.min, Math.ceil((1.5 * bytesMax) / this.#entryBytes))
    const locations = await this.locations(offset, Math.min(LOCATIONS_COUNT.max, enough, recordsMax))
    const [first, last] = [locations[0]!.slot, locations.at(-1)!.slot]
    const entries = await this.#shared.store.readEntries(this.#owner.group, first, last, bytesMax)
    this.#entryBytes =
      1 + entries.reduce((sum, { body }) => sum + body.length, 0) / Math.max(1, entries.length)
    const offsets = new Map(locations.map((location) => [location.slot, location.baseOffset]))
    const batches: CommittedBatch[] = []
    for (const entry of entries) {
      // Skip entries that the offset index does not list, because they added no records.
      const baseOffset = offsets.get(entry.slot)
      if (baseOffset === undefined) continue
      if (isOversized(entry.body) || isCompactionStep(entry.body))
        batches.push(...partsOf(entry, baseOffset).filter(({ endOffset }) => endOffset > offset))
      else batches.push(this.#tail.find(baseOffset) ?? batchOf(entry, entry.body, baseOffset))
    }
    return this.#required(batches, offset)
  }

  /** Returns `found`, or throws if it is empty. That happens only if the replica was stopped, trimmed or reset during the read. */
  #required<Item>(found: readonly Item[], offset: number): readonly Item[] {
    if (found.length > 0) return found
    this.#owner.checkReadable(offset)
    throw recordUnavailable(`The record at offset ${offset}`)
  }
}

export function recordUnavailable(record: string): SynodError {
  return new SynodError('replica-behind', `${record} cannot be read at the moment.`, { retryAfterMs: 1_000 })
}

function batchOf(entry: Entry, body: Uint8Array, baseOffset: number): CommittedBatch {
  return committedBatch(body, baseOffset, { slot: entry.slot, ballot: formatBallot(entry.origin) })
}

function partsOf(entry: Entry, baseOffset: number): CommittedBatch[] {
  const segment = restoredSegmentOf(entry.body)
  if (segment !== undefined)
    return batchesOfSegment(segment, { slot: entry.slot, ballot: formatBallot(entry.origin) })
  const parts: CommittedBatch[] = []
  for (const body of splitBatch(entry.body))
    parts.push(batchOf(entry, body, parts.at(-1)?.endOffset ?? baseOffset))
  return parts
}
