import type { IncomingMessage, ServerResponse } from 'node:http'
import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import type { Settlement } from '../../../services/groups/port/groups.ts'
import { GROUP_LIMITS } from '../../../services/groups/port/settings.ts'
import { deliverySchema, failureShape, recordIdsSchema, releaseDelaySchema } from '../api/group-schemas.ts'
import { bounded } from '../api/schemas.ts'
import { validateBody } from '../api/validation.ts'
import { checkDistinct, parseRecordId, recordIdText, RELEASE_DELAY_MS } from '../records/group-fields.ts'
import type { RequestContext } from '../server/context.ts'
import { sendJson } from '../server/response.ts'
import { groupRef } from './group-ref.ts'

const failureSchema = z.strictObject(failureShape).openapi('SettlementFailure')

export const settlementSchema = z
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
    rest: z
      .enum(['done', 'failed', 'released'])
      .optional()
      .describe('The outcome of all records that neither this nor an earlier request names.'),
    extend: z.boolean().optional().describe('Restart the lease of the remaining records.'),
  })
  .openapi('Settlement')

/** POST …/settle */
export async function settleDelivery(
  _: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  { body }: { readonly body: Buffer },
): Promise<void> {
  const settlement = parseSettlement(body)
  const { settled, lost, leaseMs } = await context.ports.groups.settle(await groupRef(context), settlement)
  sendJson(response, 200, JSON.stringify({ settled, lost: lost.map(recordIdText), leaseMs }))
}

function parseSettlement(body: Buffer): Settlement {
  const { delivery, delayMs = RELEASE_DELAY_MS, ...given } = validateBody(settlementSchema, body, true)
  // A 200 would let the worker believe that it has acknowledged the delivery.
  if (Object.keys(given).length === 0)
    throw new SynodError('invalid-field', 'The body does not say what happened to the delivery.', {
      hint: 'Add "rest":"done" to acknowledge all its records, or "extend":true to keep working on them.',
    })
  const done = given.done?.map(parseRecordId) ?? []
  const failed =
    given.failed?.map(({ record, ...failure }) => ({ ...parseRecordId(record), ...failure })) ?? []
  const released = given.released?.map(parseRecordId) ?? []
  checkDistinct([...done, ...failed, ...released])
  const rest = given.rest && { as: given.rest, delayMs: given.rest === 'released' ? delayMs : undefined }
  return { delivery, done, failed, released, delayMs, rest, extend: given.extend }
}
