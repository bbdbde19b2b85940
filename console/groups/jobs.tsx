// The records of a group that run, wait, are scheduled or are parked: their tabs, and their errors.
import { useEffect, useRef, useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { BEHIND_KEY, RECORD_STATES, type RecordState } from '../../src/services/groups/port/status.ts'
import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { Schedules, useScheduleStatus } from '../schedules/schedules.tsx'
import { Meter } from '../ui/charts.tsx'
import { Button } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { countText } from '../ui/format.ts'
import { Icon } from '../ui/icon.tsx'
import { groupLink } from '../ui/links.ts'
import { setView, view } from '../ui/router.ts'
import { DeadLetters } from './dead-letters.tsx'
import { ActionButtons, ActionDialog, type Choice } from './job-actions.tsx'
import { JobsOfKey, WaitingJobs } from './job-search.tsx'
import { JobTable, type JobProps } from './job-table.tsx'
import { firstTab, TABS, unstartedText, waitingCount } from './job-text.ts'
import { addressOf, type LoadedGroup } from './use-group.ts'

const REFRESH_MS = 3_000
const ERRORS_SHOWN = 4
/** The tab with the schedules of the topic, whose records the group will get. */
const SCHEDULED = 'scheduled'
const WAITING = 'waiting'

type Errors = Schemas['GroupErrorList']

export function Jobs({ group, onChanged }: { group: LoadedGroup; onChanged: () => void }) {
  const { deadLetterTopic } = group.config
  const shown = useRef<RecordState | undefined>(undefined)
  const named = RECORD_STATES.find((each) => TABS[each].id === view.value.get('tab'))
  const state = (shown.current = named ?? firstTab(group, shown.current))
  const key = view.value.get('key') ?? ''
  // The results of a search take the place of the tab.
  const tab = key
    ? `key ${key}`
    : ([WAITING, SCHEDULED].find((id) => id === view.value.get('tab')) ?? TABS[state].id)
  const error = view.value.get('error') ?? undefined
  const [choice, setChoice] = useState<Choice>()
  const [results, setResults] = useState<readonly { tab: string; text: string }[]>([])
  // Once the user clicks inside a tab, pin it in the URL, so that it stays open even if an action empties it.
  const keepTab = () => named === undefined && tab === TABS[state].id && setView({ tab }, { replace: true })
  const onDone = (text: string): void => {
    setResults([...results, { tab, text }])
    if (choice?.error !== undefined && error === choice.error)
      setView({ error: undefined }, { replace: true })
    onChanged()
  }
  const result = results.at(-1)
  const shared = { group, state, error, onChoose: setChoice, changeCount: results.length }
  return (
    <section class="jobs" aria-label="Unfinished records" onClickCapture={keepTab}>
      <div class="job-head">
        <JobTabs group={group} tab={tab} />
        <KeySearch wanted={key} />
      </div>
      <div role="status">{result?.tab === tab && <p class="note group-note">{result.text}</p>}</div>
      {key ? (
        <JobsOfKey key={key} {...shared} wanted={key} />
      ) : tab === WAITING ? (
        <WaitingJobs {...shared} />
      ) : tab === SCHEDULED ? (
        <Schedules topic={group.topic} />
      ) : group[state] === 0 ? (
        <p class="muted">
          {TABS[state].empty} {state !== 'parked' && unstartedText(group)}
        </p>
      ) : (
        <div key={state}>
          {state !== 'running' && <ErrorTable {...shared} />}
          <JobTable {...shared} />
        </div>
      )}
      {tab === TABS.parked.id && deadLetterTopic !== null && (
        <DeadLetters group={group} topic={deadLetterTopic} />
      )}
      {choice && (
        <ActionDialog {...choice} group={group} onDone={onDone} onClose={() => setChoice(undefined)} />
      )}
    </section>
  )
}

/** It searches on Enter, because without a key index each search reads the topic. */
function KeySearch({ wanted }: { wanted: string }) {
  const [text, setText] = useState(wanted)
  useEffect(() => setText(wanted), [wanted])
  const submit = (event: Event): void => {
    event.preventDefault()
    setView({ key: text })
  }
  const edit = (value: string): void => {
    setText(value)
    if (value === '' && wanted !== '') setView({ key: undefined })
  }
  return (
    <form class="topic-tools" onSubmit={submit}>
      <label class="input">
        <Icon name="search" />
        <input
          type="search"
          aria-label="Find a job by its key"
          placeholder="Find a job by its key"
          autocapitalize="off"
          spellcheck={false}
          value={text}
          onInput={(event) => edit(event.currentTarget.value)}
        />
      </label>
    </form>
  )
}

function JobTabs({ group, tab }: { group: LoadedGroup; tab: string }) {
  const { topic, name, running, delayed, parked } = group
  const schedules = useScheduleStatus(topic)
  const { total, problem } = (schedules.problem ? undefined : schedules.data) ?? {}
  const tabs = [
    { id: WAITING, title: 'Waiting', count: waitingCount(group), isTroubled: false },
    { ...TABS.running, count: running, isTroubled: false },
    { ...TABS.delayed, count: delayed, isTroubled: false },
    { id: SCHEDULED, title: 'Scheduled', count: total, isTroubled: problem !== undefined },
    { ...TABS.parked, count: parked, isTroubled: parked > 0 },
  ]
  return (
    <nav class="tabs" aria-label="States of records">
      {tabs.map(({ id, title, count, isTroubled }) => (
        <a href={groupLink(topic, name, { tab: id })} aria-current={id === tab ? 'page' : undefined}>
          {title} <span class={`count ${isTroubled ? 'attention' : 'faint'}`}>{countText(count)}</span>
        </a>
      ))}
    </nav>
  )
}

function ErrorTable({ group, state, error: chosen, changeCount, onChoose }: JobProps) {
  const { url, path } = addressOf(group)
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/topics/{topic}/groups/{group}/errors', { params: { path, query: { state } }, signal }))
  const query = useQuery<Errors>(`${url} ${state}`, load, REFRESH_MS)
  useEffect(() => void (changeCount > 0 && query.reload()), [changeCount])
  const { data } = query
  const [isAll, setAll] = useState(false)
  // Hide the summary of errors if there are none, or if there is only one record, whose own row shows its error.
  if (data === undefined || data.total < 2 || data.items.every(({ reason }) => reason === undefined))
    return null
  const { total } = data
  const items = data.items.filter(({ error }) => error !== BEHIND_KEY)
  const untriedCount = data.items.find(({ error }) => error === BEHIND_KEY)?.count ?? 0
  // If only one row would be hidden, show it: the "Show more" button would take as much space.
  const shownMax = isAll || items.length === ERRORS_SHOWN + 1 ? Infinity : ERRORS_SHOWN
  const rows = items.filter(({ error }, index) => index < shownMax || error === chosen)
  const rest = rows.reduce((left, { count }) => left - count, total - untriedCount)
  return (
    <table class="job-errors">
      <ErrorHead />
      <tbody>
        {rows.map(({ error, count, reason = error, varies }) => {
          const label = varies ? error : reason
          const link = { tab: TABS[state].id, error: error === chosen ? undefined : error }
          return (
            <tr key={error} class={error === chosen ? 'chosen' : ''}>
              <td class="number">{countText(count)}</td>
              <td class="wide-only">
                <Meter share={count / total} look="hue-0" />
              </td>
              <th scope="row">
                <a
                  class="row-link link"
                  href={groupLink(group.topic, group.name, link)}
                  aria-current={error === chosen ? 'true' : undefined}
                >
                  <ExactText text={label} />
                </a>
              </th>
              <td class="action">
                <ActionButtons group={group} target={{ state, count, error, label }} onChoose={onChoose} />
              </td>
            </tr>
          )
        })}
        {rest > 0 && (
          <tr>
            <td class="number muted">{countText(rest)}</td>
            <td class="wide-only">
              <Meter share={rest / total} look="hue-0" />
            </td>
            <td class="muted">Rarer errors</td>
            <td class="action">
              {rows.length < items.length && (
                <Button look="small" onClick={() => setAll(true)}>
                  Show {plural(items.length - rows.length, 'more error')}
                </Button>
              )}
            </td>
          </tr>
        )}
        {untriedCount > 0 && <UntriedRow count={untriedCount} />}
      </tbody>
    </table>
  )
}

function UntriedRow({ count }: { count: number }) {
  return (
    <tr class="muted">
      <td class="number">{countText(count)}</td>
      <td class="wide-only" />
      <td colSpan={2}>Not tried yet, because an earlier record with the same key is unfinished</td>
    </tr>
  )
}

function ErrorHead() {
  return (
    <thead>
      <tr>
        <th class="number">Records</th>
        <td class="share wide-only" />
        <th>Last error</th>
        <td />
      </tr>
    </thead>
  )
}
