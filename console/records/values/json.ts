/*
 * Reads JSON as text. JSON.parse would round 12345678901234567890, turn 1.50 into 1.5 and reorder numeric names, and
 * the console must show what was stored.
 */

export type TokenKind = 'name' | 'string' | 'number' | 'literal' | 'punctuation' | 'plain'

/** A piece of text with one colour. */
export interface Token {
  readonly kind: TokenKind
  readonly text: string
  /** The filter matched this piece. */
  readonly isMarked?: boolean
}

/** A token inside a value. The `path` of a string, number or literal is `customer.name`, without array indexes. */
export interface JsonToken extends Token {
  readonly path?: string
}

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
      const parent = parents.at(-1)
      path = parent ? `${parent}.${unquoted(piece)}` : unquoted(piece)
      yield { kind: 'name', text: piece }
    } else if (kind === 'punctuation' || kind === 'plain') {
      if (piece === '{' || piece === '[') parents.push(path)
      if (piece === '}' || piece === ']') path = parents.pop() ?? ''
      yield { kind, text: piece }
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

/** The text of a JSON string. Any other source is returned as it is. */
export function unquoted(source: string): string {
  if (!source.startsWith('"')) return source
  if (!source.includes('\\') && source.endsWith('"')) return source.slice(1, -1)
  try {
    return JSON.parse(source) as string
  } catch {
    return source.slice(1)
  }
}

/** The members of an object without nested values, by name. Undefined for any other JSON. */
export function flatMembers(text: string): Map<string, JsonToken> | undefined {
  if (!/^\s*\{/.test(text)) return undefined
  const members = new Map<string, JsonToken>()
  let containers = 0
  for (const token of jsonTokens(text)) {
    if ((token.text === '{' || token.text === '[') && ++containers > 1) return undefined
    if (token.path !== undefined) members.set(token.path, token)
  }
  return members
}

/** One member per line, indented by two spaces. */
export function* indented(text: string): Generator<JsonToken> {
  let depth = 0
  let previous = ''
  for (const token of jsonTokens(text)) {
    if (token.text.trim() === '') continue
    const opened = previous === '{' || previous === '['
    const closes = token.text === '}' || token.text === ']'
    depth += Number(opened) - Number(closes)
    if (opened !== closes || previous === ',') yield { kind: 'plain', text: `\n${'  '.repeat(depth)}` }
    if (previous === ':') yield { kind: 'plain', text: ' ' }
    previous = token.text
    yield token
  }
}

/** A short form for one line of a list: without the outer braces, and without quotes around names. */
export function* inline(text: string): Generator<JsonToken> {
  const hasMembers = /^\s*\{\s*"/.test(text)
  let depth = 0
  for (const token of jsonTokens(text)) {
    if (token.text.trim() === '') continue
    if (token.text === '{' && depth++ === 0 && hasMembers) continue
    if (token.text === '}' && --depth === 0 && hasMembers) continue
    if (token.kind === 'name') yield { kind: 'name', text: unquoted(token.text) }
    else if (token.text === ':' || token.text === ',') yield { kind: token.kind, text: `${token.text} ` }
    else yield token
  }
}
