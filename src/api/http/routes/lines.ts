import { z } from '@hono/zod-openapi'

import { withCommas } from '../../../base/display/words.ts'
import { invalidParameter } from '../../../base/errors.ts'
import { idempotencyHeaders, plainOptionsOf } from '../api/append-options.ts'
import { directEndpoint, type Endpoint } from '../api/endpoint.ts'
import { idempotencyKey, topicParams } from '../api/parameters.ts'
import { json, jsonResponse } from '../api/responses.ts'
import { KEY_POINTER, KeyPointer } from '../lines/key-pointer.ts'
import { LINES_MAX, storeLines } from '../lines/store-lines.ts'
import { sendJson } from '../server/response.ts'
import { acks, APPEND_CODES, replayedHeaders, targetPartition, targetPriority } from './produce.ts'

const POINTER_LENGTH_MAX = 256
/** The idempotency headers that this endpoint does not support. They are rejected, because ignoring them would make a retry look safe. */
const UNSUPPORTED_HEADERS = Object.keys(idempotencyHeaders.shape).filter((name) => name !== 'idempotency-key')

const linesReceiptSchema = z
  .object({
    accepted: z.int().describe('The number of records that are stored.'),
    splitLines: z
      .int()
      .describe(
        'The lines that were too long for one record. Their pieces have the header `synod-piece`, such as `2/3`.',
      ),
    duplicate: z.boolean().describe('An earlier attempt had stored all these records.'),
  })
  .openapi('LinesReceipt')

export const LINES_ENDPOINT: Endpoint = directEndpoint({
  route: {
    method: 'post',
    path: '/v1/topics/{topic}/lines',
    operationId: 'produceLines',
    tags: ['records'],
    access: 'produce-keys',
    summary: 'Append plain lines, as log shippers send them',
    description:
      'Each line that is not blank becomes the value of a record, byte for byte. With `application/json`, so does each value, ' +
      'or each element of an array. `Content-Encoding: gzip` is accepted. A body has at most 10 MiB and ' +
      `${withCommas(LINES_MAX)} lines after decompression. Invalid JSON is stored as text, and a line that is too long in pieces. ` +
      'The broker responds once all records are stored. Every error that may pass has status 503 or 429, also `topic-full` ' +
      'and `topic-closed`. Some lines may be stored by then, and a retry without an Idempotency-Key stores them again.',
    request: {
      params: topicParams,
      query: z.object({
        key: z
          .string()
          .max(POINTER_LENGTH_MAX)
          .regex(
            KEY_POINTER,
            'Name a field of the lines with a JSON pointer, such as /host or /kubernetes/pod_name.',
          )
          .optional()
          .describe(
            'A JSON pointer to the key in each line, such as `/host`. A line without that field has no key.',
          ),
        partition: targetPartition,
        priority: targetPriority,
        acks,
      }),
      headers: z.object({
        'idempotency-key': idempotencyKey.describe('Makes retries of this request safe for 10 minutes.'),
      }),
      body: {
        description: 'The values. With `application/x-ndjson` or `text/plain`, send one per line.',
        content: json(z.array(z.unknown()), [{ host: 'web-1', message: 'started' }, { host: 'web-2' }]),
        required: true,
      },
    },
    responses: {
      200: jsonResponse(
        'An earlier attempt was already stored, or the body has no lines.',
        linesReceiptSchema,
        replayedHeaders.pick({ 'Idempotency-Replayed': true }),
      ),
      201: jsonResponse('Stored.', linesReceiptSchema),
    },
    problems: [...APPEND_CODES, 'batch-too-large'],
  },
  body: 'lines',
  async handle(exchange, { params, query, headers }) {
    const unsupported = UNSUPPORTED_HEADERS.find((name) => name in exchange.incoming.headers)
    if (unsupported !== undefined)
      throw invalidParameter(
        `Lines cannot have the header ${unsupported}.`,
        'Use an Idempotency-Key, or send the records to …/batches.',
      )
    const { accepted, splitLines, newCount } = await storeLines(exchange, {
      topic: params.topic,
      partition: query.partition,
      priority: query.priority,
      pointer: query.key === undefined ? undefined : new KeyPointer(query.key),
      options: plainOptionsOf(exchange, headers, query.acks),
    })
    const duplicate = newCount === 0 && accepted > 0
    const receipt = JSON.stringify({ accepted, splitLines, duplicate })
    sendJson(
      exchange.outgoing,
      newCount === 0 ? 200 : 201,
      receipt,
      duplicate ? { 'Idempotency-Replayed': 'true' } : {},
    )
  },
})
