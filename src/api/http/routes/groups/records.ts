import { z } from '@hono/zod-openapi'

import { invalidField } from '../../../../base/errors.ts'
import { timeText } from '../../../../base/time/timestamp.ts'
import type { RecordSelection } from '../../../../services/groups/port/groups.ts'
import {
  JOB_STATES,
  RECORD_ACTIONS,
  RECORD_STATES,
  type JobStatus,
  type RecordAction,
  type RecordId,
  type RecordState,
  type UnfinishedRecord,
} from '../../../../services/groups/port/status.ts'
import type { StoredRecord } from '../../../../services/log/port/record.ts'
import { actOnRecords, readJobStatus } from '../../../service/groups/jobs.ts'
import { recordIdText } from '../../../service/groups/deliveries.ts'
import { findGroupRef, type GroupAddress } from '../../../service/groups/lookup.ts'
import { groupErrors, unfinishedRecords } from '../../../service/groups/reports.ts'
import { PAGE_BYTES, PageItems } from '../../../service/read/page.ts'
import { encodingTurn } from '../../../service/read/scheduler.ts'
import { ALREADY_SENT, endpoint, type Endpoint } from '../../api/endpoint.ts'
import {
  GROUP_CODES,
  GROUP_PATH,
  groupParams,
  parseRecordId,
  recordIdSchema,
  recordIdsSchema,
} from '../../api/group-schemas.ts'
import { decodePageToken, LIST_LIMIT, pageQuery, pageTokenAfter } from '../../api/paging.ts'
import { idempotencyKey } from '../../api/parameters.ts'
import { ARCHIVE_CODES, INVALID_BODY, json, jsonResponse } from '../../api/responses.ts'
import { count, listSchema, recordSchema, time } from '../../api/schemas.ts'
import { recordJson, withMembers } from '../../records/record-json.ts'
import type { Exchange } from '../../server/context.ts'
import { reserveUntilSent, sendJson } from '../../server/response.ts'
import { failuresShape } from './status.ts'

/** The format of a decoded page token: `delivery:partition@offset` of the previous page's last record. */
const PAGE_KEY = /^\d{1,15}:\d{1,5}@\d{1,15}$/

const recordStateSchema = z.enum(RECORD_STATES).openapi({
  description: '`running`: a worker has it. `delayed`: for its next attempt. `parked`: for an operator.',
  example: 'delayed',
})

const errorSchema = z
  .string()
  .max(1_000, 'expected a text of at most 1,000 characters')
  .describe('Only records whose last failure had this reason, or one that differs only in ids and numbers.')

const attemptShape = {
  ...failuresShape,
  holder: z.string().optional().describe('Running: the name of the worker, if it gave one.'),
  leasedAt: time('Running: since when. Omitted for members, which report only positions.').optional(),
  nextAttemptAt: time(
    'Delayed: from when a worker can get it. Omitted while it waits for an earlier record with its key.',
  ).optional(),
  parkedAt: time('Parked: since when.').optional(),
}

const jobSchema = z
  .object({
    partition: recordSchema.shape.partition,
    offset: recordSchema.shape.offset,
    state: z.enum(JOB_STATES).openapi('JobState', {
      description:
        '`waiting`: in line for a worker. `running`: a worker has it. `delayed`: for its next attempt. `parked`: for an operator. ' +
        '`finished`: acknowledged, dismissed, moved to the dead-letter topic, or skipped by a seek or by the start of the group.',
    }),
    ...attemptShape,
  })
  .openapi('JobStatus')

const groupRecordSchema = z
  .object({
    ...recordSchema.shape,
    timestamp: recordSchema.shape.timestamp.optional(),
    trimmed: z
      .boolean()
      .optional()
      .describe('The topic no longer has the record, so its timestamp and content are omitted.'),
    hidden: z
      .boolean()
      .optional()
      .describe('The caller may not read the topic, so the timestamp and content are omitted.'),
    ...attemptShape,
  })
  .openapi('UnfinishedRecord')

const listResponses = {
  200: jsonResponse(
    'A page of records.',
    listSchema(groupRecordSchema)
      .extend({ total: count('The records on all pages.') })
      .openapi('UnfinishedRecordList'),
  ),
}
const READING_CODES = [...GROUP_CODES, 'replica-behind', 'replica-damaged', ...ARCHIVE_CODES] as const

