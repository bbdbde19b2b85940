import { plural } from '../../src/base/display/words.ts'
import { isWebhookGroup, webhookNameOf } from '../../src/services/groups/port/name.ts'
import type { Schemas } from '../api/types.ts'
import { groupLink, ROOT } from '../ui/links.ts'
import { StateName } from '../ui/verdict.tsx'

/** The worst consumer groups, if any need attention. */
export function TroubledGroups({ list: { items, totals } }: { list: Schemas['GroupList'] }) {
  const troubled = items.filter(({ verdict }) => verdict.level !== 'ok')
  if (troubled.length === 0) return null
  const more = totals!.problems + totals!.warnings - troubled.length
  return (
    <table class="troubled-groups" aria-label="Consumer groups that need attention">
      <tbody>
        {troubled.map(({ topic, name, verdict }) => (
          <tr key={`${topic}/${name}`}>
            <th scope="row">
              <a class="row-link link" href={groupLink(topic, name)}>
                {webhookNameOf(name) ?? name}
              </a>{' '}
              <span class="faint">
                {isWebhookGroup(name) && 'webhook '}of {topic}
              </span>
            </th>
            <td class="muted">
              <b>
                <StateName verdict={verdict} end="." />
              </b>{' '}
              {verdict.message}
            </td>
          </tr>
        ))}
        {more > 0 && (
          <tr>
            <td colSpan={2}>
              <a class="link muted" href={`${ROOT}groups`}>
                {plural(more, 'other group needs', 'other groups need')} attention
              </a>
            </td>
          </tr>
        )}
      </tbody>
    </table>
  )
}
