import { struct, u64, type Layout } from '../../../base/codec/layout.ts'
import type { StoredState } from '../../../replication/replica/row-machine.ts'
import { tableByNumber, type Table } from '../../../replication/replica/table.ts'

export const TIMESTAMP_BLOCKS_MAX = 1_024
/**
 * Sizes of one offset range in the timestamp index. A range grows to at least `min`, which a search reads in one step anyway. `max` caps
 * the estimated size, which could overflow for the gaps of up to 2^47 offsets that a restore can leave.
 */
export const TIMESTAMP_BLOCK_BYTES = { min: 256 * 1024, max: 2 ** 50 }
/** The assumed size of a record without a producer timestamp. The timestamp index does not track the real size of such records. */
const ASSUMED_RECORD_BYTES = 256

/** Bounds for the timestamps of the records from offset `from` up to `end`. Some of these records may be gone. */
export interface TimestampBlock {
  readonly from: number
  readonly end: number
  readonly bytes: number
  readonly highestMs: number
  /** The most by which a timestamp is ahead of its record's append time. It is negative if all are behind. */
  readonly leadMs: number
}

const scratch = Buffer.alloc(8)
/** Stores a number as a 64-bit float, because timestamps can be negative and their differences can exceed 2^53. */
const DOUBLE: Layout<number> = {
  write(to, value) {
    scratch.writeDoubleBE(value)
    to.u32(scratch.readUInt32BE(0))
    to.u32(scratch.readUInt32BE(4))
  },
  read(from) {
    scratch.writeUInt32BE(from.u32(), 0)
    scratch.writeUInt32BE(from.u32(), 4)
    return scratch.readDoubleBE()
  },
}
// The tag and the layout are stored on disk: do not change them.
const TAG = 12
const BLOCK = struct<TimestampBlock>({ from: u64, end: u64, bytes: u64, highestMs: DOUBLE, leadMs: DOUBLE })

/**
 * A coarse index for searches by producer timestamp: offset ranges, each with its highest timestamp (../DESIGN.md#timestamps). Only batches
 * with timestamps update it, so other appends cost nothing. It never affects the result of an append.
 */
export class TimestampIndex {
  readonly #table: Table<number, TimestampBlock>
  /** The offset ranges with their timestamp bounds, in offset order and without gaps. */
  #list: TimestampBlock[] = []

  constructor(stored: StoredState) {
    this.#table = tableByNumber(stored, TAG, BLOCK, ({ from }) => from)
    stored.onRestore(() => (this.#list = [...this.#table.values()]))
  }

  /** The timestamp bounds of all offset ranges of a log that ends at `end`, and whose last append time is `lastMs`. */
  upTo(end: number, lastMs: number): TimestampBlock[] {
    const rest = this.#untimed(end, lastMs)
    return rest === undefined ? [...this.#list] : [...this.#list, rest]
  }

  /** Adds a batch with timestamps. `beforeMs` is the last append time before it. */
  add(batch: TimestampBlock, beforeMs: number): void {
    const skipped = this.#untimed(batch.from, beforeMs)
    if (skipped !== undefined) this.#push(skipped)
    this.#push(batch)
  }

  /** Skips a marker or a gap. Otherwise the next `add` would count it as a record whose timestamp is its append time. */
  passOver(offset: number, end = offset + 1): void {
    const last = this.#list.at(-1)
    if (last?.end === offset) this.#put(this.#list.length - 1, { ...last, end })
  }

  /** Drops the ranges below `offset`, except for the last range: its end shows where the records without timestamps begin. */
  forgetBelow(offset: number): void {
    while (this.#list.length > 1 && this.#list[0]!.end <= offset) this.#table.delete(this.#list.shift()!.from)
    // Let no new batch join a range whose records are all gone. A timestamp far in the future would otherwise still hold back retention.
    const [last] = this.#list
    if (last !== undefined && last.end <= offset && last.bytes < TIMESTAMP_BLOCK_BYTES.min)
      this.#put(0, { ...last, bytes: TIMESTAMP_BLOCK_BYTES.min })
  }

  /** A range for the records after the last stored range. They have no producer timestamps, so their append times are used. */
  #untimed(end: number, lastMs: number): TimestampBlock | undefined {
    const from = this.#list.at(-1)?.end ?? 0
    if (from >= end) return undefined
    const bytes = Math.min(TIMESTAMP_BLOCK_BYTES.max, (end - from) * ASSUMED_RECORD_BYTES)
    return { from, end, bytes, highestMs: lastMs, leadMs: 0 }
  }

  #push(block: TimestampBlock): void {
    const list = this.#list
    const last = list.at(-1)
    if (last !== undefined && last.bytes < TIMESTAMP_BLOCK_BYTES.min)
      return this.#put(list.length - 1, joined(last, block))
    this.#put(list.length, block)
    if (list.length > TIMESTAMP_BLOCKS_MAX) this.#joinSmallestPair()
  }

  #joinSmallestPair(): void {
    const list = this.#list
    let [first, least] = [0, Infinity]
    for (let index = 0; index + 1 < list.length; index++) {
      const bytes = list[index]!.bytes + list[index + 1]!.bytes
      if (bytes < least) [first, least] = [index, bytes]
    }
    const [second] = list.splice(first + 1, 1)
    this.#table.delete(second!.from)
    this.#put(first, joined(list[first]!, second!))
  }

  #put(index: number, block: TimestampBlock): void {
    this.#list[index] = block
    this.#table.set(block.from, block)
  }
}

function joined(first: TimestampBlock, second: TimestampBlock): TimestampBlock {
  return {
    from: first.from,
    end: second.end,
    bytes: Math.min(TIMESTAMP_BLOCK_BYTES.max, first.bytes + second.bytes),
    highestMs: Math.max(first.highestMs, second.highestMs),
    leadMs: Math.max(first.leadMs, second.leadMs),
  }
}
