import { FieldPath } from './field-path.ts'
import { unquoted } from './fields.ts'
import { folded, hasInvisible } from './fold.ts'
import { Pattern } from './pattern.ts'

const FILTER_CHARACTERS_MAX = 1_024
const FILTER_TERMS_MAX = 16

type Comparison = ':' | '>' | '>=' | '<' | '<='

/** One condition of a filter, such as `delay>60`. A record passes the filter if it meets all of its terms. */
export interface Term {
  /** The term as the user wrote it. */
  readonly source: string
  /** `text` is searched in the whole record. A header is the field `header.NAME`. */
  readonly subject: 'text' | 'key' | 'field'
  /** The path of the field, normalized for comparison (no case or accents). */
  readonly name: string
  /** The matcher for the field's path. Set only if `subject` is 'field'. */
  readonly path?: FieldPath
  readonly comparison: Comparison
  /** The operand, as the user wrote it. */
  readonly operand: string
  /** The possible interpretations of the operand: "C:\temp" may hold a tab, or a backslash. */
  readonly patterns: readonly Pattern[]
  /** The whole term as plain text to search for as well, because a term such as `http://host` or `12:30` only looks like `field:value`. */
  readonly texts: readonly Pattern[]
  /** Whether invisible characters are compared instead of ignored. True if the term itself contains some. */
  readonly keepsInvisible: boolean
  readonly isNegated: boolean
}

/** The terms of a filter, or a syntax error: `mistake` says what to write instead, and `position` is its column, counted from 1. */
export type ParsedFilter =
  | { readonly terms: readonly Term[] }
  | { readonly mistake: string; readonly position: number }

const QUOTED = String.raw`"(?:[^"\\]|\\.)*"`
/** Matches one term of a filter. `"name": value`, as copied from JSON, is one term despite the space after the colon. */
const WORD = new RegExp(String.raw`(?:${QUOTED}(?::\s+(?=\S))?|[^\s"])+|"`, 'g')
const CONDITION = new RegExp(String.raw`^(${QUOTED}|[^:=<>!"]*)(!=|>=|<=|==|[:=<>])\s*(.*)$`, 's')
const ONE_OPERAND = new RegExp(String.raw`^(?:${QUOTED}|[^"]*)$`, 's')
const OR_TEXT = 'To search for this text, put it in quotes.'

/** Parses `delay>60 origin:ORD -destination:PHX key:LIT header.source:usgs "some text"`. It never runs code. */
export function parseFilter(text: string): ParsedFilter {
  const mistakeAt = (index: number, mistake: string) => ({ mistake, position: index + 1 })
  if (text.length > FILTER_CHARACTERS_MAX)
    return mistakeAt(
      FILTER_CHARACTERS_MAX,
      `A filter has at most ${FILTER_CHARACTERS_MAX} characters. Write * for a part of a long value.`,
    )
  const words = [...text.matchAll(WORD)]
  const quote = words.find(([word]) => word === '"')
  if (quote !== undefined) return mistakeAt(quote.index, 'A quote is not closed. Add the second ".')
  const terms: Term[] = []
  for (const { 0: word, index } of words) {
    if (terms.length === FILTER_TERMS_MAX)
      return mistakeAt(
        index,
        `A filter has at most ${FILTER_TERMS_MAX} terms. Put words that belong together in quotes.`,
      )
    const term = parseTerm(word, words.length === 1)
    if (typeof term === 'string') return mistakeAt(index, term)
    terms.push(term)
  }
  return { terms }
}

