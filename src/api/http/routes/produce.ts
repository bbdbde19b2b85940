import { z } from '@hono/zod-openapi'

import type { Endpoint } from '../api/endpoint.ts'
import { booleanParameter, integerParameter, redirect, topicParams } from '../api/parameters.ts'
import {
  INVALID_BODY,
  json,
  jsonResponse,
  PARTITION_MISSING,
  redirectResponse,
  textResponse,
} from '../api/responses.ts'
import { batchReceiptSchema, batchSchema, receiptSchema } from '../api/schemas.ts'
import { IDEMPOTENCY_KEY } from '../../service/produce/plan.ts'
import { handleIngest } from '../ingest/ingest-request.ts'
import { produceBatch, produceRecord } from '../produce/produce.ts'

const acks = z.enum(['majority', 'all']).optional().openapi({
  description: '`all` waits for every in-sync replica, in addition to a majority.',
  default: 'majority',
})
const partition = integerParameter('The target partition. By default it is chosen by key, or round-robin.', {
  min: 0,
  max: 99_999,
})
const integerHeader = (description: string) =>
  z.string().optional().openapi({ type: 'integer', format: 'int64', minimum: 0, description })
const idempotencyHeaders = z.object({
  'idempotency-key': z
    .string()
    .regex(IDEMPOTENCY_KEY)
    .optional()
    .describe(
      'Makes retries of this request safe for 10 minutes (the topic’s `dedupWindowMs`), unless partitions are ' +
        'added in between. The key of an ingest does not expire by time: each partition remembers its last 10,000 ' +
        'producers and ingest keys.',
    ),
  'producer-id': z
    .string()
    .optional()
    .describe('Identifies a producer. With Producer-Epoch and Producer-Seq, it makes retries safe.'),
  'producer-epoch': integerHeader('A higher epoch fences producers with the same id and a lower epoch.'),
  'producer-seq': integerHeader('The sequence number of the first record. It starts at 0 in each partition.'),
  'producer-gaps': z
    .string()
    .optional()
    .openapi({
      type: 'boolean',
      description:
        'Stores the output of a consumed record once. Producer-Seq then numbers the whole request, may skip ' +
        'numbers, and continues across epochs.',
    }),
  'expected-offset': integerHeader('Append only if the first record gets this offset.'),
})

const producedHeaders = z.object({
  'Synod-Leader': z.string().optional().describe('The broker that leads the partition.'),
  'Record-Slot': z
    .string()
    .optional()
    .describe('The Paxos slot that holds the records. Omitted for duplicates, and for several partitions.'),
})
const replayedHeaders = producedHeaders.extend({
  'Idempotency-Replayed': z
    .string()
    .optional()
    .describe('`true` if an earlier request with this key was already stored.'),
})

const APPEND_CODES = [
  ...PARTITION_MISSING,
  'producer-fenced',
  'too-many-partitions',
  'sequence-gap',
  'topic-closed',
  'offset-mismatch',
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
  {
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/records',
      operationId: 'produceRecord',
      tags: ['records'],
      access: 'produce',
      summary: 'Append one record: the body is the value',
      description:
        'Accepts any bytes and stores the content type with the record. A body with a JSON content type must be ' +
        'valid JSON. A JSON object or array without a content type is also stored as JSON. Request headers named ' +
        '`Record-Header-<name>` become record headers. The broker responds once a majority has the record on ' +
        'disk.',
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
          partition,
          acks,
          redirect,
        }),
        headers: idempotencyHeaders.extend({
          'record-headers-base64': z
            .string()
            .optional()
            .describe(
              'Record headers with values of any bytes, as `name=base64, name=base64`. Proxies cannot change the case of these names.',
            ),
          'record-timestamp': z.string().optional().openapi({
            format: 'date-time',
            description: 'The producer’s timestamp. Readers see it, but the broker does not use it.',
          }),
        }),
        body: {
          description: 'The value.',
          content: {
            'application/octet-stream': {
              schema: z.string().openapi({ format: 'binary' }),
              example: 'hello',
            },
          },
          required: true,
        },
      },
      responses: {
        200: jsonResponse('An earlier attempt was already stored.', receiptSchema, replayedHeaders),
        201: jsonResponse('Stored.', receiptSchema, producedHeaders),
        307: redirectResponse,
      },
      problems: [...APPEND_CODES, 'malformed-json'],
    },
    body: 'record',
    handle: produceRecord,
  },
  {
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/batches',
      operationId: 'produceBatch',
      tags: ['records'],
      access: 'produce',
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
      problems: [...APPEND_CODES, ...INVALID_BODY, 'partial-append'],
    },
    body: 'batch',
    handle: produceBatch,
  },
  {
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/ingest',
      operationId: 'ingestRecords',
      tags: ['records'],
      access: 'produce',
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
          description: 'One RecordInput per line.',
          content: {
            'application/x-ndjson': {
              schema: z
                .string()
                .openapi({ example: '{"key":"ada","value":{"amount":12}}\n{"text":"hello"}\n' }),
            },
          },
          required: true,
        },
      },
      responses: {
        200: textResponse('One receipt per line, then a final line.', 'application/x-ndjson'),
        307: redirectResponse,
      },
      problems: [...APPEND_CODES, ...INVALID_BODY, 'partial-append'],
    },
    handle: handleIngest,
  },
]
