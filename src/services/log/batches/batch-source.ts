import { WorkQueue } from '../../../base/pools/work-queue.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { ReadBounds } from '../port/log.ts'
import type { CommittedBatch } from '../port/record.ts'
import { takeUpTo } from './tail-cache.ts'

/** The limits of a read. It returns whole batches, and at least one. */
export type ReadLimits = Pick<ReadBounds, 'recordsMax' | 'bytesMax' | 'holder'> & {
  readonly signal?: AbortSignal | undefined
}

/** The size of one read-ahead. A seek costs about as much as reading this many bytes. */
export const AHEAD: ReadLimits = { recordsMax: 10_000, bytesMax: 1024 * 1024 }
/** The limit of tracked read positions. */
export const POSITIONS_MAX = 1_000
/** Prefetched batches may be evicted if their reader has not returned for this long. */
const IDLE_MS_MAX = 2_000

/** Charges bytes that were loaded to the event loop, and returns a promise if further loads have to wait. */
export type LoadPace = (byteCount: number) => Promise<void> | undefined

interface Prefetched {
  readonly batches: readonly CommittedBatch[]
  readonly byteLength: number
  readonly keptAtMs: number
}

/**
 * Prefetches from disk for sequential readers. A read that starts where another one ended loads more than it needs, and
 * the rest is kept for the next read. All partitions of a broker share one byte budget.
 */
export class ReadAhead {
  /**
   * Disk reads share Node's thread pool with the journal's syncs, which would otherwise wait behind thousands of them. The limit
   * also bounds the records that are in memory before any caller is charged for them.
   */
  readonly loads = new WorkQueue({
    name: 'disk-reads',
    unit: 'places for reads that wait for the disk',
    capacity: 50_000,
    runningMax: 4,
  })
  readonly #bytesMax: number
  readonly #nowMs: () => number
  readonly #pace: LoadPace | undefined
  /** By group and next offset, oldest first. */
  readonly #prefetched = new Map<string, Prefetched>()
  #bytes = 0

  constructor(bytesMax: number, nowMs: () => number, pace?: LoadPace) {
    this.#pace = pace
    this.#bytesMax = bytesMax
    this.#nowMs = nowMs
  }

  get bytes(): number {
    return this.#bytes
  }

  /** Reads from the batch that contains `offset`. `load` reads from disk there, and may exceed its limits a little. */
  async read(
    { group, offset }: { readonly group: GroupId; readonly offset: number },
    limits: ReadLimits,
    load: (limits: ReadLimits) => Promise<readonly CommittedBatch[]>,
  ): Promise<readonly CommittedBatch[]> {
    const entry = this.#remove(keyOf(group, offset))
    const isHit = entry !== undefined && entry.batches.length > 0
    const prefetches = entry !== undefined && this.#hasRoom()
    const batches = isHit
      ? entry.batches
      : await this.#inTurn(group, limits, () => load(prefetches ? AHEAD : limits))
    const taken = takeUpTo(batches, 0, offset, limits.recordsMax, limits.bytesMax)
    const last = taken.at(-1)
    if (last !== undefined)
      this.#keep(keyOf(group, last.baseOffset + last.recordCount), batches.slice(taken.length))
    return taken
  }

  /** A read whose caller has left while it waited returns nothing. Other brokers' reads take turns by partition. */
  #inTurn(
    group: GroupId,
    { holder, signal }: ReadLimits,
    load: () => Promise<readonly CommittedBatch[]>,
  ): Promise<readonly CommittedBatch[]> {
    const wasAborted = signal?.aborted
    const charged = holder ?? { group: `partition:${group}`, caller: '', isAdmin: false }
    return this.loads.run(charged, async () => {
      const batches = signal?.aborted === wasAborted ? await load() : []
      // A queue of loads would make every iteration of the event loop long.
      if (this.loads.places.used > 0) await this.#pace?.(bytesOf(batches))
      return batches
    })
  }

  #keep(key: string, rest: readonly CommittedBatch[]): void {
    this.#remove(key)
    const byteLength = bytesOf(rest)
    const fits = this.#bytes + byteLength <= this.#bytesMax
    const kept = fits ? { batches: rest, byteLength } : { batches: [], byteLength: 0 }
    this.#prefetched.set(key, { ...kept, keptAtMs: this.#nowMs() })
    this.#bytes += kept.byteLength
    if (this.#prefetched.size > POSITIONS_MAX) this.#removeOldest()
  }

  /** Evicts expired entries, then checks whether one read-ahead fits. */
  #hasRoom(): boolean {
    const goneMs = this.#nowMs() - IDLE_MS_MAX
    for (const { keptAtMs } of this.#prefetched.values()) {
      if (keptAtMs > goneMs) break
      this.#removeOldest()
    }
    return this.#bytes + AHEAD.bytesMax <= this.#bytesMax
  }

  #removeOldest(): void {
    for (const key of this.#prefetched.keys()) return void this.#remove(key)
  }

  #remove(key: string): Prefetched | undefined {
    const entry = this.#prefetched.get(key)
    this.#prefetched.delete(key)
    this.#bytes -= entry?.byteLength ?? 0
    return entry
  }
}

function keyOf(group: GroupId, offset: number): string {
  return `${group} ${offset}`
}

function bytesOf(batches: readonly CommittedBatch[]): number {
  return batches.reduce((sum, batch) => sum + batch.byteLength, 0)
}
