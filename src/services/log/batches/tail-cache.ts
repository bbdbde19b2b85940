import type { CommittedBatch } from '../port/record.ts'
import { batchIndex, heldBytesOf, takeUpTo, type SizeLimits } from './offsets.ts'

/** Bodies below this size are copied into shared slabs, which are freed in the order in which they were filled. */
const SMALL_BYTES_MAX = 4 * 1024
const SLAB_BYTES = 64 * 1024

/** The eviction queue is compacted only if it has more dead entries than this. */
const EMPTY_COUNT_MIN = 1_024

/** The newest committed batches of one partition. Only `TailCache` changes it. */
export class Tail {
  /** Elements before `#head` are evicted. */
  #batches: (CommittedBatch | undefined)[] = []
  #head = 0
  readonly #indexedOffset: () => number
  /** The last result of `#indexedOffset`, which never falls. */
  #knownIndexed = 0

  /** `indexedOffset` returns the offset below which the index can find all batches. */
  constructor(indexedOffset: () => number) {
    this.#indexedOffset = indexedOffset
  }

  get oldest(): CommittedBatch | undefined {
    return this.#batches[this.#head]
  }

  /** Batches from the one that holds `offset`. Undefined on a miss. */
  from(offset: number, limits: SizeLimits): readonly CommittedBatch[] | undefined {
    const first = batchIndex(this.#batches, this.#head, offset)
    return first < 0 ? undefined : takeUpTo(this.#batches, first, offset, limits)
  }

  find(offset: number): CommittedBatch | undefined {
    const index = batchIndex(this.#batches, this.#head, offset)
    return index < 0 ? undefined : this.#batches[index]
  }

  isIndexed(batch: CommittedBatch): boolean {
    return (
      batch.endOffset <= this.#knownIndexed || batch.endOffset <= (this.#knownIndexed = this.#indexedOffset())
    )
  }

  push(batch: CommittedBatch): void {
    this.#batches.push(batch)
  }

  /** Removes the oldest batch, and returns the bytes that it held. */
  shift(): number {
    const bytes = heldBytesOf(this.oldest!)
    // Release the batch now, because the array is compacted only occasionally.
    this.#batches[this.#head++] = undefined
    if (this.#head > 256 && this.#head * 2 > this.#batches.length) {
      this.#batches = this.#batches.slice(this.#head)
      this.#head = 0
    }
    return bytes
  }
}

/**
 * Holds the tails of all partitions. Subscribers at the end of a log never touch the disk, and share one object per batch.
 *
 * The oldest batch is evicted first, but not before the index has it, since no read could find it otherwise. The cache can
 * therefore exceed its budget by the batches that wait for the disk, which flow control bounds.
 */
export class TailCache {
  readonly #bytesMax: number
  /** The eviction queue: for each cached batch, the `Tail` that holds it, oldest first. The store indexes batches in this order. */
  #order: Tail[] = []
  #orderHead = 0
  /** The number of dead entries in the eviction queue after `#orderHead`: those whose `Tail` was cleared. */
  #clearedCount = 0
  #bytes = 0
  #slab = Buffer.alloc(0)
  #slabEnd = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The length of the eviction queue, including dead entries. */
  get orderLength(): number {
    return this.#order.length
  }

  /** Returns a body that is safe to cache. A small body is copied, because it is a view that would keep a larger buffer alive. */
  bodyOf(body: Uint8Array): Uint8Array {
    if (body.length >= SMALL_BYTES_MAX) return body
    if (this.#slabEnd + body.length > this.#slab.length) {
      this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES)
      this.#slabEnd = 0
    }
    const start = this.#slabEnd
    this.#slabEnd += body.length
    this.#slab.set(body, start)
    return this.#slab.subarray(start, this.#slabEnd)
  }

  /** Batches must be added in offset order, without gaps. */
  add(tail: Tail, batch: CommittedBatch): void {
    tail.push(batch)
    this.#order.push(tail)
    this.#bytes += heldBytesOf(batch)
    this.evict()
  }

  evict(): void {
    for (; this.#bytes > this.#bytesMax; this.#orderHead++) {
      const tail = this.#order[this.#orderHead]!
      const { oldest } = tail
      if (oldest === undefined) this.#clearedCount--
      else if (tail.isIndexed(oldest)) this.#bytes -= tail.shift()
      else break
    }
    this.#compactOrder()
  }

  /** Drops all batches of `tail`. Do not reuse it: its old entries in the eviction queue would evict its new batches. */
  clear(tail: Tail): void {
    for (; tail.oldest !== undefined; this.#clearedCount++) this.#bytes -= tail.shift()
    this.#compactOrder()
  }

  /** Removes dead entries from the eviction queue. Those of deleted topics would otherwise pile up while nothing is evicted. */
  #compactOrder(): void {
    const emptyCount = this.#orderHead + this.#clearedCount
    if (emptyCount <= EMPTY_COUNT_MIN || emptyCount * 2 <= this.#order.length) return
    this.#order = this.#order.slice(this.#orderHead).filter(({ oldest }) => oldest !== undefined)
    this.#orderHead = 0
    this.#clearedCount = 0
  }
}
