import type { BatchLocation } from '../../replication/storage/log-store.ts'

/** How many batch locations each search step reads. One row of the index holds this many, so it costs no more than reading one. */
const LOCATIONS_PER_READ = 32

export interface TimedLog {
  readonly logStart: number
  readonly highWatermark: number
  /** At least one batch, beginning with the one that holds the offset. Times never fall as offsets rise. */
  locations(offset: number, countMax: number): Promise<readonly BatchLocation[]>
}

/** The times of the first and the last record, or undefined for an empty log. */
export async function timeSpan(log: TimedLog): Promise<[firstMs: number, lastMs: number] | undefined> {
  const { logStart, highWatermark } = log
  if (logStart >= highWatermark) return undefined
  const [[first], [last]] = await Promise.all([
    log.locations(logStart, 1),
    log.locations(highWatermark - 1, 1),
  ])
  return [first!.appendedAtMs, last!.appendedAtMs]
}

/** A range of offsets, with bounds for the times of its records. */
interface Range {
  readonly low: number
  readonly high: number
  readonly lowMs: number
  readonly highMs: number
}

/**
 * For each of the ascending times, the first offset that was appended at or after it. All times share one search, so a
 * period without records costs no read.
 */
export async function offsetsAt(log: TimedLog, times: readonly number[]): Promise<number[]> {
  const { logStart: low, highWatermark: high } = log
  const span = await timeSpan({
    logStart: low,
    highWatermark: high,
    locations: (...read) => log.locations(...read),
  })
  const [lowMs, highMs] = span ?? [0, 0]
  return search(log, times, { low, high, lowMs, highMs }, true)
}

/** Finds offsets by time with interpolation search, which suits steady traffic. If a step fails to halve the range, the next bisects. */
async function search(
  log: TimedLog,
  times: readonly number[],
  range: Range,
  mayEstimate: boolean,
): Promise<number[]> {
  const { low, high, lowMs, highMs } = range
  const inner = times.filter((timeMs) => timeMs > lowMs && timeMs <= highMs)
  if (low >= high || inner.length === 0) return times.map((timeMs) => (timeMs <= lowMs ? low : high))
  const share = mayEstimate ? (inner[inner.length >> 1]! - lowMs) / (highMs - lowMs) : 0.5
  const probe = Math.max(low, Math.floor(low + share * (high - low)) - LOCATIONS_PER_READ / 2)
  const locations = (await log.locations(probe, LOCATIONS_PER_READ)).filter(
    ({ baseOffset }) => baseOffset < high,
  )
  const [first, last] = [locations[0]!, locations.at(-1)!]
  const searchPart = (partTimes: readonly number[], part: Range) =>
    search(log, partTimes, part, !mayEstimate || isHalf(part, range))
  const before = times.filter((timeMs) => timeMs <= first.appendedAtMs)
  const after = times.filter((timeMs) => timeMs > last.appendedAtMs)
  const between = times.slice(before.length, times.length - after.length)
  const end = Math.min(high, last.baseOffset + last.recordCount)
  return [
    ...(await searchPart(before, {
      ...range,
      high: Math.max(low, first.baseOffset),
      highMs: first.appendedAtMs,
    })),
    ...between.map((timeMs) => locations.find(({ appendedAtMs }) => appendedAtMs >= timeMs)!.baseOffset),
    ...(await searchPart(after, { ...range, low: end, lowMs: last.appendedAtMs })),
  ]
}

function isHalf(part: Range, whole: Range): boolean {
  return part.high - part.low <= (whole.high - whole.low) / 2
}
