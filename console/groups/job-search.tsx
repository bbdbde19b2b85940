// Jobs that the group does not list itself: those that wait, and those of one key. They are read from the topic.
import { useEffect, useRef, useState } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { api, body } from '../api/client.ts'
import { useQuery } from '../api/hooks.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { Button } from '../ui/controls.tsx'
import { ExactText, Remark } from '../ui/exact/exact-text.tsx'
import { durationText } from '../ui/format.ts'
import { deadLettersLink, JobState, useJob } from '../ui/job-state.tsx'
import { recordLink } from '../ui/links.ts'
import { Loaded } from '../ui/states.tsx'
import { dateTimeText } from '../ui/time.ts'
import { ActionButtons } from './job-actions.tsx'
import type { JobProps } from './job-table.tsx'
import { pageOfJobs, unstartedText, waitingCount } from './job-text.ts'

/** Each row asks for its own state, so pages are short. */
const PAGE_SIZE = 10
const REFRESH_MS = 5_000
/** A page of a search can end early, when the broker has read enough. After this many, the user decides whether to go on. */
const SEARCH_PAGES_MAX = 20

type Props = Pick<JobProps, 'group' | 'changeCount' | 'onChoose'>
type Found = ReturnType<typeof pageOfJobs>['records']

export function WaitingJobs(props: Props) {
  const { group } = props
  const { topic } = group
  const {
    keys: key = [],
    keysBase64: keyBase64 = [],
    keyPrefixes: keyPrefix = [],
    filter,
  } = group.selection ?? {}
  const selection = { key, keyBase64, keyPrefix, ...(filter && { filter }) }
  const behind = group.partitions
    .filter(({ nextOffset, highWatermark = 0 }) => nextOffset < highWatermark)
    .sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0))
    .slice(0, PAGE_SIZE)
  // The positions change with each refresh of the group, but `useQuery` keeps its first `load`.
  const latest = useRef(behind)
  latest.current = behind
  const load = async (signal: AbortSignal) => {
    const reads = latest.current.map(async ({ partition, nextOffset }) => {
      const params = {
        path: { topic, partition },
        query: { ...selection, from: String(nextOffset), limit: PAGE_SIZE },
      }
      const call = api.GET('/v1/topics/{topic}/partitions/{partition}/records', {
        params,
        signal,
        parseAs: 'text',
      })
      return pageOfJobs(await body(call)).records
    })
    return (await Promise.all(reads))
      .flat()
      .sort((a, b) => storedMs(a) - storedMs(b))
      .slice(0, PAGE_SIZE)
  }
  const query = useQuery(waitingCount(group) > 0 ? `${topic} ${group.id}` : undefined, load, REFRESH_MS)
  if (waitingCount(group) === 0) return <p class="muted">No record waits for a worker.</p>
  return (
    <Loaded query={query} lines={3}>
      {(records) => (
        <>
          <p class="job-tools">
            <b>{unstartedText(group)}</b>{' '}
            {records.length < waitingCount(group) && (
              <span class="muted">
                {records.length > 0
                  ? 'These are at the front. Find any other by its key.'
                  : 'Search for a key to see its records.'}
              </span>
            )}
          </p>
          <Rows {...props} records={records} />
        </>
      )}
    </Loaded>
  )
}

export function JobsOfKey({ wanted, ...props }: Props & { wanted: string }) {
  const { topic } = props.group
  const [start, setStart] = useState<string>()
  const load = async (signal: AbortSignal) => {
    const records: Found = []
    let from = start
    for (let count = 0; count < SEARCH_PAGES_MAX && records.length < PAGE_SIZE; count++) {
      const query = {
        key: [wanted],
        order: 'newest' as const,
        limit: PAGE_SIZE - records.length,
        ...(from && { from }),
      }
      const call = api.GET('/v1/topics/{topic}/records', {
        params: { path: { topic }, query },
        signal,
        parseAs: 'text',
      })
      const page = pageOfJobs(await body(call))
      records.push(...page.records)
      if (page.upToDate) return { records, older: undefined }
      from = `cursor:${page.cursor}`
    }
    return { records, older: from }
  }
  return (
    <Loaded query={useQuery(`${topic} ${start}`, load)} lines={3}>
      {({ records, older }) => (
        <>
          <div class="job-tools row">
            <p class="grow">
              <b>
                {plural(records.length, start ? 'older record' : older ? 'recent record' : 'record')} with
                this key
              </b>
              {records.length > 1 && <span class="muted">, newest first</span>}
            </p>
            {older && (
              <Button look="small" onClick={() => setStart(older)}>
                Search older records
              </Button>
            )}
          </div>
          <Rows {...props} records={records} />
        </>
      )}
    </Loaded>
  )
}

function storedMs({ appendedAt, timestamp }: Found[number]): number {
  return Date.parse(appendedAt ?? timestamp)
}

function Rows({ records, ...props }: Props & { records: Found }) {
  if (records.length === 0) return null
  return (
    <table class="job-table found">
      <thead>
        <tr>
          <th class="id">Record</th>
          <th class="key">Key</th>
          <th>Value</th>
          <th>State</th>
          <th class="number when">Stored</th>
          <td class="action" />
        </tr>
      </thead>
      <tbody>
        {records.map((record) => (
          <Row key={record.id} {...props} record={record} />
        ))}
      </tbody>
    </table>
  )
}

function Row({ record, group, changeCount, onChoose }: Props & { record: Found[number] }) {
  const { id, partition, offset, keyBase64, valueText, note } = record
  const key = record.key ?? undefined
  const query = useJob({ topic: group.topic, group: group.name, record: id })
  useEffect(() => void (changeCount > 0 && query.reload()), [changeCount])
  const state = query.data?.state
  const ageSeconds = Math.max(1, Math.round((clusterNowMs() - storedMs(record)) / 1_000))
  return (
    <tr>
      <th scope="row" class="id mono">
        <a class="link" href={recordLink(group.topic, partition, offset)}>
          {id}
        </a>
      </th>
      <td class="key">
        <code>
          <ExactText text={key} base64={keyBase64} />
        </code>
      </td>
      <td class="value">
        <code>{note === undefined ? <ExactText text={valueText} /> : <Remark>{note}</Remark>}</code>
      </td>
      <td class="reason">
        <JobState query={query} deadLetters={deadLettersLink(group, key)} />
      </td>
      <td class="number when" title={dateTimeText(storedMs(record))}>
        {durationText(ageSeconds * 1_000)} ago
      </td>
      <td class="action">
        {state && (
          <ActionButtons
            group={group}
            target={{ state, count: 1, records: [id], label: id }}
            onChoose={onChoose}
          />
        )}
      </td>
    </tr>
  )
}
