import { itemSources, memberSources } from '../../src/base/codec/json-syntax.ts'
import { plural } from '../../src/base/display/words.ts'
import type { GroupState, RecordState } from '../../src/services/groups/port/status.ts'
import type { Schemas } from '../api/types.ts'
import { bytesText, durationText, UNKNOWN } from '../ui/format.ts'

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

export type Job = Schemas['UnfinishedRecord'] & {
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

/** Accounts for the part of the lag that is in no tab. Empty if there is none. */
export function unstartedText({
  lag,
  running,
  delayed,
}: Pick<Schemas['GroupStatus'], 'lag' | 'running' | 'delayed'>): string {
  const count = lag - running - delayed
  return count > 0 ? `${plural(count, 'record is', 'records are')} in line for a worker.` : ''
}

/** Parses a list of unfinished records. JSON values are cut from the response text, because parsing would round long numeric ids. */
export function jobsOf(text: string): Omit<Schemas['UnfinishedRecordList'], 'items'> & { items: Job[] } {
  const list = JSON.parse(text) as Schemas['UnfinishedRecordList']
  const sources = itemSources(memberSources(text).get('items') ?? '[]')
  const items = list.items.map((item, index) => {
    // Put a JSON value on one line. That is safe, because raw line breaks can only occur between its tokens.
    const value =
      item.text ??
      memberSources(sources[index]!)
        .get('value')
        ?.replaceAll(/[\r\n]\s*/g, ' ')
    const valueText = value && value.length > PREVIEW_CHARS ? `${value.slice(0, PREVIEW_CHARS)}…` : value
    return { ...item, id: `${item.partition}@${item.offset}`, valueText, note: noteOf(item, value) }
  })
  return { ...list, items }
}

function noteOf({ trimmed, hidden, base64 }: Schemas['UnfinishedRecord'], value: string | undefined) {
  if (trimmed) return 'deleted by retention'
  if (hidden) return 'you may not read this topic'
  if (base64 !== undefined) return `binary, ${bytesText(atob(base64).length)}`
  return value === undefined ? 'tombstone' : undefined
}

/** The table's time column for a record: a relative text such as "in 5 s", and the exact time behind it. */
export function timeOf({ leasedAt, nextAttemptAt, parkedAt }: Job, state: RecordState, nowMs: number) {
  const at = leasedAt ?? nextAttemptAt ?? parkedAt
  if (at === undefined) return { at, text: state === 'delayed' ? 'after its key' : UNKNOWN }
  const pastMs = nowMs - Date.parse(at)
  const span = durationText(Math.max(1, Math.round(Math.abs(pastMs) / 1_000)) * 1_000)
  if (state === 'delayed') return { at, text: pastMs < 0 ? `in ${span}` : 'due now' }
  return { at, text: state === 'parked' ? `${span} ago` : span }
}
