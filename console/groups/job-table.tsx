import { useEffect, useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import type { RecordState } from '../../src/services/groups/port/status.ts'
import { api, body } from '../api/client.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { Button } from '../ui/controls.tsx'
import { ExactText, Remark } from '../ui/exact/exact-text.tsx'
import { countText, durationText, UNKNOWN } from '../ui/format.ts'
import { timeOf } from '../ui/job-state.tsx'
import { groupLink, recordLink } from '../ui/links.ts'
import { Pager, usePages } from '../ui/pager.tsx'
import { Loaded } from '../ui/states.tsx'
import { dateTimeText } from '../ui/time.ts'
import { ActionButtons, type Choice } from './job-actions.tsx'
import { jobsOf, TABS, type Job } from './job-text.ts'
import { addressOf, type LoadedGroup } from './use-group.ts'

export interface JobProps {
  group: LoadedGroup
  state: RecordState
  /** The error that the list is narrowed to. */
  error: string | undefined
  /** Counts the user's actions on records, so that the lists reload after each one. */
  changeCount: number
  onChoose: (choice: Choice) => void
}

/** The response contains the records themselves, so pages are short. */
const PAGE_SIZE = 10
const REFRESH_MS = 3_000

export function JobTable({ group, state, error, changeCount, onChoose }: JobProps) {
  const { url, path } = addressOf(group)
  const { query, pager } = usePages(
    `${url} ${state} ${error}`,
    async (page, signal) => {
      const params = { path, query: { state, limit: PAGE_SIZE, ...(error && { error }), ...page } }
      const call = api.GET('/v1/topics/{topic}/groups/{group}/records', { params, signal, parseAs: 'text' })
      return { ...jobsOf(await body(call)), error }
    },
    REFRESH_MS,
  )
  const [ticked, setTicked] = useState<ReadonlySet<string>>(new Set())
  useEffect(() => setTicked(new Set()), [error, changeCount, pager.page])
  useEffect(() => void (changeCount > 0 && query.reload()), [changeCount])
  const isPastEnd = query.data?.items.length === 0 && pager.page > 0
  useEffect(
    () => void (isPastEnd && pager.onChange(pager.page - 1, { replace: true })),
    [isPastEnd, pager.page],
  )
  return (
    <Loaded query={query} lines={3}>
      {({ items, total, error: loadedError }) => {
        // Only ticked records that are still on this page count as selected, so that no action affects a record that is out of view.
        const records = items.map(({ id }) => id).filter((id) => ticked.has(id))
        const tick = (ids: readonly string[], isOn: boolean) =>
          setTicked(new Set(isOn ? [...records, ...ids] : records.filter((id) => !ids.includes(id))))
        const hasSelection = ticked.size > 0
        const target = hasSelection
          ? { state, count: records.length, records }
          : { state, count: total, error: loadedError, label: loadedError }
        return (
          <>
            <div class="job-tools row">
              <p class="grow">
                <b>
                  {hasSelection
                    ? `${countText(records.length)} of ${countText(total)} selected`
                    : `${plural(total, `${TABS[state].id} record`)}${loadedError ? ' with this error' : ''}`}
                </b>{' '}
                {loadedError && !hasSelection && (
                  <a class="muted" href={groupLink(group.topic, group.name, { tab: TABS[state].id })}>
                    Show all
                  </a>
                )}
              </p>
              {hasSelection && (
                <Button look="small plain" onClick={() => setTicked(new Set())}>
                  Clear the selection
                </Button>
              )}
              {target.count > 0 && <ActionButtons group={group} target={target} onChoose={onChoose} isMain />}
            </div>
            {items.length > 0 && <Rows {...{ group, state, items, records, tick }} />}
            <Pager {...pager} size={PAGE_SIZE} />
          </>
        )
      }}
    </Loaded>
  )
}

interface RowsProps extends Pick<JobProps, 'group' | 'state'> {
  items: readonly Job[]
  /** The ids of the selected records. */
  records: readonly string[]
  tick: (ids: readonly string[], isOn: boolean) => void
}

function Rows({ group, state, items, records, tick }: RowsProps) {
  const all = items.map(({ id }) => id)
  return (
    <table class="job-table">
      <thead>
        <tr>
          <td class="tick">
            <input
              type="checkbox"
              aria-label="Select all on this page"
              checked={records.length === items.length}
              indeterminate={records.length > 0 && records.length < items.length}
              onChange={({ currentTarget }) => tick(all, currentTarget.checked)}
            />
          </td>
          <th class="id">Record</th>
          <th class="key">Key</th>
          <th>Value</th>
          {state === 'running' && <th class="worker">Worker</th>}
          <th>Last error</th>
          <th class="number attempts">{state === 'running' ? 'Attempt' : 'Attempts'}</th>
          <th class="number when">{TABS[state].time}</th>
        </tr>
      </thead>
      <tbody>
        {items.map((job) => (
          <Row
            key={job.id}
            {...{ job, group, state }}
            isTicked={records.includes(job.id)}
            onTick={(isOn) => tick([job.id], isOn)}
          />
        ))}
      </tbody>
    </table>
  )
}

interface RowProps extends Pick<JobProps, 'group' | 'state'> {
  job: Job
  isTicked: boolean
  onTick: (isOn: boolean) => void
}

function Row({ job, group: { topic, config }, state, isTicked, onTick }: RowProps) {
  const { id, partition, offset, key, keyBase64, valueText, note, reason, holder, attempts, timestamp } = job
  const { text, at } = timeOf(job, state, clusterNowMs())
  const age = timestamp && `Produced ${durationText(Math.max(0, clusterNowMs() - Date.parse(timestamp)))} ago`
  return (
    <tr class={isTicked ? 'chosen' : ''}>
      <td class="tick">
        <input
          type="checkbox"
          aria-label={`Select ${id}`}
          checked={isTicked}
          onChange={({ currentTarget }) => onTick(currentTarget.checked)}
        />
      </td>
      <th scope="row" class="id mono">
        {timestamp ? (
          <a class="link" href={recordLink(topic, partition, offset)} title={age}>
            {id}
          </a>
        ) : (
          id
        )}
      </th>
      <td class="key">
        <code>{timestamp && <ExactText text={key ?? undefined} base64={keyBase64} />}</code>
      </td>
      <td class="value">
        <code>{note === undefined ? <ExactText text={valueText} /> : <Remark>{note}</Remark>}</code>
      </td>
      {state === 'running' && (
        <td class="holder" title={holder}>
          {holder ?? <span class="faint">unnamed</span>}
        </td>
      )}
      <td class="reason">{reason ? <ExactText text={reason} /> : <span class="faint">{UNKNOWN}</span>}</td>
      <td class="number attempts">
        {countText(attempts)}
        {config.maxAttempts !== null && state !== 'parked' && (
          <span class="faint"> of {countText(config.maxAttempts)}</span>
        )}
      </td>
      <td class="number when" title={at && dateTimeText(at)}>
        {text}
      </td>
    </tr>
  )
}
