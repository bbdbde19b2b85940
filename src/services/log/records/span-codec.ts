import { copyBytes, writeU16, writeU32 } from '../../../base/codec/bytes.ts'
import { SynodError } from '../../../base/errors.ts'
import { ABSENT, HEADER_SPAN, nextSpan, SPAN, spanBytes, type RecordSpans } from '../port/record-spans.ts'
import { startBatch, type BatchFields } from './record-batch.ts'
import {
  HEADERS_PER_RECORD_MAX,
  NULL_LENGTH,
  spanFlags,
  VALUE_BYTES_MAX,
  writeInt53,
} from './record-codec.ts'

/** Encodes a batch from records given as positions in a buffer. They get wide length fields, and readers detect each value's kind. */
export function encodeSpans(batch: BatchFields, spans: RecordSpans): Buffer {
  const { timestamps, fields } = spans
  const recordsBytes = spansLength(spans)
  const body = startBatch(batch, timestamps.length, recordsBytes)
  let at = body.length - recordsBytes
  let lengthAt = at - 4 * timestamps.length
  for (let index = 0, span = 0; index < timestamps.length; index++, span = nextSpan(fields, span)) {
    const end = writeSpan(spans, span, timestamps[index]!, body, at)
    lengthAt = writeU32(body, end - at, lengthAt)
    at = end
  }
  return body
}

/** The bytes that `encodeSpans` needs for the records themselves. Errors: 'record-too-large'. */
export function spansLength({ timestamps, fields }: RecordSpans): number {
  let byteCount = 0
  for (let index = 0, span = 0; index < timestamps.length; index++, span = nextSpan(fields, span))
    byteCount += storedLength(fields, span, timestamps[index]!)
  return byteCount
}

function storedLength(fields: readonly number[], span: number, timestampMs: number): number {
  const headerCount = fields[span + SPAN.headerCount]!
  if (headerCount > HEADERS_PER_RECORD_MAX || fields[span + SPAN.valueLength]! > VALUE_BYTES_MAX)
    throw new SynodError('record-too-large', 'A record has too large a value, or too many headers.', {
      hint: `The limits are ${VALUE_BYTES_MAX} bytes and ${HEADERS_PER_RECORD_MAX} headers.`,
    })
  return (
    1 +
    (Number.isNaN(timestampMs) ? 0 : 8) +
    (fields[span + SPAN.keyLength] === ABSENT ? 0 : 4) +
    (headerCount === 0 ? 0 : 2 + 8 * headerCount) +
    spanBytes(fields, span)
  )
}

function writeSpan(
  spans: RecordSpans,
  span: number,
  timestampMs: number,
  into: Buffer,
  start: number,
): number {
  const { bytes, fields } = spans
  into[start] = spanFlags(fields, span, timestampMs)
  let at = start + 1
  if (!Number.isNaN(timestampMs)) at = writeInt53(into, timestampMs, at)
  if (fields[span + SPAN.keyLength] !== ABSENT) at = writeSpanField(spans, span + SPAN.key, into, at)
  const headerCount = fields[span + SPAN.headerCount]!
  if (headerCount > 0) at = writeU16(into, headerCount, at)
  for (let field = 0; field < HEADER_SPAN * headerCount; field += 2)
    at = writeSpanField(spans, span + SPAN.headers + field, into, at)
  return copyBytes(bytes, fields[span + SPAN.value]!, Math.max(0, fields[span + SPAN.valueLength]!), into, at)
}

function writeSpanField({ bytes, fields }: RecordSpans, field: number, into: Buffer, at: number): number {
  const length = fields[field + 1]!
  if (length === ABSENT) return writeU32(into, NULL_LENGTH, at)
  return copyBytes(bytes, fields[field]!, length, into, writeU32(into, length, at))
}
