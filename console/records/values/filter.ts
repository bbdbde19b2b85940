import { unquoted } from './json.ts'

export type Comparison = ':' | '>' | '>=' | '<' | '<='

/** One condition. A record passes a filter if it meets all of them. */
export interface Term {
  /** `text` is searched in the key and the value. */
  readonly subject: 'text' | 'key' | 'header' | 'field'
  /** The name of the header in lower case, or the path of the field. */
  readonly name: string
  readonly comparison: Comparison
  /** In lower case. */
  readonly operand: string
  readonly isNegated: boolean
}

/** `mistake` tells the user what to write instead. */
export type ParsedFilter = { readonly terms: readonly Term[] } | { readonly mistake: string }

const QUOTED = String.raw`"(?:[^"\\]|\\.)*"`
const WORD = new RegExp(String.raw`(?:${QUOTED}|[^\s"])+|"`, 'g')
const CONDITION = new RegExp(String.raw`^(${QUOTED}|[^:=<>!"]*)(!=|>=|<=|==|[:=<>])(.*)$`, 's')
const ONE_OPERAND = new RegExp(String.raw`^(?:${QUOTED}|[^"]*)$`, 's')

/** Parses `delay>60 origin:ORD -destination:PHX key:LIT header.source:usgs "some text"`. It never runs code. */
export function parseFilter(text: string): ParsedFilter {
  const terms: Term[] = []
  const words: string[] = text.match(WORD) ?? []
  if (words.includes('"')) return { mistake: 'A quote is not closed. Add the second ".' }
  for (const word of words) {
    const term = parseTerm(word)
    if (typeof term === 'string') return { mistake: term }
    terms.push(term)
  }
  return { terms }
}

/** Returns a sentence if the word is not a term. */
function parseTerm(word: string): Term | string {
  if (word === 'AND' || word === '&&') return `Leave out ${word}: a record must match all terms anyway.`
  if (word === 'OR' || word === '||') return `There is no ${word}. Search for one alternative at a time.`
  if (word === 'NOT' || word === '-') return 'To exclude records, put - directly before a term: -origin:ORD.'
  const isNegated = word.startsWith('-')
  const rest = isNegated ? word.slice(1) : word
  const [, field, sign, operand = rest] = CONDITION.exec(rest) ?? []
  if (!ONE_OPERAND.test(operand)) return `In ${word}, put the quotes around the whole value: city:"New York".`
  const common = { operand: unquoted(operand).toLowerCase(), isNegated }
  if (field === undefined || sign === undefined)
    return { subject: 'text', name: '', comparison: ':', ...common }
  if (field === '') return `Write the field directly before ${sign}, without a space: delay>60.`
  if (operand === '') return `Write a value directly after ${field}${sign}, without a space.`
  if (sign === '!=') return `Write -${field}:${operand} to exclude these records.`
  if (/^[<>]/.test(operand)) return `Write ${field}${operand} to compare.`
  const comparison = sign === '=' || sign === '==' ? ':' : (sign as Comparison)
  return { ...subjectOf(field), comparison, ...common }
}

/** A field that is itself called `key` or `header` is written in quotes. */
function subjectOf(field: string): Pick<Term, 'subject' | 'name'> {
  if (field === 'key') return { subject: 'key', name: '' }
  if (field.startsWith('header.')) return { subject: 'header', name: field.slice(7).toLowerCase() }
  return { subject: 'field', name: unquoted(field) }
}
