import { OrderedMap } from '../collections.ts'

/**
 * A queue in which callers take turns, so that one with thousands of entries delays each other caller by one entry. A pool
 * or the connection limit must bound its length.
 */
export class FairQueue<Item> {
  /** Each caller's items, with the callers in the order of their next turn. */
  readonly #byCaller = new OrderedMap<string, OrderedMap<Item, true>>()
  readonly #callers = new Map<Item, string>()

  get size(): number {
    return this.#callers.size
  }

  add(caller: string, item: Item): void {
    this.#callers.set(item, caller)
    this.#byCaller.set(caller, (this.#byCaller.get(caller) ?? new OrderedMap()).set(item, true))
  }

  /** Returns false if the item is not in the queue. */
  delete(item: Item): boolean {
    const caller = this.#callers.get(item)
    if (caller === undefined) return false
    const items = this.#byCaller.get(caller)!
    this.#callers.delete(item)
    items.delete(item)
    if (items.size === 0) this.#byCaller.delete(caller)
    return true
  }

  /** Removes the oldest entry of the caller whose turn it is. */
  shift(): Item | undefined {
    const caller = this.#byCaller.oldestKey()
    if (caller === undefined) return undefined
    const items = this.#byCaller.get(caller)!
    const item = items.oldestKey()!
    this.#byCaller.delete(caller)
    this.#byCaller.set(caller, items)
    this.delete(item)
    return item
  }
}
