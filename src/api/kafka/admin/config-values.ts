import { SynodError } from '../../../base/errors.ts'

// Validates and edits Kafka configs, which are strings, for any type of resource.

/** Kafka's ConfigType codes, as DescribeConfigs reports them. */
export const CONFIG_TYPE = { boolean: 1, string: 2, int: 3, long: 5, double: 6, list: 7 } as const
export const CONFIG_OPERATION = { set: 0, delete: 1, append: 2, subtract: 3 } as const
export const LONG_MAX = '9223372036854775807'

export interface ConfigKind {
  readonly type: keyof typeof CONFIG_TYPE
  /** Describes the valid values, for an error hint of the form "It must be …". */
  readonly allowed: string
  /** Whether a value is valid. For a list, it is called with each element. No accepted value contains a space. */
  accepts(text: string): boolean
}

export interface ConfigEdit {
  readonly name: string
  readonly value: string | null
  /** The operation code of IncrementalAlterConfigs: set (the default), delete, append or subtract. */
  readonly configOperation?: number
}

/** The explicitly set configs of a resource, by name. Those left at their defaults are absent. */
export type ConfigValues = ReadonlyMap<string, string>

export function integerConfig(type: 'int' | 'long', min: number): ConfigKind {
  const max = type === 'int' ? 2n ** 31n - 1n : BigInt(LONG_MAX)
  return {
    type,
    allowed: `a whole number from ${min} to ${max}`,
    accepts: (text) => /^[+-]?\d{1,19}$/.test(text) && BigInt(text) >= min && BigInt(text) <= max,
  }
}

export function enumConfig(type: 'string' | 'list' | 'boolean', ...words: string[]): ConfigKind {
  return { type, allowed: words.join(' or '), accepts: (text) => words.includes(text) }
}

const VALUE_LENGTH_MAX = 4_096

/** Applies edits to configs. `known` returns a config's type and default, if it exists. Errors: 'invalid-config', 'invalid-field'. */
export function editConfigs(
  before: ConfigValues,
  edits: readonly ConfigEdit[],
  known: (name: string) => { readonly kind: ConfigKind; readonly byDefault: string } | undefined,
): ConfigValues {
  const after = new Map(before)
  const seen = new Set<string>()
  for (const edit of edits) {
    const { name, configOperation = CONFIG_OPERATION.set } = edit
    const setting = known(name)
    if (setting === undefined)
      throw new SynodError('invalid-config', `There is no setting '${name.slice(0, 100)}'.`, {
        hint: 'kafka-configs.sh --describe --all lists the names.',
      })
    if (seen.has(name)) throw new SynodError('invalid-field', `The request names the setting ${name} twice.`)
    seen.add(name)
    if (configOperation === CONFIG_OPERATION.delete) after.delete(name)
    else after.set(name, editedValue(setting.kind, before.get(name) ?? setting.byDefault, edit))
  }
  return after
}

function editedValue(kind: ConfigKind, before: string, edit: ConfigEdit): string {
  const { name, value, configOperation = CONFIG_OPERATION.set } = edit
  const invalid = (detail: string, hint = `It must be ${kind.allowed}.`) =>
    new SynodError('invalid-config', detail, { hint })
  if (value === null) throw invalid(`${name} has no value.`)
  if (value.length > VALUE_LENGTH_MAX)
    throw invalid(`${name} has ${value.length} characters.`, `Use at most ${VALUE_LENGTH_MAX}.`)
  const text = kind.type === 'boolean' ? value.toLowerCase() : value
  const given = kind.type === 'list' ? elementsOf(text) : [text.trim()]
  if (!given.every((each) => kind.accepts(each))) throw invalid(`${name} is '${value.slice(0, 100)}'.`)
  if (configOperation === CONFIG_OPERATION.set) return given.join(',')
  if (kind.type !== 'list') throw invalid(`${name} is not a list.`, 'Set it, or delete it.')
  if (configOperation === CONFIG_OPERATION.append) return elementsOf(`${before},${text}`).join(',')
  if (configOperation === CONFIG_OPERATION.subtract)
    return elementsOf(before)
      .filter((each) => !given.includes(each))
      .join(',')
  throw new SynodError('invalid-field', `There is no operation ${configOperation} on settings.`)
}

function elementsOf(list: string): string[] {
  return [...new Set(list.split(',').map((each) => each.trim()))].filter((each) => each !== '')
}
