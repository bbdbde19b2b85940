import { shownLength } from '../../ui/exact/signs.ts'
import { unquoted } from '../../../src/base/filter/fields.ts'
import type { Field } from './json.ts'

const COLUMNS_MAX = 8
const CHARACTERS_MAX = 40

export interface Column {
  /** The path of the JSON field that the column shows, such as `user.name`. */
  readonly name: string
  readonly isNumeric: boolean
  /** The length of its longest text, including the name. */
  readonly characters: number
}

/** The fields of a JSON value by their path. Arrays and repeated names give several fields for one path. */
export type Members = ReadonlyMap<string, readonly Field[]>

export function byPath(fields: readonly Field[]): Members {
  const members = new Map<string, Field[]>()
  for (const field of fields) if (!members.get(field.path)?.push(field)) members.set(field.path, [field])
  return members
}

/**
 * Chooses the automatic columns: if most values have the same few fields, returns their paths. `values` has undefined for a value that is
 * not a complete JSON object. The previous columns in `before` are kept while they still fit.
 */
export function commonNames(values: readonly (Members | undefined)[], before: readonly Column[]): string[] {
  const isEnough = (names: readonly string[]) =>
    values.filter((value) => fits(value, names)).length * 2 > values.length
  const candidates = values.flatMap((value) =>
    value && value.size <= COLUMNS_MAX ? [[...value.keys()]] : [],
  )
  return [before.map(({ name }) => name), ...candidates].find(isEnough) ?? []
}

/** Computes each column's width and alignment. Columns in `before` never shrink, so the table does not jitter as records arrive. */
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
      // The majority decides, so that a stray string among numbers does not change the column's alignment.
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
