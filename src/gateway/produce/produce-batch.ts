import type { IncomingMessage, ServerResponse } from 'node:http'

import { findTopicFor, storeBatch } from '../records/store-batch.ts'
import { redirected, sendProduced } from '../server/response.ts'
import {
  possiblePartitions,
  producedHeaders,
  parseAppendOptions,
  type ProduceInput,
} from '../records/append.ts'
import { parseBatch } from '../records/batch-body.ts'
import type { RequestContext } from '../server/context.ts'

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
