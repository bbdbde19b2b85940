import { Buffer } from 'node:buffer'
import { invariant } from '../../../base/invariant.ts'
import type { CommittedBatch } from '../port/record.ts'

/** The newest committed batches of one partition, without gaps. Elements before `head` are evicted. */
interface Tail {
  batches: (CommittedBatch | undefined)[]
  head: number
}

/** The memory of a batch in addition to its body. Without it, tiny batches would exceed the budget many times over. */
export const BATCH_OVERHEAD_BYTES = 256

/** Bodies below this size are copied into shared slabs, which are freed in the order in which they were filled. */
const SMALL_BYTES_MAX = 4 * 1024
const SLAB_BYTES = 64 * 1024

/** The eviction queue is compacted only if it has more dead entries than this. */
const EMPTY_COUNT_MIN = 1_024

/**
 * Caches the newest committed batches of all partitions. Subscribers at the tail never touch the disk, and share one
 * object per batch. There is one byte budget per broker, with FIFO eviction.
 */
export class TailCache {
  readonly #bytesMax: number
  #order: { readonly tail: Tail; readonly heldBytes: number }[] = []
  #orderHead = 0
  /** Entries after `#orderHead` whose tail was cleared. */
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

  /** Returns a body that is safe to cache. A small body is a view into a larger buffer, which it would keep alive. */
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

  open(): TailCacheView {
    let tail: Tail = { batches: [], head: 0 }
    return {
      add: (batch) => this.#add(tail, batch),
      from: (offset, recordsMax, bytesMax) => sliceFrom(tail, offset, recordsMax, bytesMax),
      find: (offset) => tail.batches[indexOf(tail, offset)],
      clear: () => {
        this.#clear(tail)
        // Use a new tail, so that old entries of the eviction queue cannot evict new batches.
        tail = { batches: [], head: 0 }
      },
    }
  }

  #add(tail: Tail, batch: CommittedBatch): void {
    tail.batches.push(batch)
    const heldBytes = heldBytesOf(batch)
    this.#order.push({ tail, heldBytes })
    this.#bytes += heldBytes
    while (this.#bytes > this.#bytesMax && this.#orderHead < this.#order.length) {
      const oldest = this.#order[this.#orderHead++]!
      // The bytes of a cleared tail were already subtracted.
      if (dropFirst(oldest.tail)) this.#bytes -= oldest.heldBytes
      else this.#clearedCount--
    }
    this.#compactOrder()
  }

  #clear(tail: Tail): void {
    for (const batch of tail.batches.slice(tail.head))
      if (batch !== undefined) this.#bytes -= heldBytesOf(batch)
    this.#clearedCount += tail.batches.length - tail.head
    tail.batches = []
    tail.head = 0
    this.#compactOrder()
  }

  /** Without this, entries of deleted topics would accumulate as long as the cache is below its budget. */
  #compactOrder(): void {
    const emptyCount = this.#orderHead + this.#clearedCount
    if (emptyCount <= EMPTY_COUNT_MIN || emptyCount * 2 <= this.#order.length) return
    this.#order = this.#order.slice(this.#orderHead).filter(({ tail }) => tail.batches.length > 0)
    this.#orderHead = 0
    this.#clearedCount = 0
  }
}

/** One partition's part of the cache. */
export interface TailCacheView {
  /** Batches must be added in offset order, without gaps. */
  add(batch: CommittedBatch): void
  /** Batches from the one that contains `offset`. Undefined on a cache miss. */
  from(offset: number, recordsMax: number, bytesMax: number): readonly CommittedBatch[] | undefined
  find(offset: number): CommittedBatch | undefined
  /** Call this when the partition stops or is reset to a checkpoint. */
  clear(): void
}

function heldBytesOf({ byteLength }: CommittedBatch): number {
  return byteLength + BATCH_OVERHEAD_BYTES
}

function dropFirst(tail: Tail): boolean {
  if (tail.head >= tail.batches.length) return false
  // Release the batch now, because the array is compacted only occasionally.
  tail.batches[tail.head++] = undefined
  if (tail.head > 256 && tail.head * 2 > tail.batches.length) {
    tail.batches = tail.batches.slice(tail.head)
    tail.head = 0
  }
  return true
}

/** Index of the batch that holds `offset`, -1 when none does. */
function indexOf({ batches, head }: Tail, offset: number): number {
  let low = head
  let high = batches.length - 1
  while (low <= high) {
    const middle = (low + high) >> 1
    const batch = batches[middle]
    invariant(batch !== undefined, 'The cached batches have no gaps.')
    if (offset < batch.baseOffset) high = middle - 1
    else if (offset >= batch.baseOffset + batch.recordCount) low = middle + 1
    else return middle
  }
  return -1
}

function sliceFrom(
  tail: Tail,
  offset: number,
  recordsMax: number,
  bytesMax: number,
): readonly CommittedBatch[] | undefined {
  const first = indexOf(tail, offset)
  if (first < 0) return undefined
  return takeUpTo(tail.batches, first, offset, recordsMax, bytesMax)
}

/** Takes at least one batch from index `first`, up to the limits. Records are counted from `offset`. */
export function takeUpTo(
  batches: readonly (CommittedBatch | undefined)[],
  first: number,
  offset: number,
  recordsMax: number,
  bytesMax: number,
): readonly CommittedBatch[] {
  const taken: CommittedBatch[] = []
  let bytes = 0
  for (let index = first; index < batches.length; index++) {
    const batch = batches[index]
    invariant(batch !== undefined, 'The cached batches have no gaps.')
    if (taken.length > 0 && (batch.baseOffset - offset >= recordsMax || bytes + batch.byteLength > bytesMax))
      break
    bytes += batch.byteLength
    taken.push(batch)
  }
  return taken
}
