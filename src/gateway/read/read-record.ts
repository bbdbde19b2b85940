import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'

import { SynodError } from '../../errors.ts'
import type { RecordForm, StoredRecord } from '../../types/record.ts'
import { freshnessOf } from '../follow/read-level.ts'
import { isHeaderText, toWire } from '../records/record-draft.ts'
import { base64Of } from '../records/record-json.ts'
import { timeText } from '../records/timestamp.ts'
import { findPartition, findTopic } from '../records/topic-lookup.ts'
import { bytesOf, reserveUntilSent } from '../server/byte-budget.ts'
import { cacheHeaders, isNotModified } from '../server/caching.ts'
import type { RequestContext } from '../server/context.ts'
import type { Query } from '../server/request.ts'
import { redirected, sendResponse } from '../server/response.ts'
import { recordsFrom } from './read-page.ts'

const TYPE_OF_FORM: Readonly<Record<RecordForm, string>> = {
  json: 'application/json',
  text: 'text/plain; charset=utf-8',
  bytes: 'application/octet-stream',
  tombstone: 'application/octet-stream',
}

/** GET …/records/{offset}: the value as it was produced. */
export async function readRecord(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  { query }: { readonly query: Query },
): Promise<void> {
  const [topicName = '', partitionText = '', offsetText = ''] = context.params
  const topic = await findTopic(context, topicName)
  const partition = findPartition(topic, partitionText)
  const fromOffset = offsetOf(offsetText)
  if (redirected(response, context, { query, topic, partitions: [partition] })) return
  const freshness = freshnessOf(request, query)(partition)
  const bounds = { recordsMax: 1, bytesMax: 1, waitMs: 0, signal: undefined, freshness }
  const result = await context.ports.log.read({ topic, partition, fromOffset, ...bounds })
  const record = recordsFrom(result, fromOffset).next().value as StoredRecord | undefined
  if (record === undefined)
    throw new SynodError('offset-out-of-range', `Partition ${partition} ends at ${result.highWatermark}.`, {
      hint: `Wait for it: GET /v1/topics/${topic.name}/partitions/${partition}/records?from=${fromOffset}&wait=20s`,
      facts: { highWatermark: result.highWatermark },
    })
  const status = record.form === 'tombstone' ? 204 : 200
  if (response.destroyed) return
  const headers = headersOf(partition, record)
  if (status === 200) {
    const { clusterId } = context.ports.cluster
    const range = { topicId: topic.id, partition, fromOffset, nextOffset: fromOffset + 1 }
    Object.assign(headers, cacheHeaders({ ...range, clusterId, namesTopicId: false }))
    if (isNotModified(request, headers)) return sendResponse(response, { status: 304, headers, body: '' })
  }
  // The value is a view of its batch, and keeps the whole batch in memory.
  reserveUntilSent(context.responses, response, bytesOf(result))
  sendResponse(response, { status, headers, body: record.value })
}

function offsetOf(text: string): number {
  const offset = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(offset)) return offset
  throw new SynodError('invalid-parameter', `'${text.slice(0, 80)}' is not an offset.`, {
    hint: 'Records are numbered from 0 in each partition.',
  })
}

function headersOf(partition: number, record: StoredRecord): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = {
    'Record-Partition': String(partition),
    'Record-Offset': String(record.offset),
    'Record-Timestamp': timeText(record.timestampMs),
    // A value may be untrusted HTML, which must not run in the broker's origin.
    'Content-Security-Policy': "sandbox; default-src 'none'",
  }
  if (typeof record.key === 'string') headers['Record-Key'] = encodeURIComponent(record.key)
  else if (record.key !== undefined) headers['Record-Key-Base64'] = base64Of(record.key)
  if (record.form !== 'tombstone')
    headers['Content-Type'] =
      record.contentType === undefined ? TYPE_OF_FORM[record.form] : toWire(record.contentType)
  // HTTP strips spaces around a value, so such a value is sent as base64.
  // HTTP ignores the case of names, so names that differ only in case share the first spelling.
  const named = new Map<string, string[]>()
  const binary: string[] = []
  for (const [name, value] of record.headers) {
    const values = named.get(name.toLowerCase())
    if (typeof value !== 'string' || !isHeaderText(value) || /^[ \t]|[ \t]$/.test(value))
      binary.push(`${name}=${base64Of(value)}`)
    else if (values !== undefined) values.push(toWire(value))
    else named.set(name.toLowerCase(), (headers[`Record-Header-${name}`] = [toWire(value)]))
  }
  if (binary.length > 0) headers['Record-Headers-Base64'] = binary.join(', ')
  return headers
}
