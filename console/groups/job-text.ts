import { itemSources, memberSources } from '../../src/base/codec/json-syntax.ts'
import type { GroupState, RecordState } from '../../src/services/groups/port/status.ts'
import type { Schemas } from '../api/types.ts'
import { bytesText, durationText, UNKNOWN } from '../ui/format.ts'

/** More does not fit into a cell. The record's own page shows all of it. */
const PREVIEW_CHARS = 400

/** `id` is the value of `tab` in the fragment, and `time` the title of the last column. */
export const TABS = {
  leased: { id: 'running', title: 'Running', time: 'Running for', empty: 'No record is running.' },
  waiting: { id: 'waiting', title: 'Waiting', time: 'Next attempt', empty: 'No record waits for a retry.' },
  parked: { id: 'parked', title: 'Parked', time: 'Parked', empty: 'No record is parked.' },
} as const

const EXPLAINING_TABS: Readonly<Partial<Record<GroupState, readonly RecordState[]>>> = {
  stalled: ['leased'],
  'long-running': ['leased'],
  stuck: ['waiting', 'leased'],
  failing: ['waiting'],
  retrying: ['waiting'],
  parked: ['parked'],
}

export type Job = Schemas['UnfinishedRecord'] & {
  /** Such as 0@17. */
  readonly id: string
  readonly valueText: string | undefined
  /** Stands in for a value that cannot be shown as text. */
  readonly note: string | undefined
}

/** The tab that explains the verdict. One that is already `shown` stays while it has records, but Running gives way to trouble. */
export function firstTab(
  group: Pick<Schemas['GroupStatus'], RecordState | 'verdict'>,
  shown: RecordState | undefined,
): RecordState {
  const { state, level } = group.verdict
  if (shown !== undefined && group[shown] > 0 && (shown !== 'leased' || level === 'ok')) return shown
  const order = EXPLAINING_TABS[state] ?? [group.parked >= group.waiting ? 'parked' : 'waiting']
  return order.find((each) => group[each] > 0) ?? shown ?? 'leased'
}

/** Takes each JSON value from the text of the response, because parsing would round long ids. */
export function jobsOf(text: string): Omit<Schemas['UnfinishedRecordList'], 'items'> & { items: Job[] } {
  const list = JSON.parse(text) as Schemas['UnfinishedRecordList']
  const sources = itemSources(memberSources(text).get('items') ?? '[]')
  const items = list.items.map((item, index) => {
    // Only the layout of JSON can contain line breaks.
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

/** The last column, and the time that it stands for. */
export function timeOf({ leasedAt, nextAttemptAt, parkedAt }: Job, state: RecordState, nowMs: number) {
  const at = leasedAt ?? nextAttemptAt ?? parkedAt
  if (at === undefined) return { at, text: state === 'waiting' ? 'after its key' : UNKNOWN }
  const pastMs = nowMs - Date.parse(at)
  const span = durationText(Math.max(1, Math.round(Math.abs(pastMs) / 1_000)) * 1_000)
  if (state === 'waiting') return { at, text: pastMs < 0 ? `in ${span}` : 'due now' }
  return { at, text: state === 'parked' ? `${span} ago` : span }
}
