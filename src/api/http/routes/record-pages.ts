import type { OutgoingHttpHeaders } from 'node:http'
import { z } from '@hono/zod-openapi'

import type { Topic } from '../../../base/topic.ts'
import { termAt } from '../../../base/terms.ts'
import { ANONYMOUS } from '../../../services/access/principal.ts'
import { readNewestPage } from '../../service/read/newest-page.ts'
import {
  PAGE_BYTES,
  PAGE_RECORDS,
  readPartitionPage,
  readRecord,
  WAIT_MS_MAX,
  type PageRequest,
  type PartitionPage,
  type TopicPage,
} from '../../service/read/page.ts'
import { isCursor } from '../../../services/log/port/plain-from.ts'
import { findTarget } from '../../service/read/start.ts'
import { readTopicPage } from '../../service/read/topic-page.ts'
import { ALREADY_SENT, directEndpoint, endpoint, type Endpoint } from '../api/endpoint.ts'
import {
  consistency,
  durationParameter,
  freshnessOf,
  from,
  integerParameter,
  partitionParams,
  readAfter,
  recordParams,
  redirect,
  selectionShape,
  targetRequest,
  topicParams,
  until,
} from '../api/parameters.ts'
import {
  ARCHIVE_CODES,
  jsonResponse,
  PARTITION_MISSING,
  READ_CODES,
  redirectResponse,
  TOPIC_MISSING,
  valueContent,
  valueHeaderShape,
} from '../api/responses.ts'
import { pageSchema, topicPageSchema } from '../api/schemas.ts'
import { appendedAtMember, recordJson } from '../records/record-json.ts'
import { valueHeaders } from '../records/value-headers.ts'
import type { Exchange } from '../server/context.ts'
import { mayRunAsCode } from '../server/cors.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import { redirected, reserveUntilSent, sendJson, sendResponse } from '../server/response.ts'

/** The `max-age` of cacheable reads, in seconds. A cache may serve records for this long after they were trimmed or erased. */
const CACHED_S = 3_600
/** Increment this when the representation of records changes, to invalidate cached responses. */
const FORMAT_VERSION = 2

export const pageShape = {
  ...selectionShape,
  order: z.enum(['oldest', 'newest']).optional().openapi({
    description:
      '`newest` reads backwards: it returns the records before `from`, whose default becomes `latest`. Repeat it with each cursor.',
    default: 'oldest',
  }),
  limit: integerParameter('The maximum number of records.', PAGE_RECORDS),
  maxBytes: integerParameter(
    'The maximum size of the records. The first record is returned even if it is larger.',
    PAGE_BYTES,
  ),
  wait: durationParameter(
    'How long to wait if no record is available: `20s`, `500ms`, or a number of seconds. At most `60s`.',
    '20s',
    WAIT_MS_MAX,
  ),
}
const pageQuery = z.object({ from, until, consistency, redirect, ...pageShape })

const cacheHeaders = z.object({
  ETag: z.string().optional().describe('Present if the response never changes.'),
  'Cache-Control': z.string().optional(),
})
export const ifNoneMatch = readAfter.extend({
  'if-none-match': z.string().optional().describe('The ETag of a cached response.'),
})
const positionHeaderShape = {
  'Record-Slot': z.string().optional().describe('The Paxos slot that holds the record.'),
  'Record-Ballot': z
    .string()
    .optional()
    .describe('The ballot that first proposed that slot, as `configuration.round.broker`.'),
}
const notModified = { description: 'The cached response is still valid.', headers: cacheHeaders }

