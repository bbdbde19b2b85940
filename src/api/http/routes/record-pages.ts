import { z } from '@hono/zod-openapi'

import type { Endpoint } from '../api/endpoint.ts'
import {
  booleanParameter,
  consistency,
  durationParameter,
  from,
  integerParameter,
  partition,
  partitionParams,
  readAfter,
  recordParams,
  redirect,
  ticket,
  topicParams,
} from '../api/parameters.ts'
import {
  jsonResponse,
  PARTITION_MISSING,
  READ_CODES,
  redirectResponse,
  textResponse,
  TOPIC_MISSING,
  valueContent,
  valueHeaderShape,
} from '../api/responses.ts'
import { pageSchema, topicPageSchema } from '../api/schemas.ts'
import { PAGE_BYTES, PAGE_RECORDS } from '../records/page-bounds.ts'
import { handleEvents } from '../read/events.ts'
import { readPage } from '../read/read-page.ts'
import { readRecord } from '../read/read-record.ts'
import { readTopic } from '../read/read-topic.ts'
import { handleStream } from '../read/stream.ts'

const pageShape = {
  limit: integerParameter('The maximum number of records.', PAGE_RECORDS),
  maxBytes: integerParameter(
    'The maximum size of the records. The first record is returned even if it is larger.',
    PAGE_BYTES,
  ),
  wait: durationParameter(
    'How long to wait if no record is available: `20s`, `500ms`, or a number of seconds. At most `60s`.',
    '20s',
  ),
}

const cacheHeaders = z.object({
  ETag: z.string().optional().describe('Present if the response never changes.'),
  'Cache-Control': z.string().optional(),
})
const ifNoneMatch = readAfter.extend({
  'if-none-match': z.string().optional().describe('The ETag of a cached response.'),
})
const placeHeaderShape = {
  'Record-Slot': z.string().optional().describe('The Paxos slot that holds the record.'),
  'Record-Ballot': z
    .string()
    .optional()
    .describe('The ballot that first proposed that slot, as `configuration.round.broker`.'),
}
const notModified = { description: 'The cached response is still valid.', headers: cacheHeaders }

export const READ_ENDPOINTS: readonly Endpoint[] = [
  {
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/partitions/{partition}/records',
      operationId: 'readPage',
      tags: ['records'],
      access: 'read',
      summary: 'Read a page of records',
      description:
        'Returns only committed records. A start position that was trimmed or does not exist yet is an error: the ' +
        'broker never starts somewhere else.',
      request: {
        params: partitionParams,
        headers: ifNoneMatch,
        query: z.object({
          from,
          until: z
            .string()
            .max(8_200)
            .optional()
            .openapi({
              description:
                'The end position (exclusive), in any form of `from`. A complete page between two offsets has an ' +
                'ETag and omits the high watermark. If one end is a cursor, which contains the topic id, the page is also ' +
                '`immutable`.',
              example: '100',
            }),
          consistency,
          redirect,
          ...pageShape,
        }),
      },
      responses: {
        200: jsonResponse('The page; it may be empty.', pageSchema, cacheHeaders),
        304: notModified,
        307: redirectResponse,
      },
      problems: [...PARTITION_MISSING, ...READ_CODES],
    },
    handle: readPage,
  },
  {
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/records',
      operationId: 'readTopic',
      tags: ['records'],
      access: 'read',
      summary: 'Read a page of records from all partitions',
      description:
        'Pages visit the partitions round-robin. Records of different partitions have no defined order. Pass the ' +
        'returned cursor to get the next page.',
      request: {
        params: topicParams,
        headers: readAfter,
        query: z.object({
          from,
          cursor: z
            .string()
            .max(8_192)
            .optional()
            .describe('The cursor of the previous page. Use it instead of `from`.'),
          consistency,
          redirect,
          ...pageShape,
        }),
      },
      responses: {
        200: jsonResponse('The page; it may be empty.', topicPageSchema),
        307: redirectResponse,
      },
      problems: [...TOPIC_MISSING, ...READ_CODES],
    },
    handle: readTopic,
  },
  {
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/partitions/{partition}/records/{offset}',
      operationId: 'readRecord',
      tags: ['records'],
      access: 'read',
      summary: 'Read the value of one record as it was produced',
      description:
        'The response has the producer’s content type. Record headers are returned as `Record-Header-<name>`.',
      request: { params: recordParams, headers: ifNoneMatch, query: z.object({ consistency, redirect }) },
      responses: {
        200: {
          description: 'The value.',
          content: valueContent,
          headers: cacheHeaders.extend(valueHeaderShape).extend(placeHeaderShape),
        },
        304: notModified,
        307: redirectResponse,
        204: {
          description: 'The record is a tombstone: it has no value.',
          headers: z.object(placeHeaderShape),
        },
      },
      problems: [
        ...PARTITION_MISSING,
        'offset-trimmed',
        'offset-out-of-range',
        'no-leader',
        'no-quorum',
        'replica-behind',
        'replica-damaged',
      ],
    },
    handle: readRecord,
  },
  {
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/stream',
      operationId: 'streamTopic',
      tags: ['records'],
      access: 'read',
      summary: 'Read records as they arrive, one JSON object per line',
      description:
        'Each line is a `Record`. Skip blank lines: the broker sends one after every 15 idle seconds. If the ' +
        'stream fails after it has started, the broker sends `{"problem": …}` and aborts the connection.',
      request: {
        params: topicParams,
        headers: readAfter,
        query: z.object({
          from,
          follow: booleanParameter(
            '`false` stops at the current end of the topic, and makes `earliest` the default for `from`.',
            'true',
          ),
          partition,
          consistency,
          redirect,
        }),
      },
      responses: {
        200: textResponse('The records.', 'application/x-ndjson'),
        307: redirectResponse,
      },
      problems: [...PARTITION_MISSING, ...READ_CODES],
    },
    isStream: true,
    handle: handleStream,
  },
  {
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/events',
      operationId: 'followEvents',
      tags: ['records'],
      access: 'read',
      summary: 'Read records as they arrive, as server-sent events',
      description:
        'For EventSource. Each event is a `Record`, and its id is the cursor after that record, so a browser that ' +
        'reconnects neither skips nor repeats records. The broker sends a comment after every 15 idle seconds. If ' +
        'the records at the cursor are gone, a `reset` event gives the `reason` (and after a trim, the number ' +
        '`lost`), and the stream continues at the earliest record. A failure ends the stream with a `problem` ' +
        'event. If `Accept` includes `text/event-stream`, a transient failure or a missing topic is always ' +
        'reported that way, with status 200, because any other status stops an EventSource permanently.',
      request: {
        params: topicParams,
        headers: readAfter.extend({
          'last-event-id': z
            .string()
            .optional()
            .describe('The id of the last event received. Overrides `from`.'),
        }),
        query: z.object({
          from,
          partition,
          consistency,
          redirect,
          ticket,
          lastEventId: z
            .string()
            .max(8_192)
            .optional()
            .describe('Last-Event-ID for EventSource polyfills. The header takes precedence.'),
        }),
      },
      responses: {
        200: textResponse('The events.', 'text/event-stream'),
        307: redirectResponse,
      },
      problems: [...PARTITION_MISSING, ...READ_CODES],
    },
    isStream: true,
    handle: handleEvents,
  },
]
