// The records of `_synod.schedules`. The key is `TOPIC/NAME`. A pending schedule is the value, and a tombstone with one header ends it.
import { asBuffer } from '../../base/codec/bytes.ts'
import {
  fromBytes,
  implied,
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
  u64,
} from '../../base/codec/layout.ts'
import type { GroupId } from '../../base/ids.ts'
import { ABSENT, nextSpan, SPAN } from '../log/port/record-spans.ts'
import type { CommittedBatch, RecordDraft } from '../log/port/record.ts'
import { SCHEDULED_RECORD, type ScheduledRecord } from './port/scheduled-record.ts'
import type { Recurrence } from './port/schedules.ts'

export interface ScheduleId {
  /** Identifies the topic by its first partition's Paxos group. That differs for a recreated topic, and its deletion is detectable. */
  readonly topic: GroupId
  readonly name: string
}

interface PendingFields {
  readonly state: 'pending'
  readonly dueMs: number
  readonly requestId: string
  readonly fingerprint: string
  /** With `caller`, the quota account that is charged for the schedule: the owner's `Owner.group`, and a hash of the caller. */
  readonly group: string
  readonly caller: number
  /** An `Owner` as JSON. Loading a shard does not parse it. */
  readonly owner: string
  readonly recurrence: Recurrence | undefined
  /** In the layout `SCHEDULED_RECORD`. */
  readonly record: Uint8Array
}

interface EndedFields extends Pick<PendingFields, 'dueMs' | 'requestId' | 'fingerprint'> {
  readonly state: 'appended' | 'cancelled'
}

export type PendingSchedule = ScheduleId & PendingFields
export type StoredSchedule = PendingSchedule | (ScheduleId & EndedFields)
/** A stored schedule with its offset, which serves as its version. */
export type Versioned<Stored> = Stored & { readonly offset: number }

const PENDING = struct<PendingFields>({
  state: implied('pending'),
  dueMs: u64,
  requestId: shortText,
  fingerprint: shortText,
  group: shortText,
  caller: u8,
  owner: mapped(
    sizedBytes(u16),
    (text: string) => Buffer.from(text),
    (bytes) => asBuffer(bytes).toString(),
  ),
  recurrence: optional(struct<Recurrence>({ cron: shortText, timeZone: shortText })),
  record: remainingBytes,
})
const ENDED = struct<EndedFields>({
  state: oneOf(['appended', 'cancelled']),
  dueMs: u64,
  requestId: shortText,
  fingerprint: shortText,
})
/** Where the value is among the numbers that `batch.spans` returns for a header. The name's start and length come first. */
const HEADER_VALUE = 2
const NO_VALUE = new Uint8Array(0)

export function scheduleKey({ topic, name }: ScheduleId): string {
  return `${topic}/${name}`
}

export function scheduleDraft(stored: StoredSchedule): RecordDraft {
  const fields = { key: scheduleKey(stored), contentType: undefined, timestampMs: undefined }
  return stored.state === 'pending'
    ? { ...fields, form: 'bytes', value: toBytes(PENDING, stored), headers: [] }
    : { ...fields, form: 'tombstone', value: NO_VALUE, headers: [['end', toBytes(ENDED, stored)]] }
}

/** Decodes the records with the indexes from `first` up to `end`. Each call walks through the whole batch. */
export function* schedulesOf(
  batch: CommittedBatch,
  first: number,
  end: number,
): Generator<Versioned<StoredSchedule>> {
  const { bytes, fields } = batch.spans(first, end)
  const field = (at: number) => bytes.subarray(fields[at], fields[at]! + fields[at + 1]!)
  for (let [index, span] = [first, 0]; span < fields.length; index++, span = nextSpan(fields, span)) {
    const keyAt = fields[span + SPAN.key]!
    const key = bytes.toString('utf8', keyAt, keyAt + fields[span + SPAN.keyLength]!)
    const slash = key.lastIndexOf('/')
    const stored =
      fields[span + SPAN.valueLength] === ABSENT
        ? fromBytes(ENDED, field(span + SPAN.headers + HEADER_VALUE))
        : fromBytes(PENDING, field(span + SPAN.value))
    const [topic, name] = [Number(key.slice(0, slash)) as GroupId, key.slice(slash + 1)]
    yield Object.assign(stored, { topic, name, offset: batch.offsetOf(index) })
  }
}

export function recordIn({ record }: PendingSchedule): ScheduledRecord {
  return fromBytes(SCHEDULED_RECORD, record)
}

export function endedAs(
  state: EndedFields['state'],
  { topic, name, dueMs, requestId, fingerprint }: StoredSchedule,
): StoredSchedule {
  return { topic, name, state, dueMs, requestId, fingerprint }
}

/** The id under which a put is remembered after its schedule is replaced, to recognise retries. Real names cannot contain `~`. */
export function receiptId({
  topic,
  name,
  requestId,
}: ScheduleId & Pick<PendingFields, 'requestId'>): ScheduleId {
  return { topic, name: `${name}~${requestId}` }
}
