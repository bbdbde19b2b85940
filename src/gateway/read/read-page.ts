import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'

import { SynodError } from '../../errors.ts'
import { invariant } from '../../types/invariant.ts'
import type { StoredRecord } from '../../types/record.ts'
import type { Topic } from '../../types/topic.ts'
import { encodeCursor } from '../follow/cursor.ts'
import { READER_SCHEDULER } from '../follow/fair-scheduler.ts'
import { freshnessOf, type FreshnessOf } from '../follow/read-level.ts'
import { CURSOR_PREFIX, parseFrom } from '../follow/start-position.ts'
import { findTarget, type ReadTarget } from '../follow/target.ts'
import type { Freshness, ReadResult } from '../ports.ts'
import { recordJson } from '../records/record-json.ts'
import { bytesOf, reserveUntilSent, takeBytes } from '../server/byte-budget.ts'
import { cacheHeaders, isNotModified, type ImmutableRange } from '../server/caching.ts'
import type { RequestContext } from '../server/context.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import type { Query } from '../server/request.ts'
import { redirected, sendJson, sendResponse } from '../server/response.ts'
import { pageBounds, PageLines, pageWaitMs, type PageBounds } from './page-bounds.ts'

/** GET …/partitions/{p}/records: one page, which may be empty. */
export async function readPage(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  { query }: { readonly query: Query },
): Promise<void> {
  const bounds = pageBounds(query)
  const waitMs = pageWaitMs(query)
  const target = await findTarget(context.ports.topics, {
    topicName: context.params[0] ?? '',
    partition: context.params[1] ?? '',
    from: query.get('from'),
    fallback: 'earliest',
    host: context.host,
  })
  if (redirected(response, context, { query, topic: target.topic, partitions: target.plan.keys() })) return
  const { topic } = target
  const wanted = freshnessOf(request, query)
  const [partition, fromOffset] = await startOf(context, target, wanted)
  const freshness = wanted(partition)
  const untilOffset = await endOf(context, target, { until: query.get('until'), freshness })
  const longestWaitMs = fromOffset < untilOffset ? waitMs : 0
  const signal = longestWaitMs === 0 ? undefined : disconnectSignal(response, context.closing)
  const read = (longestMs: number) =>
    context.ports.log.read({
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
      // If a shutdown or half-close interrupts the wait, respond with the records that are available now.
      if (signal?.aborted === true && !response.destroyed && !(error instanceof SynodError)) return read(0)
      throw error
    })
    if (response.destroyed) return
    const range = { fromOffset, untilOffset, isFixed: isFixed(target, query) }
    const namesTopicId = ['from', 'until'].some((end) => query.get(end)?.startsWith(CURSOR_PREFIX))
    const caching = { clusterId: context.ports.cluster.clusterId, namesTopicId }
    const page = await encode(context, result, () =>
      pageOf(topic, partition, { range, result, bounds, caching }),
    )
    if (response.destroyed) return
    if (isNotModified(request, page.headers))
      return sendResponse(response, { status: 304, headers: page.headers, body: '' })
    reserveUntilSent(context.responses, response, page.body.length)
    sendJson(response, 200, page.body, page.headers)
  } catch (error) {
    if (!response.destroyed) throw error
  }
}

/** Reserves memory for the read result while the page is encoded. Errors: 'overloaded'. */
export async function encode<Encoded>(
  context: RequestContext,
  result: ReadResult,
  page: () => Encoded,
): Promise<Encoded> {
  const byteCount = bytesOf(result)
  takeBytes(context.responses, byteCount)
  try {
    await READER_SCHEDULER.enter(byteCount)
    return page()
  } finally {
    context.responses.give(byteCount)
  }
}

/** Resolves `from`. Errors: those of the log. */
async function startOf(
  { ports }: RequestContext,
  { topic, plan }: ReadTarget,
  freshnessOf: FreshnessOf,
): Promise<[partition: number, fromOffset: number]> {
  const [start, ...more] = plan
  invariant(start !== undefined && more.length === 0, 'A partition page must read exactly one partition.')
  const [partition, position] = start
  const isOffset = position.kind === 'offset'
  if (isOffset) return [partition, position.offset]
  return [partition, await ports.log.resolve(topic, partition, position, freshnessOf(partition))]
}

/** Resolves `until`, or returns infinity without it. Errors: 'invalid-offset', those of the log. */
async function endOf(
  { ports }: RequestContext,
  { topic, plan }: ReadTarget,
  { until, freshness }: { readonly until: string | undefined; readonly freshness: Freshness | undefined },
): Promise<number> {
  if (until === undefined) return Number.POSITIVE_INFINITY
  const partitions = [...plan.keys()]
  const [end] = parseFrom(until, { topic, partitions, fallback: 'latest' })
  invariant(end !== undefined, 'A partition page must read exactly one partition.')
  const [partition, position] = end
  return position.kind === 'offset'
    ? position.offset
    : ports.log.resolve(topic, partition, position, freshness)
}

/** Whether both ends are offsets, so that the URL always means the same range. */
function isFixed({ topic, plan }: ReadTarget, query: Query): boolean {
  const until = query.get('until')
  if (until === undefined) return false
  const ends = parseFrom(until, { topic, partitions: [...plan.keys()], fallback: 'latest' })
  return [...plan.values(), ...ends.values()].every(({ kind }) => kind === 'offset')
}

interface PageSource {
  readonly range: { readonly fromOffset: number; readonly untilOffset: number; readonly isFixed: boolean }
  readonly result: ReadResult
  readonly bounds: PageBounds
  readonly caching: Pick<ImmutableRange, 'clusterId' | 'namesTopicId'>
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
  const upToDate = nextOffset >= (isImmutable ? untilOffset : Math.min(untilOffset, result.highWatermark))
  const positions = new Map([[partition, nextOffset]])
  const cursor = encodeCursor({ topicId: topic.id, isWholeTopic: false, positions, firstPartition: 0 })
  const live = `"highWatermark":${result.highWatermark},"logStart":${result.logStart},`
  return {
    body:
      `{"records":[${page.lines.join(',')}],"nextOffset":${nextOffset},${isImmutable ? '' : live}` +
      `"upToDate":${upToDate},"cursor":"${cursor}"}`,
    headers: isImmutable
      ? cacheHeaders({ ...caching, topicId: topic.id, partition, fromOffset, nextOffset })
      : {},
  }
}

/** Skips the records before `fromOffset`, which the first batch may contain. */
export function* recordsFrom(result: ReadResult, fromOffset: number): Generator<StoredRecord> {
  for (const batch of result.batches) {
    for (const record of batch.records) if (record.offset >= fromOffset) yield record
  }
}
