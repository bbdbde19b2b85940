import { useRef } from 'preact/hooks'
import { isWebhookGroup, webhookGroup, webhookNameOf } from '../../src/services/groups/port/name.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { CodeLine } from '../ui/controls.tsx'
import { countText, decimalText, durationText, UNKNOWN } from '../ui/format.ts'
import { PageHead } from '../ui/layout.tsx'
import { docsLink, groupLink, topicLink } from '../ui/links.ts'
import { PAGE_SIZE, Pager, usePages } from '../ui/pager.tsx'
import { setView, view } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { Empty, Loaded } from '../ui/states.tsx'
import { StateName } from '../ui/verdict.tsx'
import { groupsText, withKafkaTogether } from './state.ts'

const REFRESH_MS = 3_000

type Summary = Schemas['GroupSummary']

export function GroupList() {
  const prefix = view.value.get('prefix') ?? ''
  const pages = useGroupPages(undefined, prefix.trim())
  const { data } = pages.query
  const isEmpty = data?.prefix === '' && data.totals?.groups === 0 && !data.incomplete
  const input = useRef<HTMLInputElement>(null)
  useShortcut('f', 'Search the groups', () => input.current?.focus())
  return (
    <>
      <PageHead
        title="Consumer groups"
        lead={
          !isEmpty &&
          (pages.query.problem && data ? (
            'The state of the groups is unknown.'
          ) : data?.totals?.groups || data?.incomplete ? (
            groupsText(data, data.prefix ? 'matching group' : 'group')
          ) : (
            <br />
          ))
        }
      >
        {!isEmpty && (
          <input
            ref={input}
            class="input group-search"
            type="search"
            aria-label="Search by the start of the name"
            placeholder="Name starts with"
            maxLength={249}
            autocapitalize="off"
            spellcheck={false}
            value={prefix}
            onInput={(event) => setView({ prefix: event.currentTarget.value }, { replace: true })}
          />
        )}
      </PageHead>
      <Groups pages={pages} />
    </>
  )
}

/** The tab of a topic's screen that lists its consumer groups. */
export function TopicGroups({ topic: { name } }: { topic: { name: string } }) {
  return (
    <div class="topic-groups">
      <Groups pages={useGroupPages(name, '')} topic={name} />
    </div>
  )
}

function useGroupPages(topic: string | undefined, prefix: string) {
  return usePages(
    `${topic}/${prefix}`,
    async (page, signal) => {
      const query = { prefix, sort: 'state', limit: PAGE_SIZE, ...page } as const
      const list = await body(
        api.GET('/v1/groups', { params: { query: { ...query, ...(topic && { topic }) } }, signal }),
      )
      if (prefix === '' || webhookGroup('').startsWith(prefix) || page.pageToken) return { ...list, prefix }
      // Webhooks are listed without the prefix of their groups, so a search must find them without it too.
      const params = { query: { ...query, prefix: webhookGroup(prefix).slice(0, 249) } }
      const webhooks = await body(api.GET('/v1/groups', { params, signal }))
      const sum = (name: 'groups' | 'problems' | 'warnings') => list.totals![name] + webhooks.totals![name]
      const totals = { groups: sum('groups'), problems: sum('problems'), warnings: sum('warnings') }
      return { ...list, items: [...list.items, ...webhooks.items], totals, prefix }
    },
    REFRESH_MS,
  )
}

function Groups({ pages, topic }: { pages: ReturnType<typeof useGroupPages>; topic?: string }) {
  return (
    <Loaded query={pages.query} lines={6}>
      {({ items, totals, incomplete, prefix, page }) => (
        <>
          {incomplete && (
            <p class="note trouble group-note" role="alert">
              Groups may be missing here, because the brokers that store them are unavailable.
            </p>
          )}
          {items.length > 0 ? (
            <GroupTable groups={items} showsTopic={topic === undefined} />
          ) : prefix === '' ? (
            page === 0 && !incomplete && <NoGroups topic={topic} />
          ) : (
            !incomplete && <Empty title={`No group starts with “${prefix}”`} />
          )}
          <Pager {...pages.pager} {...(prefix === '' && { total: totals?.groups ?? 0 })} />
        </>
      )}
    </Loaded>
  )
}

