import { shownLength } from '../../ui/exact/signs.ts'
import { unquoted } from '../../../src/base/filter/fields.ts'
import type { Field } from './json.ts'

const COLUMNS_MAX = 8
const CHARACTERS_MAX = 40

export interface Column {
  /** The path of its field. */
  readonly name: string
  readonly isNumeric: boolean
  /** The length of its longest text, including the name. */
  readonly characters: number
}

/** The fields of a value by their path. An array or a repeated name gives a path several. */
export type Members = ReadonlyMap<string, readonly Field[]>

export function byPath(fields: readonly Field[]): Members {
  const members = new Map<string, Field[]>()
  for (const field of fields) if (!members.get(field.path)?.push(field)) members.set(field.path, [field])
  return members
}

/**
 * The paths that make good columns: all of them, if most values have the same few. `values` has undefined for a value
 * that is not a whole object. The names from `before` stay while they fit.
 */
export function commonNames(values: readonly (Members | undefined)[], before: readonly Column[]): string[] {
  const isEnough = (names: readonly string[]) =>
    values.filter((value) => fits(value, names)).length * 2 > values.length
  const candidates = values.flatMap((value) =>
    value && value.size <= COLUMNS_MAX ? [[...value.keys()]] : [],
  )
  return [before.map(({ name }) => name), ...candidates].find(isEnough) ?? []
}

/** Columns from `before` never shrink, so that the table keeps still while records arrive. */
export function measure(
  names: readonly string[],
  values: readonly (Members | undefined)[],
  before: readonly Column[],
): Column[] {
  return names.map((name) => {
    const cells = values.map((value) => value?.get(name) ?? [])
    const lengths = cells.map((cell) =>
      cell.reduce((sum, { text }) => sum + shownLength(unquoted(text)) + 2, -2),
    )
    const least = before.find((column) => column.name === name)?.characters ?? name.length
    const known = cells.flat().filter(({ text }) => text !== 'null')
    return {
      name,
      // A stray text among numbers must not turn the column around.
      isNumeric: known.filter(({ kind }) => kind === 'number').length * 2 > known.length,
      characters: Math.min(CHARACTERS_MAX, Math.max(least, ...lengths)),
    }
  })
}

/** Whether the value has exactly these fields, once each, in any order. */
export function fits(value: Members | undefined, names: readonly string[]): boolean {
  return (
    value?.size === names.length && names.length > 0 && names.every((name) => value.get(name)?.length === 1)
  )
}
