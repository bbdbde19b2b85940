import { asBuffer } from '../../../base/codec/bytes.ts'
import { escapeLineSeparators, onOneLine } from '../../../base/json.ts'
import { timeText } from '../../../base/time/timestamp.ts'
import type {
  CommittedBatch,
  RecordDraft,
  StoredRecord,
  TextOrBytes,
} from '../../../services/log/port/record.ts'

type Content = Omit<StoredRecord, 'offset' | 'timestampMs'>

/**
 * Encodes a record as one line of JSON, without a line break. Absent fields are omitted. A JSON value appears byte for
 * byte, except that line breaks between tokens become spaces and Unicode line separators are escaped. `more` has further members, each
 * after a comma.
 */
export function recordJson(topicName: string, partition: number, record: StoredRecord, more = ''): string {
  return lineOf(linePrefix(topicName, partition), record, valueMember(record), more)
}

/** Replaces a record that is too large for its reader with its position, its size and the path to fetch it from. */
export function recordReferenceJson(
  topic: string,
  partition: number,
  { offset, timestampMs, value }: StoredRecord,
): string {
  const href = `/v1/topics/${topic}/partitions/${partition}/records/${offset}`
  const timestamp = timeText(timestampMs)
  return JSON.stringify({ topic, partition, offset, timestamp, omitted: true, size: value.byteLength, href })
}

/** Encodes each record of a batch as one line of JSON, in offset order. */
export function batchLines(topicName: string, partition: number, batch: CommittedBatch): readonly string[] {
  const prefix = linePrefix(topicName, partition)
  return batch.records.map((record) => lineOf(prefix, record))
}

/** Encodes each record as JSON with its value's form and size instead of the value, which binary WebSocket frames send separately. */
export function batchHeads(topicName: string, partition: number, batch: CommittedBatch): readonly string[] {
  const prefix = linePrefix(topicName, partition)
  return batch.records.map((record, index) => {
    const time = appendedAtMember(record, batch.appendedAtMsOf(index))
    return lineOf(prefix, record, sizeMembers(record) + time + headerListMember(record))
  })
}

export function appendedAtMember({ timestampMs }: StoredRecord, atMs = timestampMs): string {
  return atMs === timestampMs ? '' : `,"appendedAt":"${timeText(atMs)}"`
}

/** Encodes a consumer group's record for a binary WebSocket frame: JSON without the value, `appendedAt` or `headerList`. */
export function recordHeadJson(
  topicName: string,
  partition: number,
  record: StoredRecord,
  more = '',
): string {
  return lineOf(linePrefix(topicName, partition), record, sizeMembers(record), more)
}

function linePrefix(topicName: string, partition: number): string {
  return `{"topic":${JSON.stringify(topicName)},"partition":${partition},"offset":`
}

function lineOf(prefix: string, record: StoredRecord, value = valueMember(record), more = ''): string {
  return finishLine(
    `${prefix}${record.offset},"timestamp":"${timeText(record.timestampMs)}"`,
    record,
    value,
    more,
  )
}

/** Encodes a record that has no offset yet as JSON. The fields of `members`, which must not be empty, come first. */
export function draftJson(members: object, record: Content & Pick<RecordDraft, 'timestampMs'>): string {
  const timestamp = record.timestampMs === undefined ? undefined : timeText(record.timestampMs)
  return finishLine(JSON.stringify({ ...members, timestamp }).slice(0, -1), record, valueMember(record), '')
}

function finishLine(start: string, record: Content, value: string, more: string): string {
  let line = start
  if (typeof record.key === 'string') line += `,"key":${JSON.stringify(record.key)}`
  else if (record.key !== undefined) line += `,"keyBase64":"${base64Of(record.key)}"`
  line += value
  if (record.contentType !== undefined) line += `,"contentType":${JSON.stringify(record.contentType)}`
  if (record.headers.length > 0) line += headerMembers(record.headers)
  return escapeLineSeparators(`${line}${more}}`)
}

function valueMember(record: Content): string {
  const value = asBuffer(record.value)
  switch (record.form) {
    case 'json':
      return `,"value":${onOneLine(value.toString('utf8'))}`
    case 'text':
      return `,"text":${JSON.stringify(value.toString('utf8'))}`
    case 'bytes':
      return `,"base64":"${value.toString('base64')}"`
    case 'tombstone':
      return ''
  }
}

function sizeMembers({ form, value }: StoredRecord): string {
  return form === 'tombstone' ? '' : `,"form":"${form}","size":${value.byteLength}`
}

/** The JSON field `headerList`, which lists headers separately. Only sent if a name repeats, because `headers` joins such values. */
function headerListMember({ headers }: StoredRecord): string {
  if (headers.length < 2 || new Set(headers.map(([name]) => name)).size === headers.length) return ''
  const list = headers.map(([name, value]) => ({ name, base64: value === null ? null : base64Of(value) }))
  return `,"headerList":${JSON.stringify(list)}`
}

export function base64Of(field: TextOrBytes): string {
  return Buffer.from(field).toString('base64')
}

/** Encodes `headers` and `headersBase64`. A repeated name's values are joined with commas, as in HTTP, or give null if all are null. */
function headerMembers(headers: StoredRecord['headers']): string {
  const named = new Map<string, TextOrBytes[]>()
  for (const [name, value] of headers) {
    let values = named.get(name)
    if (values === undefined) named.set(name, (values = []))
    if (value !== null) values.push(value)
  }
  const text: string[] = []
  const binary: string[] = []
  for (const [name, values] of named) {
    const value = values.length > 1 ? joinValues(values) : (values[0] ?? null)
    if (typeof value === 'string' || value === null)
      text.push(`${JSON.stringify(name)}:${JSON.stringify(value)}`)
    else binary.push(`${JSON.stringify(name)}:"${base64Of(value)}"`)
  }
  return objectMember('headers', text) + objectMember('headersBase64', binary)
}

function joinValues(values: readonly TextOrBytes[]): TextOrBytes {
  if (values.every((value) => typeof value === 'string')) return values.join(', ')
  return Buffer.concat(values.flatMap((value) => [', ', value]).map((part) => Buffer.from(part))).subarray(2)
}

function objectMember(name: string, members: readonly string[]): string {
  return members.length === 0 ? '' : `,"${name}":{${members.join(',')}}`
}

/** Appends fields to a serialized JSON object without parsing it, which could alter a record's value. Neither object may be empty. */
export function withMembers(json: string, members: object): string {
  return `${json.slice(0, -1)},${JSON.stringify(members).slice(1)}`
}

/** Encodes the `term` field of a delivered record as JSON, with a leading comma. Returns '' if `term` is undefined. */
export function termMember(term: string | undefined): string {
  return term === undefined ? '' : `,"term":"${term}"`
}
