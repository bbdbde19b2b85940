import type { ImportedRecord } from './record-line.ts'

/** Records of one partition that go in one request. */
export interface Chunk {
  readonly partition: number
  /** See `ImportedRecord.isChosen`. All records of a chunk have the same value. */
  readonly isChosen: boolean
  /** The number of earlier records with the same partition and `isChosen`. */
  readonly seq: number
  readonly records: readonly ImportedRecord[]
}

export interface ChunkBounds {
  readonly recordsMax: number
  readonly bytesMax: number
  /** Limits the buffered bytes of all partitions together. */
  readonly waitingBytesMax: number
}

/**
 * Splits records into requests. The boundaries depend only on the records, never on timing, so a repeated import sends
 * the same requests and the cluster recognizes them as duplicates.
 */
export class Chunks {
  readonly #bounds: ChunkBounds
  readonly #waiting = new Map<number, { records: ImportedRecord[]; bytes: number }>()
  readonly #seqs = { named: new Map<number, number>(), chosen: new Map<number, number>() }
  #waitingBytes = 0

  constructor(bounds: ChunkBounds) {
    this.#bounds = bounds
  }

  /** Returns the chunks that are ready to send, in order within each partition. */
  add(record: ImportedRecord): readonly Chunk[] {
    const { recordsMax, bytesMax, waitingBytesMax } = this.#bounds
    const { partition, bytes } = record
    const before = this.#waiting.get(partition)
    const isAlone = typeof record.body !== 'string'
    const isOther = before?.records[0]?.isChosen === !record.isChosen
    const isTooMuch = before !== undefined && (isAlone || isOther || before.bytes + bytes > bytesMax)
    const cut = isTooMuch ? this.#take(partition) : []
    const waiting = this.#waiting.get(partition) ?? { records: [], bytes: 0 }
    this.#waiting.set(partition, waiting)
    waiting.records.push(record)
    waiting.bytes += bytes
    this.#waitingBytes += bytes
    if (isAlone || waiting.records.length >= recordsMax) cut.push(...this.#take(partition))
    return this.#waitingBytes > waitingBytesMax ? [...cut, ...this.rest()] : cut
  }

  /** Removes and returns all buffered records. */
  rest(): readonly Chunk[] {
    return [...this.#waiting.keys()].flatMap((partition) => this.#take(partition))
  }

  #take(partition: number): Chunk[] {
    const waiting = this.#waiting.get(partition)
    if (waiting === undefined) return []
    this.#waiting.delete(partition)
    this.#waitingBytes -= waiting.bytes
    const isChosen = waiting.records[0]?.isChosen === true
    const seqs = isChosen ? this.#seqs.chosen : this.#seqs.named
    const seq = seqs.get(partition) ?? 0
    seqs.set(partition, seq + waiting.records.length)
    return [{ partition, isChosen, seq, records: waiting.records }]
  }
}
