import { z } from '@hono/zod-openapi'

import { GROUP_MODES } from '../../../services/groups/port/settings.ts'
import type { Endpoint } from '../api/endpoint.ts'
import {
  attemptSchema,
  deliverySchema,
  failureShape,
  fenceSchema,
  FROM_DOC,
  memberNameSchema,
  recordIdSchema,
  sourceSchema,
  topicIdSchema,
} from '../api/group-schemas.ts'
import { durationParameter, integerParameter } from '../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse, valueContent, valueHeaderShape } from '../api/responses.ts'
import { count, recordSchema } from '../api/schemas.ts'
import { IDEMPOTENCY_KEY } from '../../service/produce/plan.ts'
import { PAGE_BYTES } from '../records/page-bounds.ts'
import { FETCH_RECORDS, fetchNext, fetchRecords, LOST_IN_HEADER_MAX } from '../groups/fetch.ts'
import { CREATE_CODES, GROUP_CODES, GROUP_PATH, groupParams } from '../groups/group-ref.ts'
import { settleDelivery, settlementSchema } from '../groups/settle.ts'

const nextQuery = z.object({
  done: z
    .string()
    .optional()
    .describe('An earlier delivery whose remaining records were processed. May be empty.'),
  failed: z.string().optional().describe('An earlier delivery whose remaining records failed. May be empty.'),
  released: z
    .string()
    .optional()
    .describe(
      'An earlier delivery whose remaining records are given back without counting an attempt. May be empty.',
    ),
  delay: durationParameter(
    'The time until the next attempt, at most 12 hours. Default: the group’s backoff for `failed`, and `1s` for `released`.',
    '10s',
  ),
  reason: failureShape.reason,
  park: failureShape.park,
  wait: durationParameter('How long to wait for a record. Default: `20s`. At most `60s`.', '20s'),
  mode: z.enum(GROUP_MODES).optional().openapi({
    description:
      'The mode of a new group (`ordered` if omitted). An existing group with another mode is an error.',
    example: 'queue',
  }),
  from: z.string().optional().describe(FROM_DOC),
  create: z.boolean().optional().describe('With `false`, a missing group is an error, and is not created.'),
  member: memberNameSchema.optional(),
})

const fetchQuery = nextQuery.extend({
  limit: integerParameter('The maximum number of records.', FETCH_RECORDS),
  maxBytes: integerParameter(
    'The maximum size of the keys and values. The first record is returned even if it is larger.',
    PAGE_BYTES,
  ),
})

const idempotencyKey = z.object({
  'idempotency-key': z
    .string()
    .regex(IDEMPOTENCY_KEY)
    .optional()
    .describe(
      'A retry with the same key gets the same records while they are leased. Without a key, the records of a ' +
        'lost response return when their lease expires. Use a new key for each fetch.',
    ),
})

const leaseMs = count('The time that is left to settle the records or to extend their lease.')
const why = z
  .enum(['no-records', 'paused', 'owned-by-members', 'open-full', 'limited'])
  .describe(
    'The reason for an empty response. `owned-by-members`: WebSocket members own the partitions. `open-full`: the group has reached `openMax`. `limited`: `concurrencyMax` or `ratePerSecond` holds the records back.',
  )
const lost = z
  .array(recordIdSchema)
  .describe('Records that the delivery does not hold, or whose lease could not be extended.')

const lostHeaders = z.object({
  'Synod-Lost': z
    .string()
    .optional()
    .describe(
      `The first ${LOST_IN_HEADER_MAX} records of \`done\` and \`failed\` that the worker no longer held, as \`0@17,0@18\`.`,
    ),
})
const nextHeaders = lostHeaders.extend({
  'Synod-Delivery': deliverySchema,
  'Synod-Lease-Ms': leaseMs,
  'Synod-Attempt': attemptSchema,
  'Synod-Source': sourceSchema,
  'Synod-Topic-Id': topicIdSchema,
  'Synod-Fence': fenceSchema.optional(),
  ...valueHeaderShape,
  'Record-Tombstone': z.string().optional().describe('`true` if the record has no value.'),
})
const fetchHeaders = lostHeaders.extend({
  'Synod-Delivery': deliverySchema.optional(),
  'Synod-Lease-Ms': leaseMs.optional(),
  'Synod-Why': why.optional(),
})

const leasedRecordSchema = z
  .object({
    ...recordSchema.shape,
    attempt: attemptSchema,
    source: sourceSchema,
    fence: fenceSchema.optional(),
  })
  .openapi('LeasedRecord')

const fetchedSchema = z
  .object({
    delivery: deliverySchema.optional(),
    leaseMs,
    topicId: topicIdSchema,
    records: z.array(leasedRecordSchema),
    why: why.optional(),
    lost: lost.optional(),
  })
  .openapi('Fetched')

const settledSchema = z
  .object({
    settled: count('The number of settled records.'),
    lost,
    leaseMs: count('The new lease, if it was extended.').optional(),
  })
  .openapi('Settled')

const SETTLEMENT = { delivery: 'DELIVERY', rest: 'done' }
const FETCH_CODES = [...GROUP_CODES, ...CREATE_CODES, 'invalid-delivery'] as const

export const WORKER_ENDPOINTS: readonly Endpoint[] = [
  {
    route: {
      method: 'post',
      path: `${GROUP_PATH}/next`,
      operationId: 'fetchNext',
      tags: ['groups'],
      access: 'consume',
      summary: 'Settle the previous record and lease the next one',
      description:
        'A worker needs only this call: process the body, then call again with `Synod-Delivery` as `done` or ' +
        '`failed`. A record that is not settled within its lease is delivered again. The first call creates the ' +
        'group, unless `autoCreateGroups` is off.',
      request: { params: groupParams, headers: idempotencyKey, query: nextQuery },
      responses: {
        200: {
          description: 'The value, with the producer’s content type.',
          content: valueContent,
          headers: nextHeaders,
        },
        204: {
          description: 'The group had no record to deliver.',
          headers: lostHeaders.extend({ 'Synod-Why': why }),
        },
      },
      problems: FETCH_CODES,
    },
    handle: fetchNext,
  },
  {
    route: {
      method: 'post',
      path: `${GROUP_PATH}/fetch`,
      operationId: 'fetchRecords',
      tags: ['groups'],
      access: 'consume',
      summary: 'Settle the previous delivery and lease several records',
      description:
        'Like `next`, with the records as JSON. Returns as soon as any record is available. In an ordered group, ' +
        'all records come from one partition, which no other worker gets until they are settled.',
      request: { params: groupParams, headers: idempotencyKey, query: fetchQuery },
      responses: {
        200: jsonResponse(
          'The records. If there are none, `why` replaces `delivery`.',
          fetchedSchema,
          fetchHeaders,
        ),
      },
      problems: FETCH_CODES,
    },
    handle: fetchRecords,
  },
  {
    route: {
      method: 'post',
      path: `${GROUP_PATH}/settle`,
      operationId: 'settleDelivery',
      tags: ['groups'],
      access: 'consume',
      summary: 'Report the outcome of leased records, or extend their lease',
      description:
        '`done`, and in a queue `extend`, still count after the lease has expired, unless another worker has received ' +
        'the record. In an ordered group, `done` counts only up to the first record that is not done. The body is limited to 64 KiB.',
      request: { params: groupParams, body: { content: json(settlementSchema, SETTLEMENT), required: true } },
      responses: { 200: jsonResponse('The outcome is stored.', settledSchema) },
      problems: [...GROUP_CODES, ...INVALID_BODY, 'invalid-delivery'],
    },
    body: 'admin',
    handle: settleDelivery,
  },
]
