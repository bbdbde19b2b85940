import { isJsonObject, isSameJson } from './json.ts'

export type JsonObject = Readonly<Record<string, unknown>>

/** One row of a table of settings. Topics and consumer groups each have such a table. */
export type Setting = {
  /** Shown in the API reference, the generated clients and the manual. */
  readonly doc: string
  /** Chosen at creation, and never changed. */
  readonly isFixed?: true
  /** If set, the setting accepts null, and this text says what null means. */
  readonly nullMeans?: string
} & (
  | {
      readonly kind: 'number'
      readonly default: number | null
      readonly min: number
      readonly max: number
      readonly hasFractions?: true
    }
  | { readonly kind: 'word'; readonly default: string; readonly words: readonly [string, ...string[]] }
  | { readonly kind: 'flag'; readonly default: boolean }
  | { readonly kind: 'name'; readonly default: string | null; readonly pattern: RegExp }
  | { readonly kind: 'text'; readonly default: null; readonly pattern: RegExp }
  | { readonly kind: 'object'; readonly default: null; readonly maxBytes: number }
)

type ValueOf<Row extends Setting> =
  | (Row extends { readonly words: readonly (infer Word)[] }
      ? Word
      : {
          number: number
          word: string
          flag: boolean
          name: string
          text: string
          object: JsonObject
        }[Row['kind']])
  | (Row extends { readonly nullMeans: string } ? null : never)

/** A value for every setting. */
export type ConfigOf<Rows extends Record<string, Setting>> = {
  readonly [Name in keyof Rows]: ValueOf<Rows[Name]>
}

/** Omitted settings keep their values. */
export type ChangeOf<Config> = { readonly [Name in keyof Config]?: Config[Name] | undefined }

export interface ConfigProblem {
  readonly field: string
  readonly detail: string
  readonly hint: string
}

/** A field in which an existing topic or group differs from a request. */
export interface Difference {
  readonly field: string
  readonly asked: unknown
  readonly actual: unknown
}

/** Validates, merges, compares and describes configurations, based on a table that defines each setting. */
export class Settings<Config extends object, Row extends Setting = Setting> {
  readonly names: readonly (keyof Config & string)[]
  readonly owner: string
  readonly #rows: Record<keyof Config, Row>

  constructor(owner: 'topic' | 'group', rows: Record<keyof Config, Row>) {
    this.names = Object.keys(rows) as (keyof Config & string)[]
    this.owner = owner
    this.#rows = rows
  }

  /** An object with one member per setting. The caller must ensure that `derive` gives each member its type in `Result`. */
  map<Result extends Record<keyof Config, unknown>>(
    derive: (setting: Row, name: keyof Config & string) => unknown,
  ): Result {
    return Object.fromEntries(this.names.map((name) => [name, derive(this.#rows[name], name)])) as Result
  }

  merge(base: Config, change: ChangeOf<Config>): Config {
    return this.map((_, name) => (change[name] === undefined ? base[name] : change[name]))
  }

  differences(asked: ChangeOf<Config>, actual: Config): Difference[] {
    return this.names
      .filter((name) => asked[name] !== undefined && !isSameJson(asked[name], actual[name]))
      .map((name) => ({ field: `config.${name}`, asked: asked[name], actual: actual[name] }))
  }

  /** The first of the given settings that has the wrong type or is out of bounds. */
  boundsProblem(config: { readonly [Name in keyof Config]?: unknown }): ConfigProblem | undefined {
    const field = this.names.find(
      (name) => config[name] !== undefined && !allows(this.#rows[name], config[name]),
    )
    if (field === undefined) return undefined
    const setting = this.#rows[field]
    const orNull = setting.nullMeans === undefined ? '' : `, or null: ${setting.nullMeans}`
    const hint = `It must be ${allowedValues(setting)}${orNull}.`
    return { field, detail: `${field} is ${JSON.stringify(config[field])}.`, hint }
  }

  /** The first fixed setting that a change would alter. */
  fixedProblem(before: Config, after: Config): ConfigProblem | undefined {
    const field = this.names.find((name) => this.#rows[name].isFixed && before[name] !== after[name])
    if (field === undefined) return undefined
    const detail = `${field} is ${String(before[field])} and cannot be changed.`
    return { field, detail, hint: `Create another ${this.owner} with the value that you need.` }
  }
}

/** The description of a setting, with what null means and whether it can be changed. */
export function describeSetting(
  { owner }: { readonly owner: string },
  { doc, nullMeans, isFixed }: Setting,
): string {
  const ofNull = nullMeans === undefined ? '' : ` null: ${nullMeans}.`
  return `${doc}${ofNull}${isFixed ? ` Cannot be changed once the ${owner} exists.` : ''}`
}

function allows(setting: Setting, value: unknown): boolean {
  if (value === null) return setting.nullMeans !== undefined
  switch (setting.kind) {
    case 'flag':
      return typeof value === 'boolean'
    case 'word':
      return setting.words.some((word) => word === value)
    case 'name':
    case 'text':
      return typeof value === 'string' && setting.pattern.test(value)
    case 'object':
      return isJsonObject(value) && new Blob([JSON.stringify(value)]).size <= setting.maxBytes
    case 'number':
      return (
        typeof value === 'number' &&
        (setting.hasFractions ?? Number.isInteger(value)) &&
        value >= setting.min &&
        value <= setting.max
      )
  }
}

function allowedValues(setting: Setting): string {
  switch (setting.kind) {
    case 'flag':
      return 'true or false'
    case 'word':
      return setting.words.map((word) => `"${word}"`).join(' or ')
    case 'name':
      return 'a valid name'
    case 'text':
      return `a text that matches ${setting.pattern.source}`
    case 'object':
      return `at most ${setting.maxBytes} bytes`
    case 'number':
      return `a ${setting.hasFractions ? '' : 'whole '}number from ${setting.min} to ${setting.max}`
  }
}

/** For example 'partitions: 1, not 3': the actual value, then the requested one. */
export function describeDifferences(differences: readonly Difference[]): string {
  const show = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value))
  return differences
    .map(({ field, actual, asked }) =>
      field === 'config.schema' ? `${field} differs` : `${field}: ${show(actual)}, not ${show(asked)}`,
    )
    .join('; ')
}
