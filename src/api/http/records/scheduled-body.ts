import { isUtf8 } from 'node:buffer'

import { asBuffer, MalformedBytesError } from '../../../base/codec/bytes.ts'
import { CONTENT_TYPE_BYTES_MAX } from '../../../services/log/port/record.ts'
import { decodeScheduled, type ScheduledRecord } from '../../../services/schedules/port/scheduled-record.ts'
import type { PlacedDraft } from '../../service/produce/plan.ts'
import { checkHeaders, checkKey, isHeaderText } from '../../service/produce/record-limits.ts'
import { fieldError, inFormOfType } from './batch-body.ts'
import { isJson } from './json-slices.ts'
import { parseTimestamp, timeText } from './timestamp.ts'

/** Parses the `encoded` of a schedule. A caller can forge it, so it must meet the rules of any record. Errors: 'invalid-field'. */
export function parseEncoded(text: string): PlacedDraft {
  const invalid = (detail: string) =>
    fieldError('invalid-field', '/encoded', detail, 'Send `encoded` as the list of schedules gave it.')
  let record: ScheduledRecord | undefined
  try {
    record = decodeScheduled(text)
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error
  }
  if (record === undefined || !isWellFormed(record)) throw invalid("'encoded' is not a record.")
  const { partition, ...draft } = record
  checkKey(draft.key ?? '', invalid)
  checkHeaders(draft.headers, invalid)
  return { draft: inFormOfType(draft, '/encoded'), partition }
}

function isWellFormed({ form, value, contentType = '', timestampMs = 0 }: ScheduledRecord): boolean {
  if (Buffer.byteLength(contentType) > CONTENT_TYPE_BYTES_MAX || !isHeaderText(contentType)) return false
  if (parseTimestamp(timeText(timestampMs)) !== timestampMs) return false
  if (form === 'tombstone') return value.length === 0
  return form === 'bytes' || (isUtf8(value) && (form === 'text' || isJson(asBuffer(value))))
}
