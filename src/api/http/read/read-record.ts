import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import type { StoredRecord } from '../../../services/log/port/record.ts'
import { freshnessOf } from '../follow/read-level.ts'
import { findPartition, findTopic } from '../../service/topics.ts'
import { valueHeaders } from '../records/value-headers.ts'
import { cacheHeaders, isNotModified } from '../server/caching.ts'
import { admitAgain } from '../server/credentials.ts'
import { logOf, type RequestContext } from '../server/context.ts'
import { mayRunAsCode } from '../server/cors.ts'
import type { Query } from '../server/request.ts'
import { redirected, sendResponse, reserveUntilSent } from '../server/response.ts'
import { bytesOf, recordsFrom } from './read-page.ts'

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
  const bounds = { topic, partition, fromOffset, recordsMax: 1, bytesMax: 1, waitMs: 0, signal: undefined }
  const log = logOf(context)
  let result = await log.read({ ...bounds, freshness })
  // This replica may lack a record that exists. Only the leader can say that it does not.
  if (result.batches.length === 0 && freshness?.consistency !== 'linearizable')
    result = await log.read({ ...bounds, freshness: { consistency: 'linearizable' } })
  admitAgain(context)
  const record = recordsFrom(result, fromOffset).next().value as StoredRecord | undefined
  if (record === undefined)
    throw new SynodError('offset-out-of-range', `Partition ${partition} ends at ${result.highWatermark}.`, {
      hint: `Wait for it: GET /v1/topics/${topic.name}/partitions/${partition}/records?from=${fromOffset}&wait=20s`,
      facts: { highWatermark: result.highWatermark },
    })
  const status = record.form === 'tombstone' ? 204 : 200
  if (response.destroyed) return
  const headers = valueHeaders(partition, record)
  if (mayRunAsCode(request, record.contentType)) headers['Content-Type'] = 'text/plain; charset=utf-8'
  const { slot, ballot } = result.batches[0] ?? {}
  if (slot !== undefined) Object.assign(headers, { 'Record-Slot': String(slot), 'Record-Ballot': ballot })
  if (status === 200) {
    const { clusterId } = context.ports.cluster
    const range = { topicId: topic.id, partition, fromOffset, nextOffset: fromOffset + 1 }
    Object.assign(
      headers,
      cacheHeaders({ ...range, clusterId, namesTopicId: false, principal: context.principal }),
    )
    if (isNotModified(request, headers)) return sendResponse(response, { status: 304, headers, body: '' })
  }
  // The value is a view of its batch, and keeps the whole batch in memory.
  reserveUntilSent(context, response, bytesOf(result))
  sendResponse(response, { status, headers, body: record.value })
}

function offsetOf(text: string): number {
  const offset = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(offset)) return offset
  throw new SynodError('invalid-parameter', `'${text.slice(0, 80)}' is not an offset.`, {
    hint: 'Records are numbered from 0 in each partition.',
  })
}
