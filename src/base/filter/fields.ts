/*
 * Finds the fields in any text that has JSON in it, even incomplete JSON. JSON.parse would round 12345678901234567890,
 * drop a repeated name, and build millions of objects for one hostile record.
 */
import { FilterSteps } from './steps.ts'

/** How many levels of JSON nested inside strings are searched. */
const NESTING_MAX = 2
const TOKEN_STEPS = 4
/** A failed JSON.parse costs as much as reading this many characters. */
const BAD_ESCAPE_STEPS = 2_000
const [QUOTE, BACKSLASH, COLON, NEWLINE, SPACE] = [0x22, 0x5c, 0x3a, 0x0a, 0x20]
const ENDS_WORD = Uint8Array.from({ length: 128 }, (_, code) =>
  Number(code <= SPACE || '"{}[]:,'.includes(String.fromCharCode(code))),
)

/** Callbacks for walking JSON. `Path` is the visitor's own state for the field names above a value; arrays leave it unchanged. */
export interface FieldVisitor<Path> {
  enter(parent: Path, name: string): Path
  /** `source` is a string with its quotes, a number, a literal, `{}` or `[]`. Returns true to end the walk. */
  visit(path: Path, source: string): boolean
}

/** Visits each JSON value in the text, including JSON nested in strings. Returns true if the visitor ended the walk. */
export function walkFields<Path>(
  text: string,
  root: Path,
  visitor: FieldVisitor<Path>,
  steps = new FilterSteps(),
  nesting = 0,
): boolean {
  steps.takeNative(text.length)
  if (!text.includes('{') && !text.includes('[')) return text.startsWith('"') && visitor.visit(root, text)
  const parents: Path[] = []
  let path = root
  let previous = ''
  for (let at = afterSpace(text, 0), end; at < text.length; at = end) {
    const first = text[at]!
    const tokenEnd = first === '"' ? endOfString(text, at) : endOfWord(text, at)
    end = afterSpace(text, tokenEnd)
    steps.take(TOKEN_STEPS + end - at)
    if (first === '{' || first === '[') parents.push(path)
    else if (first === '}' || first === ']') {
      path = parents.pop() ?? root
      if ((previous === '{' || previous === '[') && visitor.visit(path, previous + first)) return true
    } else if (first !== ':' && first !== ',') {
      const source = text.slice(at, tokenEnd)
      if (first === '"' && text.charCodeAt(end) === COLON)
        path = visitor.enter(parents.at(-1) ?? root, unquoted(source, steps))
      else if (isValue(source) && visitor.visit(path, source)) return true
      else if (nesting < NESTING_MAX && holdsJson(source))
        if (walkFields(unquoted(source, steps), path, visitor, steps, nesting + 1)) return true
    }
    previous = first
  }
  return false
}

function isValue(source: string): boolean {
  const first = source[0]!
  if (first === '"' || first === '-' || (first >= '0' && first <= '9')) return true
  return source === 'true' || source === 'false' || source === 'null'
}

function holdsJson(source: string): boolean {
  return (source[1] === '{' || source[1] === '[') && source.includes('\\"')
}

function afterSpace(text: string, from: number): number {
  let at = from
  while (at < text.length && text.charCodeAt(at) <= SPACE) at++
  return at
}

/** The position after a JSON string. A string without a closing quote ends at the end of its line. */
function endOfString(text: string, start: number): number {
  for (let at = start + 1; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (code === QUOTE) return at + 1
    if (code === NEWLINE) return at
    if (code === BACKSLASH) at++
  }
  return text.length
}

/** The position after an unquoted token. A punctuation character is a token by itself. */
function endOfWord(text: string, start: number): number {
  let at = start
  for (let code; at < text.length && ((code = text.charCodeAt(at)) > 127 || ENDS_WORD[code] === 0);) at++
  return Math.max(at, start + 1)
}

/** The text of a JSON string. Any other source is returned as it is. */
export function unquoted(source: string, steps?: FilterSteps): string {
  if (!source.startsWith('"')) return source
  if (!source.includes('\\') && source.endsWith('"')) return source.slice(1, -1)
  steps?.take(16 + source.length)
  try {
    return JSON.parse(source) as string
  } catch {
    steps?.take(BAD_ESCAPE_STEPS)
    return source.slice(1, source.length > 1 && source.endsWith('"') ? -1 : undefined)
  }
}
