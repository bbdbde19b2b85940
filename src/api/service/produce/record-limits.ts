import type { SynodError } from '../../../base/errors.ts'
import type { RecordDraft, RecordHeader, TextOrBytes } from '../../../services/log/port/record.ts'

// The limits on every record, in any topic. A parser calls these checks, because only it can locate the fault in its input.

export const BATCH_RECORDS_MAX = 1_000
export const KEY_BYTES_MAX = 4_096
export const RECORD_HEADERS_MAX = 64
export const RECORD_HEADERS_BYTES_MAX = 8_192

export const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]{1,128}$/
export const LONE_SURROGATE = /\p{Surrogate}/u

export type MakeError = (detail: string, hint: string) => SynodError

/** UTF-8 cannot encode a lone surrogate. Storing a replacement character would silently change the text. */
export function checkUnicode(text: TextOrBytes, makeError: MakeError): void {
  if (typeof text === 'string' && LONE_SURROGATE.test(text))
    throw makeError(
      'The text is not valid Unicode.',
      'Remove the lone surrogate, or send the bytes as base64.',
    )
}

export function checkKey(key: TextOrBytes, makeError: MakeError): void {
  checkUnicode(key, makeError)
  const byteCount = Buffer.byteLength(key)
  if (byteCount > KEY_BYTES_MAX)
    throw makeError(
      `The key has ${byteCount} bytes.`,
      `A key has at most ${KEY_BYTES_MAX} bytes: put the rest into the value.`,
    )
}

export function checkHeaders(pairs: readonly RecordHeader[], makeError: MakeError): void {
  if (pairs.length > RECORD_HEADERS_MAX)
    throw makeError('The record has too many headers.', `A record has at most ${RECORD_HEADERS_MAX} headers.`)
  let byteCount = 0
  for (const [name, value] of pairs) {
    if (!HEADER_NAME.test(name))
      throw makeError(
        `'${name.slice(0, 130)}' is not a valid header name.`,
        'Use letters, digits and dashes, at most 128.',
      )
    checkUnicode(value ?? '', makeError)
    byteCount += name.length + Buffer.byteLength(value ?? '')
  }
  if (byteCount > RECORD_HEADERS_BYTES_MAX)
    throw makeError(
      `The record's headers have ${byteCount} bytes.`,
      `The limit is ${RECORD_HEADERS_BYTES_MAX} bytes for all headers together.`,
    )
}

/** The size that `maxRecordBytes` limits: key, value and headers. */
export function draftBytes(draft: RecordDraft): number {
  let byteCount = draft.value.byteLength + (draft.key === undefined ? 0 : Buffer.byteLength(draft.key))
  for (const [name, value] of draft.headers) byteCount += name.length + Buffer.byteLength(value ?? '')
  return byteCount
}
