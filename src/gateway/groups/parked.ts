import type { IncomingMessage, ServerResponse } from 'node:http'
import { z } from '@hono/zod-openapi'

import { SynodError } from '../../errors.ts'
import type { ParkedRecord, RecordId } from '../../types/group-status.ts'
import type { StoredRecord } from '../../types/record.ts'
import type { Topic } from '../../types/topic.ts'
import type { Endpoint } from '../api/endpoint.ts'
import { recordIdsSchema } from '../api/group-schemas.ts'
import { honoEndpoint } from '../api/hono-endpoint.ts'
import { decodePageToken, LIST_LIMIT, pageQuery, pageTokenAfter } from '../api/paging.ts'
import { INVALID_BODY, json, jsonResponse, problems } from '../api/responses.ts'
import { count, listSchema, recordSchema, time } from '../api/schemas.ts'
import { encodeFairly } from '../follow/reader-scheduler.ts'
import { trimmedTo } from '../follow/resolve-plan.ts'
import type { Log } from '../ports.ts'
import {
  checkDistinct,
  parseRecordId,
  RECORD_ID,
  recordIdText,
  withMembers,
} from '../records/group-fields.ts'
import { PAGE_BYTES, PageLines } from '../records/page-bounds.ts'
import { recordJson } from '../records/record-json.ts'
import { timeText } from '../records/timestamp.ts'
import { logOf, type RequestContext } from '../server/context.ts'
import { wholeNumber, type Query } from '../server/request.ts'
import { sendJson, reserveUntilSent } from '../server/response.ts'
import { GROUP_CODES, GROUP_PATH, groupParams, groupRef } from './group-ref.ts'
import { failuresShape } from './schemas.ts'

const parkedRecordSchema = z
  .object({
    ...recordSchema.shape,
    timestamp: recordSchema.shape.timestamp.optional(),
    trimmed: z
      .boolean()
      .optional()
      .describe('The topic no longer has the record, so its timestamp and content are omitted.'),
    ...failuresShape,
    parkedAt: time('When the record was parked.'),
  })
  .openapi('ParkedRecord')

const unparkSchema = z
  .strictObject({
    replay: recordIdsSchema('Deliver these records again, starting at attempt 1.').optional(),
    dismiss: recordIdsSchema('Treat these records as done.').optional(),
    all: z
      .enum(['replay', 'dismiss'])
      .optional()
      .describe('Instead of the lists: what to do with all parked records.'),
  })
  .openapi('Unpark')

const unparkedSchema = z
  .object({
    replayed: count('The number of replayed records.'),
    dismissed: count('The number of dismissed records.'),
  })
  .openapi('Unparked')

export const PARKED_ENDPOINTS: readonly Endpoint[] = [
  {
    route: {
      method: 'get',
      path: `${GROUP_PATH}/parked`,
      operationId: 'listParkedRecords',
      tags: ['groups'],
      access: 'read-parked',
      summary: 'List the records that have used up their attempts',
      description: 'Sorted by partition, then by offset. A page ends early when its records reach 1 MiB.',
      request: { params: groupParams, query: pageQuery },
      responses: {
        200: jsonResponse(
          'A page of parked records.',
          listSchema(parkedRecordSchema).openapi('ParkedRecordList'),
        ),
        ...problems(...GROUP_CODES, 'invalid-cursor', 'replica-behind', 'replica-damaged'),
      },
    },
    handle: listParked,
  },
  honoEndpoint({
    route: {
      method: 'post',
      path: `${GROUP_PATH}/parked`,
      operationId: 'unparkRecords',
      tags: ['groups'],
      access: 'manage',
      summary: 'Replay or dismiss parked records',
      description:
        'Ignores records that are not parked. Only a queue can replay records: in an ordered group they would ' +
        'arrive out of order.',
      request: {
        params: groupParams,
        body: { content: json(unparkSchema, { replay: ['0@17'] }), required: true },
      },
      responses: {
        200: jsonResponse('Done.', unparkedSchema),
        ...problems(...GROUP_CODES, ...INVALID_BODY),
      },
    },
    handle: async (c) => {
      const selection = selectionOf(c.req.valid('json'))
      const { replayed, dismissed } = await c.env.ports.groups.unpark(await groupRef(c.env), selection)
      return c.json({ replayed, dismissed }, 200)
    },
  }),
]

function selectionOf({ replay, dismiss, all }: z.infer<typeof unparkSchema>) {
  // Generated clients send empty lists for fields that are not set.
  const lists = { replay: replay?.map(parseRecordId) ?? [], dismiss: dismiss?.map(parseRecordId) ?? [] }
  const named = [...lists.replay, ...lists.dismiss]
  checkDistinct(named)
  if (all !== undefined && named.length === 0) return { [all]: 'all' as const }
  if (all === undefined && (replay ?? dismiss) !== undefined) return lists
  throw new SynodError('invalid-field', "The body needs either lists of records or 'all'.", {
    hint: 'Send {"replay":["0@17"]}, {"dismiss":["0@17"]}, {"all":"replay"} or {"all":"dismiss"}.',
  })
}

async function listParked(
  _: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  { query }: { readonly query: Query },
): Promise<void> {
  const limit = wholeNumber(query, 'limit', LIST_LIMIT) ?? LIST_LIMIT.default
  const token = query.get('pageToken')
  const after = token === undefined ? undefined : parseRecordId(decodePageToken(token, RECORD_ID))
  const ref = await groupRef(context)
  const found = await context.ports.groups.parked(ref, { after, limit: limit + 1 })
  const page = new PageLines({ recordsMax: limit, bytesMax: PAGE_BYTES.default })
  const read = recordReader(logOf(context), ref.topic)
  for (const parked of found) {
    if (page.isFull || response.destroyed) break
    const record = await read(parked)
    const encode = () => parkedJson(ref.topic.name, parked, record)
    page.add(await encodeFairly(context.account, record?.value.byteLength ?? 0, encode))
  }
  if (response.destroyed) return
  const nextPageToken = pageTokenAfter(found, page.lines.length, recordIdText)
  const items = `{"items":[${page.lines.join(',')}]}`
  const body = nextPageToken === undefined ? items : withMembers(items, { nextPageToken })
  reserveUntilSent(context, response, body.length)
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

function parkedJson(topic: string, parked: ParkedRecord, record: StoredRecord | undefined): string {
  const { partition, offset, attempts, reason, parkedAtMs } = parked
  const content =
    record === undefined
      ? JSON.stringify({ topic, partition, offset, trimmed: true })
      : recordJson(topic, partition, record)
  return withMembers(content, { attempts, reason, parkedAt: timeText(parkedAtMs) })
}
