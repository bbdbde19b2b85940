import { signal } from '@preact/signals'
import { timeZone } from './preferences.ts'

/** A component that reads this renders again every second. */
export const nowMs = signal(Date.now())
setInterval(() => (nowMs.value = Date.now()), 1_000)

/** 2026-12-22T01:12:01.101, in the chosen time zone. This is also the value of a `datetime-local` input. */
export function inputTime(time: string | number): string {
  const date = new Date(time)
  const shiftMs = timeZone.value === 'UTC' ? 0 : date.getTimezoneOffset() * 60_000
  return new Date(date.getTime() - shiftMs).toISOString().slice(0, -1)
}

/** The reverse of `inputTime`, in milliseconds since the epoch. NaN for invalid text. */
export function parseInputTime(text: string): number {
  return Date.parse(timeZone.value === 'UTC' ? `${text}Z` : text)
}

/** 01:12:01.101 */
export function clockText(time: string | number): string {
  return inputTime(time).slice(-12)
}

/** Dec 22, and Dec 22 2025 in another year */
export function dayText(time: string | number): string {
  const [year, month, day] = inputTime(time).split(/[-T]/)
  const name = 'JanFebMarAprMayJunJulAugSepOctNovDec'.slice(3 * Number(month) - 3, 3 * Number(month))
  return `${name} ${day}${inputTime(Date.now()).startsWith(`${year}-`) ? '' : ` ${year}`}`
}

/** 01:12:01 for a time of today, and otherwise 2026-12-22 01:12:01 */
export function shortTimeText(time: string | number): string {
  const [date, clock] = inputTime(time).slice(0, -4).split('T')
  return inputTime(Date.now()).startsWith(`${date}T`) ? `${clock}` : `${date} ${clock}`
}

/** The two ends of a span. If one needs its date, both have it. */
export function spanTexts(...ends: readonly [number, number]): string[] {
  const texts = ends.map(shortTimeText)
  if (texts[0]!.length === texts[1]!.length) return texts
  return ends.map((time) => inputTime(time).slice(0, -4).replace('T', ' '))
}

/** 2026-12-22 01:12:01.101 CET */
export function dateTimeText(time: string | number): string {
  return `${inputTime(time).replace('T', ' ')} ${zoneName(time)}`
}

/** 2026-12-22 01:12:01 CET */
export function secondText(time: string | number): string {
  return dateTimeText(time).replace(/\.\d+/, '')
}

/** Creating a format is slow, and a live list names the zone ten times a second. */
let zoneFormat: Intl.DateTimeFormat | undefined

/** UTC, CET or GMT+1 */
export function zoneName(time: string | number = Date.now()): string {
  if (timeZone.value === 'UTC') return 'UTC'
  const parts = (zoneFormat ??= new Intl.DateTimeFormat(undefined, { timeZoneName: 'short' })).formatToParts(
    new Date(time),
  )
  return parts.find(({ type }) => type === 'timeZoneName')?.value ?? ''
}
