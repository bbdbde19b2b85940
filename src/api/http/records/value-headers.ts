import type { OutgoingHttpHeaders } from 'node:http'

import { timeText } from '../../../base/time/timestamp.ts'
import { isContextHeader } from '../../../services/log/port/context-headers.ts'
import { isHeaderText } from '../../../services/log/port/record-content.ts'
import type { RecordForm, StoredRecord } from '../../../services/log/port/record.ts'
import {
  HEADER_NAME,
  KEY_BYTES_MAX,
  RECORD_HEADERS_BYTES_MAX,
  RECORD_HEADERS_MAX,
} from '../../service/produce/record-limits.ts'
import { toWire } from './record-draft.ts'
import { base64Of } from './record-json.ts'

const TYPE_OF_FORM: Readonly<Record<RecordForm, string>> = {
  json: 'application/json',
  text: 'text/plain; charset=utf-8',
  bytes: 'application/octet-stream',
  tombstone: 'application/octet-stream',
}

/**
 * Limits the record headers that are sent as HTTP response headers, because HTTP clients reject very large header sections. It allows for
 * all that an HTTP producer may set, plus the headers that the broker adds to a dead letter.
 */
const SHOWN_MAX = { headers: RECORD_HEADERS_MAX + 3, bytes: RECORD_HEADERS_BYTES_MAX + 2_048 }

/** The headers of a response whose body is the value of this record. */
export function valueHeaders(partition: number, record: StoredRecord): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = {
    'Record-Partition': String(partition),
    'Record-Offset': String(record.offset),
    'Record-Timestamp': timeText(record.timestampMs),
    // A value may be untrusted HTML, which must not run in the broker's origin.
    'Content-Security-Policy': "sandbox; default-src 'none'",
  }
  const omitted: string[] = []
  if (Buffer.byteLength(record.key ?? '') > KEY_BYTES_MAX) omitted.push('key')
  else if (typeof record.key === 'string') headers['Record-Key'] = encodeURIComponent(record.key)
  else if (record.key !== undefined) headers['Record-Key-Base64'] = base64Of(record.key)
  if (record.form !== 'tombstone')
    headers['Content-Type'] =
      record.contentType === undefined ? TYPE_OF_FORM[record.form] : toWire(record.contentType)
  if (isShown(record.headers)) addRecordHeaders(headers, record.headers)
  else omitted.push('headers')
  if (omitted.length > 0) headers['Record-Omitted'] = omitted.join(', ')
  return headers
}

function isShown(pairs: StoredRecord['headers']): boolean {
  let byteCount = 0
  for (const [name, value] of pairs) byteCount += Buffer.byteLength(name) + Buffer.byteLength(value ?? '')
  return pairs.length <= SHOWN_MAX.headers && byteCount <= SHOWN_MAX.bytes
}

/** The HTTP name of a record header. Trace and CloudEvents headers get no prefix, because libraries look for their standard names. */
function httpNameOf(name: string): string {
  return isContextHeader(name) ? name.toLowerCase() : `Record-Header-${name}`
}

function addRecordHeaders(headers: OutgoingHttpHeaders, pairs: StoredRecord['headers']): void {
  // HTTP strips spaces around a value, so such a value is sent as base64.
  // HTTP ignores the case of names, so names that differ only in case share the first spelling.
  const named = new Map<string, string[]>()
  const binary: string[] = []
  for (const [name, value] of pairs) {
    const values = named.get(name.toLowerCase())
    // A Kafka producer can store a null value, or a name that HTTP forbids. Such headers go into Record-Headers-Base64.
    if (value === null || !HEADER_NAME.test(name))
      binary.push(encodeURIComponent(name) + (value === null ? '' : `=${base64Of(value)}`))
    else if (typeof value !== 'string' || !isHeaderText(value) || /^[ \t]|[ \t]$/.test(value))
      binary.push(`${name}=${base64Of(value)}`)
    else if (values !== undefined) values.push(toWire(value))
    else named.set(name.toLowerCase(), (headers[httpNameOf(name)] = [toWire(value)]))
  }
  if (binary.length > 0) headers['Record-Headers-Base64'] = binary.join(', ')
}
