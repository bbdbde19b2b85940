import { EVENT_NUMBERS } from './packed.ts'

export const RING_EVENTS = 16_384

const ROW = EVENT_NUMBERS + 1

/**
 * The latest events of all groups of a broker. Positions count from 1. Each event links to the previous one of its
 * group, so reading a group never scans the others.
 */
export class Ring {
  readonly #rows = new Float64Array(RING_EVENTS * ROW)
  #last = 0

  /** Returns the position of the event. */
  add(numbers: readonly number[], previous: number): number {
    const at = (++this.#last % RING_EVENTS) * ROW
    this.#rows.set(numbers, at)
    this.#rows[at + EVENT_NUMBERS] = previous
    return this.#last
  }

  /** Up to `countMax` packed events of one group, oldest first: the one at `position`, and its predecessors above position `after`. */
  read(position: number, after: number, countMax: number): number[] {
    const oldest = Math.max(after, this.#last - RING_EVENTS)
    const starts: number[] = []
    for (let next = position; next > oldest && starts.length < countMax;) {
      const at = (next % RING_EVENTS) * ROW
      starts.push(at)
      next = this.#rows[at + EVENT_NUMBERS]!
    }
    const numbers: number[] = []
    for (const at of starts.reverse())
      for (let column = 0; column < EVENT_NUMBERS; column++) numbers.push(this.#rows[at + column]!)
    return numbers
  }
}
