import {
  CLOSE_BRACKET,
  COMMA,
  endOfValue,
  JsonFault,
  OPEN_BRACE,
  OPEN_BRACKET,
  skipBlank,
  SLICED_DEPTH_MAX,
} from '../../../base/codec/json-syntax.ts'
import { SynodError } from '../../../base/errors.ts'
import { isJsonType } from '../../../base/json.ts'
import { withoutBom } from '../records/json-slices.ts'
import { isNdjsonType, namedContentType } from '../records/record-draft.ts'

const NEWLINE = 0x0a
const CARRIAGE_RETURN = 0x0d

/** The format of a body of lines, from its content type. `unnamed`: the request has no content type, or curl's default. */
export type LinesFormat = 'json' | 'ndjson' | 'text' | 'unnamed'

/** Maps a Content-Type to the format of the body's lines. Errors: 'unsupported-media-type'. */
export function linesFormatOf(contentType: string | undefined): LinesFormat {
  const named = namedContentType(contentType)
  if (named === undefined) return 'unnamed'
  if (isNdjsonType(named)) return 'ndjson'
  if (isJsonType(named)) return 'json'
  if (/^\s*text\//i.test(named)) return 'text'
  throw new SynodError('unsupported-media-type', `The body is '${named.slice(0, 100)}'.`, {
    hint: 'Send application/x-ndjson, application/json or text/plain. In the OpenTelemetry Collector, set `encoding: json`.',
  })
}

/** Splits a body into lines or JSON values, without copying. It never fails: after a JSON syntax error, the rest is split into lines. */
export function* splitBody(bytes: Buffer, format: LinesFormat): Generator<Buffer> {
  const body = withoutBom(bytes)
  yield* textLines(body, format === 'json' ? yield* jsonValues(body) : 0)
}

/** Yields the non-blank lines from byte `from` on, without their line breaks. */
function* textLines(body: Buffer, from: number): Generator<Buffer> {
  for (let first = skipBlank(body, from); first < body.length; first = skipBlank(body, from)) {
    const start = Math.max(from, body.lastIndexOf(NEWLINE, first) + 1)
    const lineBreak = body.indexOf(NEWLINE, first)
    from = lineBreak === -1 ? body.length : lineBreak
    yield body.subarray(start, body[lineBreak - 1] === CARRIAGE_RETURN ? from - 1 : from)
  }
}

/**
 * Yields each top-level JSON value, or an array's elements. Returns the position of the first invalid value, or the end. `[]` is yielded as
 * a value unless it is the whole body: the caller can pause only at a yield, so skipping many would block the event loop.
 */
function* jsonValues(body: Buffer): Generator<Buffer, number> {
  let at = skipBlank(body, 0)
  if (isEmptyArray(body, at) && skipBlank(body, body.indexOf(CLOSE_BRACKET) + 1) === body.length)
    return body.length
  for (let isInArray = false; at < body.length;) {
    const opens: boolean = !isInArray && body[at] === OPEN_BRACKET && !isEmptyArray(body, at)
    const start = opens ? skipBlank(body, at + 1) : at
    const end = wholeValueEnd(body, start, opens || isInArray)
    // Return `at`, not `start`, so that non-JSON text such as `[info] started` keeps its opening bracket.
    if (end === undefined) return at
    yield body.subarray(start, end)
    at = skipBlank(body, end)
    if (!opens && !isInArray) continue
    isInArray = body[at] === COMMA
    at = skipBlank(body, at + 1)
  }
  return body.length
}

function isEmptyArray(body: Buffer, at: number): boolean {
  return body[at] === OPEN_BRACKET && body[skipBlank(body, at + 1)] === CLOSE_BRACKET
}

/** The end of the JSON value here, if a valid delimiter follows it. So `2026-01-31 started` is not the number 2026. */
function wholeValueEnd(body: Buffer, at: number, isInArray: boolean): number | undefined {
  try {
    const end = endOfValue(body, at, SLICED_DEPTH_MAX)
    const next = skipBlank(body, end)
    if (next === body.length) return end
    const mayFollow = isInArray
      ? body[next] === COMMA || body[next] === CLOSE_BRACKET
      : body[next] === OPEN_BRACE || body.subarray(end, next).includes(NEWLINE)
    return mayFollow ? end : undefined
  } catch (error) {
    if (error instanceof JsonFault) return undefined
    throw error
  }
}
