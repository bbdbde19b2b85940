import { useEffect, useRef, useState } from 'preact/hooks'
import { openStream, type StreamHandle } from '../api/streams.ts'
import type { Snapshot, TailQuery, TailView } from './tail/messages.ts'

/** A search pauses after this many records, and the list grows by this many as the user scrolls. */
export const PAGE_ROWS = 500

/** What the user has done to the list. A new query starts afresh. */
interface ListState extends Pick<TailView, 'first' | 'count' | 'wanted' | 'wantsFields'> {
  readonly isStopped: boolean
  readonly isScrolled: boolean
  /** The `partition:offset` of the selected row, which keyboard shortcuts act on. */
  readonly cursor: string | undefined
}

const INITIAL: ListState = {
  first: 0,
  count: 40,
  wanted: PAGE_ROWS,
  wantsFields: false,
  isStopped: false,
  isScrolled: false,
  cursor: undefined,
}

export interface TailControl extends ListState {
  readonly query: TailQuery
  readonly columns: TailView['columns']
  /** A string that identifies the query. */
  readonly key: string
  readonly isLive: boolean
  /** Whether the list is frozen: the user has paused it, or has scrolled or selected a row in a live list. */
  readonly isHeld: boolean
  readonly snapshot: Snapshot | undefined
  change(change: Partial<ListState>): void
  /** Pauses a search. A live list still gets new records. */
  readonly stop: () => void
}

/** Runs a query in the worker, and returns the rows that are in view. */
export function useTail(query: TailQuery, columns: TailView['columns']): TailControl {
  const key = JSON.stringify(query)
  const [keyed, setState] = useState({ ...INITIAL, key })
  const [latest, setLatest] = useState<{ key: string; snapshot: Snapshot }>()
  const stream = useRef<StreamHandle<TailView>>(undefined)
  const state = keyed.key === key ? keyed : INITIAL
  const { first, count, wanted, wantsFields } = state
  const isLive = query.from === undefined
  const isHeld = state.isStopped || (isLive && (state.isScrolled || state.cursor !== undefined))
  const view = { first, count, wanted, isHeld, columns, wantsFields }
  useEffect(() => {
    setState((old) => (old.key === key ? old : { ...INITIAL, key }))
    let frame = 0
    // On a slow machine, drawing every snapshot would let them pile up, so each frame draws only the latest.
    stream.current = openStream('tail', { query, view }, (snapshot) => {
      cancelAnimationFrame(frame)
      frame = requestAnimationFrame(() => setLatest({ key, snapshot }))
    })
    return stream.current.close
  }, [key])
  useEffect(() => stream.current?.send(view), [JSON.stringify(view)])
  const change: TailControl['change'] = (changed) =>
    setState((old) => ({ ...(old.key === key ? old : INITIAL), ...changed, key }))
  return {
    ...state,
    query,
    columns,
    key,
    isLive,
    isHeld,
    snapshot: latest?.key === key ? latest.snapshot : undefined,
    change,
    stop: () => change(isLive ? { wanted: 0 } : { isStopped: true }),
  }
}
