import { isUtf8 } from 'node:buffer'

import {
  BACKSLASH,
  COLON,
  COMMA,
  endOfValue,
  JsonFault,
  LETTER_U,
  OPEN_BRACE,
  OPEN_BRACKET,
  QUOTE,
  skipBlank,
  SLICED_DEPTH_MAX,
} from '../../../base/codec/json-syntax.ts'
import { KEY_BYTES_MAX, LONE_SURROGATE } from '../../service/produce/record-limits.ts'

/** A JSON pointer (RFC 6901) to something inside a value. */
export const KEY_POINTER = /^(?:\/(?:[^/~]|~[01])*)+$/
const INDEX = /^(?:0|[1-9]\d*)$/
/** Maps the letters of the JSON escapes \b, \t, \n, \f and \r to their character codes. Other short escapes stand for themselves. */
const SHORT_ESCAPES: Readonly<Record<number, number>> = { 0x62: 8, 0x74: 9, 0x6e: 10, 0x66: 12, 0x72: 13 }

/** One character of a JSON field name in both possible encodings: UTF-8 bytes, and UTF-16 code units for escapes. */
interface Character {
  readonly bytes: readonly number[]
  readonly units: readonly number[]
}

/** Extracts the record key from a JSON line at a JSON pointer, in one pass and without parsing the line into objects. */
export class KeyPointer {
  readonly #steps: readonly { readonly name: readonly Character[]; readonly index: number }[]

  /** `text` must be a valid JSON pointer, as checked by `KEY_POINTER`. */
  constructor(text: string) {
    this.#steps = text
      .split('/')
      .slice(1)
      .map((escaped) => escaped.replaceAll('~1', '/').replaceAll('~0', '~'))
      .map((name) => ({ name: Array.from(name, characterOf), index: INDEX.test(name) ? Number(name) : -1 }))
  }

  /**
   * Returns the value at the pointer as a record key: a string's text, or the source of a number or boolean. Undefined for other values and
   * invalid keys. Of duplicate fields, the first is used. The line must be valid JSON only up to the key.
   */
  keyOf(line: Buffer): string | undefined {
    try {
      let at: number | undefined = skipBlank(line, 0)
      for (const { name, index } of this.#steps) {
        if (line[at] === OPEN_BRACE) at = memberAt(line, at, name)
        else at = line[at] === OPEN_BRACKET && index >= 0 ? elementAt(line, at, index) : undefined
        if (at === undefined) return undefined
      }
      if (line[at] === OPEN_BRACE || line[at] === OPEN_BRACKET) return undefined
      return keyOfScalar(line.subarray(at, endOfValue(line, at, 0)))
    } catch (error) {
      if (error instanceof JsonFault) return undefined
      throw error
    }
  }
}

/** The byte position of the value of field `name` in the JSON object that starts at `open`, if it has that field. */
function memberAt(line: Buffer, open: number, name: readonly Character[]): number | undefined {
  for (let at: number | undefined = skipBlank(line, open + 1); at !== undefined && line[at] === QUOTE;) {
    const end = endOfValue(line, at, 0)
    const colon = skipBlank(line, end)
    if (line[colon] !== COLON) return undefined
    const value = skipBlank(line, colon + 1)
    if (spells(line, at, end, name)) return value
    at = nextItem(line, value)
  }
  return undefined
}

function elementAt(line: Buffer, open: number, index: number): number | undefined {
  let at: number | undefined = skipBlank(line, open + 1)
  for (let skipped = 0; skipped < index && at !== undefined; skipped++) at = nextItem(line, at)
  return at
}

function nextItem(line: Buffer, value: number): number | undefined {
  const after = skipBlank(line, endOfValue(line, value, SLICED_DEPTH_MAX))
  return line[after] === COMMA ? skipBlank(line, after + 1) : undefined
}

function characterOf(text: string): Character {
  return { bytes: [...Buffer.from(text)], units: text.split('').map((unit) => unit.charCodeAt(0)) }
}

/** Whether the valid, quoted JSON string from `start` to `end` equals `name`. Comparing in place is seven times faster than decoding. */
function spells(line: Buffer, start: number, end: number, name: readonly Character[]): boolean {
  let at = start + 1
  for (const { bytes, units } of name)
    if (line[at] === BACKSLASH)
      for (const unit of units) {
        if (line[at] !== BACKSLASH || escapedUnit(line, at) !== unit) return false
        at += line[at + 1] === LETTER_U ? 6 : 2
      }
    else for (const byte of bytes) if (line[at++] !== byte) return false
  return at === end - 1
}

function escapedUnit(line: Buffer, backslash: number): number {
  const letter = line[backslash + 1]!
  if (letter !== LETTER_U) return SHORT_ESCAPES[letter] ?? letter
  let unit = 0
  for (let at = backslash + 2; at < backslash + 6; at++)
    unit = 16 * unit + (line[at]! & 15) + (line[at]! > 0x39 ? 9 : 0)
  return unit
}

function keyOfScalar(source: Buffer): string | undefined {
  const text = source.toString()
  if (text === 'null' || !isUtf8(source)) return undefined
  const key = source[0] === QUOTE ? (JSON.parse(text) as string) : text
  return Buffer.byteLength(key) <= KEY_BYTES_MAX && !LONE_SURROGATE.test(key) ? key : undefined
}
