import type { IncomingMessage, ServerResponse } from 'node:http'

import { SYSTEM_CLOCK } from '../../../base/time/clock.ts'
import { ndjsonFrom } from '../records/encoded-batch.ts'
import { TopicFollower, type Chunk } from '../../service/read/follower.ts'
import { freshnessOf } from '../follow/read-level.ts'
import { resolvePlan } from '../../service/read/start.ts'
import { findTarget, type ReadTarget } from '../follow/target.ts'
import { logOf, type RequestContext } from '../server/context.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import { watchRequest } from '../../service/shared/long-requests.ts'
import { choice } from '../server/request.ts'
import { abortWithProblem, redirected, streamHeaders } from '../server/response.ts'
import { streamRecords, type StreamInput } from '../routes/record-streams.ts'

const CHUNK_BYTES_MAX = 256 * 1024

/**
 * Streams records as NDJSON. Throws until the headers are sent; later failures abort the response after a problem line.
 * A client that stops reading pauses the stream, and ConnectionTracker eventually disconnects it.
 */
export async function handleStream(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  { query, timers = SYSTEM_CLOCK }: StreamInput,
): Promise<void> {
  const { topics } = context.ports
  const log = logOf(context)
  const follows = choice(query, 'follow', ['true', 'false']) !== 'false'
  const target = await findTarget(context, {
    topicName: context.params[0] ?? '',
    partition: query.get('partition'),
    from: query.get('from'),
    fallback: follows ? 'latest' : 'earliest',
  })
  if (redirected(response, context, { query, topic: target.topic, partitions: target.plan.keys() })) return
  const wanted = freshnessOf(request, query)
  const ends = follows ? undefined : await resolvePlan(context, atLatest(target), timers, wanted)
  const starts = await resolvePlan(context, target, timers, wanted)
  const ended = watchRequest(context, response, 'stream')
  ended.throwIfAborted()
  const follower = new TopicFollower(log, target.topic, starts, {
    account: context.account,
    ends,
    bytesMax: CHUNK_BYTES_MAX,
    timers,
    topics: follows && target.isWholeTopic ? topics : undefined,
  })
  response.writeHead(200, streamHeaders('application/x-ndjson'))
  response.flushHeaders()
  if (request.method === 'HEAD' || response.destroyed) {
    follower.stop()
    response.end()
    return
  }
  const topicName = target.topic.name
  const problem = await streamRecords(follower, response, {
    context,
    timers,
    pieces: (chunk) => lines(topicName, chunk),
    left: follows ? disconnectSignal(response) : undefined,
    ended,
    heartbeat: '\n',
  })
  if (problem === undefined) response.end()
  else abortWithProblem(response, problem, context.options)
}

/** The same partitions, positioned at their high watermarks. */
function atLatest(target: ReadTarget): ReadTarget {
  const partitions = [...target.plan.keys()]
  return { ...target, plan: new Map(partitions.map((partition) => [partition, { kind: 'latest' }])) }
}

function* lines(topicName: string, { partition, batches, fromOffset }: Chunk): Generator<Buffer> {
  for (const batch of batches) yield ndjsonFrom(topicName, partition, batch, fromOffset)
}
