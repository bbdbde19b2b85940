import type { ServerResponse } from 'node:http'
import { z } from '@hono/zod-openapi'

import { permits } from '../../../services/access/requirements.ts'
import { SynodError } from '../../../base/errors.ts'
import type { RecordQuery } from '../../../services/groups/port/groups.ts'
import {
  RECORD_STATES,
  type RecordId,
  type RecordState,
  type UnfinishedRecord,
} from '../../../services/groups/port/status.ts'
import type { StoredRecord } from '../../../services/log/port/record.ts'
import type { Topic } from '../../../base/topic.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { decodePageToken, LIST_LIMIT, pageQuery, pageTokenAfter } from '../api/paging.ts'
import { jsonResponse } from '../api/responses.ts'
import { count, listSchema, recordSchema, time } from '../api/schemas.ts'
import { encodeFairly } from '../follow/reader-scheduler.ts'
import { trimmedTo } from '../follow/resolve-plan.ts'
import type { Log } from '../../../services/log/port/log.ts'
import { parseRecordId, recordIdText, withMembers } from '../records/group-fields.ts'
import { PAGE_BYTES, PageLines } from '../records/page-bounds.ts'
import { recordJson } from '../records/record-json.ts'
import { timeText } from '../records/timestamp.ts'
import { logOf, type RequestContext } from '../server/context.ts'
import { choice, wholeNumber, type Query } from '../server/request.ts'
import { sendJson, reserveUntilSent } from '../server/response.ts'
import { GROUP_CODES, GROUP_PATH, groupParams, groupRef } from '../groups/group-ref.ts'
import { ERROR_CHARS_MAX, errorSchema, failuresShape, recordStateSchema } from './group-status.ts'

/** delivery:partition@offset */
const PAGE_KEY = /^\d{1,15}:\d{1,5}@\d{1,15}$/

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
    ...failuresShape,
    holder: z.string().optional().describe('Leased: the name of the worker, if it gave one.'),
    leasedAt: time('Leased: since when. Omitted for members, which report only positions.').optional(),
    nextAttemptAt: time(
      'Waiting: from when a worker can get it. Omitted while it waits for an earlier record with its key.',
    ).optional(),
    parkedAt: time('Parked: since when.').optional(),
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
const LIST_CODES = [...GROUP_CODES, 'invalid-cursor', 'replica-behind', 'replica-damaged'] as const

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

export const GROUP_RECORD_ENDPOINTS: readonly Endpoint[] = [
  {
    route: {
      method: 'get',
      path: `${GROUP_PATH}/records`,
      operationId: 'listGroupRecords',
      tags: ['groups'],
      access: 'see-group',
      summary: 'List the records that are running, waiting or parked',
      description:
        'Leased records are sorted by the start of their lease, and others by partition and offset. A page ends early ' +
        'when its records reach 1 MiB. In an ordered group, only the record at the position of a partition is leased ' +
        'or waiting. Keys, values and headers need the right to read the topic.',
      request: {
        params: groupParams,
        query: pageQuery.extend({ state: recordStateSchema, error: errorSchema.optional() }),
      },
      responses: listResponses,
      problems: LIST_CODES,
    },
    handle: (_, response, context, { query }) => list(response, context, query, requiredState(query)),
  },
  {
    route: {
      method: 'get',
      path: `${GROUP_PATH}/parked`,
      operationId: 'listParkedRecords',
      tags: ['groups'],
      access: 'read-parked',
      summary: 'List the parked records',
      description: 'Short for `records?state=parked`.',
      request: { params: groupParams, query: pageQuery },
      responses: listResponses,
      problems: LIST_CODES,
    },
    handle: (_, response, context, { query }) => list(response, context, query, 'parked'),
  },
  endpoint({
    route: {
      method: 'get',
      path: `${GROUP_PATH}/errors`,
      operationId: 'listGroupErrors',
      tags: ['groups'],
      access: 'see-group',
      summary: 'Count the running, waiting or parked records by their last error',
      description:
        'Counts all records in the state, and lists the 50 most frequent errors. Reasons that differ only in ids or ' +
        'numbers are one error.',
      request: { params: groupParams, query: z.object({ state: recordStateSchema }) },
      responses: { 200: jsonResponse('The errors.', errorListSchema) },
      problems: GROUP_CODES,
    },
    handle: async (c) => {
      const ref = await groupRef(c.env)
      const { errors, total, open } = await c.env.ports.groups.errors(ref, c.req.valid('query').state)
      c.env.meter.payPartitions(ref.topic.partitions.length)
      c.env.meter.payScan(open)
      return c.json({ items: [...errors], total }, 200)
    },
  }),
]

