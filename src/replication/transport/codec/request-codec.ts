import { isErrorCode } from '../../../base/error-codes.ts'
import { MalformedBytesError, type ByteReader, type ByteWriter } from '../../../base/codec/bytes.ts'
import { SynodError, type ErrorCode, type ErrorFacts } from '../../../base/errors.ts'

/** The header of a request on the `fwd` lane. */
export interface RequestHeader {
  /** Chosen by the sender. Unique within a session. */
  readonly id: number
  /** The time remaining when the request was sent. It is relative, so clocks need not agree. */
  readonly deadlineMs: number
  readonly kind: string
}

/** A larger error is sent without its facts. */
const ERROR_BYTES_MAX = 64 * 1024

export function encodeRequest(writer: ByteWriter, header: RequestHeader, body: Uint8Array): void {
  writer.u64(header.id)
  writer.u32(header.deadlineMs)
  writer.shortText(header.kind)
  writer.bytes(body)
}

/** Position of `deadlineMs` in an encoded request, so that it can be updated just before sending. */
export const REQUEST_DEADLINE_OFFSET = 8

/** The body is a view. Throws `MalformedBytesError`. */
export function decodeRequest(reader: ByteReader): RequestHeader & { readonly body: Buffer } {
  return { id: reader.u64(), deadlineMs: reader.u32(), kind: reader.shortText(), body: reader.rest() }
}

export function encodeResponse(writer: ByteWriter, id: number, body: Uint8Array): void {
  writer.u64(id)
  writer.bytes(body)
}

/** The body is a view. Throws `MalformedBytesError`. */
export function decodeResponse(reader: ByteReader): { readonly id: number; readonly body: Buffer } {
  return { id: reader.u64(), body: reader.rest() }
}

export function encodeCancel(writer: ByteWriter, id: number): void {
  writer.u64(id)
}

/** Throws `MalformedBytesError`. */
export function decodeCancel(reader: ByteReader): number {
  const id = reader.u64()
  reader.expectEnd()
  return id
}

/**
 * No request has this id. An error with it is the last frame of a stopping broker, and its fact `lastId` is the highest id
 * that the broker has received. Older brokers ignore it.
 */
export const GOODBYE_ID = 0

/** Omits the error's cause, which is internal to the sender. */
export function encodeError(writer: ByteWriter, id: number, error: SynodError): void {
  writer.u64(id)
  const json = errorToJson(error)
  const whole = Buffer.from(JSON.stringify(json))
  if (whole.length <= ERROR_BYTES_MAX) return writer.bytes(whole)
  const short = { ...json, detail: json.detail.slice(0, 1_024), hint: json.hint?.slice(0, 1_024), facts: {} }
  writer.bytes(Buffer.from(JSON.stringify(short)))
}

/** Throws `MalformedBytesError`. */
export function decodeError(reader: ByteReader): { readonly id: number; readonly error: SynodError } {
  const id = reader.u64()
  let json: unknown
  try {
    json = JSON.parse(reader.rest().toString('utf8'), withoutPrototype)
  } catch {
    throw new MalformedBytesError('An error frame contains invalid JSON.')
  }
  const error = errorFromJson(json)
  if (error === undefined) throw new MalformedBytesError('An error frame lacks a code or detail.')
  return { id, error }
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
  if (!isObject(json) || typeof json['code'] !== 'string' || typeof json['detail'] !== 'string')
    return undefined
  const { code, detail, hint, facts, retryAfterMs } = json
  return new SynodError(isErrorCode(code) ? code : 'internal', detail, {
    hint: typeof hint === 'string' ? hint : undefined,
    facts: isObject(facts) ? facts : {},
    retryAfterMs: typeof retryAfterMs === 'number' ? retryAfterMs : undefined,
  })
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** A reviver for JSON.parse that drops keys that could pollute a prototype. */
export function withoutPrototype(key: string, value: unknown): unknown {
  return key === '__proto__' || key === 'constructor' || key === 'prototype' ? undefined : value
}
