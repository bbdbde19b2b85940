import { Cron } from 'croner'
import { invalidField } from '../../../base/errors.ts'
import { SCHEDULE_YEARS_MAX, type Recurrence } from './schedules.ts'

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
