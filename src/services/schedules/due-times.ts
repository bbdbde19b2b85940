import { Cron } from 'croner'
import { invalidField, SynodError } from '../../base/errors.ts'
import type { AgreedTime } from '../../consensus/detector/cluster-time.ts'
import { SCHEDULE_YEARS_MAX, type Recurrence, type ScheduleTiming } from './port/schedules.ts'

const REACH_MS = SCHEDULE_YEARS_MAX * 365.25 * 24 * 3_600_000
const CRON_HINT =
  "Give minute, hour, day, month and weekday, such as '0 9 * * MON', or a name such as '@daily'."

/** The next time after `afterMs` that the cron expression matches, or undefined if none does in ten years. Error: 'invalid-field'. */
export function nextTurn({ cron, timeZone }: Recurrence, afterMs: number): number | undefined {
  const isName = /^@[a-z]+$/.test(cron)
  if (!isName && !/^[\w*,/#+?-]+(?: +[\w*,/#+?-]+){4}$/.test(cron))
    throw invalidField(`The cron expression '${cron}' does not have five fields.`, CRON_HINT)
  // Add a range of years to the pattern. Without it, searching for a date that never occurs takes up to 200 ms.
  const year = new Date(afterMs).getUTCFullYear()
  const pattern = isName ? cron : `0 ${cron} ${year - 1}-${year + SCHEDULE_YEARS_MAX - 1}`
  let turns: Cron
  try {
    // Lowercase the time zone, because the cron library caches 30 KB for each spelling. `fixedTimeRule` makes it treat a list of times as
    // fixed times when daylight saving time changes; by default it would treat the list like a wildcard.
    turns = new Cron(pattern, { timezone: timeZone.toLowerCase(), fixedTimeRule: 'no-wildcard' })
  } catch (error) {
    const reason = (error as Error).message.replace(/^CronPattern: /, '').replace(/\.$/, '')
    throw invalidField(`The cron expression '${cron}' is not valid: ${reason}.`, CRON_HINT)
  }
  try {
    return turns.nextRun(new Date(afterMs))?.getTime()
  } catch {
    throw invalidField(
      `There is no time zone '${timeZone}'.`,
      'Give an IANA name, such as Europe/Berlin or UTC.',
    )
  }
}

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
