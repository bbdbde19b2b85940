import { useState } from 'preact/hooks'
import { api, body } from '../api/client.ts'
import type { Schemas } from '../api/types.ts'
import { Button } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { countText, UNKNOWN } from '../ui/format.ts'
import { docsLink, groupLink } from '../ui/links.ts'
import { Pager, usePages } from '../ui/pager.tsx'
import { Empty, Loaded } from '../ui/states.tsx'
import { StateName } from '../ui/verdict.tsx'
import { groupsText, maskedUrl } from './state.ts'
import { PutWebhook } from './webhook-changes.tsx'

const REFRESH_MS = 3_000

/** The tab of a topic's screen that lists its webhooks. */
export function TopicWebhooks({ topic: { name: topic } }: { topic: { name: string } }) {
  const { query, pager } = usePages(
    `${topic} webhooks`,
    (page, signal) => body(api.GET('/v1/webhooks', { params: { query: { topic, ...page } }, signal })),
    REFRESH_MS,
  )
  const [isCreating, setCreating] = useState(false)
  const create = (
    <Button needs={['send-out', { topic }]} onClick={() => setCreating(true)}>
      Create webhook
    </Button>
  )
  return (
    <>
      <Loaded query={query}>
        {({ items, page }) =>
          items.length === 0 && page === 0 ? (
            <Empty title="No webhooks yet">
              <p class="muted">
                <a href={docsLink('webhooks')}>A webhook</a> sends each record of this topic to your URL,
                signed and with retries. You run no worker.
              </p>
              {create}
            </Empty>
          ) : (
            <>
              <div class="list-head row">
                <p class="grow muted">
                  {page === 0 && !pager.hasNext && <b>{summaryOf(items)}</b>} Open a webhook to test or pause
                  it, and to replay its parked records.
                </p>
                {create}
              </div>
              <WebhookTable webhooks={items} />
              <Pager {...pager} />
            </>
          )
        }
      </Loaded>
      {isCreating && <PutWebhook topic={topic} onClose={() => setCreating(false)} />}
    </>
  )
}

function summaryOf(webhooks: readonly Schemas['Webhook'][]): string {
  const count = (level: string) => webhooks.filter(({ verdict }) => verdict.level === level).length
  const totals = { groups: webhooks.length, problems: count('problem'), warnings: count('warning') }
  return groupsText({ totals }, 'webhook')
}

function WebhookTable({ webhooks }: { webhooks: readonly Schemas['Webhook'][] }) {
  return (
    <table class="webhook-table card-table">
      <thead>
        <tr>
          <th>Webhook</th>
          <th class="state">State</th>
          <th>Most frequent failure</th>
          <th class="number">Lag</th>
          <th class="number">Parked</th>
        </tr>
      </thead>
      <tbody>
        {webhooks.map(({ name, topic, group, url, owner, verdict, lag, parked, failure }) => (
          <tr key={name}>
            <th scope="row">
              <a class="row-link" href={groupLink(topic, group)}>
                {name}
              </a>
              <p class="clipped small faint">{maskedUrl(url)}</p>
              <p class="clipped small faint">owned by {owner}</p>
            </th>
            <td class="state">
              <StateName verdict={verdict} />
            </td>
            <td class={failure === undefined ? 'faint wide-only' : 'failure muted'}>
              <p>{failure === undefined ? UNKNOWN : <ExactText text={failure} />}</p>
            </td>
            <td class={`number ${lag ? '' : 'faint'}`}>
              <span class="phone-only">Lag </span>
              {countText(lag)}
            </td>
            <td class={`number ${parked ? 'attention' : 'faint'}`}>
              <span class="phone-only">Parked </span>
              {countText(parked)}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}
