import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import { SYSTEM_CLOCK } from '../../../base/time/clock.ts'
import { encodeCursor } from '../../service/read/cursor.ts'
import { encodeFairly, PARTITION_BYTES } from '../../service/read/scheduler.ts'
import { freshnessOf, type FreshnessOf } from '../follow/read-level.ts'
import { resolvePlan } from '../../service/read/start.ts'
import {
  awaitAny,
  readRoundRobin,
  type PartitionResult,
  type RoundRobinReads,
} from '../../service/read/page.ts'
import { CURSOR_PREFIX } from '../../service/read/start-position.ts'
import { findTarget, type ReadTarget } from '../follow/target.ts'
import { pageBounds, PageLines, pageWaitMs, type PageBounds } from '../records/page-bounds.ts'
import { recordJson } from '../records/record-json.ts'
import { admitAgain } from '../server/credentials.ts'
import { logOf, type RequestContext } from '../server/context.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import { watchRequest } from '../../service/shared/long-requests.ts'
import { ClientGone, type Query } from '../server/request.ts'
import { redirected, sendJson, reserveUntilSent } from '../server/response.ts'
import { bytesOf, knownEnd, recordsFrom } from './read-page.ts'

/** GET /v1/topics/{topic}/records: a page from all partitions, visited round-robin. */
export async function readTopic(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  { query }: { readonly query: Query },
): Promise<void> {
  const bounds = pageBounds(query)
  const waitMs = pageWaitMs(query)
  const target = await findTarget(context, {
    topicName: context.params[0] ?? '',
    partition: undefined,
    from: fromOf(query),
    fallback: 'earliest',
  })
  if (redirected(response, context, { query, topic: target.topic, partitions: target.plan.keys() })) return
  const wanted = freshnessOf(request, query)
  const positions = await startOffsets(context, target, wanted)
  let reads: RoundRobinReads = {
    topic: target.topic,
    positions,
    firstPartition: target.firstPartition,
    freshnessOf: wanted,
  }
  const places = context.account.take('readers', positions.size)
  if (response.destroyed) return places.release()
  response.once('close', () => places.release())
  let page = await fill(context, reads, bounds)
  if (page.isEmpty && waitMs > 0) {
    const signal = disconnectSignal(response, watchRequest(context, response, 'poll'))
    reads = await awaitAny({ log: logOf(context), topics: context.ports.topics }, reads, { waitMs, signal })
    if (!response.destroyed) page = await fill(context, reads, bounds)
  }
  if (response.destroyed) return
  admitAgain(context)
  reserveUntilSent(context, response, page.body.length)
  sendJson(response, 200, page.body)
}

function fromOf(query: Query): string | undefined {
  const from = query.get('from')
  const cursor = query.get('cursor')
  if (cursor === undefined) return from
  if (from === undefined) return `${CURSOR_PREFIX}${cursor}`
  throw new SynodError('invalid-parameter', "'from' and 'cursor' cannot be combined.", {
    hint: 'Send only the cursor of the previous page.',
  })
}

/** Resolves the start positions. Plain offsets are validated later, when their partition is read. */
async function startOffsets(
  context: RequestContext,
  { topic, plan }: ReadTarget,
  freshness: FreshnessOf,
): Promise<ReadonlyMap<number, number>> {
  const open = new Map([...plan].filter(([, { kind }]) => kind !== 'offset'))
  const found = await resolvePlan(context, { topic, plan: open }, SYSTEM_CLOCK, freshness)
  return new Map(
    [...plan].map(([partition, position]) => [
      partition,
      position.kind === 'offset' ? position.offset : (found.get(partition) ?? 0),
    ]),
  )
}

async function fill(
  context: RequestContext,
  reads: RoundRobinReads,
  bounds: PageBounds,
): Promise<{ readonly body: string; readonly isEmpty: boolean }> {
  const { topic } = reads
  const page = new PageLines(bounds)
  const positions = new Map(reads.positions)
  let { firstPartition } = reads
  let upToDate = true
  const room = () => ({ recordsMax: page.recordsLeft, bytesMax: page.bytesLeft })
  for await (const read of readRoundRobin(logOf(context), reads, room)) {
    if (context.account.isEnded) throw new ClientGone('The client disconnected before its page was read.')
    const nextOffset = await encodeFairly(context.account, bytesOf(read.result) + PARTITION_BYTES, () =>
      take(page, topic.name, read),
    )
    positions.set(read.partition, nextOffset)
    upToDate &&= nextOffset >= knownEnd(read.result)
    if (!page.isFull) continue
    // A partition whose first record did not fit goes first on the next page. Otherwise it could starve.
    const isServed = nextOffset > read.fromOffset
    firstPartition = isServed ? (read.partition + 1) % topic.partitions.length : read.partition
    upToDate &&= positions.size === 1
    break
  }
  const cursor = encodeCursor({ topicId: topic.id, isWholeTopic: true, positions, firstPartition })
  const body = `{"records":[${page.lines.join(',')}],"upToDate":${upToDate},"cursor":"${cursor}"}`
  return { body, isEmpty: page.lines.length === 0 }
}

/** Adds the records that fit, and returns the next offset. */
function take(
  page: PageLines,
  topicName: string,
  { partition, fromOffset, result }: PartitionResult,
): number {
  let nextOffset = fromOffset
  for (const record of recordsFrom(result, fromOffset)) {
    if (!page.add(recordJson(topicName, partition, record))) break
    nextOffset = record.offset + 1
  }
  return nextOffset
}
