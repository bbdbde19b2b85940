import type { GroupId } from '../../../base/ids.ts'
import type { CommittedBatch } from '../port/record.ts'
import { batchIndex, heldBytesOf, takeUpTo, type SizeLimits } from './offsets.ts'

/** The most pages in the cache. This bounds the time of a lookup, and the number of network buffers that small pages keep alive. */
export const PAGES_MAX = 256
/** Pages that were read ahead may fill this part of the cache. The rest is left to pages that are read repeatedly. */
const AHEAD_PART = 2 / 3
/** How long batches fetched from another broker stay valid. They must expire, because this broker is not notified of erasures. */
export const FOREIGN_MS_MAX = 2_000

/** The key under which a page is cached: the replica's symbol if read from the local disk, or the group id if fetched remotely. */
export type PageOwner = symbol | GroupId

/** Consecutive batches that were loaded together. */
interface Page {
  readonly owner: PageOwner
  readonly batches: readonly CommittedBatch[]
  readonly start: number
  readonly end: number
  readonly bytes: number
  readonly loadedAtMs: number
}

/** Keeps recently loaded batches of all partitions. It evicts the pages that were read to their end first. */
export class PageCache {
  readonly #bytesMax: number
  readonly #nowMs: () => number
  readonly #idleMsMax: number
  readonly #byOwner = new Map<PageOwner, Page[]>()
  /** The pages whose last batch is still unread, with the time of their last use. Least recently used first. */
  readonly #ahead = new Map<Page, number>()
  /** The pages that have been read to their end, oldest first. */
  readonly #finished = new Set<Page>()
  #bytes = 0

  /** A page that is not read to its end may be evicted if its reader has not returned for `idleMsMax`. */
  constructor(bytesMax: number, nowMs: () => number, idleMsMax = 2_000) {
    this.#idleMsMax = idleMsMax
    this.#bytesMax = bytesMax
    this.#nowMs = nowMs
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The batch that holds `offset`. */
  find(owner: PageOwner, offset: number): CommittedBatch | undefined {
    const page = this.#pageAt(owner, offset)
    if (page !== undefined && typeof owner !== 'symbol' && this.#nowMs() - page.loadedAtMs > FOREIGN_MS_MAX) {
      this.#remove(page)
      return undefined
    }
    const batch = page?.batches[batchIndex(page.batches, 0, offset)]
    if (page !== undefined) this.#used(page, batch)
    return batch
  }

  /** Batches from the one that holds `offset`. Undefined on a miss. */
  from(owner: PageOwner, offset: number, limits: SizeLimits): readonly CommittedBatch[] | undefined {
    const page = this.#pageAt(owner, offset)
    if (page === undefined) return undefined
    const taken = takeUpTo(page.batches, batchIndex(page.batches, 0, offset), offset, limits)
    // Report a miss if this read reaches the last batch of a cached page that was already read to its end. That page may have been loaded
    // for a smaller read, so the disk may return more batches.
    if (taken.at(-1) === page.batches.at(-1) && this.#finished.has(page)) return undefined
    this.#used(page, taken.at(-1))
    return taken
  }

  /** All batches of the page that holds `offset`. That does not count as a use of it. */
  batchesAround(owner: PageOwner, offset: number): readonly CommittedBatch[] | undefined {
    return this.#pageAt(owner, offset)?.batches
  }

  /** Whether a read at `offset` continues an earlier one, and the cache has capacity to load `bytes` for its next reads. */
  mayReadAhead(owner: PageOwner, offset: number, bytes: number): boolean {
    return this.#byOwner.get(owner)?.some(({ end }) => end === offset) === true && this.hasRoomAhead(bytes)
  }

  /** Whether this many more bytes may be read ahead. It first evicts the pages whose readers have not returned. */
  hasRoomAhead(bytes: number): boolean {
    const idleMs = this.#nowMs() - this.#idleMsMax
    let aheadBytes = bytes
    for (const [page, usedAtMs] of this.#ahead) {
      if (usedAtMs > idleMs) aheadBytes += page.bytes
      else this.#remove(page)
    }
    return aheadBytes <= this.#bytesMax * AHEAD_PART && this.#ahead.size < PAGES_MAX * AHEAD_PART
  }

  /** Caches a non-empty list of batches as one page. `takenCount` says how many of them the reader has already received. */
  add(owner: PageOwner, batches: readonly CommittedBatch[], takenCount = batches.length): void {
    const bytes = batches.reduce((sum, batch) => sum + heldBytesOf(batch), 0)
    const page = {
      owner,
      batches,
      start: batches[0]!.baseOffset,
      end: batches.at(-1)!.endOffset,
      bytes,
      loadedAtMs: this.#nowMs(),
    }
    const pages = this.#byOwner.get(owner) ?? []
    this.#byOwner.set(owner, pages)
    pages.push(page)
    this.#bytes += bytes
    this.#ahead.set(page, this.#nowMs())
    this.#used(page, batches[takenCount - 1])
    while (this.#bytes > this.#bytesMax || this.#ahead.size + this.#finished.size > PAGES_MAX) {
      const [oldest] = this.#finished.size > 0 ? this.#finished : this.#ahead.keys()
      this.#remove(oldest!)
    }
  }

  clear(owner: PageOwner): void {
    for (const page of this.#byOwner.get(owner)?.slice() ?? []) this.#remove(page)
  }

  #pageAt(owner: PageOwner, offset: number): Page | undefined {
    return this.#byOwner.get(owner)?.findLast(({ start, end }) => start <= offset && offset < end)
  }

  #used(page: Page, lastTaken: CommittedBatch | undefined): void {
    if (!this.#ahead.delete(page)) return
    if (lastTaken === page.batches.at(-1)) this.#finished.add(page)
    else this.#ahead.set(page, this.#nowMs())
  }

  #remove(page: Page): void {
    const pages = this.#byOwner.get(page.owner)!
    pages.splice(pages.indexOf(page), 1)
    if (pages.length === 0) this.#byOwner.delete(page.owner)
    this.#ahead.delete(page)
    this.#finished.delete(page)
    this.#bytes -= page.bytes
  }
}

/** Notices that a replica's old batches have only one reader, which takes them in order and in large pieces. */
export class LoneReader {
  readonly #smallBytesMax: number
  /** The number of large reads in a row that each continued the one before, and the offsets of the last read. */
  #count = 0
  #from = 0
  #end = 0

  constructor(smallBytesMax: number) {
    this.#smallBytesMax = smallBytesMax
  }

  /** Whether this is the next read of such a reader. One continuation proves nothing: the first of a crowd continues its last. */
  isAt(offset: number, limits: SizeLimits): boolean {
    return this.#count >= 2 && this.#continues(offset, limits)
  }

  noteRead(offset: number, limits: SizeLimits, taken: readonly CommittedBatch[]): void {
    const end = taken.at(-1)?.endOffset ?? offset
    this.#count = this.#continues(offset, limits) && end - offset < limits.recordsMax ? this.#count + 1 : 0
    this.#from = offset
    this.#end = end
  }

  noteOtherReader(): void {
    this.#count = 0
  }

  /** A reader may return for the last batches of its read, if they did not fit into its response. */
  #continues(offset: number, { bytesMax }: SizeLimits): boolean {
    return bytesMax > this.#smallBytesMax && offset > this.#from && offset <= this.#end
  }
}
