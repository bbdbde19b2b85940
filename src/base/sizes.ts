// Sizes as people write and read them, and settings that are written with a unit. See docs/conventions.md.
import { parseDuration } from './time/duration.ts'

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

/** Parses the value of a numeric setting. Its name says which units it takes, and what a plain number counts. Undefined if it is invalid. */
export function parseAmount(name: string, text: string): number | undefined {
  if (/^-?\d+$/.test(text)) return Number(text)
  if (name.endsWith('Ms')) return parseDuration(text)
  return name.includes('Bytes') ? parseSize(text) : undefined
}