const errorListSchema = z
  .object({
    items: z.array(
      z
        .object({
          error: z.string().describe('The reason, with `*` in place of its ids and numbers.'),
          count: count('The records with this error.'),
          reason: z.string().optional().describe('The reason of one of them.'),
          varies: z.boolean().describe('`false` if all have exactly this reason.'),
        })
        .openapi('GroupError'),
    ),
    total: count('All records in this state, including those whose error is too rare to be listed.'),
  })
  .openapi('GroupErrorList')

const actionSchema = z
  .strictObject({
    action: z
      .enum(Object.keys(RECORD_ACTIONS) as [RecordAction])
      .describe(
        '`retry` makes delayed records due now. `park` sets waiting, delayed or running records aside. `replay` delivers parked ' +
          'records again, starting at attempt 1. `dismiss` treats parked records as done.',
      ),
    records: recordIdsSchema('The records to change.').optional(),
    state: recordStateSchema.optional(),
    error: errorSchema.optional(),
  })
  .openapi('RecordAction')

const actedSchema = z
  .object({ changed: count('The records that the action applied to.') })
  .openapi('RecordsChanged')

const recordListQuery = pageQuery.extend({ state: recordStateSchema, error: errorSchema.optional() })

export const GROUP_RECORD_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: `${GROUP_PATH}/records`,
      operationId: 'listGroupRecords',
      tags: ['groups'],
      access: 'see-group',
      summary: 'List the records that are running, delayed or parked',
      description:
        'Running records are sorted by the start of their lease, and others by partition and offset. A page ends early ' +
        'when its records reach 1 MiB. In an ordered group, only the record at the position of a partition is leased ' +
        'or delayed. Keys, values and headers need the right to read the topic.',
      request: {
        params: groupParams,
        query: recordListQuery,
      },
      responses: listResponses,
      problems: [...READING_CODES, 'invalid-cursor'],
    },
    handle: (c) => list(c.env, c.req.valid('param'), c.req.valid('query')),
  }),
  endpoint({
    route: {
      method: 'get',
      path: `${GROUP_PATH}/records/{record}`,
      operationId: 'getGroupRecord',
      tags: ['groups'],
      access: 'see-group',
      summary: 'Show the state of one job',
      description:
        'Says whether a record is waiting, running, delayed, parked or finished in this group. The group keeps nothing about a ' +
        'finished record, so that has 0 `attempts` and no `reason`.',
      request: { params: groupParams.extend({ record: recordIdSchema }) },
      responses: { 200: jsonResponse('The state.', jobSchema) },
      problems: [...READING_CODES, 'record-not-in-group', 'offset-trimmed'],
    },
    handle: async (c) => {
      const { record, ...address } = c.req.valid('param')
      const id = parseRecordId(record)
      const job = await readJobStatus(c.env, await findGroupRef(c.env, address), id)
      return c.json({ ...id, state: job.state, ...attemptJson(job) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: `${GROUP_PATH}/errors`,
      operationId: 'listGroupErrors',
      tags: ['groups'],
      access: 'see-group',
      summary: 'Count the running, delayed or parked records by their last error',
      description:
        'Counts all records in the state, and lists the 50 most frequent errors. Reasons that differ only in ids or ' +
        'numbers are one error.',
      request: { params: groupParams, query: z.object({ state: recordStateSchema }) },
      responses: { 200: jsonResponse('The errors.', errorListSchema) },
      problems: GROUP_CODES,
    },
    handle: async (c) => {
      const ref = await findGroupRef(c.env, c.req.valid('param'))
      const { errors, total } = await groupErrors(c.env, ref, c.req.valid('query').state)
      return c.json({ items: [...errors], total }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: `${GROUP_PATH}/records`,
      operationId: 'changeGroupRecords',
      tags: ['groups'],
      access: 'manage',
      summary: 'Retry, park, replay or dismiss records',
      description:
        'Name the `records`, or select all in a `state`, or those in a `state` with an `error`. Records in another ' +
        'state are ignored, but it is an error if none of the named records changes. To cancel a waiting job, park it by name. ' +
        'Only a queue can replay records: in an ordered group they would arrive out of order.',
      request: {
        params: groupParams,
        headers: z.object({
          'idempotency-key': idempotencyKey.describe(
            'A retry with the same key and body gets the result of the first request.',
          ),
        }),
        body: { content: json(actionSchema, { action: 'retry', state: 'delayed' }), required: true },
      },
      responses: { 200: jsonResponse('Done.', actedSchema) },
      problems: [...READING_CODES, ...INVALID_BODY, 'record-unchanged'],
    },
    handle: async (c) => {
      const body = c.req.valid('json')
      const selection = selectionOf(body)
      const ref = await findGroupRef(c.env, c.req.valid('param'))
      const request = { action: body.action, idempotencyKey: c.req.valid('header')['idempotency-key'] }
      return c.json({ changed: await actOnRecords(c.env, ref, request, selection) }, 200)
    },
  }),
]

async function list(context: Exchange, name: GroupAddress, query: z.infer<typeof recordListQuery>) {
  const { meter, outgoing: response } = context
  const { state, error, limit = LIST_LIMIT.default, pageToken } = query
  const key = pageToken === undefined ? undefined : decodePageToken(pageToken, PAGE_KEY).split(':')
  const after = key && { delivery: Number(key[0]), ...parseRecordId(key[1]!) }
  const ref = await findGroupRef(context, name)
  const wanted = { state, error, after, limit: limit + 1 }
  const { records: found, total, read } = await unfinishedRecords(context, ref, wanted)
  const mayRead = read !== undefined
  const page = new PageItems<string>({ recordsMax: limit, bytesMax: PAGE_BYTES.default })
  for (const each of found) {
    if (page.isFull || response.destroyed) break
    const record = mayRead ? await read(each) : undefined
    await encodingTurn(context.account, record?.value.byteLength ?? 0)
    page.add(itemJson(ref.topic.name, each, record ?? (mayRead ? 'trimmed' : 'hidden')))
  }
  if (response.destroyed) return ALREADY_SENT
  const nextPageToken = pageTokenAfter(
    found,
    page.items.length,
    (each) => `${each.delivery ?? 0}:${recordIdText(each)}`,
  )
  const body = withMembers(`{"items":[${page.items.join(',')}]}`, { total, nextPageToken })
  reserveUntilSent(context, body.length)
  if (mayRead) meter.pay('readBytesPerSecond', Buffer.byteLength(body))
  sendJson(response, 200, body)
  return ALREADY_SENT
}

function itemJson(
  topic: string,
  item: UnfinishedRecord,
  record: StoredRecord | 'trimmed' | 'hidden',
): string {
  const { partition, offset } = item
  const content =
    typeof record === 'string'
      ? JSON.stringify({ topic, partition, offset, [record]: true })
      : recordJson(topic, partition, record)
  return withMembers(content, attemptJson(item))
}

function attemptJson(item: JobStatus) {
  const { attempts, reason, holder } = item
  const [leasedAt, nextAttemptAt, parkedAt] = [item.leasedAtMs, item.dueAtMs, item.parkedAtMs].map((ms) =>
    ms === undefined ? undefined : timeText(ms),
  )
  return { attempts, reason, holder, leasedAt, nextAttemptAt, parkedAt }
}

/** The records to act on: listed ids, or all in a state. An empty list counts as unset, because generated clients send one by default. */
function selectionOf({
  action,
  records = [],
  state,
  error,
}: z.infer<typeof actionSchema>): RecordId[] | RecordSelection {
  const states: readonly RecordState[] = RECORD_ACTIONS[action]
  if (records.length > 0 && (state ?? error) === undefined) return records.map(parseRecordId)
  if (records.length === 0 && state !== undefined && states.includes(state)) return { state, error }
  const detail =
    records.length === 0 && state !== undefined
      ? `'${action}' applies only to records that are ${states.join(' or ')}.`
      : "The body needs either 'records' or 'state'."
  throw invalidField(
    detail,
    `Send {"action":"${action}","records":["0@17"]} or {"action":"${action}","state":"${states[0]}"}.`,
  )
}
