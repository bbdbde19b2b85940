/** A binary search: the first index below `count` that passes the test, or else `count`. All later indexes must pass it too. */
export function firstIndex(count: number, test: (index: number) => boolean): number {
  let low = 0
  for (let high = count; low < high;) {
    const middle = (low + high) >>> 1
    if (test(middle)) high = middle
    else low = middle + 1
  }
  return low
}

/** Splits the items into parts of `size`. The last part may be shorter. */
export function inParts<Item>(items: readonly Item[], size: number): Item[][] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_, at) =>
    items.slice(at * size, (at + 1) * size),
  )
}

/**
 * Maps the items, at most `countMax` at a time. After a failure it starts no more, and throws only when the running ones have ended,
 * so that nothing changes after the caller has reported the failure.
 */
export async function mapConcurrently<Item, Result>(
  items: Iterable<Item>,
  countMax: number,
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  const failures: unknown[] = []
  const all = [...items]
  const waiting = all.entries()
  const runWorker = async (): Promise<void> => {
    for (const [index, item] of waiting) {
      if (failures.length > 0) return
      try {
        results[index] = await work(item)
      } catch (error) {
        failures.push(error)
      }
    }
  }
  await Promise.all(all.slice(0, countMax).map(runWorker))
  if (failures.length > 0) throw failures[0]
  return results
}

/** Adds to the sum of one key. A key whose sum reaches 0 is deleted, so the map does not grow with unused keys. */
export function addToSum<Key>(sums: Map<Key, number>, key: Key, amount: number): void {
  const sum = (sums.get(key) ?? 0) + amount
  if (sum === 0) sums.delete(key)
  else sums.set(key, sum)
}

/** Like `Map.groupBy`, which Node 20 lacks. */
export function groupBy<Item, Key>(items: Iterable<Item>, keyOf: (item: Item) => Key): Map<Key, Item[]> {
  const groups = new Map<Key, Item[]>()
  for (const item of items) {
    const key = keyOf(item)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return groups
}

/**
 * A map that evicts its oldest entries in constant time. V8 leaves a hole for each deleted entry, and a new iterator skips them one by
 * one. In a full map of 100,000 entries that takes 50 µs, so `oldestKey` continues with its previous iterator.
 */
export class OrderedMap<Key, Value> extends Map<Key, Value> {
  /** The first key, if it is known. `#cursor` has passed no other entry that still exists. */
  #oldest: Key | undefined
  #cursor: Iterator<Key, undefined> | undefined

  /** The key that was inserted first. To make an entry the newest, delete it and set it again. */
  oldestKey(): Key | undefined {
    if (this.size > 0) this.#oldest ??= (this.#cursor ??= this.keys()).next().value
    return this.#oldest
  }

  override delete(key: Key): boolean {
    if (!super.delete(key)) return false
    if (key === this.#oldest) this.#oldest = undefined
    // An iterator that does not advance would keep all earlier versions of the map in memory.
    else this.#cursor = undefined
    return true
  }

  override clear(): void {
    this.#oldest = this.#cursor = undefined
    super.clear()
  }
}
