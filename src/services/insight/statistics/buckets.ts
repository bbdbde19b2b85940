import type { Histogram } from '../port/statistics.ts'

type Buckets = Pick<Histogram, 'fromMs' | 'toMs' | 'bucketMs'>

const DAY_MS = 86_400_000
const SIXTIETHS = [1, 2, 3, 5, 10, 15, 20, 30]
const ROUND_WIDTHS_MS = [
  ...[1, 2, 5, 10, 20, 50, 100, 200, 500],
  ...SIXTIETHS.map((seconds) => seconds * 1_000),
  ...SIXTIETHS.map((minutes) => minutes * 60_000),
  ...[1, 2, 3, 4, 6, 8, 12].map((hours) => hours * 3_600_000),
]

/**
 * Divides a range into at most `bucketsMax` buckets. With `mayRound`, they have a round width and start at a multiple of
 * it, so that they stay in place while the topic grows.
 */
export function bucketsOf(range: {
  readonly fromMs: number
  readonly toMs: number
  readonly bucketsMax: number
  readonly mayRound: boolean
}): Buckets {
  const { fromMs, toMs, bucketsMax, mayRound } = range
  const widthFor = (count: number) => Math.max(1, Math.ceil((toMs - fromMs) / count))
  if (!mayRound || bucketsMax === 1 || fromMs === toMs)
    return { fromMs, toMs, bucketMs: widthFor(bucketsMax) }
  // Rounding the start down can take up one more bucket.
  const widthMs = widthFor(bucketsMax - 1)
  const bucketMs = ROUND_WIDTHS_MS.find((round) => round >= widthMs) ?? Math.ceil(widthMs / DAY_MS) * DAY_MS
  return { fromMs: fromMs - (fromMs % bucketMs), toMs, bucketMs }
}

/** The start of each bucket, and the end of the last one. */
export function edgesOf({ fromMs, toMs, bucketMs }: Buckets): number[] {
  const length = Math.ceil((toMs - fromMs) / bucketMs) + 1
  return Array.from({ length }, (_, index) => Math.min(toMs, fromMs + index * bucketMs))
}
