import type { TailQuery } from './tail/messages.ts'
import type { RecordPosition } from './tail/record-stream.ts'
import { parseFilter } from './values/filter.ts'

/*
 * The fragment of the Records tab: `at=2:6302` is the open record, `view=json` turns the columns off, and `filter`,
 * `partition`, `from` and `to` are the query. `from` and `to` are start positions of the API.
 */

export function queryIn(topic: string, view: URLSearchParams): TailQuery {
  const partition = /^\d{1,5}$/.exec(view.get('partition') ?? '')?.[0]
  const filter = view.get('filter')?.trim() ?? ''
  const from = view.get('from') ?? undefined
  return {
    topic,
    partition: partition === undefined ? undefined : Number(partition),
    from,
    to: from === undefined ? undefined : (view.get('to') ?? undefined),
    filter: 'terms' in parseFilter(filter) ? filter : '',
  }
}

export function positionIn(text: string | null | undefined): RecordPosition | undefined {
  const [, partition, offset] = /^(\d{1,3}):(\d{1,15})$/.exec(text ?? '') ?? []
  return offset === undefined ? undefined : { partition: Number(partition), offset: Number(offset) }
}

export function positionText({ partition, offset }: RecordPosition): string {
  return `${partition}:${offset}`
}

/** Undefined unless the start position is a time. */
export function timeIn(position: string | undefined): number | undefined {
  const timeMs = position?.startsWith('time:') === true ? Date.parse(position.slice(5)) : Number.NaN
  return Number.isNaN(timeMs) ? undefined : timeMs
}

export function timePosition(timeMs: number): string {
  return `time:${new Date(timeMs).toISOString()}`
}

export function isOffset(position: string | undefined): boolean {
  return /^\d+$/.test(position ?? '')
}
