import type { Pattern, Term } from './filter.ts'
import { folded } from './fold.ts'
import { fieldsOf, unquoted, type Field, type JsonToken, type Token } from './json.ts'

const NUMBER = /^[+-]?(?:\d+(?:\.\d+)?|\.\d+)(?:e[+-]?\d+)?$/
const INTEGER = /^-?\d+$/
const DATE = /^\d{4}([-/])\d\d(?:\1\d\d|$)/
const INSTANT = /^\d{4}-\d\d-\d\d[t ]\d\d:\d\d[\d:.]*(?:z|[+-]\d\d:?\d\d)$/

/** The parts of a record that a filter looks at. Each is worked out when a term first needs it. */
export class Searchable {
  /** A binary key has two: its text and its base64. */
  readonly keys: readonly string[]
  readonly #headers: readonly (readonly [name: string, value: string])[]
  readonly #value: string
  #valueFields: Field[] | undefined
  #fields: Field[] | undefined
  readonly #texts = new Map<boolean, string[]>()

  constructor(keys: readonly string[], headers: readonly (readonly [string, string])[], value: string) {
    this.keys = keys
    this.#headers = headers
    this.#value = value
  }

  /** The form of the value does not matter, because many producers send JSON as text. */
  get valueFields(): readonly Field[] {
    return (this.#valueFields ??= fieldsOf(this.#value))
  }

  get fields(): readonly Field[] {
    return (this.#fields ??= [
      ...this.valueFields,
      ...this.#headers.map(([name, value]) => ({
        kind: 'string' as const,
        path: `header.${name}`,
        text: JSON.stringify(value),
      })),
    ])
  }

  contains(pattern: Pattern, keepsInvisible: boolean): boolean {
    let texts = this.#texts.get(keepsInvisible)
    if (texts === undefined) {
      // A producer may have written ü as \u00fc, and / as \/.
      const escaped = this.#value.includes('\\') ? this.fields : []
      const decoded = escaped.flatMap(({ path, text }) => [path, unquoted(text)])
      const all = [...this.keys, this.#value, ...this.#headers.flat(), ...decoded]
      this.#texts.set(keepsInvisible, (texts = all.map((text) => folded(text, keepsInvisible))))
    }
    return texts.some((text) => fitsPattern(['', ...pattern, ''], text))
  }
}

export function matches(terms: readonly Term[], record: Searchable): boolean {
  return terms.every((term) => isMet(term, record) !== term.isNegated)
}

function isMet(term: Term, record: Searchable): boolean {
  return (
    valuesFor(term, record).some((value) => holds(term, value)) ||
    term.texts.some((pattern) => record.contains(pattern, term.keepsInvisible))
  )
}

/** The values that a term is about. A record without the exact path may have it further down. */
export function valuesFor({ subject, name }: Term, record: Searchable): readonly string[] {
  if (subject !== 'field') return subject === 'key' ? record.keys : []
  const near = record.fields.filter(({ path }) => isOnPath(name, path))
  const exact = near.filter(({ path }) => `${folded(path)}.`.startsWith(`${name}.`))
  return (exact.length > 0 ? exact : near).map(({ text }) => unquoted(text))
}

function isOnPath(name: string, path: string): boolean {
  return `.${folded(path)}.`.includes(`.${name}.`)
}

function holds({ comparison, patterns, keepsInvisible }: Term, found: string): boolean {
  const value = folded(found, keepsInvisible)
  return patterns.some((pattern) => {
    if (comparison === ':' && pattern.length > 1)
      return fitsPattern(pattern, value) || fitsPattern(pattern, value.trim())
    const order = compare(value.trim(), pattern.join('*').trim(), comparison === '>')
    if (comparison === ':') return order === 0
    return (comparison.startsWith('>') ? order > 0 : order < 0) || (order === 0 && comparison.endsWith('='))
  })
}

/** NaN if a number is compared with text, so that `delay>60` does not match `"delay":null`. */
function compare(value: string, operand: string, isAfter: boolean): number {
  // An id such as 123e4567 is also a number, but too large to compute with.
  if (value === operand) return 0
  if (DATE.test(operand)) return compareTimes(value, operand, isAfter)
  if (NUMBER.test(value) !== NUMBER.test(operand)) return Number.NaN
  if (!NUMBER.test(operand)) return value < operand ? -1 : 1
  const difference = Number(value) - Number(operand)
  // Two long ids can round to the same floating-point number.
  const mayBeRounded = !difference && INTEGER.test(value) && INTEGER.test(operand)
  return mayBeRounded ? Number(BigInt(value) - BigInt(operand)) : difference
}

/**
 * A day or a minute equals every time within it, but `>` counts from its start. Seconds and milliseconds since 1970
 * count as UTC.
 */
function compareTimes(value: string, operand: string, isAfter: boolean): number {
  const isEpoch = /^\d{10}(?:\d{3})?$/.test(value)
  const time = isEpoch ? new Date(Number(value.padEnd(13, '0'))).toISOString().toLowerCase() : value
  if (!DATE.test(time)) return Number.NaN
  if (INSTANT.test(time) && INSTANT.test(operand))
    return Date.parse(time.toUpperCase()) - Date.parse(operand.toUpperCase())
  const plain = (text: string) => text.replaceAll('/', '-').replace(/^(.{10}) /, '$1t')
  const wanted = plain(operand).replace(/(?<=:\d\d|\.\d+)z$/, '')
  const start = plain(time).slice(0, isAfter ? undefined : wanted.length)
  return start === wanted ? 0 : start < wanted ? -1 : 1
}

/** Not a regular expression, because a filter from a stranger's link must not be able to backtrack for minutes. */
function fitsPattern([first = '', ...parts]: Pattern, value: string): boolean {
  const last = parts.pop() ?? ''
  let at = first.length
  for (const part of parts) {
    const index = value.indexOf(part, at)
    if (index < 0) return false
    at = index + part.length
  }
  return value.startsWith(first) && value.endsWith(last) && at <= value.length - last.length
}

/** Marks the parts of a token that made its record match. */
export function marked(terms: readonly Term[], token: JsonToken, isKey = false): Token[] {
  const { kind, text, path } = token
  const wanted = terms.filter((term) => !term.isNegated)
  const isAbout = ({ subject, name }: Term) =>
    isKey
      ? subject === 'key'
      : subject === 'field' && kind !== 'punctuation' && path !== undefined && isOnPath(name, path)
  const whole = [{ kind, text, isMarked: true }]
  if (wanted.some((term) => isAbout(term) && holds(term, unquoted(text)))) return whole
  for (const { texts, keepsInvisible } of wanted)
    for (const pattern of texts) {
      if (pattern.join('') === '') continue
      const lower = text.toLowerCase()
      // Lower case can be longer, and then the positions differ.
      const start = pattern.length === 1 && lower.length === text.length ? lower.indexOf(pattern[0]!) : -1
      if (start < 0 && fitsPattern(['', ...pattern, ''], folded(unquoted(text), keepsInvisible))) return whole
      if (start < 0) continue
      const end = start + pattern[0]!.length
      const pieces = [
        { kind, text: text.slice(0, start) },
        { kind, text: text.slice(start, end), isMarked: true },
        { kind, text: text.slice(end) },
      ]
      return pieces.filter((piece) => piece.text !== '')
    }
  return [{ kind, text }]
}
