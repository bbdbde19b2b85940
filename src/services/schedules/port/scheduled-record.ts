import { isUtf8 } from 'node:buffer'
import { asBuffer } from '../../../base/codec/bytes.ts'
import {
  fromBytes,
  listOf,
  mapped,
  oneOf,
  optional,
  remainingBytes,
  shortText,
  sizedBytes,
  struct,
  toBytes,
  u8,
  u16,
  u32,
  u64,
} from '../../../base/codec/layout.ts'
import type { RecordDraft, RecordForm, RecordHeader, TextOrBytes } from '../../log/port/record.ts'

/** The record of a schedule. If `partition` is omitted, one is chosen when the record is due. */
export interface ScheduledRecord extends Omit<RecordDraft, 'inheritedCount'> {
  readonly form: RecordForm
  readonly partition: number | undefined
}

const FIELD = mapped<TextOrBytes, Uint8Array>(
  sizedBytes(u16),
  (field) => Buffer.from(field),
  (bytes) => (isUtf8(bytes) ? asBuffer(bytes).toString() : bytes),
)

const HEADER = mapped(
  struct({ name: shortText, value: optional(FIELD) }),
  ([name, value]: RecordHeader) => ({ name, value: value ?? undefined }),
  ({ name, value }): RecordHeader => [name, value ?? null],
)

/** The binary layout that the log and backups store. Add fields only with a new first byte. */
export const SCHEDULED_RECORD = struct<ScheduledRecord>({
  form: oneOf(['json', 'text', 'bytes', 'tombstone']),
  partition: optional(u32),
  key: optional(FIELD),
  contentType: optional(
    mapped(
      sizedBytes(u16),
      (text: string) => Buffer.from(text),
      (bytes) => asBuffer(bytes).toString(),
    ),
  ),
  timestampMs: optional(u64),
  headers: listOf(u8, HEADER),
  value: remainingBytes,
})

/** Encodes the record as base64, so that it fits into JSON. */
export function encodeScheduled(record: ScheduledRecord): string {
  return toBytes(SCHEDULED_RECORD, record).toString('base64')
}

/** Throws `MalformedBytesError`. */
export function decodeScheduled(text: string): ScheduledRecord {
  return fromBytes(SCHEDULED_RECORD, Buffer.from(text, 'base64'))
}