function requiredState(query: Query): RecordState {
  const state = choice(query, 'state', RECORD_STATES)
  if (state !== undefined) return state
  throw new SynodError('invalid-parameter', "The parameter 'state' is missing.", {
    hint: 'Add state=leased, state=waiting or state=parked.',
  })
}

function recordQuery(query: Query, state: RecordState): RecordQuery {
  const limit = wholeNumber(query, 'limit', LIST_LIMIT) ?? LIST_LIMIT.default
  const error = query.get('error')
  if ((error?.length ?? 0) > ERROR_CHARS_MAX)
    throw new SynodError('invalid-parameter', `'error' is longer than ${ERROR_CHARS_MAX} characters.`)
  const token = query.get('pageToken')
  const key = token === undefined ? undefined : decodePageToken(token, PAGE_KEY).split(':')
  return { state, error, limit, after: key && { delivery: Number(key[0]), ...parseRecordId(key[1]!) } }
}

async function list(
  response: ServerResponse,
  context: RequestContext,
  query: Query,
  state: RecordState,
): Promise<void> {
  const { meter, ports, principal } = context
  const { limit, ...selection } = recordQuery(query, state)
  const ref = await groupRef(context)
  const mayRead = permits(principal.grants, 'read', { topic: ref.topic.name })
  if (mayRead) meter.check('readBytesPerSecond')
  const { records: found, total, open } = await ports.groups.records(ref, { ...selection, limit: limit + 1 })
  meter.payPartitions(ref.topic.partitions.length)
  meter.payScan(open)
  const page = new PageLines({ recordsMax: limit, bytesMax: PAGE_BYTES.default })
  const read = recordReader(logOf(context), ref.topic)
  for (const each of found) {
    if (page.isFull || response.destroyed) break
    const record = mayRead ? await read(each) : undefined
    const encode = () => itemJson(ref.topic.name, each, record ?? (mayRead ? 'trimmed' : 'hidden'))
    page.add(await encodeFairly(context.account, record?.value.byteLength ?? 0, encode))
  }
  if (response.destroyed) return
  const nextPageToken = pageTokenAfter(
    found,
    page.lines.length,
    (each) => `${each.delivery ?? 0}:${recordIdText(each)}`,
  )
  const body = withMembers(`{"items":[${page.lines.join(',')}]}`, { total, nextPageToken })
  reserveUntilSent(context, response, body.length)
  if (mayRead) meter.pay('readBytesPerSecond', Buffer.byteLength(body))
  sendJson(response, 200, body)
}

/** Reads single records, or undefined for trimmed ones. Neighbours often fail together, so it keeps the last batch. */
function recordReader(log: Log, topic: Topic): (id: RecordId) => Promise<StoredRecord | undefined> {
  let last = { partition: -1, records: [] as readonly StoredRecord[] }
  return async ({ partition, offset }) => {
    const find = () => last.records.find((record) => record.offset === offset)
    if (last.partition === partition && find() !== undefined) return find()
    const freshness = { consistency: 'local', afterOffset: offset } as const
    const bounds = { fromOffset: offset, recordsMax: 1, bytesMax: 1, waitMs: 0, signal: undefined }
    try {
      const { batches } = await log.read({ topic, partition, freshness, ...bounds })
      last = { partition, records: batches[0]?.records ?? [] }
      const record = find()
      if (record !== undefined) return record
      // Reporting the record as trimmed would invite a dismissal.
      const detail = `Record ${partition}@${offset} cannot be read at the moment.`
      throw new SynodError('replica-behind', detail, { retryAfterMs: 1_000 })
    } catch (error) {
      if (trimmedTo(error) === undefined) throw error
      return undefined
    }
  }
}

function itemJson(
  topic: string,
  item: UnfinishedRecord,
  record: StoredRecord | 'trimmed' | 'hidden',
): string {
  const { partition, offset, attempts, reason, holder } = item
  const content =
    typeof record === 'string'
      ? JSON.stringify({ topic, partition, offset, [record]: true })
      : recordJson(topic, partition, record)
  const [leasedAt, nextAttemptAt, parkedAt] = [item.leasedAtMs, item.dueAtMs, item.parkedAtMs].map((ms) =>
    ms === undefined ? undefined : timeText(ms),
  )
  return withMembers(content, { attempts, reason, holder, leasedAt, nextAttemptAt, parkedAt })
}
