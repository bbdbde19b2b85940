// Sizes as people write and read them, and settings that are written with a unit. See docs/reference/conventions.md.
import { exactDurationText, parseDuration } from './time/duration.ts'

/** Each unit with its bytes, smallest first. */
export const SIZE_UNITS = ['k', 'M', 'G', 'T'].flatMap((prefix, index): [name: string, bytes: number][] => [
  [`${prefix}B`, 1_000 ** (index + 1)],
  [`${prefix.toUpperCase()}iB`, 1_024 ** (index + 1)],
])

const BYTES_BY_UNIT = new Map([['', 1], ['B', 1], ...SIZE_UNITS])
const SHOWN_UNITS = SIZE_UNITS.filter(([name]) => name.endsWith('iB'))

/** '2KiB' -> 2_048, and '2kB' -> 2_000. A number without a unit counts bytes. Undefined unless the text is a positive size. */
export function parseSize(text: string): number | undefined {
  const [, count, unit = ''] = /^([1-9]\d{0,15})([A-Za-z]*)$/.exec(text) ?? []
  const bytes = Number(count) * (BYTES_BY_UNIT.get(unit) ?? Number.NaN)
  return Number.isSafeInteger(bytes) ? bytes : undefined
}

/** 1_536 -> '1.5 KiB'. */
export function bytesText(bytes: number): string {
  const unit = SHOWN_UNITS.findLast(([, size]) => bytes >= size)
  return unit === undefined ? `${bytes} B` : `${(bytes / unit[1]).toFixed(1)} ${unit[0]}`
}

/** What a numeric setting measures, judging by its name. */
export function unitOf(name: string): 'duration' | 'size' | undefined {
  if (name.endsWith('Ms')) return 'duration'
  return name.includes('Bytes') ? 'size' : undefined
}

/** The inverse of `parseAmount`. A value that no unit fits stays a number. */
export function amountText(name: string, value: number): string | number {
  if (!Number.isSafeInteger(value) || value <= 0 || unitOf(name) === undefined) return value
  if (unitOf(name) === 'duration') return exactDurationText(value) ?? value
  const unit = SIZE_UNITS.findLast(([, bytes]) => value % bytes === 0)
  return unit === undefined ? value : `${value / unit[1]}${unit[0]}`
}

/** Parses the value of a numeric setting. Its name says which units it takes, and what a plain number counts. Undefined if it is invalid. */
export function parseAmount(name: string, text: string): number | undefined {
  if (/^-?\d+$/.test(text)) return Number(text)
  if (name === 'ratePerSecond' && /^\d*\.\d+$/.test(text)) return Number(text)
  const unit = unitOf(name)
  return unit && (unit === 'size' ? parseSize : parseDuration)(text)
}
