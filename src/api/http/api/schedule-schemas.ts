import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import { A_DURATION, DURATION, parseDuration } from '../../../base/time/duration.ts'
import { parseTimestamp, timeText } from '../../../base/time/timestamp.ts'
import { SCHEDULE_NAME } from '../../../services/schedules/port/name.ts'
import {
  SCHEDULE_YEARS_MAX,
  type DueTime,
  type ScheduleChange,
} from '../../../services/schedules/port/schedules.ts'
import type { ApiRequest } from '../server/context.ts'
import { commonHeaders, type TextResponse } from '../server/response.ts'
import { EXPECTED_TIME, time, topicNameSchema } from './schemas.ts'

export const scheduleNameSchema = z
  .string()
  .regex(
    SCHEDULE_NAME,
    'A name has 1 to 200 letters, digits and _ . : @ -, and begins with a letter, a digit or _.',
  )
  .openapi({ description: 'The name of a schedule.', example: 'weekly' })

/** The fields that say when a record is due. They are the same in a query and in a body. */
export const dueShape = {
  delay: z
    .string()
    .regex(DURATION, `expected ${A_DURATION}`)
    .optional()
    .describe('Append the record after this time, such as `30s`, `10m`, `1h30m` or `7d`.'),
  at: z
    .string()
    .openapi({
      format: 'date-time',
      description: `Append the record at this time, within ${SCHEDULE_YEARS_MAX} years. A time in the past means now.`,
    })
    .refine((text) => parseTimestamp(text) !== undefined, EXPECTED_TIME)
    .optional(),
}

export const scheduleReceiptSchema = z
  .object({
    topic: topicNameSchema,
    schedule: scheduleNameSchema,
    at: time('When the record is due.'),
    duplicate: z.boolean().describe('An earlier attempt was already stored.'),
  })
  .openapi('ScheduleReceipt')

export const SCHEDULING_CODES = [
  'too-many-schedules',
  'clocks-disagree',
  'transactions-disabled',
  'invalid-field',
] as const

/** Converts a validated `delay` or `at` field to a schedule's due time. Throws an error with `code` if both are given. */
export function timingOf(
  { delay, at }: { readonly delay?: string | undefined; readonly at?: string | undefined },
  code: 'invalid-parameter' | 'invalid-field',
): DueTime {
  if (delay === undefined) return { atMs: at === undefined ? undefined : parseTimestamp(at) }
  if (at !== undefined)
    throw new SynodError(code, "The request has both 'delay' and 'at'.", { hint: 'Give one of the two.' })
  return { delayMs: parseDuration(delay)! }
}

export function scheduleReceipt(
  request: ApiRequest,
  status: number,
  topic: string,
  { name, dueMs, outcome }: ScheduleChange & { readonly name: string },
): TextResponse {
  const duplicate = outcome === 'duplicate'
  const headers = commonHeaders(request)
  if (duplicate) headers['Idempotency-Replayed'] = 'true'
  headers['Content-Type'] = 'application/json'
  return { status, headers, body: JSON.stringify({ topic, schedule: name, at: timeText(dueMs), duplicate }) }
}
