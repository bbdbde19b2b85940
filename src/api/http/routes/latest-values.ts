import { z } from '@hono/zod-openapi'

import { invalidParameter, hasCode, SynodError } from '../../../base/errors.ts'
import { NO_VALUE } from '../../../services/log/port/keys.ts'
import type { RecordDraft, TextOrBytes } from '../../../services/log/port/record.ts'
import { planValue, readLatestValue } from '../../service/keys/latest-values.ts'
import { readTablePage } from '../../service/keys/table.ts'
import type { PlacedDraft } from '../../service/produce/plan.ts'
import { checkKey, KEY_BYTES_MAX } from '../../service/produce/record-limits.ts'
import { ProduceRequest } from '../../service/produce/write.ts'
import { CURSOR_TEXT_MAX } from '../../service/read/cursor.ts'
import { withLatestTerms } from '../../service/read/history.ts'
import { PAGE_BYTES, PAGE_RECORDS } from '../../service/read/page.ts'
import { appendOptionsOf, idempotencyHeaders } from '../api/append-options.ts'
import { ALREADY_SENT, directEndpoint, endpoint, type Endpoint } from '../api/endpoint.ts'
import { onlyCreates, onlyCreateShape } from '../api/etag.ts'
import { keyConditionOf, keyEtag } from '../records/key-etag.ts'
import { consistency, freshnessOf, readAfter, redirect, topicParams } from '../api/parameters.ts'
import {
  jsonResponse,
  KEY_INDEX_CODES,
  READ_CODES,
  redirectResponse,
  TOPIC_MISSING,
  valueContent,
  valueHeaderShape,
} from '../api/responses.ts'
import { receiptSchema, recordSchema } from '../api/schemas.ts'
import { contextOf, withContext } from '../records/inherited-headers.ts'
import { resultsJson } from '../records/receipts.ts'
import { draftFromRequest } from '../records/record-draft.ts'
import { recordJson } from '../records/record-json.ts'
import { valueHeaders } from '../records/value-headers.ts'
import type { ApiRequest } from '../server/context.ts'
import { mayRunAsCode } from '../server/cors.ts'
import { reserveUntilSent, sendJson, sendResponse, type TextResponse } from '../server/response.ts'
import {
  acks,
  APPEND_CODES,
  producedHeaders,
  receipts,
  recordBody,
  recordHeaderShape,
  redirectionOf,
  replayedHeaders,
} from './produce.ts'
import { ifNoneMatch, pageShape, sentNotModified } from './record-pages.ts'

const keyParams = topicParams.extend({
  key: z.string().openapi({ description: 'The key, percent-encoded: `a/b` is `a%2Fb`.', example: 'ada' }),
})
const keyEncoding = z.enum(['text', 'base64url']).optional().openapi({
  description:
    'With `base64url`, the key in the path is in that encoding. Use it for bytes, and for the keys `.` and `..`.',
  default: 'text',
})
const etagShape = { ETag: z.string().optional().describe('Identifies this value of the key, for If-Match.') }
const writeQuery = z.object({ keyEncoding, acks, redirect })
const writeHeaders = idempotencyHeaders.extend({
  'if-match': z
    .string()
    .optional()
    .describe('Write only if the key still has the value with this ETag. `*` stands for any value.'),
  ...onlyCreateShape,
})
const WRITE_CODES = [...APPEND_CODES, ...KEY_INDEX_CODES, 'key-changed'] as const
const CONDITIONS =
  'If a condition does not hold, the response is 412, with the current ETag if the key has a value. A retry with the ' +
  'same Idempotency-Key gets the first receipt.'

const tablePageSchema = z
  .object({
    records: z.array(recordSchema),
    nextPageToken: z
      .string()
      .optional()
      .describe('The `pageToken` for the next page. Omitted on the last page.'),
    cursor: z.string().describe('After the last page, follow the changes with `from=cursor:…`.'),
  })
  .openapi('ValueList')

