/**
 * Maps the items, at most `countMax` at a time. After a failure it starts no more, and throws only when the running ones have ended,
 * so that nothing changes after the caller has reported the failure.
 */
export async function sideBySide<Item, Result>(
  items: readonly Item[],
  countMax: number,
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = []
  const failures: unknown[] = []
  const waiting = items.entries()
  const workOff = async (): Promise<void> => {
    for (const [index, item] of waiting) {
      if (failures.length > 0) return
      try {
        results[index] = await work(item)
      } catch (error) {
        failures.push(error)
      }
    }
  }
  await Promise.all(Array.from({ length: Math.min(countMax, items.length) }, workOff))
  if (failures.length > 0) throw failures[0]
  return results
}
