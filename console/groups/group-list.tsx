import { useRef } from 'preact/hooks'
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
import { catchUpText, groupsText, stateOf } from './state.ts'

const REFRESH_MS = 3_000

type Summary = Schemas['GroupSummary']

export function GroupList() {
  const prefix = view.value.get('prefix') ?? ''
  const pages = useGroupPages(undefined, prefix.trim())
  const { data } = pages.query
  const isWhole = data?.prefix === '' && data.page === 0 && !data.nextPageToken && !data.incomplete
  const isEmpty = isWhole && data.items.length === 0
  const input = useRef<HTMLInputElement>(null)
  useShortcut('f', 'Search the groups', () => input.current?.focus())
  return (
    <>
      <PageHead
        title="Consumer groups"
        lead={!isEmpty && (data?.items.length ? groupsText(data.items, isWhole) : <br />)}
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

/** The tab of a topic. */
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
      const query = { prefix, limit: PAGE_SIZE, ...page }
      const call =
        topic === undefined
          ? api.GET('/v1/groups', { params: { query }, signal })
          : api.GET('/v1/topics/{topic}/groups', { params: { path: { topic }, query }, signal })
      return { ...(await body(call)), prefix }
    },
    REFRESH_MS,
  )
}

function Groups({ pages, topic }: { pages: ReturnType<typeof useGroupPages>; topic?: string }) {
  return (
    <Loaded query={pages.query} lines={6}>
      {({ items, incomplete, prefix, page }) => (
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
            <Empty title={`No group starts with “${prefix}”`} />
          )}
          <Pager {...pages.pager} />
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
          <th class="wide-only">Mode</th>
          <th class="state">State</th>
          <th class="number">Lag</th>
          <th class="number wide-only">Oldest</th>
          <th class="number wide-only">Done/s</th>
          <th class="number wide-only">Members</th>
          <th class="number wide-only">Parked</th>
        </tr>
      </thead>
      <tbody>
        {groups.map((group) => {
          const { name, topic, mode, lag, lagMs, rates, members, parked, unknownPartitions } = group
          const state = stateOf(group)
          return (
            <tr key={`${topic}/${name}`}>
              <th scope="row">
                <a class="row-link" href={groupLink(topic, name)}>
                  {name}
                </a>
                {showsTopic && <p class="small faint phone-only">{topic}</p>}
              </th>
              {showsTopic && (
                <td class="wide-only">
                  <a href={topicLink(topic)}>{topic}</a>
                </td>
              )}
              <td class="wide-only muted">{mode}</td>
              <td>
                <span class={state.tone}>{state.name}</span>
                {state.name === 'Catching up' && (
                  <span class="faint wide-only">, {catchUpText(group)} to go</span>
                )}
              </td>
              <td class={lag ? 'number' : 'number faint'}>{unknownPartitions ? UNKNOWN : countText(lag)}</td>
              <td class="number wide-only muted">{lagMs > 0 && durationText(lagMs)}</td>
              <td class={`number wide-only ${rates?.done ? '' : 'faint'}`}>{decimalText(rates?.done)}</td>
              <td class={`number wide-only ${members ? '' : 'faint'}`}>
                {mode === 'ordered' && countText(members)}
              </td>
              <td class={`number wide-only ${parked ? 'attention' : 'faint'}`}>{countText(parked)}</td>
            </tr>
          )
        })}
      </tbody>
    </table>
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
