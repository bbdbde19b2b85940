import { isUtf8 } from 'node:buffer'

import { SynodError } from '../../errors.ts'
import { invariant } from '../../types/invariant.ts'
import { malformedJsonHint, type JsonSource } from './json-hints.ts'

const QUOTE = 0x22
const BACKSLASH = 0x5c
const COMMA = 0x2c
const OPEN_BRACE = 0x7b
const CLOSE_BRACE = 0x7d
const OPEN_BRACKET = 0x5b
const CLOSE_BRACKET = 0x5d

/** Maximum nesting of a value. The envelope does not count, so every endpoint accepts the same values. */
export const JSON_DEPTH_MAX = 32
/** The envelope of a batch: the body, its array and the record. */
export const BATCH_DEPTH = 3
export const RECORD_DEPTH = 1

/**
 * Parses a JSON body. Only JSON.parse validates syntax. The slicing functions below assume a source that it accepted.
 * Errors: 'malformed-json', also for invalid UTF-8 and for nesting beyond JSON_DEPTH_MAX + `levelsAround`.
 */
export function parseJson(source: Buffer, levelsAround = 0, kind: JsonSource = 'body'): unknown {
  const subject = kind === 'line' ? 'The line' : 'The body'
  if (!isUtf8(source)) throw malformed(`${subject} is not valid UTF-8.`, source, kind)
  const depthMax = JSON_DEPTH_MAX + levelsAround
  if (depthOf(source) > depthMax)
    throw new SynodError('malformed-json', `${subject} nests deeper than ${depthMax} levels.`, {
      hint: `A JSON value may nest ${JSON_DEPTH_MAX} levels. Flatten it, or store it as text.`,
    })
  try {
    return JSON.parse(source.toString('utf8'))
  } catch (error) {
    throw malformed(`${subject} is not valid JSON: ${(error as SyntaxError).message}.`, source, kind)
  }
}

/** Skips the byte order mark that Windows programs put before UTF-8, as RFC 8259 section 8.1 allows. */
export function withoutBom(source: Buffer): Buffer {
  return source[0] === 0xef && source[1] === 0xbb && source[2] === 0xbf ? source.subarray(3) : source
}

/** Whether the source is a JSON object or array. Text such as `[info] started` is ruled out without parsing it. */
export function isJsonContainer(source: Buffer): boolean {
  const start = skipBlank(source, 0)
  if (source[start] !== OPEN_BRACE && source[start] !== OPEN_BRACKET) return false
  return skipBlank(source, skipContainer(source, start)) === source.length && isJson(source)
}

/** Whether `parseJson` accepts the source. */
export function isJson(source: Buffer): boolean {
  try {
    parseJson(source)
    return true
  } catch (error) {
    if (error instanceof SynodError) return false
    throw error
  }
}

/** The source of each member's value, by name. If a name is repeated, the last value wins, as in JSON.parse. */
export function memberSlices(source: Buffer): Map<string, Buffer> {
  const members = new Map<string, Buffer>()
  let position = skipBlank(source, 0)
  invariant(source[position] === OPEN_BRACE, 'The source is an object.')
  position = skipBlank(source, position + 1)
  while (source[position] !== CLOSE_BRACE) {
    const nameEnd = skipString(source, position)
    const name: unknown = JSON.parse(source.toString('utf8', position, nameEnd))
    invariant(typeof name === 'string', 'A member has a name.')
    const start = skipBlank(source, skipBlank(source, nameEnd) + 1)
    const end = skipValue(source, start)
    members.set(name, source.subarray(start, end))
    position = skipBlank(source, end)
    if (source[position] === COMMA) position = skipBlank(source, position + 1)
  }
  return members
}

/** The source of each element of an array. */
export function elementSlices(source: Buffer): Buffer[] {
  const elements: Buffer[] = []
  let position = skipBlank(source, 0)
  invariant(source[position] === OPEN_BRACKET, 'The source is an array.')
  position = skipBlank(source, position + 1)
  while (source[position] !== CLOSE_BRACKET) {
    const end = skipValue(source, position)
    elements.push(source.subarray(position, end))
    position = skipBlank(source, end)
    if (source[position] === COMMA) position = skipBlank(source, position + 1)
  }
  return elements
}

function skipBlank(source: Buffer, from: number): number {
  let position = from
  for (;;) {
    const byte = source[position]
    if (byte !== 0x20 && byte !== 0x0a && byte !== 0x0d && byte !== 0x09) return position
    position++
  }
}

/** `from` is the position of the opening quote. Returns the position after the closing quote. */
function skipString(source: Buffer, from: number): number {
  let position = from
  for (;;) {
    position = source.indexOf(QUOTE, position + 1)
    if (position === -1) return source.length
    let backslashes = 0
    while (source[position - 1 - backslashes] === BACKSLASH) backslashes++
    if (backslashes % 2 === 0) return position + 1
  }
}

function skipValue(source: Buffer, from: number): number {
  const first = source[from]
  if (first === QUOTE) return skipString(source, from)
  if (first === OPEN_BRACE || first === OPEN_BRACKET) return skipContainer(source, from)
  let position = from
  while (position < source.length && !endsScalar(source[position])) position++
  return position
}

function skipContainer(source: Buffer, from: number): number {
  let depth = 0
  let position = from
  while (position < source.length) {
    const byte = source[position]
    if (byte === QUOTE) {
      position = skipString(source, position)
      continue
    }
    position++
    if (byte === OPEN_BRACE || byte === OPEN_BRACKET) depth++
    else if ((byte === CLOSE_BRACE || byte === CLOSE_BRACKET) && --depth === 0) return position
  }
  return position
}

function endsScalar(byte: number | undefined): boolean {
  return (
    byte === COMMA ||
    byte === CLOSE_BRACE ||
    byte === CLOSE_BRACKET ||
    byte === 0x20 ||
    byte === 0x0a ||
    byte === 0x0d ||
    byte === 0x09
  )
}

/** Runs before JSON.parse, so that four million brackets do not allocate four million arrays. */
function depthOf(source: Buffer): number {
  let depth = 0
  let deepest = 0
  let position = 0
  while (position < source.length) {
    const byte = source[position]
    if (byte === QUOTE) {
      position = skipString(source, position)
      continue
    }
    position++
    if (byte === OPEN_BRACE || byte === OPEN_BRACKET) deepest = Math.max(deepest, ++depth)
    else if (byte === CLOSE_BRACE || byte === CLOSE_BRACKET) depth--
  }
  return deepest
}

function malformed(detail: string, source: Buffer, kind: JsonSource): SynodError {
  const hint = malformedJsonHint(source, kind, skipValue(source, skipBlank(source, 0)))
  return new SynodError('malformed-json', detail, { hint })
}
