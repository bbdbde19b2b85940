/** The gaps between the records that a member was sent in one partition, and has not acknowledged yet. */
export class UnackedGaps {
  /** Ascending, and not adjacent. */
  readonly #gaps: { from: number; to: number }[] = []
  #offsetCount = 0

  get offsetCount(): number {
    return this.#offsetCount
  }

  /** Beyond `countMax`, the oldest gap is forgotten and treated as records. The ack of a later record still passes it. */
  add(from: number, to: number, countMax: number): void {
    const last = this.#gaps.at(-1)
    if (last?.to === from) last.to = to
    else this.#gaps.push({ from, to })
    this.#offsetCount += to - from
    while (this.#gaps.length > countMax) this.#dropFirst()
  }

  /** Forgets the gaps that a durable position has passed. */
  acked(position: number): void {
    while ((this.#gaps[0]?.to ?? Infinity) <= position) this.#dropFirst()
    const [first] = this.#gaps
    if (first === undefined || first.from >= position) return
    this.#offsetCount -= position - first.from
    first.from = position
  }

  /** The offset of the record that follows the first `count` records from the position on. */
  after(position: number, count = 0): number {
    let offset = position + count
    for (const { from, to } of this.#gaps) {
      if (from > offset) break
      offset += Math.max(0, to - Math.max(from, position))
    }
    return offset
  }

  #dropFirst(): void {
    const { from, to } = this.#gaps.shift()!
    this.#offsetCount -= to - from
  }
}
