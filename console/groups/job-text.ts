import { itemSources, memberSources } from '../../src/base/codec/json-syntax.ts'
import { plural } from '../../src/base/display/words.ts'
import type { GroupState, RecordState } from '../../src/services/groups/port/status.ts'
import type { Schemas } from '../api/types.ts'
import { bytesText } from '../ui/format.ts'

/** The most characters of a value that fit in a table cell. The record's own page shows all of it. */
const PREVIEW_CHARS = 400

/** The tab for each record state. `id` names it in the URL fragment, and `time` is the title of its table's last column. */
export const TABS = {
  running: { id: 'running', title: 'Running', time: 'Running for', empty: 'No record is running.' },
  delayed: { id: 'delayed', title: 'Delayed', time: 'Next attempt', empty: 'No record waits for a retry.' },
  parked: { id: 'parked', title: 'Parked', time: 'Parked', empty: 'No record is parked.' },
} as const

const EXPLAINING_TABS: Readonly<Partial<Record<GroupState, readonly RecordState[]>>> = {
  stalled: ['running'],
  'long-running': ['running'],
  stuck: ['delayed', 'running'],
  failing: ['delayed'],
  retrying: ['delayed'],
  parked: ['parked'],
}

type Content = Omit<Schemas['UnfinishedRecord'], 'attempts'>

export type Job<Item = Schemas['UnfinishedRecord']> = Item & {
  /** The record as `partition@offset`, such as 0@17. */
  readonly id: string
  readonly valueText: string | undefined
  /** Stands in for a value that cannot be shown as text. */
  readonly note: string | undefined
}

/** Picks the tab that best explains the group's status. `shown` stays while it has records, except Running in an unhealthy group. */
export function firstTab(
  group: Pick<Schemas['GroupStatus'], RecordState | 'verdict'>,
  shown: RecordState | undefined,
): RecordState {
  const { state, level } = group.verdict
  if (shown !== undefined && group[shown] > 0 && (shown !== 'running' || level === 'ok')) return shown
  const order = EXPLAINING_TABS[state] ?? [group.parked >= group.delayed ? 'parked' : 'delayed']
  return order.find((each) => group[each] > 0) ?? shown ?? 'running'
}

type Counts = Pick<Schemas['GroupStatus'], 'lag' | 'running' | 'delayed'>

export function waitingCount({ lag, running, delayed }: Counts): number {
  return Math.max(0, lag - running - delayed)
}

/** Accounts for the part of the lag that has not started. Empty if there is none. */
export function unstartedText(group: Counts): string {
  const count = waitingCount(group)
  return count > 0 ? `${plural(count, 'record is', 'records are')} in line for a worker.` : ''
}

/** Parses a list of unfinished records. JSON values are cut from the response text, because parsing would round long numeric ids. */
export function jobsOf(text: string): Omit<Schemas['UnfinishedRecordList'], 'items'> & { items: Job[] } {
  const list = JSON.parse(text) as Schemas['UnfinishedRecordList']
  return { ...list, items: withPreviews(list.items, memberSources(text).get('items')) }
}

/** The same for a page of a topic's records. */
export function pageOfJobs(text: string) {
  const page = JSON.parse(text) as Schemas['TopicPage']
  return { ...page, records: withPreviews(page.records, memberSources(text).get('records')) }
}

function withPreviews<Item extends Content>(items: readonly Item[], source = '[]'): Job<Item>[] {
  const sources = itemSources(source)
  return items.map((item, index) => {
    // Put a JSON value on one line. That is safe, because raw line breaks can only occur between its tokens.
    const value =
      item.text ??
      memberSources(sources[index]!)
        .get('value')
        ?.replaceAll(/[\r\n]\s*/g, ' ')
    const valueText = value && value.length > PREVIEW_CHARS ? `${value.slice(0, PREVIEW_CHARS)}…` : value
    return { ...item, id: `${item.partition}@${item.offset}`, valueText, note: noteOf(item, value) }
  })
}

function noteOf({ trimmed, hidden, base64 }: Content, value: string | undefined) {
  if (trimmed) return 'deleted by retention'
  if (hidden) return 'you may not read this topic'
  if (base64 !== undefined) return `binary, ${bytesText(atob(base64).length)}`
  return value === undefined ? 'tombstone' : undefined
}
