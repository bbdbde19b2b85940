import { invalidField, SynodError } from '../../base/errors.ts'
import type { AgreedTime } from '../../consensus/detector/cluster-time.ts'
import { nextTurn } from './port/cron.ts'
import { SCHEDULE_YEARS_MAX, type ScheduleTiming } from './port/schedules.ts'

const REACH_MS = SCHEDULE_YEARS_MAX * 365.25 * 24 * 3_600_000

/** When a new schedule is due, in epoch milliseconds. Errors: 'invalid-field', 'clocks-disagree'. */
export function firstDueMs({ atMs, delayMs, recurrence }: ScheduleTiming, time: AgreedTime): number {
  const nowMs = agreedNowMs(time)
  const turnMs = recurrence && nextTurn(recurrence, nowMs)
  if (recurrence !== undefined && turnMs === undefined)
    throw invalidField(
      `The cron expression '${recurrence.cron}' matches no day in the coming years.`,
      'Check that the month has that day.',
    )
  const dueMs = atMs ?? (delayMs === undefined ? turnMs! : nowMs + delayMs)
  if (dueMs <= nowMs + REACH_MS) return dueMs
  throw invalidField(
    `The record would be due in more than ${SCHEDULE_YEARS_MAX} years.`,
    `Check the year and the unit. The cluster's time is ${new Date(nowMs).toISOString()}.`,
  )
}

/** Errors: 'clocks-disagree'. */
export function agreedNowMs({ nowMs }: AgreedTime): number {
  if (nowMs === undefined) throw clocksDisagree()
  return nowMs
}

export function clocksDisagree(): SynodError {
  return new SynodError('clocks-disagree', 'No majority of the brokers agrees on the time.', {
    retryAfterMs: 500,
  })
}
