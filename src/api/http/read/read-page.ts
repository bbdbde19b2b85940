import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import type { StoredRecord } from '../../../services/log/port/record.ts'
import type { Topic } from '../../../base/topic.ts'
import { encodeCursor } from '../../service/read/cursor.ts'
import { encodeFairly } from '../../service/read/scheduler.ts'
import { freshnessOf } from '../follow/read-level.ts'
import { CURSOR_PREFIX, parseFrom } from '../../service/read/start-position.ts'
import { findTarget } from '../follow/target.ts'
import type { ReadResult, StartPosition } from '../../../services/log/port/log.ts'
import { pageBounds, PageLines, pageWaitMs, type PageBounds } from '../records/page-bounds.ts'
import { recordJson } from '../records/record-json.ts'
import { cacheHeaders, isNotModified, type ImmutableRange } from '../server/caching.ts'
import { admitAgain } from '../server/credentials.ts'
import { logOf, type RequestContext } from '../server/context.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import { watchRequest } from '../../service/shared/long-requests.ts'
import type { Query } from '../server/request.ts'
import { redirected, sendJson, sendResponse, reserveUntilSent } from '../server/response.ts'

/** GET …/partitions/{p}/records: one page, which may be empty. */
export async function readPage(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  { query }: { readonly query: Query },
): Promise<void> {
  const bounds = pageBounds(query)
  const waitMs = pageWaitMs(query)
  const target = await findTarget(context, {
    topicName: context.params[0] ?? '',
    partition: context.params[1] ?? '',
    from: query.get('from'),
    fallback: 'earliest',
  })
  if (redirected(response, context, { query, topic: target.topic, partitions: target.plan.keys() })) return
  const { topic } = target
  const wanted = freshnessOf(request, query)
  const [first, ...more] = target.plan
  invariant(first !== undefined && more.length === 0, 'A partition page must read exactly one partition.')
  const [partition, start] = first
  const freshness = wanted(partition)
  const offsetOf = async (position: StartPosition) =>
    position.kind === 'offset'
      ? position.offset
      : logOf(context).resolve(topic, partition, position, freshness)
  const fromOffset = await offsetOf(start)
  const end = endOf(query, topic, partition)
  const untilOffset = end === undefined ? Infinity : await offsetOf(end)
  const longestWaitMs = fromOffset < untilOffset ? waitMs : 0
  const signal =
    longestWaitMs === 0 ? undefined : disconnectSignal(response, watchRequest(context, response, 'poll'))
  const read = (longestMs: number) =>
    logOf(context).read({
      topic,
      partition,
      fromOffset,
      ...bounds,
      waitMs: longestMs,
      signal: longestMs === 0 ? undefined : signal,
      freshness,
    })
  try {
    const result = await read(longestWaitMs).catch((error: unknown) => {
      // If the wait is interrupted, respond with the records that are available now.
      if (signal?.aborted === true && !response.destroyed && !(error instanceof SynodError)) return read(0)
      throw error
    })
    if (response.destroyed) return
    // If both ends are offsets, the URL always means the same range.
    const range = { fromOffset, untilOffset, isFixed: start.kind === 'offset' && end?.kind === 'offset' }
    const namesTopicId = ['from', 'until'].some((name) => query.get(name)?.startsWith(CURSOR_PREFIX))
    const caching = { clusterId: context.ports.cluster.clusterId, namesTopicId, principal: context.principal }
    const page = await encodeFairly(context.account, bytesOf(result), () =>
      pageOf(topic, partition, { range, result, bounds, caching }),
    )
    if (response.destroyed) return
    admitAgain(context)
    if (isNotModified(request, page.headers))
      return sendResponse(response, { status: 304, headers: page.headers, body: '' })
    reserveUntilSent(context, response, page.body.length)
    sendJson(response, 200, page.body, page.headers)
  } catch (error) {
    if (!response.destroyed) throw error
  }
}

/** Parses `until`. Errors: 'invalid-offset'. */
function endOf(query: Query, topic: Topic, partition: number): StartPosition | undefined {
  const until = query.get('until')
  if (until === undefined) return undefined
  const end = parseFrom(until, { topic, partitions: [partition], fallback: 'latest' }).get(partition)
  invariant(end !== undefined, 'A plan covers the requested partition.')
  return end
}

interface PageSource {
  readonly range: { readonly fromOffset: number; readonly untilOffset: number; readonly isFixed: boolean }
  readonly result: ReadResult
  readonly bounds: PageBounds
  readonly caching: Pick<ImmutableRange, 'clusterId' | 'namesTopicId' | 'principal'>
}

/** A complete page with fixed ends is cacheable, so it omits the high watermark and log start, which change. */
function pageOf(
  topic: Topic,
  partition: number,
  { range, result, bounds, caching }: PageSource,
): { readonly body: string; readonly headers: OutgoingHttpHeaders } {
  const { fromOffset, untilOffset } = range
  const page = new PageLines(bounds)
  let nextOffset = fromOffset
  for (const record of recordsFrom(result, fromOffset)) {
    if (record.offset >= untilOffset || !page.add(recordJson(topic.name, partition, record))) break
    nextOffset = record.offset + 1
  }
  const isWhole = page.hasAllRecords || (nextOffset === untilOffset && nextOffset > fromOffset)
  const isImmutable = range.isFixed && isWhole
  const upToDate = nextOffset >= (isImmutable ? untilOffset : Math.min(untilOffset, knownEnd(result)))
  const positions = new Map([[partition, nextOffset]])
  const cursor = encodeCursor({ topicId: topic.id, isWholeTopic: false, positions, firstPartition: 0 })
  const end = result.isPartial === true ? '' : `"highWatermark":${result.highWatermark},`
  const live = `${end}"logStart":${result.logStart},`
  return {
    body:
      `{"records":[${page.lines.join(',')}],"nextOffset":${nextOffset},${isImmutable ? '' : live}` +
      `"upToDate":${upToDate},"cursor":"${cursor}"}`,
    headers: isImmutable
      ? cacheHeaders({ ...caching, topicId: topic.id, partition, fromOffset, nextOffset })
      : {},
  }
}

/** The offset at which a reader is up to date. */
export function knownEnd({ highWatermark, isPartial }: ReadResult): number {
  return isPartial === true ? Infinity : highWatermark
}

/** Skips the records before `fromOffset`, which the first batch may contain. */
export function* recordsFrom(result: ReadResult, fromOffset: number): Generator<StoredRecord> {
  for (const batch of result.batches) {
    for (const record of batch.records) if (record.offset >= fromOffset) yield record
  }
}

/** The memory that a read result holds. It always consists of whole batches. */
export function bytesOf(result: ReadResult): number {
  return result.batches.reduce((sum, batch) => sum + batch.byteLength, 0)
}
