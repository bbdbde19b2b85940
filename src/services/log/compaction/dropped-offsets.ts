import type { DroppedRange } from '../records/compaction-steps.ts'

/** The state of a partition holds at most this many ranges. */
const RANGES_MAX = 128
const UNJOINED_MAX = 16 * RANGES_MAX

/**
 * Collects the offsets of the records that were removed but not superseded: expired tombstones and erased records. A group that has
 * not processed such a record has lost it. To stay small, the list joins the ranges that lie closest, so it may include other offsets.
 */
export class DroppedOffsets {
  #ranges: DroppedRange[] = []

  add(from: number, below = from + 1): void {
    if (from < below && this.#ranges.push({ from, below }) >= UNJOINED_MAX)
      this.#ranges = fewest(this.#ranges)
  }

  /** Merges with `earlier` into at most 128 ascending ranges. Omits trimmed ranges, which consumer groups count as lost anyway. */
  joinedWith(earlier: readonly DroppedRange[], logStart: number): DroppedRange[] {
    return fewest([...earlier, ...this.#ranges].filter(({ below }) => below > logStart))
  }
}

function fewest(ranges: readonly DroppedRange[]): DroppedRange[] {
  const apart = joined(
    ranges.toSorted((a, b) => a.from - b.from),
    0,
  )
  const distances = apart.slice(1).map(({ from }, at) => from - apart[at]!.below)
  return joined(apart, distances.sort((a, b) => b - a)[RANGES_MAX - 1] ?? 0)
}

function joined(ascending: readonly DroppedRange[], distanceMax: number): DroppedRange[] {
  const ranges: DroppedRange[] = []
  for (const { from, below } of ascending) {
    const last = ranges.at(-1)
    if (last === undefined || from - last.below > distanceMax) ranges.push({ from, below })
    else ranges[ranges.length - 1] = { from: last.from, below: Math.max(last.below, below) }
  }
  return ranges
}
