import { SIZE_UNITS } from '../../../src/base/sizes.ts'
import { countText } from '../format.ts'

export type Unit = readonly [name: string, size: number]

const TIME: readonly Unit[] = [
  ['ms', 1],
  ['seconds', 1_000],
  ['minutes', 60_000],
  ['hours', 3_600_000],
  ['days', 86_400_000],
]
const SIZE: readonly Unit[] = [['bytes', 1], ...SIZE_UNITS]
const COUNT: readonly Unit[] = [['', 1]]

/** The units to offer for a setting. Its name shows whether it is a time (`…Ms`), a size (`…Bytes`) or a count. */
export function unitsOf(name: string): readonly Unit[] {
  return name.endsWith('Ms') ? TIME : name.includes('Bytes') ? SIZE : COUNT
}

/** The largest unit that gives a whole number, because a setting must never appear rounded. */
export function unitFor(name: string, value: number): Unit {
  return unitsOf(name).findLast(([, size]) => size === 1 || (value > 0 && value % size === 0))!
}

/** Formats a setting's value with its unit, such as "7 days", "90 seconds", "1 MiB" or "1,000". */
export function amountText(name: string, value: number): string {
  if (!Number.isInteger(value)) return String(value)
  const [unit, size] = unitFor(name, value)
  return `${countText(value / size)} ${value === size && unit !== 'ms' ? unit.replace(/s$/, '') : unit}`.trim()
}
