/** Tracks the offset ranges without records that lie among a member's sent but unacknowledged records in one partition. */
export class UnackedGaps {
  /** The offset ranges without records, in ascending order. Adjacent ranges are merged. */
  readonly #gaps: { from: number; to: number }[] = []
  #offsetCount = 0

  get offsetCount(): number {
    return this.#offsetCount
  }

  /** Adds an offset range without records. Beyond `countMax` ranges the oldest is forgotten, which is safe: a later ack still passes it. */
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

  /** Skips `count` records from `position`, not counting gaps, and returns the offset of the next record. */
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
