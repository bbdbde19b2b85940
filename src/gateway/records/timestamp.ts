const RFC_3339 = /^(\d{4})-(\d{2})-(\d{2})T\d{2}:\d{2}:\d{2}(?:\.\d{1,9})?(?:Z|[+-]\d{2}:\d{2})$/

/** The last time that RFC 3339 can write. A zone can push a time beyond it, and clients cannot read five digits of a year. */
export const TIMESTAMP_MS_MAX = Date.UTC(9999, 11, 31, 23, 59, 59, 999)

/**
 * Epoch milliseconds of an RFC 3339 time from 1970 to 9999 in UTC, or undefined when the text is none. Below a millisecond is
 * cut off.
 */
export function parseTimestamp(text: string): number | undefined {
  const match = RFC_3339.exec(text)
  if (match === null) return undefined
  // Date.parse moves the 31st of a short month into the next one instead of refusing it.
  const daysInMonth = new Date(Date.UTC(Number(match[1]), Number(match[2]), 0)).getUTCDate()
  if (Number(match[3]) > daysInMonth) return undefined
  const timeMs = Date.parse(text)
  return timeMs >= 0 && timeMs <= TIMESTAMP_MS_MAX ? timeMs : undefined
}
