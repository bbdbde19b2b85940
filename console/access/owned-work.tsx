import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import { docsLink } from '../ui/links.ts'

/** Warns of the transactions, schedules and webhooks that stop when `owner` loses its rights. Hidden only if there surely are none. */
export function EndingWork({ owner }: { owner: string }) {
  const { data } = useQuery(owner, (signal) =>
    body(api.GET('/v1/owners/{owner}', { params: { path: { owner } }, signal })),
  )
  let text = 'This also ends any open transactions, schedules and webhooks, and the copying of dead letters.'
  if (data && !data.incomplete) {
    const { transactions, schedules, webhooks, deadLetters } = data
    const scheduleCount = schedules.reduce((sum, { count }) => sum + count, 0)
    if (transactions + scheduleCount + webhooks.length + deadLetters.length === 0) return null
    text = `This aborts ${plural(transactions, 'open transaction')}, and stops ${plural(scheduleCount, 'schedule')} and ${plural(webhooks.length, 'webhook')}.`
    if (deadLetters.length > 0)
      text += ` The dead letters of ${plural(deadLetters.length, 'group')} stay parked.`
  }
  return (
    <p class="note attention">
      {text} <a href={docsLink('owners')}>An API key can take over what stops.</a>
    </p>
  )
}
