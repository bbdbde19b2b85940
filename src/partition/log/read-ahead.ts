import type { GroupId } from '../../types/ids.ts'
import type { CommittedBatch } from '../../types/record.ts'
import { takeUpTo } from './tail-cache.ts'

/** How much is asked for: the batch that reaches either bound is the last one, and there is one at least. */
export interface Piece {
  readonly recordsMax: number
  readonly bytesMax: number
}

/** What is read at once for a reader that goes on: finding a place costs about as much as reading so many bytes. */
export const AHEAD: Piece = { recordsMax: 10_000, bytesMax: 1024 * 1024 }
/** Places where readers may go on. */
export const PLACES_MAX = 1_000
/** A reader that has not come back for so long is gone, or slow: what was read ahead for it makes room. */
const PATIENCE_MS = 2_000

interface Place {
  readonly batches: readonly CommittedBatch[]
  readonly byteLength: number
  readonly leftAtMs: number
}

/**
 * For readers that are far behind, who take small pieces one after the other: whoever goes on where a read has ended has more
 * read than it asked for, and the rest waits for it here. Within one budget for the broker; without room nothing is read ahead.
 */
export class ReadAhead {
  readonly #bytesMax: number
  readonly #nowMs: () => number
  /** By group and next offset, the one that was left first first. */
  readonly #places = new Map<string, Place>()
  #bytes = 0

  constructor(bytesMax: number, nowMs: () => number) {
    this.#bytesMax = bytesMax
    this.#nowMs = nowMs
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The piece that begins with the batch that holds `offset`. `load` brings batches from there on, about as many as it is told. */
  async read(
    { group, offset }: { readonly group: GroupId; readonly offset: number },
    piece: Piece,
    load: (piece: Piece) => Promise<readonly CommittedBatch[]>,
  ): Promise<readonly CommittedBatch[]> {
    const place = this.#remove(placeOf(group, offset))
    const isWaiting = place !== undefined && place.batches.length > 0
    const goesOn = place !== undefined && this.#hasRoom()
    const batches = isWaiting ? place.batches : await load(goesOn ? AHEAD : piece)
    const taken = takeUpTo(batches, 0, offset, piece.recordsMax, piece.bytesMax)
    const last = taken.at(-1)
    if (last !== undefined)
      this.#leave(placeOf(group, last.baseOffset + last.recordCount), batches.slice(taken.length))
    return taken
  }

  #leave(place: string, rest: readonly CommittedBatch[]): void {
    this.#remove(place)
    const byteLength = rest.reduce((sum, batch) => sum + batch.byteLength, 0)
    const fits = this.#bytes + byteLength <= this.#bytesMax
    const kept = fits ? { batches: rest, byteLength } : { batches: [], byteLength: 0 }
    this.#places.set(place, { ...kept, leftAtMs: this.#nowMs() })
    this.#bytes += kept.byteLength
    if (this.#places.size > PLACES_MAX) this.#removeOldest()
  }

  /** For as much as is read ahead, perhaps because those who left something are gone. */
  #hasRoom(): boolean {
    const goneMs = this.#nowMs() - PATIENCE_MS
    for (const { leftAtMs } of this.#places.values()) {
      if (leftAtMs > goneMs) break
      this.#removeOldest()
    }
    return this.#bytes + AHEAD.bytesMax <= this.#bytesMax
  }

  #removeOldest(): void {
    for (const place of this.#places.keys()) return void this.#remove(place)
  }

  #remove(key: string): Place | undefined {
    const place = this.#places.get(key)
    this.#places.delete(key)
    this.#bytes -= place?.byteLength ?? 0
    return place
  }
}

function placeOf(group: GroupId, offset: number): string {
  return `${group} ${offset}`
}
