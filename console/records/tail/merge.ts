/** The most items that are buffered for sorting. Beyond that, the oldest are released, even if a slower partition has older ones. */
const WAITING_MAX = 10_000

/**
 * Orders the records of several partitions by time. A broker sends them in chunks of one partition each, so an item is buffered until every
 * partition that is still catching up has been read up to the item's time.
 */
export class TimeMerge<Item> {
  readonly #readUpToMs = new Map<number, number>()
  #waiting: { readonly item: Item; readonly timeMs: number }[] = []

  get size(): number {
    return this.#waiting.length
  }

  /** Call this for every record. `item` is undefined for one that is left out. */
  add(partition: number, recordMs: number, item: Item | undefined): void {
    // Never let a partition's time go backwards. Producers can set any timestamp, but sorting must keep the offset order.
    const timeMs = Math.max(recordMs, this.#readUpToMs.get(partition) ?? 0)
    this.#readUpToMs.set(partition, timeMs)
    if (item !== undefined) this.#waiting.push({ item, timeMs })
  }

  /** Removes and returns up to `countMax` items, oldest first, that no unread record of the partitions in `behind` can precede. */
  take(behind: readonly number[], countMax = Infinity): Item[] {
    const safeMs = Math.min(...behind.map((partition) => this.#readUpToMs.get(partition) ?? -1))
    this.#waiting.sort((one, other) => one.timeMs - other.timeMs)
    const safe = this.#waiting.findLastIndex(({ timeMs }) => timeMs <= safeMs) + 1
    const count = Math.min(countMax, Math.max(safe, this.size - WAITING_MAX))
    return this.#waiting.splice(0, count).map(({ item }) => item)
  }
}
