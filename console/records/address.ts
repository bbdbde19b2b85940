import { isCompacted } from '../../src/base/topic-settings.ts'
import type { Schemas } from '../api/types.ts'
import { hasGapsIn } from '../../src/base/display/record-loss.ts'
import type { TailQuery, TailView } from './tail/messages.ts'
import type { RecordPosition } from './tail/record-stream.ts'
import { parseFilter } from '../../src/base/filter/parse.ts'
import { unquoted } from '../../src/base/filter/fields.ts'

const COLUMNS_MAX = 24

/*
 * The fragment of the Records tab: `at=2:6302` is the open record, and `as=hex` its notation. `columns=id,user.name`
 * chooses the columns, and `view=json` turns them off. `key`, `filter`, `partition`, `from`, `to` and `clock=producer` are the query.
 * `from` and `to` are start positions of the API.
 */

export function queryIn(
  { name: topic, config, partitions }: Schemas['Topic'],
  view: URLSearchParams,
): TailQuery {
  const partition = /^\d{1,5}$/.exec(view.get('partition') ?? '')?.[0]
  const filter = view.get('filter')?.trim() ?? ''
  const from = view.get('from') ?? undefined
  return {
    topic,
    partition: partition === undefined ? undefined : Number(partition),
    from,
    to: from === undefined ? undefined : (view.get('to') ?? undefined),
    key: view.get('key') ?? '',
    hasGaps: isCompacted(config) || hasGapsIn(partitions),
    filter: 'terms' in parseFilter(filter) ? filter : '',
    clock: view.get('clock') === 'producer' ? 'producer' : 'stored',
  }
}

export function columnsIn(view: URLSearchParams): TailView['columns'] {
  if (view.get('view') === 'json') return []
  const names = view.get('columns')?.match(/"(?:[^"\\]|\\.)*"|[^,]+/g)
  return names ? [...new Set(names.map((name) => unquoted(name)))].slice(0, COLUMNS_MAX) : 'automatic'
}

export function columnsView(columns: TailView['columns']): Record<string, string | undefined> {
  const names = columns === 'automatic' ? [] : columns
  const quoted = names.map((name) => (/^[\w.@$-]+$/.test(name) ? name : JSON.stringify(name)))
  return { columns: quoted.join(','), view: columns.length === 0 ? 'json' : undefined }
}

export function positionIn(text: string | null | undefined): RecordPosition | undefined {
  const [, partition, offset] = /^(\d{1,3}):(\d{1,15})$/.exec(text ?? '') ?? []
  return offset === undefined ? undefined : { partition: Number(partition), offset: Number(offset) }
}

export function positionText({ partition, offset }: RecordPosition): string {
  return `${partition}:${offset}`
}

export function timePosition(timeMs: number): string {
  return new Date(timeMs).toISOString()
}

export function isOffset(position: string | undefined): boolean {
  return /^\d+$/.test(position ?? '')
}
