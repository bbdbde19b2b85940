import { isUtf8 } from 'node:buffer'

import { SynodError } from '../../../base/errors.ts'
import {
  BACKSLASH,
  checkSyntax,
  CLOSE_BRACE,
  CLOSE_BRACKET,
  COLON,
  COMMA,
  endOfValue,
  hasJsonSyntax,
  JSON_DEPTH_MAX,
  JsonFault,
  OPEN_BRACE,
  OPEN_BRACKET,
  QUOTE,
  skipBlank,
  startsWith,
} from '../../../base/codec/json-syntax.ts'

/** Invalid JSON up to this size is passed to JSON.parse to get a better error message. Larger input would build too many objects. */
const EXPLAINED_BYTES_MAX = 64 * 1024
/** The first this many bytes of a JSON string are scanned with a loop, which is faster than `indexOf` for short strings. */
const SHORT_STRING_BYTES = 24

/** Describes a JSON document whose large members stay unparsed bytes. The rest of the document is its envelope. */
export interface Envelope {
  readonly kind: JsonSource
  /** The name of the JSON fields whose values are kept as raw bytes instead of being parsed. */
  readonly sliced: string
  /** The nesting depth of the objects that contain the unparsed fields. The outermost object has depth 1. */
  readonly depth: number
  /** If set, a field named by `sliced` stays unparsed only if it is an array, and checking that array's syntax is left for later. */
  readonly isDeferred?: true
  /** The most object fields and array elements that the parsed part of the document may have. */
  readonly itemsMax: number
  readonly bytesMax?: number
  /** Creates the error for a document whose parsed part exceeds `itemsMax` or `bytesMax`. */
  readonly tooLarge: (source: Buffer) => SynodError
}

export interface Sliced {
  readonly envelope: unknown
  /** Returns the raw JSON of an unparsed field, given its placeholder in the parsed document. A JSON `null` is its own placeholder. */
  readonly sourceOf: (member: unknown) => Buffer
}

/** Parses a small body completely. */
export function parseJson(source: Buffer): unknown {
  checkJson(source, 'body')
  return JSON.parse(source.toString('utf8'))
}

/** Throws 'malformed-json' for invalid JSON, invalid UTF-8, or nesting deeper than JSON_DEPTH_MAX + `levelsAround`. */
export function checkJson(source: Buffer, kind: JsonSource, levelsAround = 0): void {
  if (!isUtf8(source)) throw malformed('is not valid UTF-8', source, kind)
  try {
    checkSyntax(source, JSON_DEPTH_MAX + levelsAround)
  } catch (error) {
    if (!(error instanceof JsonFault)) throw error
    if (error.isTooDeep) throw tooDeep(kind, JSON_DEPTH_MAX + levelsAround)
    throw malformed(`is not valid JSON: ${explain(source, error)}`, source, kind)
  }
}

/** Whether the source is valid JSON in UTF-8, within the nesting limit. */
export function isJson(source: Buffer): boolean {
  return hasJsonSyntax(source) && isUtf8(source)
}

/** Whether the source is a JSON object or array. Text such as `[info] started` is ruled out without an exception. */
export function isJsonContainer(source: Buffer): boolean {
  const start = skipBlank(source, 0)
  if (source[start] !== OPEN_BRACE && source[start] !== OPEN_BRACKET) return false
  return skipBlank(source, skipContainer(source, start)) === source.length && isJson(source)
}

/** Skips the byte order mark that Windows programs put before UTF-8, as RFC 8259 section 8.1 allows. */
export function withoutBom(source: Buffer): Buffer {
  return source[0] === 0xef && source[1] === 0xbb && source[2] === 0xbf ? source.subarray(3) : source
}

/** Parses JSON, leaving the `shape.sliced` fields as raw bytes. Limits are checked first, to bound the objects that any input builds. */
export function parseEnvelope(source: Buffer, shape: Envelope): Sliced {
  if (!isUtf8(source)) throw malformed('is not valid UTF-8', source, shape.kind)
  try {
    const bounds = findSlices(source, shape)
    let text = ''
    for (let index = 0; index < bounds.length; index += 2)
      text += `${source.toString('utf8', bounds[index - 1] ?? 0, bounds[index])}[${index}]`
    text += source.toString('utf8', bounds.at(-1) ?? 0)
    if (text.length > (shape.bytesMax ?? Infinity)) throw shape.tooLarge(source)
    const sourceOf = (member: unknown): Buffer => {
      if (member === null) return Buffer.from('null')
      const [index] = member as [number]
      return source.subarray(bounds[index], bounds[index + 1])
    }
    return { envelope: JSON.parse(text), sourceOf }
  } catch (error) {
    // Check the original bytes again, so that the error gives a position in them and not in the text with placeholders.
    if (error instanceof JsonFault || error instanceof SyntaxError) checkJson(source, shape.kind, shape.depth)
    throw error
  }
}

