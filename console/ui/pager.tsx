import { useEffect, useRef } from 'preact/hooks'
import { useQuery, type Query } from '../api/hooks.ts'
import { Button } from './controls.tsx'
import { countText } from './format.ts'
import { setView, view } from './router.ts'

export const PAGE_SIZE = 100

interface PagerProps {
  /** The index of the current page, from 0. */
  page: number
  total?: number
  size?: number
  hasNext?: boolean
  onChange: (page: number) => void
}

export function Pager({
  page,
  total,
  size = PAGE_SIZE,
  hasNext = (page + 1) * size < (total ?? 0),
  onChange,
}: PagerProps) {
  if (page === 0 && !hasNext) return null
  const turn = (step: number): void => {
    onChange(page + step)
    // Scroll to the top only for a full-size list. A list with shorter pages is just one section of a screen.
    if (size === PAGE_SIZE) scrollTo(0, 0)
  }
  return (
    <nav class="pager row" aria-label="Pages">
      <span class="grow muted">
        {total === undefined
          ? `Page ${page + 1}`
          : `${countText(Math.min(total, page * size + 1))}–${countText(Math.min(total, (page + 1) * size))} of ${countText(total)}`}
      </span>
      <Button disabled={page === 0} onClick={() => turn(-1)}>
        Previous
      </Button>
      <Button disabled={!hasNext} onClick={() => turn(1)}>
        Next
      </Button>
    </nav>
  )
}

/**
 * A list that the broker splits into pages. A new `listKey` returns to the first page. The previous rows stay until the
 * new ones arrive, so that the table does not flicker. The page is part of the view, so it survives Back and a reload.
 */
export function usePages<Data extends { readonly nextPageToken?: string }>(
  listKey: string,
  load: (page: { pageToken?: string }, signal: AbortSignal) => Promise<Data>,
  everyMs: number | ((shown: Data | undefined) => number),
) {
  const mark = markOf(listKey)
  const [owner, ...trail] = view.value.get('page')?.split('.') ?? []
  const tokens = owner === mark ? trail : []
  const isForeign = owner !== undefined && owner !== mark
  useEffect(() => void (isForeign && setView({ page: undefined }, { replace: true })), [isForeign])
  const pageToken = tokens.at(-1)
  const shown = useRef<Query<Data & { page: number }>>({ reload() {} })
  const latest = useQuery(
    `${listKey} ${pageToken}`,
    async (signal) => ({ ...(await load(pageToken ? { pageToken } : {}, signal)), page: tokens.length }),
    typeof everyMs === 'number' ? everyMs : everyMs(shown.current.data),
  )
  if (latest.data !== undefined || latest.problem !== undefined) shown.current = latest
  const { page = 0, nextPageToken = '' } = shown.current.data ?? {}
  const onChange = (next: number, options?: { replace: boolean }): void => {
    const wanted = next > page ? [...tokens.slice(0, page), nextPageToken] : tokens.slice(0, next)
    setView({ page: next === 0 ? undefined : [mark, ...wanted].join('.') }, options)
  }
  return { query: shown.current, pager: { page, hasNext: nextPageToken !== '', onChange } }
}

/** A short hash of `listKey`. It is stored with the page tokens in the URL, to show which list they belong to. */
function markOf(listKey: string): string {
  let hash = 0
  for (let at = 0; at < listKey.length; at++) hash = (hash * 31 + listKey.charCodeAt(at)) % 36 ** 4
  return hash.toString(36)
}
