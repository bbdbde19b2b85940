import type { OutgoingHttpHeaders } from 'node:http'
import { z } from '@hono/zod-openapi'

import { invalidField, invalidParameter } from '../../../../base/errors.ts'
import { LightAbortController } from '../../../../base/time/light-abort.ts'
import type { Fetched, Settlement } from '../../../../services/groups/port/groups.ts'
import { GROUP_LIMITS, GROUP_MODES } from '../../../../services/groups/port/settings.ts'
import { ClientGone } from '../../../service/caller.ts'
import {
  DELAY_MS_MAX,
  fetchDelivery,
  recordIdText,
  RELEASE_DELAY_MS,
  settleDelivery,
  type DeliveryRequest,
} from '../../../service/groups/deliveries.ts'
import type { GroupAddress } from '../../../service/groups/lookup.ts'
import { PAGE_BYTES, WAIT_MS_MAX } from '../../../service/read/page.ts'
import { ALREADY_SENT, directEndpoint, endpoint, type Endpoint } from '../../api/endpoint.ts'
import {
  attemptSchema,
  checkHold,
  CREATE_CODES,
  deliverySchema,
  failureShape,
  fenceSchema,
  FROM_DOC,
  GROUP_CODES,
  GROUP_PATH,
  groupParams,
  holdGroupSchema,
  memberNameSchema,
  parseFailure,
  parseRecordId,
  recordIdSchema,
  recordIdsSchema,
  releaseDelaySchema,
  sourceSchema,
  termSchema,
  topicIdSchema,
} from '../../api/group-schemas.ts'
import { durationParameter, flagParameter, idempotencyKey, integerParameter } from '../../api/parameters.ts'
import { INVALID_BODY, json, jsonResponse, valueContent, valueHeaderShape } from '../../api/responses.ts'
import { bounded, count, recordSchema } from '../../api/schemas.ts'
import { recordJson, termMember } from '../../records/record-json.ts'
import { valueHeaders } from '../../records/value-headers.ts'
import type { Exchange } from '../../server/context.ts'
import { abortOnDisconnect } from '../../server/http-connection.ts'
import { reserveUntilSent, sendJson, sendResponse, type FullResponse } from '../../server/response.ts'

const FETCH_RECORDS = { min: 1, default: 10, max: GROUP_LIMITS.recordsPerDelivery }
/** The most record ids in the Synod-Lost header, because proxies reject response headers of more than a few KiB. */
const LOST_IN_HEADER_MAX = 100
const DEFAULT_WAIT_MS = 20_000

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
    DELAY_MS_MAX,
  ),
  holdGroup: flagParameter(holdGroupSchema.description!),
  reason: failureShape.reason,
  park: flagParameter(failureShape.park.description!),
  wait: durationParameter(
    'How long to wait for a record. Default: `20s`. At most `60s`.',
    '20s',
    WAIT_MS_MAX,
  ),
  mode: z.enum(GROUP_MODES).optional().openapi({
    description:
      'The mode of a new group (`ordered` if omitted). An existing group with another mode is an error.',
    example: 'queue',
  }),
  from: z.string().optional().describe(FROM_DOC),
  create: flagParameter('With `false`, a missing group is an error, and is not created.'),
  member: memberNameSchema.optional(),
})

const fetchQuery = nextQuery.extend({
  limit: integerParameter('The maximum number of records.', FETCH_RECORDS),
  maxBytes: integerParameter(
    'The maximum size of the keys and values. The first record is returned even if it is larger.',
    PAGE_BYTES,
  ),
})

const fetchKey = z.object({
  'idempotency-key': idempotencyKey.describe(
    'A retry with the same key gets the same records while they are leased. Without a key, the records of a ' +
      'lost response return when their lease expires. Use a new key for each fetch.',
  ),
})

