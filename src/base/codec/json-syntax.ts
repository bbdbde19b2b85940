/*
 * Checks JSON (RFC 8259) without building it. The broker stores values as bytes, and JSON.parse needs half a second and
 * 100 MB for 4 MiB of tiny objects. The caller checks that the source is UTF-8.
 */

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
const LETTER_U = 0x75

const ESCAPED = tableOf('"\\/bfnrt')
const HEX = tableOf('0123456789abcdefABCDEF')
const WORDS = ['true', 'false', 'null']

/** Where the source stops being acceptable. */
export class JsonFault extends Error {
  readonly position: number
  readonly isTooDeep: boolean

  constructor(position: number, isTooDeep = false) {
    super(`Unexpected input at byte ${position}`)
    this.position = position
    this.isTooDeep = isTooDeep
  }
}

/** Errors: JsonFault, unless the source is one JSON value that nests at most `depthMax` levels. */
export function checkSyntax(source: Buffer, depthMax: number): void {
  const end = skipBlank(source, endOfValue(source, skipBlank(source, 0), depthMax))
  if (end !== source.length) throw new JsonFault(end)
}

/** The position after the value that starts at `from`. Errors: JsonFault. */
export function endOfValue(source: Buffer, from: number, depthMax: number): number {
  const first = byteAt(source, from)
  if (first === QUOTE) return endOfString(source, from)
  if (first === OPEN_BRACE) return endOfContainer(source, from, CLOSE_BRACE, depthMax)
  if (first === OPEN_BRACKET) return endOfContainer(source, from, CLOSE_BRACKET, depthMax)
  if (first === MINUS || isDigit(first)) return endOfNumber(source, from)
  for (const word of WORDS) if (startsWith(source, from, word)) return from + word.length
  throw new JsonFault(from)
}

export function skipBlank(source: Buffer, from: number): number {
  for (let position = from; ; position++) {
    const byte = byteAt(source, position)
    if (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09) return position
  }
}

/** Whether the ASCII `text` is at `from`. */
export function startsWith(source: Buffer, from: number, text: string): boolean {
  for (let index = 0; index < text.length; index++)
    if (byteAt(source, from + index) !== text.charCodeAt(index)) return false
  return true
}

function endOfContainer(source: Buffer, from: number, close: number, depthMax: number): number {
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

function skipPast(source: Buffer, position: number, expected: number): number {
  if (byteAt(source, position) !== expected) throw new JsonFault(position)
  return skipBlank(source, position + 1)
}

function endOfString(source: Buffer, from: number): number {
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
function endOfEscape(source: Buffer, from: number): number {
  if (ESCAPED[byteAt(source, from)] === 1) return from + 1
  if (byteAt(source, from) !== LETTER_U) throw new JsonFault(from)
  for (let position = from + 1; position < from + 5; position++)
    if (HEX[byteAt(source, position)] !== 1) throw new JsonFault(position)
  return from + 5
}

function endOfNumber(source: Buffer, from: number): number {
  let position = source[from] === MINUS ? from + 1 : from
  position = byteAt(source, position) === ZERO ? position + 1 : endOfDigits(source, position)
  if (byteAt(source, position) === DOT) position = endOfDigits(source, position + 1)
  if ((byteAt(source, position) | LOWER_CASE) !== LETTER_E) return position
  const sign = byteAt(source, position + 1)
  return endOfDigits(source, position + (sign === PLUS || sign === MINUS ? 2 : 1))
}

function endOfDigits(source: Buffer, from: number): number {
  let position = from
  while (isDigit(byteAt(source, position))) position++
  if (position === from) throw new JsonFault(from)
  return position
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9
}

/** 0 after the end, which JSON allows nowhere. Reading beyond a buffer would make V8 choose slower code. */
function byteAt(source: Buffer, position: number): number {
  return position < source.length ? source[position]! : 0
}

function tableOf(characters: string): Uint8Array {
  const table = new Uint8Array(256)
  for (const byte of Buffer.from(characters)) table[byte] = 1
  return table
}
