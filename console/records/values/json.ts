/*
 * Reads JSON as text. JSON.parse would round 12345678901234567890, turn 1.50 into 1.5 and reorder numeric names, and
 * the console must show what was stored.
 */
import { unquoted, walkFields } from '../../../src/base/filter/fields.ts'

/** A `remark` is an annotation by the console, such as "empty", and not part of the record. */
export type TokenKind = 'name' | 'string' | 'number' | 'literal' | 'punctuation' | 'plain' | 'remark'

/** A piece of text with one colour. */
export interface Token {
  readonly kind: TokenKind
  readonly text: string
  /** The filter matched this piece. */
  readonly isMarked?: boolean
}

/** A token inside a value. The `path` of a value, or of its closing bracket, is `customer.name`, without array indexes. */
export interface JsonToken extends Token {
  readonly path?: string
}

/** A string, number or literal, or an empty object or array. */
export interface Field extends Token {
  readonly path: string
}

/** The longest field path that is kept. Without a limit, building the paths of deeply nested JSON would take quadratic time. */
const PATH_CHARACTERS_MAX = 1_000
const TOKEN = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"?|\s+|[{}[\]:,]|[^\s"{}[\]:,]+/g
const BEFORE_COLON = /\s*:/y

/** Splits any text, even incomplete JSON. The tokens add up to the text, and white space is `plain`. */
export function* jsonTokens(text: string): Generator<JsonToken> {
  const parents: string[] = []
  let path = ''
  for (const { 0: piece, index } of text.matchAll(TOKEN)) {
    const kind = kindOf(piece)
    BEFORE_COLON.lastIndex = index + piece.length
    if (kind === 'string' && BEFORE_COLON.test(text)) {
      path = pathBelow(parents.at(-1), unquoted(piece))
      yield { kind: 'name', text: piece }
    } else if (kind === 'punctuation' || kind === 'plain') {
      if (piece === '{' || piece === '[') parents.push(path)
      const closes = piece === '}' || piece === ']'
      if (closes) path = parents.pop() ?? ''
      yield closes ? { kind, text: piece, path } : { kind, text: piece }
    } else yield { kind, text: piece, path }
  }
}

function kindOf(piece: string): TokenKind {
  const first = piece.charAt(0)
  if (first === '"') return 'string'
  if ('{}[]:,'.includes(first)) return 'punctuation'
  if (first === '-' || (first >= '0' && first <= '9')) return 'number'
  return piece === 'true' || piece === 'false' || piece === 'null' ? 'literal' : 'plain'
}

/** Whether the text is a JSON object or array. */
export function isContainer(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false
  try {
    JSON.parse(text.trimStart())
    return true
  } catch {
    return false
  }
}

/** The fields of any text that has JSON in it. A string that holds JSON is a field, and so are its parts. */
export function fieldsOf(text: string): Field[] {
  const fields: Field[] = []
  const visit = (path: string, source: string): boolean => {
    fields.push({ kind: kindOf(source), text: source, path })
    return false
  }
  walkFields(text, '', { enter: pathBelow, visit })
  return fields
}

function pathBelow(parent: string | undefined, name: string): string {
  return (parent ? `${parent}.${name}` : name).slice(-PATH_CHARACTERS_MAX)
}

/** A short form for one line of a list: without the outer braces, and without quotes around simple names. */
export function* inline(text: string): Generator<JsonToken> {
  const hasMembers = /^\s*\{\s*"/.test(text)
  let depth = 0
  for (const token of jsonTokens(text)) {
    if (token.text.trim() === '') continue
    if (token.text === '{' && depth++ === 0 && hasMembers) continue
    if (token.text === '}' && --depth === 0 && hasMembers) continue
    if (token.kind === 'name')
      yield { kind: 'name', text: token.text.replace(/^"([\p{L}\d_.@$-]+)"$/u, '$1') }
    else if (token.text === ':' || token.text === ',') yield { kind: token.kind, text: `${token.text} ` }
    else yield token
  }
}
