/** One field of each item. */
export function pluck<Item, Key extends keyof Item>(items: readonly Item[], key: Key): Item[Key][] {
  return items.map((item) => item[key])
}

/** The numbers from 0 to `count - 1`. */
export function upTo(count: number): number[] {
  return [...Array(count).keys()]
}
