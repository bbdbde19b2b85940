import { plural } from '../../src/base/display/words.ts'
import { countText } from '../ui/format.ts'
import { dayText, inputTime, parseInputTime, zoneName } from '../ui/time.ts'
import { isOffset } from './address.ts'
import { timeIn, type TailQuery } from './tail/messages.ts'

const HOUR_MS = 3_600_000

/** The start of the day that is `days` after the one of `timeMs`. Not every day has 24 hours. */
function midnight(timeMs: number, days = 0): number {
  const startOf = (ms: number) => parseInputTime(`${inputTime(ms).slice(0, 10)}T00:00:00`)
  return startOf(startOf(timeMs) + (24 * days + 12) * HOUR_MS)
}

export function usualRanges(nowMs: number): (readonly [name: string, fromMs: number, toMs?: number])[] {
  return [
    ['Last hour', nowMs - HOUR_MS],
    ['Today', midnight(nowMs)],
    ['Yesterday', midnight(nowMs, -1), midnight(nowMs)],
    ['Last 7 days', midnight(nowMs, -7)],
  ]
}

/** Describes the query's range, such as "now", "earliest", "offset 17" or "Dec 25 00:00 to 24:00". */
export function rangeText({ from, to }: TailQuery): string {
  const [fromMs, toMs] = [timeIn(from), timeIn(to)]
  const clock = (timeMs: number) => inputTime(timeMs).slice(-12, -4).replace(/:00$/, '')
  const text = (position: string, timeMs: number | undefined) => {
    if (timeMs !== undefined) return `${dayText(timeMs)} ${clock(timeMs)}`
    return isOffset(position) ? `offset ${countText(Number(position))}` : position
  }
  const start = text(from ?? 'now', fromMs)
  if (to === undefined) return start
  if (fromMs === undefined || toMs === undefined) return `${start} to ${text(to, toMs)}`
  if (toMs === midnight(fromMs, 1)) return `${start} to 24:00`
  return `${start} to ${dayText(toMs) === dayText(fromMs) ? clock(toMs) : text(to, toMs)}`
}

/** Describes a search's progress. The counts are of offsets, so a topic with gaps, which has fewer records, gets a percentage. */
export function searchedText({ hasGaps }: TailQuery, count: number, total: number): string {
  if (hasGaps)
    return count < total ? `${Math.floor((100 * count) / total)}% searched` : 'All records searched'
  return `${count < total ? `${countText(count)} of ${plural(total, 'record')}` : plural(count, 'record')} searched`
}

/** What a query covers, for the end of a sentence: "in partition 2 stored from Dec 25 10:00 UTC on". */
export function scopeText(query: TailQuery): string {
  const { topic, partition, from, to, clock } = query
  const fromMs = timeIn(from)
  const place = partition === undefined ? `in ${topic}` : `in partition ${partition}`
  if (from === undefined || (from === 'earliest' && to === undefined)) return place
  const range = `from ${rangeText(query)}${fromMs === undefined ? '' : ` ${zoneName(fromMs)}`}${to === undefined ? ' on' : ''}`
  if (fromMs === undefined) return `${place} ${range}`
  return `${place} ${clock === 'producer' ? 'with a producer’s time' : 'stored'} ${range}`
}
