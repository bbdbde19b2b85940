import { listText, withCommas } from '../../src/base/display/words.ts'
import { bytesText as plainBytesText } from '../../src/base/sizes.ts'

/** Shown for a value that was not measured. */
export const UNKNOWN = '–'

const TIME_UNITS = [
  [2 * 86_400_000, 86_400_000, 'days'],
  [2 * 3_600_000, 3_600_000, 'h'],
  [120_000, 60_000, 'min'],
] as const

/** Formats a count, such as "30,780". */
export function countText(count: number | undefined): string {
  return count === undefined ? UNKNOWN : withCommas(count)
}

/** Formats a number of offsets as a record count: "18", or "up to 18" if the offsets have gaps. */
export function boundText(count: number | undefined, hasGaps: boolean | undefined): string {
  return `${hasGaps && count ? 'up to ' : ''}${countText(count)}`
}

/** Formats a number with one decimal only below 10, such as "0", "2.5" or "61". */
export function decimalText(value: number | undefined): string {
  if (value === undefined || value === 0 || value >= 9.95) return countText(value)
  return value < 0.05 ? '<0.1' : value.toFixed(1)
}

/** Formats a size with a non-breaking space, such as "88 B" or "2.7 MiB". */
export function bytesText(bytes: number | undefined): string {
  return bytes === undefined ? UNKNOWN : plainBytesText(bytes).replace(' ', '\u00a0')
}

/** Formats a duration, such as "9.1 ms", "2.5 s", "3 min" or "7 days". */
export function durationText(ms: number | undefined): string {
  if (ms === undefined) return UNKNOWN
  for (const [from, size, unit] of TIME_UNITS) if (ms >= from) return `${countText(ms / size)} ${unit}`
  const [value, unit] = ms >= 999.5 ? [ms / 1_000, 's'] : [ms, 'ms']
  return `${decimalText(value).replace(/\.0$/, '')} ${unit}`
}

export const upperFirst = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1)

/** Names brokers in a sentence: "broker 2", "brokers 1 and 3", or "12 brokers". */
export function brokersText(ids: readonly (string | number)[]): string {
  if (ids.length > 5) return `${ids.length} brokers`
  return `broker${ids.length === 1 ? '' : 's'} ${listText(ids.map(String))}`
}
