// Checks that a record's value matches its declared form (JSON or text), and that its content type is valid. Every write path must check
// this, because responses embed these fields without escaping.
import { isUtf8 } from 'node:buffer'
import { asBuffer } from '../../../base/codec/bytes.ts'
import { hasJsonSyntax, OPEN_BRACE, OPEN_BRACKET, skipBlank } from '../../../base/codec/json-syntax.ts'
import type { RecordDraft, RecordForm, TextOrBytes } from './record.ts'

/** HTTP headers cannot contain control characters other than tab. */
// eslint-disable-next-line no-control-regex
const CONTROL = /[\u0000-\u0008\u000a-\u001f\u007f]/

/** Whether an HTTP header can contain the value. */
export function isHeaderText(value: TextOrBytes | null): boolean {
  if (value === null) return false
  return typeof value === 'string'
    ? !CONTROL.test(value)
    : isUtf8(value) && !CONTROL.test(asBuffer(value).toString())
}

/** Detects whether a value is JSON, text or bytes, as the HTTP API does for a body without a content type. */
export function formOfValue(value: Uint8Array): RecordForm {
  if (!isUtf8(value)) return 'bytes'
  const first = value[skipBlank(value, 0)]
  return (first === OPEN_BRACE || first === OPEN_BRACKET) && hasJsonSyntax(value) ? 'json' : 'text'
}

/** Validates a record that a caller sent already encoded. Returns what is wrong, as text that completes "The record …", or undefined. */
export function contentFault({
  form,
  value,
  contentType = '',
}: Pick<RecordDraft, 'form' | 'value' | 'contentType'>): string | undefined {
  if (!isHeaderText(contentType)) return 'has control characters in its content type'
  if (form === 'tombstone' && value.length > 0) return 'is a tombstone, but has a value'
  if (form === 'text' && !isUtf8(value)) return 'claims to be text, but is not'
  if (form === 'json' && !(isUtf8(value) && hasJsonSyntax(value))) return 'claims to be JSON, but is not'
  return undefined
}
