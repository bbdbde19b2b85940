import { z } from '@hono/zod-openapi'

import { BATCH_RECORDS_MAX } from '../../service/produce/record-limits.ts'
import { transact, type GroupAck } from '../../service/transact.ts'
import { requestFingerprint } from '../api/append-options.ts'
import { directEndpoint, type Endpoint } from '../api/endpoint.ts'
import {
  deliverySchema,
  fenceSchema,
  groupNameSchema,
  parseRecordId,
  recordIdsSchema,
} from '../api/group-schemas.ts'
import { idempotencyKey } from '../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse, PARTITION_MISSING, UNREACHABLE } from '../api/responses.ts'
import { batchReceiptSchema, bounded, recordInputSchema, topicNameSchema } from '../api/schemas.ts'
import { validateFields } from '../api/validation.ts'
import { fieldError, parseTransaction } from '../records/batch-body.ts'
import { allWithContext, contextOf } from '../records/inherited-headers.ts'
import { receiptJson } from '../records/receipts.ts'
import { commonHeaders } from '../server/response.ts'
import { replayedHeaders } from './produce.ts'

const { expectedKeyOffset: _, ifMatch: _etag, ...recordShape } = recordInputSchema.shape

const recordSchema = z
  .strictObject({ topic: topicNameSchema, ...recordShape })
  .openapi('TransactionRecord', { description: 'A RecordInput with its topic, and without a condition.' })

const settlementSchema = z
  .strictObject({
    topic: topicNameSchema,
    group: groupNameSchema,
    delivery: deliverySchema.optional(),
    fence: fenceSchema.optional(),
    done: recordIdsSchema('The records to acknowledge.').optional(),
    rest: z
      .enum(['done'])
      .optional()
      .describe('Instead of `done`: all records of the delivery that are not settled yet.'),
  })
  .openapi('TransactionSettlement', {
    description:
      'Set `delivery`, and `done` or `rest`. The member of an ordered group sets `fence` and `done` instead, with the next ' +
      'records of one partition.',
  })

/** The consumer group acks in a transaction. As many are allowed as records, since each record may result from a different delivery. */
const settleShape = { settle: bounded(z.array(settlementSchema).max(BATCH_RECORDS_MAX)).optional() }
const settleSchema = z.object(settleShape)

const transactionSchema = z
  .strictObject({ records: bounded(z.array(recordSchema).max(BATCH_RECORDS_MAX)).optional(), ...settleShape })
  .openapi('Transaction')

const TRANSACTION = {
  records: [
    { topic: 'invoices', key: '7', value: { amount: 12 } },
    { topic: 'mail', text: 'Thank you' },
  ],
}

export const TRANSACTION_ENDPOINT: Endpoint = directEndpoint({
  route: {
    method: 'post',
    path: '/v1/transactions',
    operationId: 'runTransaction',
    tags: ['transactions'],
    access: 'writer',
    summary: 'Append to several topics and acknowledge their input, all or nothing',
    description:
      'Stores up to 1,000 records in up to 100 partitions, and acknowledges records of consumer groups. No reader gets a ' +
      'record before the commit. After any error but `outcome-unknown`, nothing has taken effect.',
    request: {
      headers: z.object({
        'idempotency-key': idempotencyKey.describe(
          'Makes retries of this request by this caller safe for 10 minutes.',
        ),
      }),
      body: { content: json(transactionSchema, TRANSACTION), required: true },
    },
    responses: {
      200: jsonResponse(
        'An earlier attempt was already committed.',
        batchReceiptSchema,
        replayedHeaders.pick({ 'Idempotency-Replayed': true }),
      ),
      201: jsonResponse('Committed.', batchReceiptSchema),
    },
    problems: [
      ...INVALID_BODY,
      ...PARTITION_MISSING,
      ...UNREACHABLE,
      'group-not-found',
      'invalid-delivery',
      'delivery-lost',
      'offset-out-of-range',
      'replica-behind',
      'transaction-ended',
      'transaction-busy',
      'transactions-disabled',
      'too-many-transactions',
      'too-many-partitions',
      'idempotency-key-reused',
      'key-required',
      'schema-mismatch',
      'key-misplaced',
      'record-too-large',
      'topic-closed',
      'topic-read-only',
      'topic-full',
      'disk-full',
      'not-enough-in-sync',
      'upgrade-unfinished',
    ],
  },
  body: 'batch',
  async handle(request, { headers: { 'idempotency-key': key } }) {
    const { records, receipts, isReplay } = await transact(request, request.body.length, (admitted) => {
      const parsed = parseTransaction(request.body)
      const { settle = [] } = validateFields(settleSchema, { settle: parsed.settle })
      const idempotency = key === undefined ? undefined : { key, fingerprint: requestFingerprint(request) }
      const traced = allWithContext(parsed.records, contextOf(request.incoming), admitted)
      return { records: traced, settle: settle.map(groupAckOf), idempotency }
    })
    const headers = commonHeaders(request)
    if (isReplay) headers['Idempotency-Replayed'] = 'true'
    headers['Content-Type'] = 'application/json'
    const results = receipts.map((receipt, index) => receiptJson({ name: records[index]!.topic }, receipt))
    return { status: isReplay ? 200 : 201, headers, body: `{"results":[${results.join(',')}]}` }
  },
})

function groupAckOf(settlement: z.output<typeof settlementSchema>, index: number): GroupAck {
  const { topic, group, delivery, fence, rest } = settlement
  const done = settlement.done?.map(parseRecordId)
  const invalid = (detail: string, hint: string) =>
    fieldError('invalid-field', `/settle/${index}`, detail, hint)
  if (done === undefined ? rest === undefined : rest !== undefined || done.length === 0)
    throw invalid(
      'A settlement needs either `rest` or records in `done`.',
      'Write "rest":"done", or "done":["0@17"].',
    )
  if (delivery !== undefined && fence === undefined) return { topic, group, ack: { delivery, done } }
  if (
    delivery === undefined &&
    fence !== undefined &&
    done?.every(({ partition }) => partition === done[0]!.partition)
  )
    return { topic, group, ack: { fence, done } }
  throw invalid(
    'A settlement needs either a `delivery`, or a `fence` and records of one partition in `done`.',
    'Send the delivery of a fetch. The member of an ordered group sends one settlement for each partition.',
  )
}