export const RECORD_PAGE_ENDPOINTS: readonly Endpoint[] = [
  directEndpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/partitions/{partition}/records',
      operationId: 'readPage',
      tags: ['records'],
      access: 'read-keys',
      summary: 'Read a page of records',
      description:
        'Returns only committed records. A start position that was trimmed or does not exist yet is an error: the ' +
        'broker never starts somewhere else. A complete page between two offsets has an ETag and omits the high ' +
        'watermark. If one end is a cursor, which names the topic’s history, the page is also `immutable`.',
      request: {
        params: partitionParams,
        headers: ifNoneMatch,
        query: pageQuery,
      },
      responses: {
        200: jsonResponse('The page; it may be empty.', pageSchema, cacheHeaders),
        304: notModified,
        307: redirectResponse,
      },
      problems: [...PARTITION_MISSING, ...READ_CODES],
    },
    async handle(exchange, { params: { topic: topicName, partition }, query, headers }) {
      const isNewest = query.order === 'newest'
      const wanted = targetRequest(topicName, { ...query, partition }, isNewest ? 'latest' : 'earliest')
      const target = await findTarget(exchange, { ...wanted, isBackward: isNewest })
      if (redirected(exchange, query, target.topic, [partition])) return
      const page = await (isNewest ? readNewestPage : readPartitionPage)(
        exchange,
        target,
        pageRequest(exchange, topicName, query, headers),
      )
      const { isImmutable, highWatermark } = page
      const caching = isImmutable
        ? cachingOf(
            exchange,
            target.topic,
            { ...page, count: page.items.length },
            isCursor(query.from) || isCursor(query.until),
          )
        : {}
      if (sentNotModified(exchange, headers['if-none-match'], caching)) return
      // A page with an ETag omits the high watermark and log start: they change, and a strong ETag promises identical bytes.
      const end = highWatermark === undefined ? '' : `"highWatermark":${highWatermark},`
      const live = isImmutable ? '' : `${end}"logStart":${page.logStart},`
      sendPage(exchange, page, `"nextOffset":${page.nextOffset},${live}`, caching)
    },
  }),
  directEndpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/records',
      operationId: 'readTopic',
      tags: ['records'],
      access: 'read-keys',
      summary: 'Read a page of records from all partitions',
      description:
        'Pages visit the partitions round-robin. Records of different partitions have no defined order. Pass the ' +
        'returned cursor as `from=cursor:…` to get the next page.',
      request: {
        params: topicParams,
        headers: readAfter,
        query: pageQuery,
      },
      responses: {
        200: jsonResponse('The page; it may be empty.', topicPageSchema),
        307: redirectResponse,
      },
      problems: [...TOPIC_MISSING, ...READ_CODES],
    },
    async handle(exchange, { params: { topic: topicName }, query, headers }) {
      const isNewest = query.order === 'newest'
      const wanted = targetRequest(topicName, query, isNewest ? 'latest' : 'earliest')
      const target = await findTarget(exchange, { ...wanted, isBackward: isNewest })
      if (redirected(exchange, query, target.topic, target.plan.keys())) return
      sendPage(
        exchange,
        await (isNewest ? readNewestPage : readTopicPage)(
          exchange,
          target,
          pageRequest(exchange, topicName, query, headers),
        ),
      )
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/partitions/{partition}/records/{offset}',
      operationId: 'readRecord',
      tags: ['records'],
      access: 'read-keys',
      summary: 'Read the value of one record as it was produced',
      description:
        'The response has the producer’s content type. Record headers are returned as `Record-Header-<name>`, except `traceparent`, `tracestate` and `ce-*`, which keep their names.',
      request: { params: recordParams, headers: ifNoneMatch, query: z.object({ consistency, redirect }) },
      responses: {
        200: {
          description: 'The value.',
          content: valueContent,
          headers: cacheHeaders.extend(valueHeaderShape).extend(positionHeaderShape),
        },
        304: notModified,
        307: redirectResponse,
        204: {
          description: 'The record is a tombstone: it has no value.',
          headers: z.object(positionHeaderShape),
        },
      },
      problems: [
        ...PARTITION_MISSING,
        'record-removed',
        'offset-trimmed',
        'offset-out-of-range',
        'no-leader',
        'no-quorum',
        'replica-behind',
        'replica-damaged',
        ...ARCHIVE_CODES,
      ],
    },
    handle: async ({ env: exchange, req }) => {
      const { topic: topicName, partition, offset } = req.valid('param')
      const [query, headers] = [req.valid('query'), req.valid('header')]
      const wanted = targetRequest(topicName, { partition, from: String(offset) }, 'earliest')
      const target = await findTarget(exchange, wanted)
      if (redirected(exchange, query, target.topic, [partition])) return ALREADY_SENT
      const { record, batch } = await readRecord(exchange, target, freshnessOf(query, headers))
      const sent = valueHeaders(partition, record)
      if (mayRunAsCode(exchange.incoming, record.contentType))
        sent['Content-Type'] = 'text/plain; charset=utf-8'
      // Omit the slot and ballot of a record that compaction has copied out of its original slot: the copy has no ballot.
      if (batch.ballot !== undefined)
        Object.assign(sent, { 'Record-Slot': String(batch.slot), 'Record-Ballot': batch.ballot })
      const range = { partition, fromOffset: offset, nextOffset: offset + 1, count: 1 }
      const status = record.form === 'tombstone' ? 204 : 200
      if (status === 200) Object.assign(sent, cachingOf(exchange, target.topic, range, false))
      if (sentNotModified(exchange, headers['if-none-match'], sent)) return ALREADY_SENT
      // Reserve the size of the whole batch, because the value is a view that keeps all of it in memory.
      reserveUntilSent(exchange, batch.byteLength)
      sendResponse(exchange.outgoing, { status, headers: sent, body: record.value })
      return ALREADY_SENT
    },
  }),
]

