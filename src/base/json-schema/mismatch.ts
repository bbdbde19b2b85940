// Says what is wrong with the value of a record, in words for a producer. It does not load ajv.
import { isUtf8 } from 'node:buffer'
import type { ErrorObject } from 'ajv/dist/2020.js'
import { asBuffer } from '../codec/bytes.ts'
import { BACKSLASH, COLON, QUOTE } from '../codec/json-syntax.ts'
import { cutShort } from '../display/words.ts'
import { parseJsonIfValid } from '../json.ts'

/** Parsing cannot be interrupted, and takes up to 30 times the value's size in memory. */
const VALUE_BYTES_MAX = 1024 * 1024
/** The most characters of a schema or a value that a message repeats. */
export const SHOWN_LENGTH_MAX = 200

/** The first thing that is wrong with a value. `detail` completes a sentence that begins with the field. */
export interface Mismatch {
  readonly pointer: string
  /** The keyword that has failed. */
  readonly code: string
  readonly detail: string
}

interface CheckResult {
  readonly mismatch: Mismatch | undefined
  readonly stepCount: number
}

export interface Validator {
  readonly partCount: number
  /** The mismatch has the code `cost` if the check needs more steps than a value of `byteCount` bytes may take. */
  check(value: unknown, byteCount: number): CheckResult
}

/** `fault` says why a schema is refused, as the end of a sentence. */
export type Compiled = Validator | { readonly partCount: number; readonly fault: string }

/** Checks the value of a record. `form` is a `RecordForm`. */
export function verdictOn(
  { form, value }: { readonly form: string; readonly value: Uint8Array },
  compiled: Compiled,
): CheckResult {
  const failed = (code: string, detail: string) => ({ mismatch: { pointer: '', code, detail }, stepCount: 0 })
  if (form === 'tombstone') return { mismatch: undefined, stepCount: 0 }
  if ('fault' in compiled) return failed('schema', `cannot be checked, because ${compiled.fault}`)
  if (value.length > VALUE_BYTES_MAX) return failed('size', `has more than ${VALUE_BYTES_MAX} bytes`)
  // Readers would get a text as a text, even if it looks like JSON.
  if (form === 'text' || form === 'bytes') return failed('form', `is ${form}, not JSON`)
  const parsed = form === 'json' || isUtf8(value) ? parseJsonIfValid(asBuffer(value).toString()) : undefined
  if (parsed === undefined) return failed('form', 'is not JSON')
  // Parsers disagree on which of the two counts, so a reader could get the one that was not checked.
  if (membersInText(value) !== membersInValue(parsed))
    return failed('form', 'has two members with the same name in one object')
  return compiled.check(parsed, value.length)
}

/** Valid JSON has one colon outside its strings for each member. */
function membersInText(json: Uint8Array): number {
  let count = 0
  for (let at = 0; at < json.length; at++)
    if (json[at] === COLON) count++
    else if (json[at] === QUOTE) while (json[++at] !== QUOTE) if (json[at] === BACKSLASH) at++
  return count
}

function membersInValue(parsed: unknown): number {
  let count = 0
  for (const pending = [parsed]; pending.length > 0;) {
    const value = pending.pop()
    if (typeof value !== 'object' || value === null) continue
    const children: unknown[] = Array.isArray(value) ? value : Object.values(value)
    if (children !== value) count += children.length
    for (const child of children) if (typeof child === 'object') pending.push(child)
  }
  return count
}

/** Such as `/total must be number`. */
export function mismatchText({ pointer, detail }: Mismatch): string {
  return `${pointer === '' ? 'the value' : pointer} ${detail}`
}

export function mismatchOf(error: ErrorObject): Mismatch {
  const { instancePath, keyword: code, message = '' } = error
  const params: Record<string, unknown> = error.params
  if (params['closest'] !== undefined && params['matching'] === null) {
    const closest = mismatchOf(params['closest'] as ErrorObject)
    return { ...closest, detail: `${closest.detail} (in the closest alternative)` }
  }
  const name = (params['missingProperty'] ?? params['additionalProperty'] ?? error.propertyName) as
    | string
    | undefined
  const field = name === undefined ? '' : `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`
  const said = (detail: string) => ({
    pointer: cutShort(instancePath + field, SHOWN_LENGTH_MAX),
    code,
    detail: cutShort(detail, SHOWN_LENGTH_MAX),
  })
  if (error.propertyName !== undefined) return said(`has a name that ${message}`)
  if (name !== undefined) return said(code === 'additionalProperties' ? 'is not allowed' : 'is missing')
  if (code === 'const') return said(`must be ${JSON.stringify(params['allowedValue'])}`)
  if (code === 'enum') return said(`must be one of ${JSON.stringify(params['allowedValues'])}`)
  return said(code === 'false schema' ? 'is not allowed' : message)
}
