import { z } from '@hono/zod-openapi'

import { parseTimestamp } from '../../../base/time/timestamp.ts'
import { planAppend, type AppendPlan } from '../../service/produce/plan.ts'
import { scheduleRecord } from '../../service/produce/schedules.ts'
import { ProduceRequest, type PartOutcome } from '../../service/produce/write.ts'
import { idempotencyHeaders, plainOptionsOf } from '../api/append-options.ts'
import { ALREADY_SENT, directEndpoint, endpoint, type Endpoint } from '../api/endpoint.ts'
import { booleanParameter, integerParameter, redirect, topicParams } from '../api/parameters.ts'
import {
  bytesSchema,
  INVALID_BODY,
  json,
  jsonResponse,
  KEY_INDEX_CODES,
  linesResponse,
  PARTITION_MISSING,
  redirectResponse,
} from '../api/responses.ts'
import {
  dueShape,
  scheduleReceipt,
  scheduleReceiptSchema,
  SCHEDULING_CODES,
  timingOf,
} from '../api/schedule-schemas.ts'
import { acksSchema, batchReceiptSchema, PRIORITY_DOC, batchSchema, receiptSchema } from '../api/schemas.ts'
import { serveIngest } from '../ingest/ingest-request.ts'
import { parseBatch } from '../records/batch-body.ts'
import { allWithContext, contextOf, withContext } from '../records/inherited-headers.ts'
import { resultsJson } from '../records/receipts.ts'
import { draftFromRequest } from '../records/record-draft.ts'
import type { ApiRequest } from '../server/context.ts'
import { commonHeaders, redirection, type TextResponse, type RedirectQuery } from '../server/response.ts'

export const acks = acksSchema.optional()
export const targetPriority = integerParameter(PRIORITY_DOC, { min: 0, max: 99_999 })
export const targetPartition = integerParameter(
  'The target partition. By default it is chosen by key, or round-robin.',
  {
    min: 0,
    max: 99_999,
  },
)
const recordTimestamp = z
  .string()
  .transform(parseTimestamp)
  .pipe(z.number('Write it as 2026-01-31T12:00:00.000Z, with a year from 1970 to 9999.'))

/** The headers of a request whose body is the value of one record. */
export const recordHeaderShape = {
  'record-headers-base64': z
    .string()
    .optional()
    .describe(
      'Record headers with values of any bytes, as `name=base64, name=base64`. Proxies cannot change the case of these names.',
    ),
  // With `format: date-time`, some generated clients would write this header in their language's own format.
  'record-timestamp': recordTimestamp.optional().openapi({
    type: 'string',
    description: 'The producer’s timestamp, in RFC 3339. Readers see it, but the broker does not use it.',
  }),
}
/** The document declares only JSON, because a generated client sends one content type and its readers expect `value`. */
export const recordBody = {
  description:
    'The value. With another Content-Type, it may be text or any bytes. A generated client sends those in a batch.',
  content: json(z.unknown(), { amount: 12 }),
  required: true,
}

/** One type for both outcomes of a single produce, because most generated clients parse every success as the first. */
const produceReceiptSchema = receiptSchema
  .partial({ partition: true, timestamp: true })
  .extend(scheduleReceiptSchema.pick({ schedule: true, at: true }).partial().shape)
  .openapi('ProduceReceipt', {
    description:
      'A stored record has `partition`, `offset` and `timestamp`. A record for later has `schedule` and `at` instead.',
  })

export const producedHeaders = z.object({
  'Synod-Leader': z.string().optional().describe('The broker that leads the partition.'),
  'Record-Slot': z
    .string()
    .optional()
    .describe('The Paxos slot that holds the records. Omitted for duplicates, and for several partitions.'),
})
export const replayedHeaders = producedHeaders.extend({
  'Idempotency-Replayed': z
    .string()
    .optional()
    .describe('`true` if an earlier request with this key was already stored.'),
})

export const APPEND_CODES = [
  ...PARTITION_MISSING,
  'producer-fenced',
  'too-many-partitions',
  'sequence-gap',
  'key-required',
  'schema-mismatch',
  'topic-closed',
  'topic-read-only',
  'offset-mismatch',
  'key-misplaced',
  'record-too-large',
  'unsupported-media-type',
  'idempotency-key-reused',
  'no-leader',
  'no-quorum',
  'upgrade-unfinished',
  'not-enough-in-sync',
  'outcome-unknown',
  'topic-full',
  'disk-full',
] as const

