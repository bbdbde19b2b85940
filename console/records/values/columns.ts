import { unquoted, type JsonToken } from './json.ts'

const COLUMNS_MAX = 8
const CHARACTERS_MAX = 40

export interface Column {
  readonly name: string
  readonly isNumeric: boolean
  /** The length of its longest text, including the name. */
  readonly characters: number
}

type Members = ReadonlyMap<string, JsonToken>

/**
 * One column for each field, if most values are flat objects with the same few fields. `values` has undefined for any
 * other value. Columns from `before` never shrink, so that the table keeps still while records arrive.
 */
export function chooseColumns(
  values: readonly (Members | undefined)[],
  before: readonly Column[] = [],
): Column[] {
  const fitting = (names: readonly string[]) => values.filter((value) => fits(value, names))
  const isEnough = (names: readonly string[]) => fitting(names).length * 2 > values.length
  const kept = before.map(({ name }) => name)
  const candidates = values.flatMap((value) =>
    value && value.size <= COLUMNS_MAX ? [[...value.keys()]] : [],
  )
  const names = [kept, ...candidates].find(isEnough) ?? []
  const rows = fitting(names)
  return names.map((name, index) => {
    const cells = rows.map((row) => row.get(name)!).filter(({ text }) => text !== 'null')
    const lengths = cells.map(({ text }) => unquoted(text).length)
    const least = names === kept ? before[index]!.characters : name.length
    return {
      name,
      isNumeric: cells.every(({ kind }) => kind === 'number'),
      characters: Math.min(CHARACTERS_MAX, Math.max(least, ...lengths)),
    }
  })
}

/** Whether the value has exactly these fields, in any order. */
export function fits(value: Members | undefined, names: readonly string[]): value is Members {
  return value?.size === names.length && names.length > 0 && names.every((name) => value.has(name))
}
