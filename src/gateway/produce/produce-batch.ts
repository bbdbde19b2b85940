import type { IncomingMessage, ServerResponse } from 'node:http'

import { findTopicFor, storeBatch } from '../records/store-batch.ts'
import { redirected, sendProduced } from '../server/response.ts'
import { mayReach, producedHeaders, termsOf, type ProduceInput } from '../records/append.ts'
import { parseBatch } from '../records/batch-body.ts'
import type { RequestContext } from '../server/context.ts'

/** POST /v1/topics/{topic}/batches: records for several partitions, each partition's part by itself. */
export async function produceBatch(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  input: ProduceInput,
): Promise<void> {
  const terms = termsOf(request, context.search, input)
  const placed = parseBatch(input.body)
  const topic = await findTopicFor(context, input.parts, { topicName: context.params[0] ?? '', placed })
  const asked = { query: input.query, topic, partitions: mayReach(placed, topic, terms) }
  if (redirected(response, context, asked)) return
  const { receipts, results } = await storeBatch(context, input.parts, { topic, terms, placed })
  sendProduced(response, context, {
    status: receipts.every(({ duplicate }) => duplicate) ? 200 : 201,
    headers: producedHeaders(receipts, terms),
    body: `{"results":[${results.join(',')}]}`,
  })
}
