import { isUtf8 } from 'node:buffer'

import {
  BACKSLASH,
  COLON,
  COMMA,
  endOfValue,
  JsonFault,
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

/** Finds the key of each line in one pass, without building the line's value. */
export class KeyPointer {
  readonly #steps: readonly { readonly name: string; readonly bytes: Buffer; readonly index: number }[]

  /** `text` matches `KEY_POINTER`. */
  constructor(text: string) {
    this.#steps = text
      .split('/')
      .slice(1)
      .map((escaped) => escaped.replaceAll('~1', '/').replaceAll('~0', '~'))
      .map((name) => ({ name, bytes: Buffer.from(name), index: INDEX.test(name) ? Number(name) : -1 }))
  }

  /**
   * A string's text, or the source of a number or a boolean. Undefined for anything else, and for what cannot be a key. Of a
   * repeated name, the first counts. The line needs to be valid only up to the key.
   */
  keyOf(line: Buffer): string | undefined {
    try {
      let at: number | undefined = skipBlank(line, 0)
      for (const { name, bytes, index } of this.#steps) {
        if (line[at] === OPEN_BRACE) at = memberAt(line, at, name, bytes)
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

/** The position of the member's value. */
function memberAt(line: Buffer, open: number, name: string, bytes: Buffer): number | undefined {
  for (let at: number | undefined = skipBlank(line, open + 1); at !== undefined && line[at] === QUOTE;) {
    const end = endOfValue(line, at, 0)
    const colon = skipBlank(line, end)
    if (line[colon] !== COLON) return undefined
    const value = skipBlank(line, colon + 1)
    if (spells(line, at, end, name, bytes)) return value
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

/** Whether the string from `start` to `end`, with its quotes, is the name. Escapes can only make it longer. */
function spells(line: Buffer, start: number, end: number, name: string, bytes: Buffer): boolean {
  if (end - start - 2 < bytes.length) return false
  let isEqual = end - start - 2 === bytes.length
  for (let at = start + 1; at < end - 1; at++) {
    if (line[at] === BACKSLASH) return JSON.parse(line.toString('utf8', start, end)) === name
    isEqual &&= line[at] === bytes[at - start - 1]
  }
  return isEqual
}

function keyOfScalar(source: Buffer): string | undefined {
  const text = source.toString()
  if (text === 'null' || !isUtf8(source)) return undefined
  const key = source[0] === QUOTE ? (JSON.parse(text) as string) : text
  return Buffer.byteLength(key) <= KEY_BYTES_MAX && !LONE_SURROGATE.test(key) ? key : undefined
}
