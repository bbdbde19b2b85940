import type { Span } from './scene.ts'

/** The length in pixels of a fold: a long period that is collapsed on the time axis. */
const FOLD_LENGTH = 40
/** An idle period is collapsed on the time axis if it is longer than this, or than a quarter of the total busy time. */
const IDLE_MAX_MS = 20
/** A single disk write or message is collapsed on the time axis if it takes longer than this. */
const BUSY_MAX_MS = 250

export interface TimeScale {
  /** The position of a time, from 0 to `length`. It never decreases. */
  readonly at: (ms: number) => number
  readonly length: number
  readonly folds: readonly Span[]
}

export interface ScaleRequest {
  /** The time spans of everything that is drawn. Time outside all of them is idle. */
  readonly spans: readonly Span[]
  /** Periods that need a minimum length to fit their title. They must not overlap, and must begin and end where some span does. */
  readonly minimums: readonly (Span & { readonly length: number })[]
  /** The available length in pixels. The axis exceeds it only if the busy periods would get much less than `busyLengthMin`. */
  readonly length: number
  readonly busyLengthMin: number
}

/** Maps time to position: in proportion while something happens, and folded to a fixed length while nothing does. */
export function timeScale({ spans, minimums, length, busyLengthMin }: ScaleRequest): TimeScale {
  const times = [...new Set(spans.flatMap((span) => [span.fromMs, span.toMs]))].sort((a, b) => a - b)
  const gaps = gapsBetween(times, spans)
  const drawnMs = sum(gaps.map((gap) => (gap.isFolded ? 0 : gap.toMs - gap.fromMs)))
  const groups = minimums.map((minimum) => ({
    length: minimum.length,
    members: gaps.flatMap((gap, index) =>
      gap.fromMs >= minimum.fromMs && gap.toMs <= minimum.toMs ? [index] : [],
    ),
  }))

  const lengthsFor = (busyLength: number): number[] => {
    const lengths = gaps.map((gap) =>
      gap.isFolded ? FOLD_LENGTH : ((gap.toMs - gap.fromMs) / drawnMs) * busyLength,
    )
    for (const group of groups) {
      const stretch = group.length / sum(group.members.map((index) => lengths[index]!))
      if (stretch > 1) for (const index of group.members) lengths[index]! *= stretch
    }
    return lengths
  }
  // A scene that almost fits is squeezed a little, because scrolling by a few pixels is a nuisance.
  const squeezed = busyLengthMin * 0.8
  let [low, high] = [
    Math.max(1, sum(lengthsFor(squeezed)) <= length ? squeezed : busyLengthMin),
    Math.max(busyLengthMin, length),
  ]
  while (high - low > 0.5) {
    const middle = (low + high) / 2
    if (sum(lengthsFor(middle)) > length) high = middle
    else low = middle
  }

  const positions = [0]
  for (const each of lengthsFor(low)) positions.push(positions.at(-1)! + each)
  const at = (ms: number): number => {
    const index = gaps.findIndex((gap) => ms <= gap.toMs)
    const gap = gaps[index]
    if (gap === undefined) return positions.at(-1)!
    const part = Math.max(0, (ms - gap.fromMs) / (gap.toMs - gap.fromMs))
    return positions[index]! + part * (positions[index + 1]! - positions[index]!)
  }
  const folds = gaps.filter((gap) => gap.isFolded)
  return { at, length: positions.at(-1)!, folds }
}

function gapsBetween(times: readonly number[], spans: readonly Span[]) {
  const gaps = times.slice(1).map((toMs, index) => {
    const fromMs = times[index]!
    return { fromMs, toMs, isBusy: spans.some((span) => span.fromMs <= fromMs && span.toMs >= toMs) }
  })
  const busyMs = sum(gaps.map((gap) => (gap.isBusy ? gap.toMs - gap.fromMs : 0)))
  const idleMaxMs = Math.min(IDLE_MAX_MS, Math.max(2, busyMs / 4))
  return gaps.map((gap) => ({
    ...gap,
    isFolded: gap.toMs - gap.fromMs > (gap.isBusy ? BUSY_MAX_MS : idleMaxMs),
  }))
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0)
}
