import { z } from '@hono/zod-openapi'

import { invalidParameter } from '../../../base/errors.ts'
import { timeText } from '../../../base/time/timestamp.ts'
import { decodeScheduled } from '../../../services/schedules/port/scheduled-record.ts'
import type { ListPosition, ScheduleTiming } from '../../../services/schedules/port/schedules.ts'
import {
  changeSchedule,
  getSchedule,
  listSchedules,
  scheduleRecord,
  type ShownSchedule,
} from '../../service/produce/schedules.ts'
import { KEY_BYTES_MAX } from '../../service/produce/record-limits.ts'
import { ProduceRequest } from '../../service/produce/write.ts'
import { appendOptionsOf } from '../api/append-options.ts'
import { ALREADY_SENT, directEndpoint, endpoint, type Endpoint } from '../api/endpoint.ts'
import { onlyCreates, onlyCreateShape } from '../api/etag.ts'
import { decodePageToken, LIST_LIMIT, listQuery, pageTokenOf } from '../api/paging.ts'
import { flagParameter, idempotencyKey, topicParams } from '../api/parameters.ts'
import {
  INVALID_BODY,
  json,
  jsonResponse,
  PARTITION_MISSING,
  TOPIC_MISSING,
  UNREACHABLE,
} from '../api/responses.ts'
import {
  dueShape,
  scheduleNameSchema,
  scheduleReceipt,
  scheduleReceiptSchema,
  SCHEDULING_CODES,
  timingOf,
} from '../api/schedule-schemas.ts'
import { count, listSchema, ownerSchema, recordInputSchema, time } from '../api/schemas.ts'
import { validateFields } from '../api/validation.ts'
import { fieldError, parseRecordWith } from '../records/batch-body.ts'
import { contextOf, withContext } from '../records/inherited-headers.ts'
import { draftJson } from '../records/record-json.ts'
import { parseEncoded } from '../records/scheduled-body.ts'
import type { ApiRequest, Exchange } from '../server/context.ts'
import { reserveUntilSent, sendJson } from '../server/response.ts'
import { replayedHeaders } from './produce.ts'

const { expectedKeyOffset: _, ifMatch: _etag, ...recordShape } = recordInputSchema.shape
const scheduleParams = topicParams.extend({ schedule: scheduleNameSchema })

const recurringShape = {
  cron: z
    .string()
    .regex(/^[ -~]{1,200}$/, "expected a cron expression, such as '0 9 * * MON'")
    .optional()
    .describe(
      'Append the record at each of these times: minute, hour, day, month and weekday, or a name such as `@daily`.',
    ),
  timeZone: z
    .string()
    .regex(/^[A-Za-z][\w/+-]{0,63}$/, 'expected a time zone, such as Europe/Berlin')
    .optional()
    .describe('The IANA time zone of `cron`. The default is UTC.'),
  encoded: z
    .string()
    .optional()
    .describe(
      'Instead of the fields of the record: all of it, byte for byte, as a list with `encoded=true` gives it.',
    ),
}
const ownFields = z.object({
  ...dueShape,
  ...recurringShape,
  owner: z
    .string()
    .optional()
    .describe(
      'With `encoded`, as a list gives it. If an administrator restores the topic and this is `api-key:ID`, that API key owns the schedule. Otherwise the caller does.',
    ),
})

const scheduleInputSchema = z.strictObject({ ...ownFields.shape, ...recordShape }).openapi('ScheduleInput', {
  description:
    'A RecordInput, and `delay`, `at` or `cron`. Together with `cron`, the other two set the first turn.',
})

const moveSchema = z
  .strictObject(dueShape)
  .openapi('ScheduleChange', { description: 'One of `delay` and `at`.' })

const scheduleSchema = z
  .object({
    name: scheduleNameSchema,
    at: time('When the record is due next.'),
    owner: ownerSchema,
    problem: z
      .string()
      .optional()
      .describe('Present while it is stopped, because its owner has lost a right. It keeps its record.'),
    ...recurringShape,
    ...recordShape,
  })
  .openapi('Schedule', {
    description: 'Only a caller that may read the topic gets the fields of the record.',
  })