export const LATEST_VALUE_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/values',
      operationId: 'listValues',
      tags: ['values'],
      access: 'read-keys',
      summary: 'List the latest record of each key',
      description:
        'All pages show the topic as it was at the first page, in the order of partitions and offsets. Deleted keys are ' +
        'left out. A page may be short or empty: only a missing `nextPageToken` marks the end. The topic needs `keyIndex`.',
      request: {
        params: topicParams,
        headers: readAfter,
        query: z.object({
          keyPrefix: z.string().max(KEY_BYTES_MAX).optional().describe('List only keys with this prefix.'),
          pageToken: z
            .string()
            .max(CURSOR_TEXT_MAX + 32)
            .optional()
            .describe('The `nextPageToken` of the previous page. Repeat `keyPrefix` with it.'),
          limit: pageShape.limit,
          maxBytes: pageShape.maxBytes,
          consistency,
        }),
      },
      responses: { 200: jsonResponse('The page.', tablePageSchema) },
      problems: [...TOPIC_MISSING, ...READ_CODES, ...KEY_INDEX_CODES],
    },
    handle: async ({ env: exchange, req }) => {
      const { topic: topicName } = req.valid('param')
      const query = req.valid('query')
      const { items, ...rest } = await readTablePage(exchange, {
        topicName,
        selection: query.keyPrefix ? { keyPrefixes: [query.keyPrefix] } : undefined,
        pageToken: query.pageToken,
        recordsMax: query.limit ?? PAGE_RECORDS.default,
        bytesMax: query.maxBytes ?? PAGE_BYTES.default,
        freshnessOf: freshnessOf(query, req.valid('header')),
        encode: (partition, record) => recordJson(topicName, partition, record),
      })
      const body = `{"records":[${items.join(',')}],${JSON.stringify(rest).slice(1)}`
      reserveUntilSent(exchange, body.length)
      sendJson(exchange.outgoing, 200, body)
      return ALREADY_SENT
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/values/{key}',
      operationId: 'getValue',
      tags: ['values'],
      access: 'read-keys',
      summary: 'Read the latest value of a key',
      description:
        'Responds as the read of one record does. After a tombstone, the key has no value. The topic needs `keyIndex`.',
      request: { params: keyParams, headers: ifNoneMatch, query: z.object({ keyEncoding, consistency }) },
      responses: {
        200: {
          description: 'The value.',
          content: valueContent,
          headers: z.object({ ...etagShape, ...valueHeaderShape }),
        },
        304: { description: 'The key still has the value with that ETag.', headers: z.object(etagShape) },
      },
      problems: [
        ...TOPIC_MISSING,
        ...KEY_INDEX_CODES,
        'key-not-found',
        'offset-out-of-range',
        'replica-behind',
        'no-leader',
        'no-quorum',
      ],
    },
    handle: async ({ env: exchange, req }) => {
      const [params, query, headers] = [req.valid('param'), req.valid('query'), req.valid('header')]
      const key = keyOf(params, query)
      const { topic, partition, record } = await readLatestValue(
        exchange,
        params.topic,
        key,
        freshnessOf(query, headers),
      )
      const ETag = keyEtag(topic, partition, record.offset)
      if (sentNotModified(exchange, headers['if-none-match'], { ETag })) {
        // Charge the value to the read rate limit even for a 304, because the broker has loaded it.
        exchange.meter.pay('readBytesPerSecond', record.value.length)
        return ALREADY_SENT
      }
      const sent = Object.assign(valueHeaders(partition, record), { ETag })
      if (mayRunAsCode(exchange.incoming, record.contentType))
        sent['Content-Type'] = 'text/plain; charset=utf-8'
      reserveUntilSent(exchange, record.value.length)
      sendResponse(exchange.outgoing, { status: 200, headers: sent, body: record.value })
      return ALREADY_SENT
    },
  }),
  directEndpoint({
    route: {
      method: 'put',
      path: '/v1/topics/{topic}/values/{key}',
      operationId: 'putValue',
      tags: ['values'],
      access: 'produce-keys',
      summary: 'Set the value of a key: the body is the value',
      description: `Appends a record, as a produce does. The topic needs \`keyIndex\`. ${CONDITIONS}`,
      request: {
        params: keyParams,
        query: writeQuery,
        headers: writeHeaders.extend(recordHeaderShape),
        body: recordBody,
      },
      responses: {
        200: jsonResponse(
          'An earlier attempt was already stored.',
          receiptSchema,
          replayedHeaders.extend(etagShape),
        ),
        201: jsonResponse('Stored.', receiptSchema, producedHeaders.extend(etagShape)),
        307: redirectResponse,
      },
      problems: [...WRITE_CODES, 'malformed-json'],
    },
    body: 'record',
    handle: (request, input) =>
      writeKey(request, input, () => draftFromRequest(request, {}, input.headers['record-timestamp'])),
  }),
  directEndpoint({
    route: {
      method: 'delete',
      path: '/v1/topics/{topic}/values/{key}',
      operationId: 'deleteValue',
      tags: ['values'],
      access: 'produce-keys',
      summary: 'Delete the value of a key',
      description: `Appends a tombstone. The key’s earlier records stay until they are compacted, trimmed or erased. ${CONDITIONS}`,
      request: { params: keyParams, query: writeQuery, headers: writeHeaders },
      responses: {
        200: jsonResponse('The tombstone is stored.', receiptSchema, replayedHeaders),
        307: redirectResponse,
      },
      problems: WRITE_CODES,
    },
    body: 'record',
    async handle(request, input) {
      const response = await writeKey(request, input, () => TOMBSTONE)
      return response.status === 201 ? { ...response, status: 200 } : response
    },
  }),
]

