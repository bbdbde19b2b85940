import type { IncomingMessage, ServerResponse } from 'node:http'

import { parseBatch } from '../records/batch-body.ts'
import { findTopicFor, storeBatch } from '../records/receipts.ts'
import { wholeNumber } from '../server/request.ts'
import { redirected, sendProduced } from '../server/response.ts'
import {
  append,
  checkRecord,
  possiblePartitions,
  choosePartition,
  producedHeaders,
  receiptJson,
  parseAppendOptions,
  type ProduceInput,
} from '../../service/produce/plan.ts'
import type { RequestContext } from '../server/context.ts'
import { draftFromRequest } from '../records/record-draft.ts'

/** POST /v1/topics/{topic}/records: the body is the value. */
export async function produceRecord(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  input: ProduceInput,
): Promise<void> {
  const { query, body, parts } = input
  const draft = draftFromRequest(request, body, query)
  const named = wholeNumber(query, 'partition', { min: 0, max: 99_999 })
  const appendOptions = parseAppendOptions(request, context.search, input)
  const topic = await parts.creator.findOrCreate(context, context.params[0] ?? '')
  checkRecord(context, topic, draft)
  const placed = { draft, partition: named }
  const partitions = possiblePartitions([placed], topic, appendOptions)
  if (redirected(response, context, { query, topic, partitions })) return
  const partition = choosePartition(placed, topic, appendOptions, () => parts.sticky.next(topic))
  const receipt = await append(context, topic, appendOptions, { partition, drafts: [draft] })
  sendProduced(response, context, {
    status: receipt.duplicate ? 200 : 201,
    headers: producedHeaders([receipt], appendOptions),
    body: receiptJson(topic, partition, { receipt, index: 0, draft }),
  })
}

/** POST /v1/topics/{topic}/batches: atomic per partition, but not across partitions. */
export async function produceBatch(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  input: ProduceInput,
): Promise<void> {
  const appendOptions = parseAppendOptions(request, context.search, input)
  const placed = parseBatch(input.body)
  const topic = await findTopicFor(context, input.parts, { topicName: context.params[0] ?? '', placed })
  const asked = { query: input.query, topic, partitions: possiblePartitions(placed, topic, appendOptions) }
  if (redirected(response, context, asked)) return
  const { receipts, results } = await storeBatch(context, input.parts, { topic, appendOptions, placed })
  sendProduced(response, context, {
    status: receipts.every(({ duplicate }) => duplicate) ? 200 : 201,
    headers: producedHeaders(receipts, appendOptions),
    body: `{"results":[${results.join(',')}]}`,
  })
}