const BATCH = { records: [{ key: 'ada', value: { amount: 12 } }, { text: 'hello' }, { base64: 'AAEC' }] }

export const PRODUCE_ENDPOINTS: readonly Endpoint[] = [
  directEndpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/records',
      operationId: 'produceRecord',
      tags: ['records'],
      access: 'produce-keys',
      summary: 'Append one record: the body is the value',
      description:
        'Accepts any bytes and stores the content type with the record. A body with a JSON content type must be ' +
        'valid JSON. A JSON object or array without a content type is also stored as JSON. Request headers named ' +
        '`Record-Header-<name>` become record headers, and so do `traceparent`, `tracestate` and `ce-*`. The broker ' +
        'responds once a majority has the record on disk. With `delay` or `at` it stores a schedule instead, and ' +
        'appends the record exactly once when it is due.',
      request: {
        params: topicParams,
        query: z.object({
          key: z
            .string()
            .optional()
            .describe(
              'Records with the same key stay in one partition, in order, until partitions are added.',
            ),
          keyBase64: z.string().optional().describe('Instead of `key`: any bytes, in base64.'),
          partition: targetPartition,
          priority: targetPriority,
          ...dueShape,
          acks,
          redirect,
        }),
        headers: idempotencyHeaders.extend(recordHeaderShape),
        body: recordBody,
      },
      responses: {
        200: jsonResponse('An earlier attempt was already stored.', produceReceiptSchema, replayedHeaders),
        201: jsonResponse('Stored.', produceReceiptSchema, producedHeaders),
        202: jsonResponse(
          'Scheduled.',
          produceReceiptSchema,
          replayedHeaders.pick({ 'Idempotency-Replayed': true }),
        ),
        307: redirectResponse,
      },
      problems: [...APPEND_CODES, ...SCHEDULING_CODES, 'malformed-json'],
    },
    body: 'record',
    hasFastPath: true,
    async handle(request, { params, query, headers }) {
      const write = new ProduceRequest(request, params.topic, request.body.length)
      try {
        const sent = draftFromRequest(request, query, headers['record-timestamp'])
        const context = contextOf(request.incoming)
        const draft = context === undefined ? sent : withContext(sent, context)
        const options = plainOptionsOf(request, headers, query.acks)
        const placed = { draft, partition: query.partition, priority: query.priority }
        const found = write.findTopic([placed])
        const topic = found instanceof Promise ? await found : found
        if ((query.delay ?? query.at) !== undefined) {
          const asked = { name: undefined, placed, options, ...timingOf(query, 'invalid-parameter') }
          return scheduleReceipt(request, 202, topic.name, await scheduleRecord(request, topic, asked))
        }
        const planned = planAppend(request, topic, placed, options)
        const plan = planned instanceof Promise ? await planned : planned
        const elsewhere = redirectionOf(request, query, plan)
        if (elsewhere !== undefined) return elsewhere
        const outcomes = await write.append(plan)
        return receipts(request, plan, outcomes, resultsJson(request, plan, outcomes)[0]!)
      } finally {
        write.end()
      }
    },
  }),
  directEndpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/batches',
      operationId: 'produceBatch',
      tags: ['records'],
      access: 'produce-keys',
      summary: 'Append up to 1,000 records',
      description:
        'The records for each partition are stored atomically. If only some partitions succeed, the response is ' +
        'the problem `partial-append`, whose `results` hold a receipt or a problem for each record.',
      request: {
        params: topicParams,
        query: z.object({ acks, redirect }),
        headers: idempotencyHeaders,
        body: { content: json(batchSchema, BATCH), required: true },
      },
      responses: {
        200: jsonResponse('An earlier attempt was already stored.', batchReceiptSchema, replayedHeaders),
        201: jsonResponse('Stored.', batchReceiptSchema, producedHeaders),
        307: redirectResponse,
      },
      problems: [...APPEND_CODES, ...INVALID_BODY, ...KEY_INDEX_CODES, 'key-changed', 'partial-append'],
    },
    body: 'batch',
    hasFastPath: true,
    async handle(request, { params, query, headers }) {
      const write = new ProduceRequest(request, params.topic, request.body.length)
      try {
        const options = plainOptionsOf(request, headers, query.acks)
        const records = allWithContext(parseBatch(request.body), contextOf(request.incoming), write)
        const found = write.findTopic(records)
        const planned = planAppend(request, found instanceof Promise ? await found : found, records, options)
        const plan = planned instanceof Promise ? await planned : planned
        const elsewhere = redirectionOf(request, query, plan)
        if (elsewhere !== undefined) return elsewhere
        const outcomes = await write.append(plan)
        const results = resultsJson(request, plan, outcomes)
        return receipts(request, plan, outcomes, `{"results":[${results.join(',')}]}`)
      } finally {
        write.end()
      }
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/ingest',
      operationId: 'ingestRecords',
      tags: ['records'],
      access: 'produce-keys',
      summary: 'Append a stream of records, one per line',
      description:
        'Each request line is a record, as in a batch. Blank lines are skipped. The response has one receipt per ' +
        'record, in order, sent once a majority has the record on disk. The last line is ' +
        '`{"end":true,"accepted":n}` or `{"problem":{…}}`. A problem includes `accepted` (the number of receipts) ' +
        'and `line` (the first line without a receipt), and the broker then aborts the connection. A problem ' +
        'before the first receipt is a normal error response. Read the receipts while you send, or the broker ' +
        'stops reading. Producer-Seq and Expected-Offset increase with each line and require all lines to go to ' +
        'one partition. With an Idempotency-Key you can retry from the first line: stored lines return their ' +
        'receipts, new lines are stored, and a changed line ends the ingest with `idempotency-key-reused`.',
      request: {
        params: topicParams,
        query: z.object({
          acks,
          redirect,
          receipts: booleanParameter(
            '`false` responds only at the end, with the last line or an error response. Use it with clients and ' +
              'proxies that cannot read while they send.',
            'true',
          ),
        }),
        headers: idempotencyHeaders.omit({ 'producer-gaps': true }),
        body: {
          description: 'One RecordInput per line. The type `application/x-ndjson` is accepted too.',
          // Generated clients would encode a body of type application/x-ndjson once more, as one JSON string.
          content: {
            'application/octet-stream': {
              schema: bytesSchema,
              example: '{"key":"ada","value":{"amount":12}}\n{"text":"hello"}\n',
            },
          },
          required: true,
        },
      },
      responses: {
        200: linesResponse('One receipt per line, then a final line.'),
        307: redirectResponse,
      },
      problems: [...APPEND_CODES, ...INVALID_BODY, 'partial-append'],
    },
    handle: async (c) => {
      const query = c.req.valid('query')
      // This route's schema omits the Producer-Gaps header, so read it from the raw request. It must not be silently ignored.
      const gaps = c.env.incoming.headers['producer-gaps']
      const headers = { ...c.req.valid('header'), 'producer-gaps': gaps !== undefined && gaps !== 'false' }
      const options = plainOptionsOf(c.env, headers, query.acks)
      await serveIngest(c.env, c.req.valid('param').topic, options, query)
      return ALREADY_SENT
    },
  }),
]