const TOMBSTONE: RecordDraft = {
  form: 'tombstone',
  key: undefined,
  value: Buffer.alloc(0),
  contentType: undefined,
  timestampMs: undefined,
  headers: [],
}

interface WriteInput {
  readonly params: z.output<typeof keyParams>
  readonly query: z.output<typeof writeQuery>
  readonly headers: z.output<typeof writeHeaders>
}

/** Appends a value or tombstone for the key in the path. `parse` builds the record, and runs only after the write is admitted. */
async function writeKey(
  request: ApiRequest,
  { params, query, headers }: WriteInput,
  parse: () => RecordDraft,
): Promise<TextResponse> {
  const write = new ProduceRequest(request, params.topic, request.body.length)
  try {
    const draft = withContext({ ...parse(), key: keyOf(params, query) }, contextOf(request.incoming))
    const options = appendOptionsOf(request, headers, query.acks)
    const plan = await planValue(request, params.topic, draft, options, expectedOf(headers))
    const { topic } = plan
    const elsewhere = redirectionOf(request, query, plan)
    if (elsewhere !== undefined) return elsewhere
    const outcomes = await write.append(plan)
    const outcome = outcomes[0]!
    // Use the topic's latest terms for the ETag, because a recovery may have opened a new one while the write waited for a leader.
    const etagAt = (offset: number) =>
      keyEtag(withLatestTerms(request, topic), plan.parts[0]!.partition, offset)
    if (outcome.receipt === undefined) throw withEtag(outcome.error, etagAt)
    const response = receipts(request, plan, outcomes, resultsJson(request, plan, outcomes)[0]!)
    const { baseOffset } = outcome.receipt
    if (baseOffset !== undefined && draft.form !== 'tombstone') response.headers['ETag'] = etagAt(baseOffset)
    return response
  } finally {
    write.end()
  }
}

function keyOf(
  { key: text }: z.output<typeof keyParams>,
  query: { readonly keyEncoding?: string | undefined },
): TextOrBytes {
  const key = query.keyEncoding === 'base64url' ? Buffer.from(text, 'base64url') : text
  if (typeof key !== 'string' && key.toString('base64url') !== text.replace(/={1,2}$/, ''))
    throw invalidParameter(
      `'${text.slice(0, 40)}' is not base64url.`,
      'Encode the key, or leave out keyEncoding.',
    )
  checkKey(key, invalidParameter)
  return key
}

function expectedOf(headers: WriteInput['headers']): PlacedDraft['expected'] {
  if (onlyCreates(headers)) return { expected: NO_VALUE }
  const match = headers['if-match']
  if (match === undefined) return undefined
  const condition = keyConditionOf(match)
  if (condition !== undefined) return condition
  throw invalidParameter(
    `If-Match ${match.slice(0, 80)} is not one strong ETag.`,
    'Send the ETag as you got it, with its quotes.',
  )
}

function withEtag(error: unknown, etagAt: (offset: number) => string): unknown {
  if (!hasCode(error, 'key-changed') || error.facts['keyOffset'] === NO_VALUE) return error
  const etag = etagAt(error.facts['keyOffset'] as number)
  return new SynodError(error.code, error.message, { facts: { ...error.facts, etag } })
}
