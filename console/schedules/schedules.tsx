import { useEffect, useState } from 'preact/hooks'
import type { ScheduleSearch } from '../../src/base/display/schedule-filter.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { EMPTY_DRAFT } from '../records/produce/draft.ts'
import { openProduce, produceCount } from '../records/produce/produce.tsx'
import { newTiming } from '../records/produce/timing.ts'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { docsLink } from '../ui/links.ts'
import { Pager, usePages } from '../ui/pager.tsx'
import { Empty, Loaded } from '../ui/states.tsx'
import { secondText } from '../ui/time.ts'
import { foundText, schedulesOf, type Scheduled } from './schedule-page.ts'
import { ScheduleTable, type ScheduleChoice } from './schedule-table.tsx'
import { scheduleFilter, ScheduleTools } from './schedule-tools.tsx'

/** The response contains the records themselves, so pages are short. */
const PAGE_SIZE = 20
const REFRESH_MS = 3_000
const SEARCH_REFRESH_MS = 30_000
/** A search for one page gives up after this many requests. Next continues it. */
const REQUESTS_MAX = 25

/** The Schedules tab of a topic. It allows editing, because the topic's screen has the dialog for that. */
export function TopicSchedules({ topic: { name } }: { topic: { name: string } }) {
  return <Schedules topic={name} canEdit />
}

/** Polls the topic's number of schedules, and the problem that delays due records, if any. */
export function useScheduleStatus(topic: string) {
  const params = { path: { topic }, query: { limit: 1 } }
  return useQuery(
    topic,
    (signal) => body(api.GET('/v1/topics/{topic}/schedules', { params, signal })),
    REFRESH_MS,
  )
}

export function Schedules({ topic, canEdit = false }: { topic: string; canEdit?: boolean }) {
  const filter = scheduleFilter()
  const isFiltered = Object.keys(filter).length > 0
  const { query, pager } = usePages(
    `${topic} schedules ${JSON.stringify(filter)}`,
    (page, signal) => loadPage(topic, filter, page, signal),
    // A search reads the records of many schedules, so it is not repeated as often.
    (filter.prefix ?? filter.keyPrefix) ? SEARCH_REFRESH_MS : REFRESH_MS,
  )
  const [choice, setChoice] = useState<ScheduleChoice>()
  const [result, setResult] = useState<string>()
  useEffect(() => void (query.data !== undefined && query.reload()), [produceCount.value])
  const onClose = (): void => {
    setChoice(undefined)
    query.reload()
  }
  const create = canEdit && (
    <Button
      needs={['produce', { topic }]}
      onClick={() => openProduce({ ...EMPTY_DRAFT, timing: newTiming('delay') })}
    >
      Schedule a record
    </Button>
  )
  return (
    <div class="schedules">
      <div role="status">{result && <p class="note">{result}</p>}</div>
      <Loaded query={query}>
        {({ items, total, problem, text }) =>
          total > 0 ? (
            <>
              <div class="list-head row">
                <p class="grow muted">
                  <b>{text[0]}</b>
                  {text[1]}{' '}
                  {!isFiltered &&
                    (canEdit
                      ? 'Readers see a record once it is due.'
                      : `They belong to ${topic}, so every group gets their records.`)}
                </p>
                {create}
              </div>
              <ScheduleTools topic={topic} />
              {problem !== undefined && (
                <div class="note trouble" role="alert">
                  <b>Records that are due are still waiting.</b>
                  <p>{problem.replace(/^[a-z-]+: /, '')} They are appended as soon as that is possible.</p>
                </div>
              )}
              {items.length > 0 && <ScheduleTable {...{ topic, items, canEdit }} onChoose={setChoice} />}
              <Pager {...pager} size={PAGE_SIZE} />
            </>
          ) : canEdit ? (
            <Empty title="No record is scheduled">
              <p class="muted">
                <a href={docsLink('schedules')}>A schedule</a> appends a record to this topic after a delay,
                at a time, or again and again.
              </p>
              {create}
            </Empty>
          ) : (
            <p class="muted">No record is scheduled.</p>
          )
        }
      </Loaded>
      {choice && <ScheduleDialog {...choice} topic={topic} onDone={setResult} onClose={onClose} />}
    </div>
  )
}

/** Follows the page tokens until the page is full, because the broker ends a page of a search early. */
async function loadPage(
  topic: string,
  filter: ScheduleSearch,
  start: { pageToken?: string },
  signal: AbortSignal,
) {
  const items: Scheduled[] = []
  for (let [requests, scanned, page] = [1, 0, start]; ; requests++) {
    const params = {
      path: { topic },
      query: { ...filter, limit: PAGE_SIZE - items.length, ...page } as object,
    }
    const list = schedulesOf(
      await body(api.GET('/v1/topics/{topic}/schedules', { params, signal, parseAs: 'text' })),
    )
    items.push(...list.items)
    scanned += list.scanned ?? 0
    if (
      list.nextPageToken === undefined ||
      items.length === PAGE_SIZE ||
      !list.scanned ||
      requests === REQUESTS_MAX
    ) {
      const found = { count: items.length, total: list.total, scanned }
      const isWhole = start.pageToken === undefined && list.nextPageToken === undefined
      return {
        ...list,
        items,
        text: foundText(
          filter,
          found,
          isWhole,
          requests === REQUESTS_MAX && list.nextPageToken !== undefined,
        ),
      }
    }
    page = { pageToken: list.nextPageToken }
  }
}

interface DialogProps extends ScheduleChoice {
  topic: string
  /** Called with a sentence that describes the result of the action. */
  onDone: (text: string) => void
  onClose: () => void
}

function ScheduleDialog({ action, schedule: { name, at, cron }, topic, onDone, onClose }: DialogProps) {
  const url = `/v1/topics/${topic}/schedules/${name}`
  const params = { path: { topic, schedule: name } }
  const run = async (): Promise<void> => {
    await api.POST('/v1/topics/{topic}/schedules/{schedule}/run', { params })
    onDone(`The schedule ${name} is due now.`)
  }
  const cancel = async (): Promise<void> =>
    onDone(cancelText(await body(api.DELETE('/v1/topics/{topic}/schedules/{schedule}', { params }))))
  return action === 'run' ? (
    <Confirm
      title={`Run ${name} now`}
      verb="Run now"
      command={curlFor(`POST ${url}/run`)}
      act={run}
      onClose={onClose}
    >
      <p>
        Its record is appended to <b>{topic}</b> at once
        {cron === undefined
          ? `, instead of at ${secondText(at)}.`
          : '. Then it continues with its next turn.'}
      </p>
    </Confirm>
  ) : (
    <Confirm
      title={`Cancel ${name}`}
      verb="Cancel the schedule"
      back="Keep it"
      command={curlFor(`DELETE ${url}`)}
      act={cancel}
      onClose={onClose}
    >
      <p>
        Its record is not appended at {secondText(at)}
        {cron !== undefined && ', nor at any later turn'}. This cannot be undone.
      </p>
    </Confirm>
  )
}

function cancelText({ schedule, outcome }: Schemas['ScheduleCancellation']): string {
  return outcome === 'cancelled'
    ? `The schedule ${schedule} is cancelled.`
    : `It was too late to cancel ${schedule}: its record has been appended.`
}
