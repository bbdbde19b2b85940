import { CODEC } from '../../../base/codec/kafka/batch-format.ts'
import { loadCodec } from '../../../base/codec/kafka/compression.ts'
import { turnOf, type Holder } from '../../../base/pools/holder.ts'
import type { WorkQueue } from '../../../base/pools/work-queue.ts'
import type { ReadBounds, ReadResult } from '../port/log.ts'
import type { CommittedBatch } from '../port/record.ts'
import { batchBody, committedBatch } from '../records/committed-batch.ts'
import { openBatch } from '../records/packing.ts'
import { takesPacked, takeUpTo, type SizeLimits } from './offsets.ts'
import type { PageCache } from './page-cache.ts'

/** Throttles work for readers, to keep the event loop responsive. Returns a promise if the caller `turn` must wait. */
export type WorkPace = (byteCount: number, turn: string) => Promise<void> | undefined

/** A reader pays for a large batch over many turns. Opening cannot be interrupted, so the other callers must get their turns before it. */
const TURN_BYTES = 128 * 1024

export interface Found extends Pick<ReadResult, 'batches' | 'nextOffset'> {
  /** Some of the batches are stored compressed. */
  readonly hasCompressed?: boolean
}

type Limits = SizeLimits & Pick<ReadBounds, 'holder'>
type PartsOf = (packed: CommittedBatch) => readonly CommittedBatch[] | undefined

interface Shared {
  readonly pages: PageCache
  readonly openings: WorkQueue
  readonly pace?: WorkPace | undefined
}

/** Opens the packed batches of one replica for its readers. The opened parts are pages of the cache, so readers share them. */
export class OpenedBatches {
  readonly #shared: Shared
  readonly #ownHolder: () => Holder
  readonly #pageOwner = Symbol()

  /** `ownHolder` names who pays for a read without a holder. */
  constructor(shared: Shared, ownHolder: () => Holder) {
    this.#shared = shared
    this.#ownHolder = ownHolder
  }

  clear(): void {
    this.#shared.pages.clear(this.#pageOwner)
  }

  /** The opened part of a packed batch that holds `offset`, if it is cached. A part from another slot predates a round of compaction. */
  partAt(packed: CommittedBatch, offset: number): CommittedBatch | undefined {
    const part = this.#shared.pages.find(this.#pageOwner, offset)
    return part?.slot === packed.slot ? part : undefined
  }

  /** What a reader at `from` gets of these batches. Undefined if one of them must be opened first. */
  inMemory(found: Found, from: number, limits: Limits): Found | undefined {
    for (const batch of found.batches)
      if (batch.packing !== undefined && mustOpen(batch, from, limits))
        return replaced(found, from, limits, (packed) => this.#cachedParts(packed, from))
    return found
  }

  /**
   * Opens the batches that `find` returns for a reader at `from`, in the reader's turn. `known` is its last result. Behind other readers,
   * this one lets go of those batches and finds them again later, because nothing would account for their memory. Errors: 'overloaded'.
   */
  open(known: Found, find: () => Promise<Found>, from: number, limits: Limits): Promise<Found> {
    const { openings } = this.#shared
    const holder = limits.holder ?? this.#ownHolder()
    const found = openings.pool.used === 0 ? known : undefined
    return openings.run(holder, async () => this.#open(found ?? (await find()), from, limits, holder))
  }

  async #open(stored: Found, from: number, limits: Limits, holder: Holder): Promise<Found> {
    const batches = takeUpTo(stored.batches, 0, from, limits)
    const found =
      batches.length < stored.batches.length ? { batches, nextOffset: batches.at(-1)!.endOffset } : stored
    const closed = batches.filter(
      (batch) => mustOpen(batch, from, limits) && this.#cachedParts(batch, from) === undefined,
    )
    await Promise.all(closed.flatMap(({ packing }) => loadCodec(packing!.codec) ?? []))
    const byteCount = closed.reduce((sum, { packing }) => sum + packing!.openedBytes, 0)
    for (let left = byteCount; left > 0; left -= TURN_BYTES)
      await this.#shared.pace?.(Math.min(left, TURN_BYTES), turnOf(holder))
    const page: CommittedBatch[] = []
    const result = replaced(found, from, limits, (packed) => {
      const cached = this.#cachedParts(packed, from)
      if (cached !== undefined) return cached
      const first = page.length
      for (const body of openBatch(batchBody(packed)))
        page.push(
          committedBatch(body, page.length > first ? page.at(-1)!.endOffset : packed.baseOffset, packed),
        )
      return page.slice(first)
    })!
    if (page.length > 0)
      this.#shared.pages.add(
        this.#pageOwner,
        page,
        page.findLastIndex(({ baseOffset }) => baseOffset < result.nextOffset) + 1,
      )
    return result
  }

  #cachedParts(packed: CommittedBatch, from: number): readonly CommittedBatch[] | undefined {
    const parts: CommittedBatch[] = []
    for (let offset = Math.max(from, packed.baseOffset); offset < packed.endOffset;) {
      const part = this.partAt(packed, offset)
      if (part === undefined) return undefined
      parts.push(part)
      offset = part.endOffset
    }
    return parts
  }
}

/** A Kafka consumer that begins inside a batch gets opened records too, because the earlier ones may be trimmed. */
function mustOpen({ packing, baseOffset }: CommittedBatch, from: number, limits: Limits): boolean {
  return packing !== undefined && (baseOffset < from || !takesPacked(limits, packing))
}

/** Replaces the batches that must be opened with their parts, up to the limits. Undefined if `partsOf` lacks some. */
function replaced(found: Found, from: number, limits: Limits, partsOf: PartsOf): Found | undefined {
  const all: CommittedBatch[] = []
  for (const batch of found.batches) {
    const parts = mustOpen(batch, from, limits) ? partsOf(batch) : [batch]
    if (parts === undefined) return undefined
    all.push(...parts.filter(({ endOffset }) => endOffset > from))
  }
  const batches = takeUpTo(all, 0, from, limits)
  return {
    batches,
    nextOffset: batches.length < all.length ? batches.at(-1)!.endOffset : found.nextOffset,
    hasCompressed: found.batches.some(({ packing }) => (packing?.codec ?? CODEC.none) !== CODEC.none),
  }
}
