import { keyBytesOf, type GroupBatch, type GroupRecord, type SynodRecord } from 'synod-client'
import { traceIn } from 'synod-client/internal/trace'
import { escapeLineSeparators, onOneLine } from '../../base/json.ts'

/** A larger key and headers (possible only through Kafka) are left out of the environment, as Linux limits a variable to 128 KiB. */
const FIELDS_BYTES_MAX = 80 * 1024

export interface CommandInput {
  readonly variables: Readonly<Record<string, string>>
  readonly input: Uint8Array | string
}

export function recordId({ partition, offset }: GroupRecord): string {
  return `${partition}@${offset}`
}

/** The worker's environment without SYNOD_HEADER_ variables. SYNOD_API_KEY and SYNOD_CA_FILE stay, so the command can call the cluster. */
export function inheritedVariables(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SYNOD_HEADER_')))
}

export function recordInput(record: GroupRecord): CommandInput {
  const isOmitted =
    Buffer.byteLength(JSON.stringify([record.key, record.keyBase64, record.headers, record.headersBase64])) >
    FIELDS_BYTES_MAX
  const shown: Pick<GroupRecord, 'key' | 'keyBase64' | 'headers' | 'headersBase64'> = isOmitted ? {} : record
  const { headers = {}, headersBase64 = {} } = shown
  const value = record.rawValue()
  const variables: Record<string, string> = {
    ...topicVariables(record),
    ...traceVariables(headers),
    SYNOD_PARTITION: String(record.partition),
    SYNOD_OFFSET: String(record.offset),
    SYNOD_ATTEMPT: String(record.attempt),
    SYNOD_SOURCE: record.source,
    SYNOD_FENCE: String(record.fence ?? ''),
    SYNOD_TIMESTAMP: record.timestamp,
    SYNOD_TOMBSTONE: value === undefined ? '1' : '',
    SYNOD_CONTENT_TYPE: withoutNul(record.contentType),
    SYNOD_RECORD_KEY: withoutNul(shown.key),
    SYNOD_RECORD_KEY_BASE64: Buffer.from(keyBytesOf(shown) ?? []).toString('base64'),
    SYNOD_OMITTED: isOmitted ? '1' : '',
    SYNOD_HEADERS: JSON.stringify(headers),
    SYNOD_HEADERS_BASE64: JSON.stringify(headersBase64),
  }
  for (const [name, text] of Object.entries(headers))
    variables[`SYNOD_HEADER_${name.toUpperCase().replaceAll(/\W/g, '_')}`] = withoutNul(text ?? '')
  return { variables, input: value ?? '' }
}

export function batchInput(records: GroupBatch): CommandInput {
  const lines = records.map(
    (record) => `{"id":"${recordId(record)}",${recordLine(record, record.rawValue()).slice(1)}\n`,
  )
  return {
    variables: topicVariables(records[0] as GroupRecord),
    input: escapeLineSeparators(lines.join('')),
  }
}

/** Formats a record as one line of JSON. A JSON value is copied from its raw bytes, because parsing rounds long numbers. */
export function recordLine(record: SynodRecord, rawValue: Uint8Array | undefined): string {
  const line = JSON.stringify({ ...record, value: undefined })
  if (record.value === undefined) return line
  return `${line.slice(0, -1)},"value":${onOneLine(new TextDecoder().decode(rawValue))}}`
}

function topicVariables({ topic, topicId, term }: GroupRecord): Record<string, string> {
  return { SYNOD_TOPIC: topic, SYNOD_TOPIC_ID: topicId, SYNOD_TERM: term }
}

/** The record's trace as OpenTelemetry environment variables. If it has none, the command inherits the worker's trace. */
function traceVariables(headers: GroupRecord['headers']): Record<string, string> {
  const { traceparent, tracestate } = traceIn(headers)
  if (traceparent === undefined) return {}
  return { TRACEPARENT: withoutNul(traceparent), TRACESTATE: withoutNul(tracestate) }
}

/** Returns '' if the text contains NUL, which an environment variable cannot hold. A truncated text would mislead. */
function withoutNul(text = ''): string {
  return text.includes('\0') ? '' : text
}
