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

const CONCURRENT_MAX = 16

/** Runs a task for each item, a few at a time. */
export async function eachOf<Item>(
  items: Iterable<Item>,
  task: (item: Item) => Promise<void>,
): Promise<void> {
  const all = [...items]
  const shared = all.values()
  const work = async () => {
    for (const item of shared) await task(item)
  }
  await Promise.all(all.slice(0, CONCURRENT_MAX).map(work))
}

/** Changes the sum of one key. A sum of 0 leaves the map, so the map does not grow with keys that are no longer used. */
export function addToSum<Key>(sums: Map<Key, number>, key: Key, amount: number): void {
  const sum = (sums.get(key) ?? 0) + amount
  if (sum === 0) sums.delete(key)
  else sums.set(key, sum)
}