/** Returns an error message if the word is not a term. */
function parseTerm(source: string, isAlone: boolean): Term | string {
  if (source === 'AND' || source === '&&') return `Leave out ${source}: a record must match all terms anyway.`
  if (source === 'OR' || source === '||')
    return `There is no ${source}. Search for one alternative at a time.`
  if (source === 'NOT' || source === '-')
    return 'To exclude records, put - directly before a term: -origin:ORD.'
  // A leading minus negates the term, except in a number such as -12.50 or an option such as --force.
  const isNegated = /^-(?!-|[\d.,]+$)/.test(source)
  const rest = (isNegated ? source.slice(1) : source).replace(/^(".*),$/s, '$1')
  const [, field, sign, operand = rest] = CONDITION.exec(rest) ?? []
  if (!ONE_OPERAND.test(operand))
    return `In ${source}, put the quotes around the whole value: city:"New York". Write a quote inside it as \\".`
  if (/^[“„‘']/.test(operand)) return `In ${source}, use straight double quotes: city:"New York".`
  const common = { source, isNegated, keepsInvisible: hasInvisible(unquoted(operand)) }
  const read = (text: string) => patternsOf(text, common.keepsInvisible)
  // Treat a tag such as <order>, or base64 that ends in =, as text to search for and not as a comparison.
  const isText = (isAlone && field === '') || (/^==?$/.test(sign ?? '') && operand === '' && field !== '')
  if (field === undefined || sign === undefined || isText)
    return {
      ...common,
      subject: 'text',
      name: '',
      comparison: ':',
      operand: rest,
      patterns: [],
      texts: read(rest),
    }
  if (field === '') return `Write the field directly before ${sign}, without a space: delay>60.`
  if (operand === '') return `Write a value directly after ${field}${sign}, without a space. ${OR_TEXT}`
  if (sign === '!=') return `Write -${field}:${operand} to exclude these records.`
  if (/^[<>]/.test(operand)) return `Write ${field}${operand} to compare. ${OR_TEXT}`
  const comparison = sign === '=' || sign === '==' ? ':' : (sign as Comparison)
  const mistake = foreignSyntaxIn(field, comparison, operand)
  if (mistake !== undefined) return mistake
  // Also search for the whole term as literal text, unless it has a wildcard, which would match far beyond the field.
  const texts = rest.includes('*') ? [] : [new Pattern([folded(rest, common.keepsInvisible)])]
  return { ...common, ...subjectOf(field), comparison, operand, patterns: read(operand), texts }
}

/** Detects the syntax of other query languages, which would match nothing here. */
function foreignSyntaxIn(field: string, comparison: Comparison, operand: string): string | undefined {
  if (/^value\.(?=.)/.test(field))
    return `Write ${field.slice(6)}${comparison}${operand}: paths begin inside the value. If the value has a field named value, write "${field}".`
  if (operand.startsWith('"')) return undefined
  if (/&&[\w.-]+[:=<>]/.test(operand)) return `Write a space instead of &&. ${OR_TEXT}`
  if (/\|\|[\w.-]+[:=<>]/.test(operand))
    return `There is no ||. Search for one alternative at a time. ${OR_TEXT}`
  if (comparison !== ':' && /^-?\d+,[\d,.]+$/.test(operand))
    return `Write the number without commas, and its fraction after a point: ${field}${comparison}1000.5.`
  const [, low, high] = /^([\d-]+(?:\.\d+)?)\.\.([\d-]+(?:\.\d+)?)$/.exec(operand) ?? []
  return low === undefined ? undefined : `Write ${field}>=${low} ${field}<=${high} for a range. ${OR_TEXT}`
}

function patternsOf(operand: string, keepsInvisible: boolean): Pattern[] {
  const isQuoted = /^".*"$/s.test(operand)
  const parts = (isQuoted ? operand.slice(1, -1) : operand).split('*')
  const hasEscapes = isQuoted && operand.includes('\\')
  const readings = hasEscapes ? [parts.map((part) => unquoted(`"${part}"`)), parts] : [parts]
  return readings.map((reading) => new Pattern(reading.map((part) => folded(part, keepsInvisible))))
}

/** Parses a term's left side: `key` for the record key, or a field path (also in jq or JSONPath style). Quoted, "key" is a field. */
function subjectOf(field: string): Pick<Term, 'subject' | 'name' | 'path'> {
  if (field.toLowerCase() === 'key') return { subject: 'key', name: '' }
  const path = field.startsWith('"') ? unquoted(field) : field.replaceAll(/^\$?\.|\[\*?\]/g, '')
  const name = folded(path)
  return { subject: 'field', name, path: new FieldPath(name) }
}
