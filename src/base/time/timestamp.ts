// Times as people write and read them. See docs/reference/conventions.md.
import { parseDuration } from './duration.ts'

/** A space may stand for the '+' of the zone, because that is what a URL makes of a '+' that is not percent-encoded. */
const RFC_3339 =
  /^(\d{4})-(\d{2})-(\d{2})T(?:[01]\d|2[0-3]):\d{2}:\d{2}(?:\.\d{1,9})?(?:Z|[+ -]\d{2}:\d{2})$/i

/** The end of the year 9999 in UTC. A time with a zone offset can lie beyond it, but clients cannot parse five-digit years. */
const TIMESTAMP_MS_MAX = Date.UTC(9999, 11, 31, 23, 59, 59, 999)

export const A_PAST_TIME = 'a time with its zone, such as 2026-01-31T12:00:00Z, or an age, such as 2h'

/** Parses an RFC 3339 time from 1970 to 9999 (UTC) to whole epoch milliseconds. Returns undefined if it is invalid. */
export function parseTimestamp(text: string): number | undefined {
  const match = RFC_3339.exec(text)
  if (match === null) return undefined
  // Date.parse would roll the 31st of a short month over into the next month.
  const daysInMonth = new Date(Date.UTC(Number(match[1]), Number(match[2]), 0)).getUTCDate()
  if (Number(match[3]) > daysInMonth) return undefined
  const timeMs = Date.parse(text.toUpperCase().replace(' ', '+'))
  return timeMs >= 0 && timeMs <= TIMESTAMP_MS_MAX ? timeMs : undefined
}

/**
 * Parses a point in a log's history to epoch milliseconds: an RFC 3339 time, or an age such as `2h`, counted back from `nowMs`.
 * A bare `0` is an offset, and no age. The result is rounded up, so that "at or after" never includes an earlier record.
 */
export function parsePastTime(text: string, nowMs: number): number | undefined {
  const ageMs = text === '0' ? undefined : parseDuration(text)
  if (ageMs !== undefined) return Math.max(0, nowMs - ageMs)
  const timeMs = parseTimestamp(text)
  return timeMs !== undefined && /\.\d{3}0*[1-9]/.test(text) ? timeMs + 1 : timeMs
}

/** The most recently formatted timestamp. It is cached, because consecutive records often have the same one. */
let newest = { ms: 0, text: '1970-01-01T00:00:00.000Z' }

/** Formats a time as RFC 3339. Clamps it, because an out-of-range time would break the stream here or in the client. */
export function timeText(timestampMs: number): string {
  if (newest.ms !== timestampMs) {
    const text = new Date(Math.max(0, Math.min(TIMESTAMP_MS_MAX, timestampMs))).toISOString()
    newest = { ms: timestampMs, text }
  }
  return newest.text
}