const leaseMs = count('The time that is left to settle the records or to extend their lease.')
const why = z
  .enum(['no-records', 'paused', 'owned-by-members', 'open-full', 'limited', 'held-back'])
  .describe(
    'The reason for an empty response. `owned-by-members`: WebSocket members own the partitions. `open-full`: the group has reached `maxOpen`. `limited`: `maxConcurrency`, `ratePerSecond` or `holdGroup` holds the records back. `held-back`: an open transaction has sent offsets for their partitions.',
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
  'Synod-Term': termSchema.optional(),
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
    term: termSchema.optional(),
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

const failureSchema = z.strictObject(failureShape).openapi('SettlementFailure')

const settlementSchema = z
  .strictObject({
    delivery: deliverySchema,
    done: recordIdsSchema('Records that were processed.').optional(),
    failed: bounded(z.array(failureSchema).max(GROUP_LIMITS.recordsPerDelivery))
      .optional()
      .describe('Records to try again, or to park after their last attempt.'),
    released: recordIdsSchema(
      'Records to deliver again after `delayMs`. This does not count as an attempt.',
    ).optional(),
    delayMs: releaseDelaySchema,
    holdGroup: holdGroupSchema,
    rest: z
      .enum(['done', 'failed', 'released'])
      .optional()
      .describe('The outcome of all records that neither this nor an earlier request names.'),
    extend: z.boolean().optional().describe('Restart the lease of the remaining records.'),
  })
  .openapi('Settlement')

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
  directEndpoint({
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
      request: { params: groupParams, headers: fetchKey, query: nextQuery },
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
    handle: (exchange, input) => fetchAndSend(exchange, input, 1, valueResponse),
  }),
  directEndpoint({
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
      request: { params: groupParams, headers: fetchKey, query: fetchQuery },
      responses: {
        200: jsonResponse(
          'The records. If there are none, `why` replaces `delivery`.',
          fetchedSchema,
          fetchHeaders,
        ),
      },
      problems: FETCH_CODES,
    },
    handle: (exchange, input) => fetchAndSend(exchange, input, FETCH_RECORDS.default, recordsResponse),
  }),
  endpoint({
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
    handle: async (c) => {
      const { settled, lost, leaseMs } = await settleDelivery(
        c.env,
        c.req.valid('param'),
        settlementOf(c.req.valid('json')),
      )
      sendJson(c.env.outgoing, 200, JSON.stringify({ settled, lost: lost.map(recordIdText), leaseMs }))
      return ALREADY_SENT
    },
  }),
]

interface FetchInput {
  readonly params: GroupAddress
  readonly query: z.output<typeof fetchQuery>
  readonly headers: z.output<typeof fetchKey>
}

function fetchAndSend(
  exchange: Exchange,
  { params, query, headers }: FetchInput,
  defaultLimit: number,
  format: (fetched: Fetched, topicName: string, topicId: string) => FullResponse,
): Promise<void> {
  const { incoming, outgoing } = exchange
  // Reject a body, whose options would be silently ignored. Allow `{}` and `null`, because some clients cannot POST without one.
  if (Number(incoming.headers['content-length']) > 'null'.length)
    throw invalidParameter(
      'This request takes no body.',
      'Put the options into the query, such as ?mode=queue&wait=20s.',
    )
  const request: DeliveryRequest = {
    worker: query.member,
    mode: query.mode,
    limit: query.limit ?? defaultLimit,
    bytesMax: query.maxBytes ?? PAGE_BYTES.default,
    waitMs: query.wait ?? DEFAULT_WAIT_MS,
    idempotencyKey: headers['idempotency-key'],
    settle: settlementsOf(query),
    signal: new LightAbortController(),
    from: query.from,
    mayCreate: query.create !== false,
  }
  abortOnDisconnect(outgoing, request.signal)
  return fetchDelivery(exchange, params, request, (fetched, topic) => {
    if (outgoing.destroyed) throw new ClientGone('The client disconnected before its records were sent.')
    const response = format(fetched, topic.name, topic.id)
    reserveUntilSent(exchange, response.body.length)
    sendResponse(outgoing, response)
  })
}

