import type { Term } from './filter.ts'
import { jsonTokens, unquoted, type JsonToken, type Token } from './json.ts'

/** The parts of a record that a filter looks at. */
export interface Searchable {
  readonly key: string | undefined
  readonly headers: Readonly<Record<string, string>> | undefined
  readonly text: string
  readonly isJson: boolean
}

const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/
const INTEGER = /^-?\d+$/

export function matches(terms: readonly Term[], record: Searchable): boolean {
  let leaves: JsonToken[] | undefined
  const leavesOf = () =>
    (leaves ??= record.isJson ? [...jsonTokens(record.text)].filter(({ path }) => path !== undefined) : [])
  return terms.every((term) => isMet(term, record, leavesOf) !== term.isNegated)
}

function isMet(term: Term, { key, headers, text }: Searchable, leavesOf: () => JsonToken[]): boolean {
  switch (term.subject) {
    case 'key':
      return key !== undefined && holds(term, key)
    case 'header':
      return Object.entries(headers ?? {}).some(
        ([name, value]) => name.toLowerCase() === term.name && holds(term, value),
      )
    case 'field':
      return leavesOf().some((leaf) => leaf.path === term.name && holds(term, unquoted(leaf.text)))
    case 'text': {
      const contains = (haystack = '') => haystack.toLowerCase().includes(term.operand)
      // A producer may have written ü as \u00fc.
      const isEscaped = () => text.includes('\\') && leavesOf().some((leaf) => contains(unquoted(leaf.text)))
      return contains(key) || contains(text) || isEscaped()
    }
  }
}

function holds({ comparison, operand }: Term, found: string): boolean {
  const value = found.toLowerCase()
  if (comparison === ':' && operand.includes('*')) return fitsPattern(operand.split('*'), value)
  const order = compare(value, operand)
  if (comparison === ':') return order === 0
  return (comparison.startsWith('>') ? order > 0 : order < 0) || (order === 0 && comparison.endsWith('='))
}

/** NaN if a number is compared with text, so that `delay>60` does not match `"delay":null`. */
function compare(value: string, operand: string): number {
  // An id such as 123e4567 is also a number, but too large to compute with.
  if (value === operand) return 0
  if (!NUMBER.test(operand)) return value < operand ? -1 : 1
  if (!NUMBER.test(value)) return Number.NaN
  const difference = Number(value) - Number(operand)
  // Two long ids can round to the same floating-point number.
  const mayBeRounded = difference === 0 && INTEGER.test(value) && INTEGER.test(operand)
  return mayBeRounded ? Number(BigInt(value) - BigInt(operand)) : difference
}

/** Not a regular expression, because a filter from a stranger's link must not be able to backtrack for minutes. */
function fitsPattern([first = '', ...parts]: readonly string[], value: string): boolean {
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
  const isAbout = (term: Term) =>
    isKey ? term.subject === 'key' : term.subject === 'field' && term.name === path
  if (wanted.some((term) => isAbout(term) && holds(term, unquoted(text))))
    return [{ kind, text, isMarked: true }]
  for (const { subject, operand } of wanted) {
    const start = subject === 'text' && operand !== '' ? text.toLowerCase().indexOf(operand) : -1
    if (start < 0) continue
    const end = start + operand.length
    const pieces = [
      { kind, text: text.slice(0, start) },
      { kind, text: text.slice(start, end), isMarked: true },
      { kind, text: text.slice(end) },
    ]
    return pieces.filter((piece) => piece.text !== '')
  }
  return [{ kind, text }]
}
