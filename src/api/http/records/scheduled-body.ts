import { MalformedBytesError } from '../../../base/codec/bytes.ts'
import { parseTimestamp, timeText } from '../../../base/time/timestamp.ts'
import { CONTENT_TYPE_BYTES_MAX } from '../../../services/log/port/record.ts'
import { contentFault } from '../../../services/log/port/record-content.ts'
import { decodeScheduled, type ScheduledRecord } from '../../../services/schedules/port/scheduled-record.ts'
import type { PlacedDraft } from '../../service/produce/plan.ts'
import { checkHeaders, checkKey } from '../../service/produce/record-limits.ts'
import { fieldError, inFormOfType } from './batch-body.ts'

/** Decodes and validates a scheduled record in the `encoded` form that the list of schedules returns. Errors: 'invalid-field'. */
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

function isWellFormed(record: ScheduledRecord): boolean {
  const { contentType = '', timestampMs = 0 } = record
  return (
    Buffer.byteLength(contentType) <= CONTENT_TYPE_BYTES_MAX &&
    parseTimestamp(timeText(timestampMs)) === timestampMs &&
    contentFault(record) === undefined
  )
}
