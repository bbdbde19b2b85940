import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import type { RecordSelection } from '../../../services/groups/port/groups.ts'
import {
  RECORD_ACTIONS,
  type RecordAction,
  type RecordId,
  type RecordState,
} from '../../../services/groups/port/status.ts'
import { recordIdsSchema } from '../api/group-schemas.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { INVALID_BODY, json, jsonResponse } from '../api/responses.ts'
import { count } from '../api/schemas.ts'
import { checkDistinct, parseRecordId } from '../records/group-fields.ts'
import { GROUP_CODES, GROUP_PATH, groupParams, groupRef } from './group-ref.ts'
import { errorSchema, recordStateSchema } from '../routes/group-status.ts'

const actionSchema = z
  .strictObject({
    action: z
      .enum(Object.keys(RECORD_ACTIONS) as [RecordAction])
      .describe(
        '`retry` makes waiting records due now. `park` sets waiting or leased records aside. `replay` delivers parked ' +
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

export const ACTION_ENDPOINTS: readonly Endpoint[] = [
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
        'state are ignored. Only a queue can replay records: in an ordered group they would arrive out of order.',
      request: {
        params: groupParams,
        body: { content: json(actionSchema, { action: 'retry', state: 'waiting' }), required: true },
      },
      responses: { 200: jsonResponse('Done.', actedSchema) },
      problems: [...GROUP_CODES, ...INVALID_BODY],
    },
    handle: async (c) => {
      const body = c.req.valid('json')
      const selection = selectionOf(body)
      const changed = await c.env.ports.groups.act(await groupRef(c.env), body.action, selection)
      c.env.meter.payScan(changed)
      return c.json({ changed }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: `${GROUP_PATH}/parked`,
      operationId: 'unparkRecords',
      tags: ['groups'],
      access: 'manage',
      summary: 'Replay or dismiss parked records',
      description: 'Short for the actions `replay` and `dismiss` of `POST …/records`, in this order.',
      request: {
        params: groupParams,
        body: { content: json(unparkSchema, { replay: ['0@17'] }), required: true },
      },
      responses: { 200: jsonResponse('Done.', unparkedSchema) },
      problems: [...GROUP_CODES, ...INVALID_BODY],
    },
    handle: async (c) => {
      const body = c.req.valid('json')
      const lists = listsOf(body)
      const ref = await groupRef(c.env)
      const act = async (action: 'replay' | 'dismiss') => {
        if (body.all === action) return c.env.ports.groups.act(ref, action, { state: 'parked' })
        return lists[action].length === 0 ? 0 : c.env.ports.groups.act(ref, action, lists[action])
      }
      return c.json({ replayed: await act('replay'), dismissed: await act('dismiss') }, 200)
    },
  }),
]

// Generated clients send empty lists for fields that are not set.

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
  throw new SynodError('invalid-field', detail, {
    hint: `Send {"action":"${action}","records":["0@17"]} or {"action":"${action}","state":"${states[0]}"}.`,
  })
}

function listsOf({ replay, dismiss, all }: z.infer<typeof unparkSchema>) {
  const lists = { replay: replay?.map(parseRecordId) ?? [], dismiss: dismiss?.map(parseRecordId) ?? [] }
  const named = [...lists.replay, ...lists.dismiss]
  checkDistinct(named)
  if (all === undefined ? (replay ?? dismiss) !== undefined : named.length === 0) return lists
  throw new SynodError('invalid-field', "The body needs either lists of records or 'all'.", {
    hint: 'Send {"replay":["0@17"]}, {"dismiss":["0@17"]}, {"all":"replay"} or {"all":"dismiss"}.',
  })
}
