/*
 * Checks and slices JSON (RFC 8259) without building it. The broker stores values as bytes, and JSON.parse needs half a second
 * and 100 MB for 4 MiB of tiny objects. The caller checks that the source is UTF-8. This module also runs in browsers.
 */

/** The deepest nesting of a record's JSON value. The request's JSON around it does not count, so all endpoints accept the same values. */
export const JSON_DEPTH_MAX = 32
/** The nesting limit when splitting a JSON object or array into its parts. It is ample for any record, but prevents a stack overflow. */
export const SLICED_DEPTH_MAX = 1_000

export const QUOTE = 0x22
export const COMMA = 0x2c
export const COLON = 0x3a
export const BACKSLASH = 0x5c
export const OPEN_BRACE = 0x7b
export const CLOSE_BRACE = 0x7d
export const OPEN_BRACKET = 0x5b
export const CLOSE_BRACKET = 0x5d
const PLUS = 0x2b
const MINUS = 0x2d
const DOT = 0x2e
const ZERO = 0x30
const LOWER_CASE = 0x20
const LETTER_E = 0x65
export const LETTER_U = 0x75

const encoder = new TextEncoder()
const decoder = new TextDecoder()
const ESCAPED = tableOf('"\\/bfnrt')
const HEX = tableOf('0123456789abcdefABCDEF')
const WORDS = ['true', 'false', 'null']

/** Marks where the JSON becomes invalid. It has no stack trace, which would make an invalid line ten times as costly as a valid one. */
export class JsonFault implements Error {
  readonly name = 'JsonFault'
  readonly position: number
  readonly isTooDeep: boolean

  constructor(position: number, isTooDeep = false) {
    this.position = position
    this.isTooDeep = isTooDeep
  }

  get message(): string {
    return `Unexpected input at byte ${this.position}`
  }
}

/** Throws JsonFault unless the source is one JSON value that nests at most `depthMax` levels. */
export function checkSyntax(source: Uint8Array, depthMax: number): void {
  const end = skipBlank(source, endOfValue(source, skipBlank(source, 0), depthMax))
  if (end !== source.length) throw new JsonFault(end)
}

/** Whether the source is one JSON value that a record may have. */
export function hasJsonSyntax(source: Uint8Array): boolean {
  try {
    checkSyntax(source, JSON_DEPTH_MAX)
    return true
  } catch (error) {
    if (error instanceof JsonFault) return false
    throw error
  }
}

/**
 * The source text of each member of a JSON object. Parsing and serializing would change long numbers and whitespace. If a
 * name occurs twice, the last one wins. Errors: JsonFault.
 */
export function memberSources(object: string): Map<string, string> {
  const parts = partsOf(object, OPEN_BRACE, CLOSE_BRACE)
  const members = new Map<string, string>()
  for (let index = 0; index < parts.length; index += 2)
    members.set(JSON.parse(parts[index]!) as string, parts[index + 1]!)
  return members
}

/** The source text of each item of a JSON array. Errors: JsonFault. */
export function itemSources(array: string): string[] {
  return partsOf(array, OPEN_BRACKET, CLOSE_BRACKET)
}

/** Splits JSON into source texts: the items of an array, or name, value, name, value and so on for an object. */
function partsOf(container: string, open: number, close: number): string[] {
  const source = encoder.encode(container)
  checkSyntax(source, SLICED_DEPTH_MAX)
  const parts: string[] = []
  for (let start = skipPast(source, skipBlank(source, 0), open); source[start] !== close;) {
    const end = endOfValue(source, start, SLICED_DEPTH_MAX)
    parts.push(decoder.decode(source.subarray(start, end)))
    start = skipBlank(source, end)
    if (source[start] !== close) start = skipBlank(source, start + 1)
  }
  return parts
}

/** The position after the value that starts at `from`. Errors: JsonFault. */
export function endOfValue(source: Uint8Array, from: number, depthMax: number): number {
  const first = byteAt(source, from)
  if (first === QUOTE) return endOfString(source, from)
  if (first === OPEN_BRACE) return endOfContainer(source, from, CLOSE_BRACE, depthMax)
  if (first === OPEN_BRACKET) return endOfContainer(source, from, CLOSE_BRACKET, depthMax)
  if (first === MINUS || isDigit(first)) return endOfNumber(source, from)
  for (const word of WORDS) if (startsWith(source, from, word)) return from + word.length
  throw new JsonFault(from)
}

export function skipBlank(source: Uint8Array, from: number): number {
  for (let position = from; ; position++) {
    const byte = byteAt(source, position)
    if (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09) return position
  }
}

/** Whether the ASCII `text` is at `from`. */
export function startsWith(source: Uint8Array, from: number, text: string): boolean {
  for (let index = 0; index < text.length; index++)
    if (byteAt(source, from + index) !== text.charCodeAt(index)) return false
  return true
}

function endOfContainer(source: Uint8Array, from: number, close: number, depthMax: number): number {
  if (depthMax === 0) throw new JsonFault(from, true)
  let position = skipBlank(source, from + 1)
  if (byteAt(source, position) === close) return position + 1
  for (;;) {
    if (close === CLOSE_BRACE) {
      if (byteAt(source, position) !== QUOTE) throw new JsonFault(position)
      position = skipPast(source, skipBlank(source, endOfString(source, position)), COLON)
    }
    position = skipBlank(source, endOfValue(source, position, depthMax - 1))
    if (byteAt(source, position) === close) return position + 1
    position = skipPast(source, position, COMMA)
  }
}

function skipPast(source: Uint8Array, position: number, expected: number): number {
  if (byteAt(source, position) !== expected) throw new JsonFault(position)
  return skipBlank(source, position + 1)
}

function endOfString(source: Uint8Array, from: number): number {
  const { length } = source
  let position = from + 1
  while (position < length) {
    const byte = source[position++]!
    if (byte > QUOTE && byte !== BACKSLASH) continue
    if (byte === QUOTE) return position
    if (byte === BACKSLASH) position = endOfEscape(source, position)
    else if (byte < 0x20) throw new JsonFault(position - 1)
  }
  throw new JsonFault(position)
}

/** `from` is the position after the backslash. */
function endOfEscape(source: Uint8Array, from: number): number {
  if (ESCAPED[byteAt(source, from)] === 1) return from + 1
  if (byteAt(source, from) !== LETTER_U) throw new JsonFault(from)
  for (let position = from + 1; position < from + 5; position++)
    if (HEX[byteAt(source, position)] !== 1) throw new JsonFault(position)
  return from + 5
}

function endOfNumber(source: Uint8Array, from: number): number {
  let position = source[from] === MINUS ? from + 1 : from
  position = byteAt(source, position) === ZERO ? position + 1 : endOfDigits(source, position)
  if (byteAt(source, position) === DOT) position = endOfDigits(source, position + 1)
  if ((byteAt(source, position) | LOWER_CASE) !== LETTER_E) return position
  const sign = byteAt(source, position + 1)
  return endOfDigits(source, position + (sign === PLUS || sign === MINUS ? 2 : 1))
}

function endOfDigits(source: Uint8Array, from: number): number {
  let position = from
  while (isDigit(byteAt(source, position))) position++
  if (position === from) throw new JsonFault(from)
  return position
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9
}

/** Returns 0 past the end, a byte that is never valid JSON. Reading beyond a buffer would make V8 choose slower code. */
function byteAt(source: Uint8Array, position: number): number {
  return position < source.length ? source[position]! : 0
}

function tableOf(characters: string): Uint8Array {
  const table = new Uint8Array(256)
  for (const byte of encoder.encode(characters)) table[byte] = 1
  return table
}