/** The 307 to the leader, for `redirect=true`. Records that may go to any partition are redirected only if one broker leads the topic. */
export function redirectionOf(
  request: ApiRequest,
  query: RedirectQuery,
  { topic, parts, isPinned }: AppendPlan,
): TextResponse | undefined {
  if (query.redirect !== 'true') return undefined
  const partitions = isPinned ? parts.map(({ partition }) => partition) : topic.partitions.keys()
  return redirection(request, query, topic, partitions)
}

/**
 * The response to a successful produce. It has Synod-Leader if one broker leads all its partitions, Record-Slot if one slot holds all
 * records, and Idempotency-Replayed if an earlier attempt had stored everything.
 */
export function receipts(
  request: ApiRequest,
  plan: AppendPlan,
  outcomes: readonly PartOutcome[],
  body: string,
): TextResponse {
  const { leader, slot } = outcomes[0]!.receipt!
  const isReplay = outcomes.every(({ receipt }) => receipt!.duplicate)
  const headers = commonHeaders(request)
  if (outcomes.every(({ receipt }) => receipt!.leader === leader)) headers['Synod-Leader'] = String(leader)
  if (outcomes.length === 1 && slot !== undefined) headers['Record-Slot'] = String(slot)
  if (isReplay && plan.options.idempotency?.kind === 'key') headers['Idempotency-Replayed'] = 'true'
  headers['Content-Type'] = 'application/json'
  return { status: isReplay ? 200 : 201, headers, body }
}