function pageRequest(
  { outgoing }: Exchange,
  topicName: string,
  query: z.output<z.ZodObject<typeof pageShape & { consistency: typeof consistency }>>,
  headers: z.output<typeof readAfter>,
): PageRequest<string> {
  const { limit = PAGE_RECORDS.default, maxBytes = PAGE_BYTES.default, wait = 0 } = query
  return {
    recordsMax: limit,
    bytesMax: maxBytes,
    waitMs: wait,
    left: wait === 0 ? undefined : disconnectSignal(outgoing),
    freshnessOf: freshnessOf(query, headers),
    encode: (partition, record, appendedAtMs) =>
      recordJson(topicName, partition, record, appendedAtMember(record, appendedAtMs)),
  }
}

/** Sends a page of records as JSON. `members` holds extra serialized fields, each followed by a comma. */
function sendPage(
  exchange: Exchange,
  page: TopicPage<string>,
  members = '',
  headers: OutgoingHttpHeaders = {},
): void {
  const scanned = page.scanned === undefined ? '' : `"scanned":${page.scanned},`
  const older = page.olderMayExist ? '"olderMayExist":true,' : ''
  const end = page.end === undefined ? '' : `"end":"${page.end}",`
  const fixed = page.until === undefined ? '' : `"until":"${page.until}",`
  const body = `{"records":[${page.items.join(',')}],${members}${scanned}${older}"upToDate":${page.upToDate},${end}${fixed}"cursor":"${page.cursor}"}`
  reserveUntilSent(exchange, body.length)
  sendJson(exchange.outgoing, 200, body, headers)
}

/**
 * The caching headers for a range of committed records. Caches may skip revalidation only if the URL has a cursor, which identifies the
 * topic's term. A topic name alone is not enough, because a new topic can reuse it.
 */
function cachingOf(
  { principal }: Exchange,
  topic: Topic,
  {
    partition,
    fromOffset,
    nextOffset,
    count,
  }: Pick<PartitionPage<string>, 'partition' | 'fromOffset' | 'nextOffset'> & { readonly count: number },
  namesTerm: boolean,
): OutgoingHttpHeaders {
  const freshness = namesTerm ? `max-age=${CACHED_S}, immutable` : 'no-cache'
  // If the offset range has gaps, add its record count to the ETag, so that the ETag changes when compaction or erasure removes more.
  const gaps = count === nextOffset - fromOffset ? '' : `-${count}`
  return {
    // The ETag needs only the last record's term, because that also determines the history of all earlier records.
    ETag: `"${FORMAT_VERSION}-${termAt(topic, partition, nextOffset - 1)}-${partition}-${fromOffset}-${nextOffset}${gaps}"`,
    // Only anonymous reads may be cached. A browser would otherwise keep protected records on its disk after a logout.
    'Cache-Control': principal.id === ANONYMOUS ? freshness : 'no-store',
    // Caches must distinguish origins, because cross-origin responses have additional CORS headers.
    Vary: 'Origin',
  }
}

/** Responds with 304 if If-None-Match, which uses weak comparison (RFC 9110, 13.1.2), has the ETag of `headers`. */
export function sentNotModified(
  { outgoing }: Exchange,
  requested: string | undefined,
  headers: OutgoingHttpHeaders,
): boolean {
  const { ETag: own } = headers
  if (requested === undefined || own === undefined) return false
  const tags = requested.split(',').map((tag) => tag.trim().replace(/^W\//, ''))
  if (!tags.some((tag) => tag === '*' || tag === own || `W/${tag}` === own)) return false
  sendResponse(outgoing, { status: 304, headers, body: '' })
  return true
}
