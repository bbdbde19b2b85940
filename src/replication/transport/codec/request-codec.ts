import { isJsonObject } from '../../../base/json.ts'
import { isErrorCode } from '../../../base/error-codes.ts'
import { asBuffer, MalformedBytesError } from '../../../base/codec/bytes.ts'
import { mapped, remainingBytes, shortText, struct, u32, u64 } from '../../../base/codec/layout.ts'
import { SynodError, type ErrorCode, type ErrorFacts } from '../../../base/errors.ts'

/** A request to another broker. Its `id` is chosen by the sender, and is unique within a connection. */
export const REQUEST = struct({
  id: u64,
  /** The time remaining when the request was sent. It is relative, so clocks need not agree. */
  deadlineMs: u32,
  kind: shortText,
  body: remainingBytes,
})

/** Position of `deadlineMs` in an encoded request, so that it can be updated just before sending. */
export const REQUEST_DEADLINE_OFFSET = 8

export const RESPONSE = struct({ id: u64, body: remainingBytes })

export const CANCEL = struct({ id: u64 })

/** The error travels as JSON. Its cause is internal to the sender, and is omitted. */
export const FAILURE = struct({ id: u64, error: mapped(remainingBytes, errorToBytes, errorFromBytes) })

/**
 * A reserved request id. A stopping broker's last frame is an error with this id, whose `facts.lastId` is the highest request id that the
 * broker has received.
 */
export const GOODBYE_ID = 0

/** A larger error is sent without its structured details (`facts`), and with its texts shortened. */
const ERROR_BYTES_MAX = 64 * 1024

function errorToBytes(error: SynodError): Uint8Array {
  const json = errorToJson(error)
  const whole = Buffer.from(JSON.stringify(json))
  if (whole.length <= ERROR_BYTES_MAX) return whole
  const short = { ...json, detail: json.detail.slice(0, 1_024), hint: json.hint?.slice(0, 1_024), facts: {} }
  return Buffer.from(JSON.stringify(short))
}

function errorFromBytes(bytes: Uint8Array): SynodError {
  let json: unknown
  try {
    json = JSON.parse(asBuffer(bytes).toString('utf8'), withoutPrototype)
  } catch {
    throw new MalformedBytesError('An error frame contains invalid JSON.')
  }
  const error = errorFromJson(json)
  if (error === undefined) throw new MalformedBytesError('An error frame lacks a code or detail.')
  return error
}

export interface ErrorJson {
  readonly code: ErrorCode
  readonly detail: string
  readonly hint?: string | undefined
  readonly facts: ErrorFacts
  readonly retryAfterMs?: number | undefined
}

export function errorToJson(error: SynodError): ErrorJson {
  return {
    code: error.code,
    detail: error.message,
    hint: error.hint,
    facts: error.facts,
    retryAfterMs: error.retryAfterMs,
  }
}

/** Returns undefined if the value is not an error. An unknown code becomes 'internal'. */
export function errorFromJson(json: unknown): SynodError | undefined {
  if (!isJsonObject(json) || typeof json['code'] !== 'string' || typeof json['detail'] !== 'string')
    return undefined
  const { code, detail, hint, facts, retryAfterMs } = json
  return new SynodError(isErrorCode(code) ? code : 'internal', detail, {
    hint: typeof hint === 'string' ? hint : undefined,
    facts: isJsonObject(facts) ? facts : {},
    retryAfterMs: typeof retryAfterMs === 'number' ? retryAfterMs : undefined,
  })
}

/** A reviver for JSON.parse that drops keys that could pollute a prototype. */
export function withoutPrototype(key: string, value: unknown): unknown {
  return key === '__proto__' || key === 'constructor' || key === 'prototype' ? undefined : value
}
