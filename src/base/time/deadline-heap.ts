interface Node<T> {
  readonly item: T
  readonly atMs: number
}

/** A binary heap of deadlines with lazy deletion. Operations take amortized O(log n). */
export class DeadlineHeap<T> {
  readonly #current = new Map<T, number>()
  readonly #heap: Node<T>[] = []
  readonly #compareTies: ((a: T, b: T) => number) | undefined

  /** Without `compareTies`, the order of equal deadlines depends on the history of the heap. */
  constructor(compareTies?: (a: T, b: T) => number) {
    this.#compareTies = compareTies
  }

  get first(): T | undefined {
    this.#dropStale()
    return this.#heap[0]?.item
  }

  /** The earliest deadline, undefined when there is none. */
  get firstMs(): number | undefined {
    this.#dropStale()
    return this.#heap[0]?.atMs
  }

  get size(): number {
    return this.#current.size
  }

  get(item: T): number | undefined {
    return this.#current.get(item)
  }

  set(item: T, atMs: number): void {
    if (this.#current.get(item) === atMs) return
    this.#current.set(item, atMs)
    this.#push({ item, atMs })
    if (this.#heap.length > 64 && this.#heap.length > 4 * this.#current.size) this.#rebuild()
  }

  delete(item: T): void {
    this.#current.delete(item)
  }

  /** Removes and returns everything due at `nowMs`, earliest first. */
  takeDue(nowMs: number): readonly T[] {
    const due: T[] = []
    for (;;) {
      const first = this.firstMs
      if (first === undefined || first > nowMs) return due
      const item = this.#pop()
      this.#current.delete(item)
      due.push(item)
    }
  }

  /** Counts the items due at `nowMs`, and stops at `max`. */
  countDue(nowMs: number, max: number): number {
    // Use a set, because an item that was deleted and set again can be in the heap twice.
    const due = new Set<T>()
    const visit = (index: number): void => {
      const node = this.#heap[index]
      if (node === undefined || node.atMs > nowMs || due.size >= max) return
      if (this.#current.get(node.item) === node.atMs) due.add(node.item)
      visit(2 * index + 1)
      visit(2 * index + 2)
    }
    visit(0)
    return due.size
  }

  #precedes(a: Node<T>, b: Node<T>): boolean {
    return a.atMs === b.atMs ? (this.#compareTies?.(a.item, b.item) ?? 0) < 0 : a.atMs < b.atMs
  }

  #dropStale(): void {
    for (;;) {
      const first = this.#heap[0]
      if (first === undefined || this.#current.get(first.item) === first.atMs) return
      this.#pop()
    }
  }

  #rebuild(): void {
    this.#heap.length = 0
    for (const [item, atMs] of this.#current) this.#push({ item, atMs })
  }

  #push(node: Node<T>): void {
    const heap = this.#heap
    let index = heap.push(node) - 1
    while (index > 0) {
      const parent = (index - 1) >> 1
      const above = heap[parent]!
      if (!this.#precedes(node, above)) break
      heap[index] = above
      heap[parent] = node
      index = parent
    }
  }

  #pop(): T {
    const heap = this.#heap
    const top = heap[0]!
    const last = heap.pop()!
    if (heap.length === 0) return top.item
    let index = 0
    for (;;) {
      let child = 2 * index + 1
      if (child >= heap.length) break
      const right = heap[child + 1]
      if (right !== undefined && this.#precedes(right, heap[child]!)) child++
      if (!this.#precedes(heap[child]!, last)) break
      heap[index] = heap[child]!
      index = child
    }
    heap[index] = last
    return top.item
  }
}
