import { signal } from '@preact/signals'
import { timeZone } from './preferences.ts'

/** A component that reads this renders again every second. */
export const nowMs = signal(Date.now())
setInterval(() => (nowMs.value = Date.now()), 1_000)

/** Formats a time in the chosen time zone as "2026-12-22T01:12:01.101", which a `datetime-local` input accepts. */
export function inputTime(time: string | number): string {
  const date = new Date(time)
  const shiftMs = timeZone.value === 'UTC' ? 0 : date.getTimezoneOffset() * 60_000
  return new Date(date.getTime() - shiftMs).toISOString().slice(0, -1)
}

/** The reverse of `inputTime`, in milliseconds since the epoch. NaN for invalid text. */
export function parseInputTime(text: string): number {
  return Date.parse(timeZone.value === 'UTC' ? `${text}Z` : text)
}

/** Formats the time of day, such as "01:12:01.101". */
export function clockText(time: string | number): string {
  return inputTime(time).slice(-12)
}

/** Formats a date as "Dec 22", or as "Dec 22 2025" if it is not in the current year. */
export function dayText(time: string | number): string {
  const [year, month, day] = inputTime(time).split(/[-T]/)
  const name = 'JanFebMarAprMayJunJulAugSepOctNovDec'.slice(3 * Number(month) - 3, 3 * Number(month))
  return `${name} ${day}${inputTime(Date.now()).startsWith(`${year}-`) ? '' : ` ${year}`}`
}

/** Formats a time as "01:12:01" if it is today, and otherwise as "2026-12-22 01:12:01". */
export function shortTimeText(time: string | number): string {
  const [date, clock] = inputTime(time).slice(0, -4).split('T')
  return inputTime(Date.now()).startsWith(`${date}T`) ? `${clock}` : `${date} ${clock}`
}

/** Formats the start and the end of a time range. Both include the date unless both are today. */
export function spanTexts(...ends: readonly [number, number]): string[] {
  const texts = ends.map(shortTimeText)
  if (texts[0]!.length === texts[1]!.length) return texts
  return ends.map((time) => inputTime(time).slice(0, -4).replace('T', ' '))
}

/** Formats a time in full, such as "2026-12-22 01:12:01.101 CET". */
export function dateTimeText(time: string | number): string {
  return `${inputTime(time).replace('T', ' ')} ${zoneName(time)}`
}

/** Formats a time to the second, such as "2026-12-22 01:12:01 CET". */
export function secondText(time: string | number): string {
  return dateTimeText(time).replace(/\.\d+/, '')
}

/** Cached, because creating a DateTimeFormat is slow, and a live list asks for the zone's name ten times a second. */
let zoneFormat: Intl.DateTimeFormat | undefined

/** The short name of the chosen time zone, such as "UTC", "CET" or "GMT+1". */
export function zoneName(time: string | number = Date.now()): string {
  if (timeZone.value === 'UTC') return 'UTC'
  const parts = (zoneFormat ??= new Intl.DateTimeFormat(undefined, { timeZoneName: 'short' })).formatToParts(
    new Date(time),
  )
  return parts.find(({ type }) => type === 'timeZoneName')?.value ?? ''
}