/** Reads the acks that a fetch carries for earlier deliveries (`done`, `failed`, `released`). Empty values are ignored. */
function settlementsOf(query: FetchInput['query']): Settlement[] | undefined {
  const { done, failed, released, delay: delayMs, reason, holdGroup } = query
  checkHold(holdGroup, released !== undefined, invalidParameter)
  const settlements: Settlement[] = []
  if (done) settlements.push({ delivery: done, rest: { as: 'done' } })
  if (failed)
    settlements.push({
      delivery: failed,
      rest: { as: 'failed', delayMs, reason, park: query.park || undefined },
    })
  if (released)
    settlements.push({
      delivery: released,
      holdGroup,
      rest: { as: 'released', delayMs: delayMs ?? RELEASE_DELAY_MS },
    })
  if (new Set(settlements.map(({ delivery }) => delivery)).size < settlements.length)
    throw invalidParameter(
      'The query gives one delivery two outcomes.',
      'Use POST …/settle to give its records different outcomes.',
    )
  return settlements.length === 0 ? undefined : settlements
}

function settlementOf({
  delivery,
  delayMs = RELEASE_DELAY_MS,
  ...given
}: z.output<typeof settlementSchema>): Settlement {
  // Reject a body with no outcome. A 200 would let the worker believe that it has acknowledged the delivery.
  if (Object.keys(given).length === 0)
    throw invalidField(
      'The body does not say what happened to the delivery.',
      'Add "rest":"done" to acknowledge all its records, or "extend":true to keep working on them.',
    )
  const done = given.done?.map(parseRecordId) ?? []
  const failed = given.failed?.map(parseFailure) ?? []
  const released = given.released?.map(parseRecordId) ?? []
  const rest = given.rest && { as: given.rest, delayMs: given.rest === 'released' ? delayMs : undefined }
  checkHold(given.holdGroup, released.length > 0 || given.rest === 'released')
  return { delivery, done, failed, released, delayMs, holdGroup: given.holdGroup, rest, extend: given.extend }
}

function valueResponse(fetched: Fetched, _: string, topicId: string): FullResponse {
  const [leased] = fetched.records
  const headers = deliveryHeaders(fetched)
  if (leased === undefined) return { status: 204, headers, body: '' }
  const { partition, record, attempt, source, fence, term } = leased
  Object.assign(headers, valueHeaders(partition, record), {
    'Synod-Attempt': attempt,
    'Synod-Source': source,
    'Synod-Topic-Id': topicId,
  })
  if (fence !== undefined) headers['Synod-Fence'] = fence
  if (term !== undefined) headers['Synod-Term'] = term
  // Mark a tombstone with a header. A plain read returns 204 for one, but here 204 means that no record was delivered.
  if (record.form === 'tombstone')
    Object.assign(headers, { 'Record-Tombstone': 'true', 'Content-Type': 'application/octet-stream' })
  // Copy the value. It is a view into its batch, all of which a slow client would otherwise keep in memory.
  return { status: 200, headers, body: Buffer.from(record.value) }
}

function recordsResponse(fetched: Fetched, topicName: string, topicId: string): FullResponse {
  const { delivery, leaseMs, why, lost, records } = fetched
  const lostIds = lost.length > 0 ? lost.map(recordIdText) : undefined
  const head = JSON.stringify({ delivery, leaseMs, topicId, why, lost: lostIds })
  const lines = records.map(({ partition, record, attempt, source, fence, term }) => {
    const lease = `,"attempt":${attempt},"source":"${source}"${fence === undefined ? '' : `,"fence":${fence}`}`
    return recordJson(topicName, partition, record, lease + termMember(term))
  })
  const headers = deliveryHeaders(fetched)
  headers['Content-Type'] = 'application/json'
  return { status: 200, headers, body: `${head.slice(0, -1)},"records":[${lines.join(',')}]}` }
}

function deliveryHeaders({ delivery, leaseMs, why = 'no-records', lost }: Fetched): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders =
    delivery === undefined ? { 'Synod-Why': why } : { 'Synod-Delivery': delivery, 'Synod-Lease-Ms': leaseMs }
  if (lost.length > 0) headers['Synod-Lost'] = lost.slice(0, LOST_IN_HEADER_MAX).map(recordIdText).join(',')
  return headers
}
