import type { Holder } from '../../../base/pools/holder.ts'
import type { Partition } from '../replica/partition.ts'

export interface KeyOffsetsQuery {
  readonly keys: readonly Buffer[]
  /** The range to search: `low` is inclusive, and `high` exclusive. */
  readonly low: number
  readonly high: number
  readonly isBackward: boolean
  readonly countMax: number
  readonly holder?: Holder | undefined
}

/** What a scan needs from an index of keys. The scan reads each offset and compares the key, so stale rows do no harm. */
export interface KeyOffsets {
  /** The index knows all records below this offset, and a scan looks at the others itself. It is 0 without an index. */
  coveredEnd(partition: Partition): number
  /**
   * The first `countMax` offsets that may hold one of the keys: rising, or falling if `isBackward`. Fewer mean that the range has
   * no others. Undefined if the index no longer covers the range.
   */
  find(partition: Partition, query: KeyOffsetsQuery): Promise<readonly number[] | undefined>
}