const scheduleListSchema = listSchema(scheduleSchema)
  .extend({
    total: count('The number of schedules that the topic has, whatever the filters.'),
    scanned: count(
      'With `prefix` or `keyPrefix`: how many schedules were examined for this page.',
    ).optional(),
    problem: z.string().optional().describe('Why schedules that are due are still waiting.'),
  })
  .openapi('ScheduleList')

const cancellationSchema = scheduleReceiptSchema
  .omit({ duplicate: true })
  .extend({
    outcome: z.enum(['cancelled', 'too-late']).describe('`too-late`: the record has been appended.'),
  })
  .openapi('ScheduleCancellation')

const replayed = replayedHeaders.pick({ 'Idempotency-Replayed': true })
const READ_PROBLEMS = [
  ...TOPIC_MISSING,
  'no-leader',
  'no-quorum',
  'replica-behind',
  'replica-damaged',
] as const
const CHANGE_PROBLEMS = [...READ_PROBLEMS, ...UNREACHABLE, 'not-enough-in-sync', 'disk-full'] as const

export const SCHEDULE_ENDPOINTS: readonly Endpoint[] = [
  directEndpoint({
    route: {
      method: 'put',
      path: '/v1/topics/{topic}/schedules/{schedule}',
      operationId: 'putSchedule',
      tags: ['schedules'],
      access: 'produce',
      summary: 'Create or replace a named schedule',
      description:
        'The record is checked now, and is appended exactly once when it is due, or at each turn of `cron`. After an ' +
        'outage, a recurring schedule makes up for one turn only. Replacing a schedule before it is due postpones it.',
      request: {
        params: scheduleParams,
        headers: z.object({
          'idempotency-key': idempotencyKey.describe(
            'Makes retries of this request safe until 10 minutes after the schedule has ended.',
          ),
          ...onlyCreateShape,
        }),
        body: {
          content: json(scheduleInputSchema, {
            cron: '0 9 * * MON',
            timeZone: 'Europe/Berlin',
            value: { report: 'sales' },
          }),
          required: true,
        },
      },
      responses: {
        200: jsonResponse(
          'Replaced, or an earlier attempt was already stored.',
          scheduleReceiptSchema,
          replayed,
        ),
        201: jsonResponse('Created.', scheduleReceiptSchema),
      },
      problems: [
        ...CHANGE_PROBLEMS,
        ...INVALID_BODY,
        ...PARTITION_MISSING,
        ...SCHEDULING_CODES,
        'too-many-partitions',
        'already-exists',
        'idempotency-key-reused',
        'key-required',
        'schema-mismatch',
        'key-misplaced',
        'record-too-large',
        'topic-closed',
        'upgrade-unfinished',
      ],
    },
    body: 'batch',
    async handle(request, { params, headers }) {
      if (request.incoming.headers['if-match'] !== undefined)
        throw invalidParameter('A schedule has no ETag.', 'Leave If-Match out.')
      const write = new ProduceRequest(request, params.topic, request.body.length)
      try {
        const asked = {
          name: params.schedule,
          options: appendOptionsOf(request, headers),
          onlyCreates: onlyCreates(headers),
          ...parseSchedule(request),
        }
        const stored = await scheduleRecord(request, await write.findTopic([asked.placed]), asked)
        return scheduleReceipt(request, stored.outcome === 'created' ? 201 : 200, params.topic, stored)
      } finally {
        write.end()
      }
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/schedules',
      operationId: 'listSchedules',
      tags: ['schedules'],
      access: 'see-topic',
      summary: 'List the schedules of a topic by due time',
      description:
        'A page may be short or empty: only a missing `nextPageToken` marks the end. A schedule whose time changes between two ' +
        'pages moves in the list, so it may appear twice, or without `complete` not at all.',
      request: {
        params: topicParams,
        query: listQuery.extend({
          keyPrefix: z
            .string()
            .max(KEY_BYTES_MAX)
            .optional()
            .describe('List only those whose record has a key with this prefix. It needs the right to read.'),
          recurring: flagParameter('`true` lists only those with `cron`.'),
          encoded: flagParameter(
            '`true` gives each record as `encoded`, for an exact copy. It needs the right to read.',
          ),
          complete: flagParameter(
            '`true` adds pages at the end, with the schedules that have changed since the first page. The later item of a name is the newer one.',
          ),
        }),
      },
      responses: { 200: jsonResponse('The page.', scheduleListSchema) },
      problems: [...READ_PROBLEMS, 'invalid-cursor'],
    },
    handle: async ({ env: exchange, req }) => {
      const { topic } = req.valid('param')
      const {
        limit = LIST_LIMIT.default,
        pageToken,
        encoded = false,
        complete,
        ...filter
      } = req.valid('query')
      const position =
        pageToken === undefined ? '0 0' : decodePageToken(pageToken, /^\d{1,15}(?: \d{1,15}){1,2}$/)
      const from = position.split(' ').map(Number) as unknown as ListPosition
      const { items, next, searched, ...status } = await listSchedules(exchange, topic, {
        from,
        limit,
        prefix: filter.prefix,
        keyPrefix: filter.keyPrefix,
        recurringOnly: filter.recurring,
        isComplete: complete,
        needsRecords: encoded,
      })
      const rest = JSON.stringify({
        nextPageToken: next && pageTokenOf(next.join(' ')),
        scanned: searched?.count,
        ...status,
      })
      return send(
        exchange,
        `{"items":[${items.map((item) => scheduleJson(item, encoded)).join(',')}],${rest.slice(1)}`,
      )
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/schedules/{schedule}',
      operationId: 'getSchedule',
      tags: ['schedules'],
      access: 'see-topic',
      summary: 'Show a schedule',
      description: 'A schedule without `cron` is gone once its record is appended.',
      request: { params: scheduleParams },
      responses: { 200: jsonResponse('The schedule.', scheduleSchema) },
      problems: [...READ_PROBLEMS, 'schedule-not-found'],
    },
    handle: async ({ env: exchange, req }) => {
      const { topic, schedule } = req.valid('param')
      return send(exchange, scheduleJson(await getSchedule(exchange, topic, schedule), false))
    },
  }),
  endpoint({
    route: {
      method: 'patch',
      path: '/v1/topics/{topic}/schedules/{schedule}',
      operationId: 'updateSchedule',
      tags: ['schedules'],
      access: 'produce-keys',
      summary: 'Change when a schedule is due',
      description:
        'It keeps its record. A recurring schedule has its next turn at that time, and then follows `cron` again.',
      request: {
        params: scheduleParams,
        body: { content: json(moveSchema, { delay: '2h' }), required: true },
      },
      responses: { 200: jsonResponse('It is due at the new time.', scheduleReceiptSchema) },
      problems: [...CHANGE_PROBLEMS, ...INVALID_BODY, 'schedule-not-found', 'clocks-disagree'],
    },
    handle: async (c) => {
      const [{ topic, schedule }, due] = [c.req.valid('param'), c.req.valid('json')]
      if ((due.delay ?? due.at) === undefined)
        throw fieldError(
          'invalid-field',
          '',
          "The request has neither 'delay' nor 'at'.",
          'Send {"delay":"2h"}.',
        )
      const { dueMs } = await changeSchedule(c.env, timingOf(due, 'invalid-field'), topic, schedule)
      return c.json({ topic, schedule, at: timeText(dueMs), duplicate: false }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/topics/{topic}/schedules/{schedule}/run',
      operationId: 'runSchedule',
      tags: ['schedules'],
      access: 'produce-keys',
      isReplacing: true,
      summary: 'Make a schedule due now',
      description: 'Its record is appended at once. A recurring schedule then continues with its next turn.',
      request: { params: scheduleParams },
      responses: { 202: jsonResponse('It is due.', scheduleReceiptSchema) },
      problems: [...CHANGE_PROBLEMS, 'schedule-not-found', 'clocks-disagree'],
    },
    handle: async (c) => {
      const { topic, schedule } = c.req.valid('param')
      const { dueMs } = await changeSchedule(c.env, { delayMs: 0 }, topic, schedule)
      return c.json({ topic, schedule, at: timeText(dueMs), duplicate: false }, 202)
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: '/v1/topics/{topic}/schedules/{schedule}',
      operationId: 'cancelSchedule',
      tags: ['schedules'],
      access: 'produce-keys',
      summary: 'Cancel a schedule',
      description:
        'After `cancelled`, the schedule appends no further record. The cluster remembers for 10 minutes how a schedule ' +
        'has ended, so the request is safe to repeat. After that it is not found.',
      request: { params: scheduleParams },
      responses: { 200: jsonResponse('The schedule has ended.', cancellationSchema) },
      problems: [...CHANGE_PROBLEMS, 'schedule-not-found'],
    },
    handle: async (c) => {
      const { topic, schedule } = c.req.valid('param')
      const { dueMs, outcome } = await changeSchedule(c.env, 'cancel', topic, schedule)
      return c.json(
        { topic, schedule, at: timeText(dueMs), outcome: outcome as 'cancelled' | 'too-late' },
        200,
      )
    },
  }),
]

function parseSchedule({ body, incoming }: ApiRequest) {
  const { placed, hasRecord, others } = parseRecordWith(body, Object.keys(ownFields.shape))
  const { cron, timeZone, encoded, owner, ...due } = validateFields(ownFields, others)
  const hint =
    'Send {"delay":"10m","value":…}, {"at":"2030-01-31T09:00:00Z","value":…} or {"cron":"0 9 * * MON","value":…}.'
  if ((cron ?? due.delay ?? due.at) === undefined)
    throw fieldError('invalid-field', '', "The schedule has none of 'delay', 'at' and 'cron'.", hint)
  if (cron === undefined && timeZone !== undefined)
    throw fieldError(
      'invalid-field',
      '/timeZone',
      "Only 'cron' has a time zone.",
      "Give 'at' an offset, such as +01:00.",
    )
  if (encoded !== undefined && hasRecord)
    throw fieldError(
      'invalid-field',
      '/encoded',
      "The schedule has both 'encoded' and fields of a record.",
      'Give one of the two.',
    )
  // Reject a PUT without a record. A client that only meant to change the due time would otherwise overwrite the scheduled record.
  if (encoded === undefined && !hasRecord)
    throw fieldError(
      'invalid-field',
      '',
      'The schedule has no record.',
      'Add "value" or "text". To change only the time of a schedule, send this body with PATCH.',
    )
  if (encoded === undefined && owner !== undefined)
    throw fieldError(
      'invalid-field',
      '/owner',
      "Only a schedule with 'encoded' can name its owner.",
      'Leave it out.',
    )
  const recurrence = cron === undefined ? undefined : { cron: cron.trim(), timeZone: timeZone ?? 'UTC' }
  const timing: ScheduleTiming = { ...timingOf(due, 'invalid-field'), recurrence }
  if (encoded !== undefined)
    return {
      ...timing,
      placed: parseEncoded(encoded),
      isRestored: true,
      ownerKeyId: /^api-key:([0-9A-Za-z]{12})$/.exec(owner ?? '')?.[1],
    }
  return { ...timing, placed: { ...placed, draft: withContext(placed.draft, contextOf(incoming)) } }
}

function scheduleJson(
  { name, dueMs, recurrence, owner, problem, record }: ShownSchedule,
  isEncoded: boolean,
): string {
  const members = { name, at: timeText(dueMs), ...recurrence, owner, problem }
  if (record === undefined || isEncoded) return JSON.stringify({ ...members, encoded: record })
  const draft = decodeScheduled(record)
  return draftJson({ ...members, partition: draft.partition }, draft)
}

function send(exchange: Exchange, body: string) {
  reserveUntilSent(exchange, body.length)
  sendJson(exchange.outgoing, 200, body)
  return ALREADY_SENT
}