/** The start and end positions of each value that is to stay unparsed. The JSON around these values may still be malformed. */
function findSlices(source: Buffer, shape: Envelope): number[] {
  const bounds: number[] = []
  const depthMax = JSON_DEPTH_MAX + shape.depth
  let [position, depth, itemCount, stringCount] = [0, 0, 0, 0]
  while (position < source.length) {
    const byte = source[position]
    if (byte !== QUOTE) {
      position++
      if (byte === CLOSE_BRACE || byte === CLOSE_BRACKET) depth--
      else if (byte === OPEN_BRACE || byte === OPEN_BRACKET) depth++
      else if (byte !== COMMA) continue
      if (depth > depthMax) throw tooDeep(shape.kind, depthMax)
      if (byte !== CLOSE_BRACE && byte !== CLOSE_BRACKET && ++itemCount > shape.itemsMax)
        throw shape.tooLarge(source)
      continue
    }
    // Too many strings mean invalid JSON, because each field or element has at most two: a name and a value.
    if (++stringCount > 2 * itemCount + 1) throw new JsonFault(position)
    const nameStart = position
    position = skipString(source, position)
    if (depth !== shape.depth || !isName(source, nameStart, position, shape.sliced)) continue
    const colon = skipBlank(source, position)
    if (source[colon] !== COLON) continue
    const start = skipBlank(source, colon + 1)
    if (shape.isDeferred ? source[start] !== OPEN_BRACKET : startsWith(source, start, 'null')) continue
    position = shape.isDeferred ? skipContainer(source, start) : endOfValue(source, start, JSON_DEPTH_MAX)
    bounds.push(start, position)
  }
  return bounds
}

/** Whether the string from `start` to `end`, with its quotes, spells `name`. Each letter may be a `\u` escape. */
function isName(source: Buffer, start: number, end: number, name: string): boolean {
  const length = end - start - 2
  if (length === name.length) return startsWith(source, start + 1, name)
  if (length < name.length + 5 || length > name.length * 6) return false
  for (let position = start; position < end; position++)
    if (source[position] === BACKSLASH) return JSON.parse(source.toString('utf8', start, end)) === name
  return false
}

/** Returns the position after the JSON string whose opening quote is at `from`. It does not validate the string. */
function skipString(source: Buffer, from: number): number {
  let position = from + 1
  for (;;) {
    const shortEnd = Math.min(source.length, position + SHORT_STRING_BYTES)
    while (position < shortEnd) {
      const byte = source[position]
      if (byte === QUOTE) return position + 1
      position += byte === BACKSLASH ? 2 : 1
    }
    position = source.indexOf(QUOTE, position) + 1
    if (position === 0) return source.length
    let backslashes = 0
    while (source[position - 2 - backslashes] === BACKSLASH) backslashes++
    if (backslashes % 2 === 0) return position
  }
}

/** The position after the first object or array from `from` on. It checks nothing. */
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

function explain(source: Buffer, fault: JsonFault): string {
  try {
    if (source.length <= EXPLAINED_BYTES_MAX) JSON.parse(source.toString('utf8'))
    return fault.message
  } catch (error) {
    return (error as SyntaxError).message
  }
}

function subjectOf(kind: JsonSource): string {
  return kind === 'line' ? 'The line' : 'The body'
}

function tooDeep(kind: JsonSource, depthMax: number): SynodError {
  return new SynodError('malformed-json', `${subjectOf(kind)} nests deeper than ${depthMax} levels.`, {
    hint: `A JSON value may nest ${JSON_DEPTH_MAX} levels. Flatten it, or store it as text.`,
  })
}

function malformed(predicate: string, source: Buffer, kind: JsonSource): SynodError {
  const hint = malformedJsonHint(source, kind, skipContainer(source, 0))
  return new SynodError('malformed-json', `${subjectOf(kind)} ${predicate}.`, { hint })
}

/** Where the JSON came from: a whole body or frame, one line of an ingest, or the value of a single record. */
type JsonSource = 'body' | 'line' | 'value'

const SEVERAL_VALUES: Readonly<Record<JsonSource, string>> = {
  line: 'Several records are on one line. curl -d removes line breaks: use curl --data-binary @file.',
  body: 'The body has several JSON values, but one is expected. Send lines of records to …/ingest, with curl --data-binary @file.',
  value:
    'The body has several JSON values, but a record has one. Send one value per line to …/lines, with curl --data-binary @file.',
}
const OTHERWISE: Readonly<Record<JsonSource, string>> = {
  line: 'Each line must be one whole record, such as {"text":"hello"}. `jq -c .` puts indented JSON on one line.',
  body: 'Correct the JSON at the position given; `jq . < file` shows the line.',
  value: 'Correct the JSON, or send it with Content-Type: text/plain to store it as text.',
}

/**
 * Names the likely reason why JSON does not parse. The sender's file is often fine, and a shell, an editor or curl
 * changed it on the way. `firstValueEnd`: the position after the first value in the source.
 */
function malformedJsonHint(source: Buffer, kind: JsonSource, firstValueEnd: number): string {
  const start = source.toString('latin1', 0, 256).trim()
  if (start.startsWith('\x1f\x8b')) return 'The body is compressed with gzip. Unpack it first: zcat file.gz.'
  if (/^(?:\xff\xfe|\xfe\xff)/.test(start) || source.subarray(0, 2).includes(0))
    return 'The text looks like UTF-16, which Windows PowerShell writes by default. Convert it: iconv -f UTF-16 -t UTF-8.'
  if (!isUtf8(source))
    return 'JSON must be UTF-8. Convert it, for example with iconv -f WINDOWS-1252 -t UTF-8.'
  if (start === '') return 'The body is empty. Check that the file or variable that you send has content.'
  if (/^@?[\w./\\:~-]+\.(?:nd)?jsonl?$/.test(start))
    return 'This is the name of a file, not its content. Send the content with curl --data-binary @file.'
  if (/^'[{[]|^\{\s*[\w'\\]/.test(start))
    return 'JSON needs double quotes around names. If your shell changed the quotes, put the JSON in a file: curl --data-binary @file.'
  if (/^%(?:7B|5B)|^\w+=/i.test(start))
    return 'The body is form-encoded. Send the JSON itself, as with curl --data-binary.'
  const hasMore = /^\s*[{[]/.test(source.toString('latin1', firstValueEnd, firstValueEnd + 256))
  return (hasMore && /^[{[]/.test(start) ? SEVERAL_VALUES : OTHERWISE)[kind]
}