function GroupTable({ groups, showsTopic }: { groups: readonly Summary[]; showsTopic: boolean }) {
  return (
    <table class="group-table">
      <thead>
        <tr>
          <th>Group</th>
          {showsTopic && <th class="wide-only">Topic</th>}
          <th class="mode wide-only">Mode</th>
          <th class="state">State</th>
          <th class="number">Lag</th>
          <th class="number wide-only">Oldest</th>
          <th class="number wide-only">Done/s</th>
          <th class="number wide-only">Members</th>
          <th class="number wide-only">Delayed</th>
          <th class="number wide-only">Parked</th>
        </tr>
      </thead>
      <tbody>
        {withKafkaTogether(groups).flatMap((rows) =>
          rows.map((group) => (
            <GroupRow
              key={`${group.topic}/${group.name}`}
              {...{ group, showsTopic }}
              isFirst={group === rows[0]}
              isLast={group === rows.at(-1)}
            />
          )),
        )}
      </tbody>
    </table>
  )
}

/** `isFirst` and `isLast` place the row among those of one Kafka group. For any other group, both are true. */
function GroupRow({
  group,
  showsTopic,
  isFirst,
  isLast,
}: { group: Summary } & Record<'showsTopic' | 'isFirst' | 'isLast', boolean>) {
  const { name, topic, mode, lag, lagMs, rates, memberCount, delayed, parked, unknownPartitions, verdict } =
    group
  return (
    <tr class={isLast ? '' : 'continued'}>
      <th scope="row">
        <a class="row-link" href={groupLink(topic, name)}>
          {isFirst ? (
            (webhookNameOf(name) ?? name)
          ) : (
            <span class="visually-hidden">
              {name} of {topic}
            </span>
          )}
        </a>
        {showsTopic && (
          <p class="small faint phone-only">
            {isWebhookGroup(name) && 'webhook of '}
            {topic}
          </p>
        )}
      </th>
      {showsTopic && (
        <td class="wide-only">
          <a href={topicLink(topic)}>{topic}</a>
        </td>
      )}
      <td class="clipped wide-only muted">
        {isFirst && (group.kafka ? 'Kafka' : isWebhookGroup(name) ? 'webhook' : mode)}
      </td>
      <td>
        <StateName verdict={verdict} />
      </td>
      <td class={lag ? 'number' : 'number faint'}>{unknownPartitions ? UNKNOWN : countText(lag)}</td>
      <td class="number wide-only muted">{lagMs > 0 && durationText(lagMs)}</td>
      <td class={`number wide-only ${rates?.done ? '' : 'faint'}`}>{decimalText(rates?.done)}</td>
      <td class={`number wide-only ${memberCount ? '' : 'faint'}`}>
        {mode === 'ordered' && countText(memberCount)}
      </td>
      <td class={`number wide-only ${delayed ? '' : 'faint'}`}>{countText(delayed)}</td>
      <td class={`number wide-only ${parked ? 'attention' : 'faint'}`}>{countText(parked)}</td>
    </tr>
  )
}

function NoGroups({ topic = 'orders' }: { topic: string | undefined }) {
  return (
    <Empty title="No consumer groups yet">
      <p class="muted">
        A group shares the records of a topic among workers, and remembers which are done. This command
        creates one.
      </p>
      <CodeLine code={curlFor(`PUT /v1/topics/${topic}/groups/mailer`, { mode: 'queue' })} />
      <p class="muted">
        <a href={docsLink('groups')}>The manual</a> shows how to write a worker.
      </p>
    </Empty>
  )
}
