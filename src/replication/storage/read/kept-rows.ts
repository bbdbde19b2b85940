import { firstIndex } from '../../../base/collections.ts'
import { firstSlotOf, type GroupLog } from '../index/group-log.ts'

/** So many sequential readers are served at a time. More of them evict each other's rows before any reads ahead. */
export const STRETCHES_MAX = 32
/** The most slots of one stretch. All stretches of a store then take less than 10 MiB. */
export const STRETCH_SLOTS_MAX = 512
/** A lookup of fewer slots is a search or a single record, and must not evict the rows of a sequential reader. */
const LOOKUP_SLOTS_MIN = 8
/** A lookup loads at most this many times the slots that it needs. */
const AHEAD_FACTOR = 8

/** Consecutive rows of a log, and what identified the log's content before they were loaded. */
interface Stretch<Row> {
  readonly log: GroupLog
  readonly cutLsn: number
  readonly firstSlot: number
  readonly rows: readonly Row[]
  readonly from: number
  readonly end: number
}

interface RowLookup<Row> {
  /** The first slot or offset. */
  readonly from: number
  readonly slotCount: number
  isEnough(rows: readonly Row[]): boolean
  load(): Promise<readonly Row[]>
  loadAhead(slotCount: number): Promise<readonly Row[]>
}

/**
 * Keeps one kind of index rows for sequential readers, because a seek in the index costs more than many rows do
 * (../DESIGN.md#reading). Use it only for applied slots.
 */
export class KeptRows<Row> {
  readonly #endOf: (row: Row) => number
  /** Least recently used first. */
  readonly #stretches = new Set<Stretch<Row>>()

  /** `endOf` returns the slot or offset that follows a row. */
  constructor(endOf: (row: Row) => number) {
    this.#endOf = endOf
  }

  /** The rows from the one that holds `lookup.from`. There may be more than the lookup needs. */
  async find(log: GroupLog, lookup: RowLookup<Row>): Promise<readonly Row[]> {
    const { from, slotCount } = lookup
    if (slotCount < LOOKUP_SLOTS_MIN || slotCount > STRETCH_SLOTS_MAX / 2) return lookup.load()
    const content = { log, cutLsn: log.cutLsn, firstSlot: firstSlotOf(log) }
    let isSequential = false
    for (const stretch of this.#stretches) {
      if (stretch.log !== log || from < stretch.from || from > stretch.end) continue
      if (stretch.cutLsn !== content.cutLsn || stretch.firstSlot !== content.firstSlot) continue
      isSequential = true
      const first = firstIndex(stretch.rows.length, (at) => this.#endOf(stretch.rows[at]!) > from)
      const rows = stretch.rows.slice(first, first + slotCount)
      if (rows.length === 0 || !lookup.isEnough(rows)) continue
      this.#keep(stretch)
      return rows
    }
    const aheadCount = Math.min(AHEAD_FACTOR * slotCount, STRETCH_SLOTS_MAX)
    // A damaged row further on must not fail this lookup. But after a trim, a second load would skip to the new start of the log.
    const loadLess = (error: unknown) => {
      if (firstSlotOf(log) !== content.firstSlot) throw error
      return lookup.load()
    }
    const rows = await (isSequential ? lookup.loadAhead(aheadCount).catch(loadLess) : lookup.load())
    if (rows.length > 0) this.#keep({ ...content, rows, from, end: this.#endOf(rows.at(-1)!) })
    return rows
  }

  #keep(stretch: Stretch<Row>): void {
    const stretches = this.#stretches
    stretches.delete(stretch)
    const [oldest] = stretches.add(stretch)
    if (stretches.size > STRETCHES_MAX) stretches.delete(oldest!)
  }
}
