/** The newest items, up to a fixed number. Index 0 is the oldest one. */
export class Ring<Item> {
  readonly #capacity: number
  readonly #items: Item[] = []
  #droppedCount = 0

  constructor(capacity: number) {
    this.#capacity = capacity
  }

  get length(): number {
    return this.#items.length
  }

  /** The number of old items that made room for new ones. */
  get droppedCount(): number {
    return this.#droppedCount
  }

  push(item: Item): void {
    if (this.#items.length < this.#capacity) this.#items.push(item)
    else this.#items[this.#droppedCount++ % this.#capacity] = item
  }

  at(index: number): Item | undefined {
    return index >= 0 && index < this.length
      ? this.#items[(this.#droppedCount + index) % this.length]
      : undefined
  }

  /** A ring with the same items, which later pushes do not change. */
  copy(): Ring<Item> {
    const copy = new Ring<Item>(this.#capacity)
    copy.#items.push(...this.#items)
    copy.#droppedCount = this.#droppedCount
    return copy
  }
}
