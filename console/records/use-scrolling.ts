import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { setView } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { positionText } from './address.ts'
import type { Snapshot } from './tail/messages.ts'
import { PAGE_ROWS, type TailControl } from './use-tail.ts'

/** With the header, the list has 60 rows in the DOM. */
const ROWS_MAX = 59
/** Extra rows rendered below the viewport when scrolled to the top. They are few, because a live list replaces them constantly. */
const SPARE_ROWS = 4
const ROW_HEIGHT = { wide: 32, narrow: 56 }

/** Asks the worker for the rows around the visible ones. */
export function useScrolling(tail: TailControl, snapshot: Snapshot, isNarrow: boolean) {
  const ref = useRef<HTMLDivElement>(null)
  const rowHeight = isNarrow ? ROW_HEIGHT.narrow : ROW_HEIGHT.wide
  const dropped = tail.isLive ? 0 : snapshot.dropped
  const inView = () => {
    const { scrollTop, clientHeight } = ref.current!
    return {
      top: Math.ceil(scrollTop / rowHeight),
      count: Math.floor(clientHeight / rowHeight) - (isNarrow ? 0 : 1),
    }
  }
  const report = (): void => {
    const { top, count } = inView()
    const isStopped = tail.isLive ? tail.wanted === 0 : tail.isStopped
    const wantsMore = !isStopped && top > 0 && top + ROWS_MAX > snapshot.length
    tail.change({
      first: dropped + Math.max(0, top - Math.max(1, (ROWS_MAX - count) >> 1)),
      count: top === 0 ? Math.min(ROWS_MAX, count + SPARE_ROWS) : ROWS_MAX,
      isScrolled: top > 0,
      ...(wantsMore && { wanted: Math.max(tail.wanted, (snapshot.history ?? snapshot).found + PAGE_ROWS) }),
    })
  }
  // Track the list's height, because a taller list needs more rows.
  const [height, setHeight] = useState(0)
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setHeight(ref.current?.clientHeight ?? 0))
    observer.observe(ref.current!)
    return () => observer.disconnect()
  }, [])
  useLayoutEffect(report, [isNarrow, height])
  useLayoutEffect(() => void (tail.isLive && !tail.isHeld && ref.current?.scrollTo(0, 0)), [tail.isHeld])
  // When rows above the viewport are evicted from the buffer, scroll by the same amount, so that the visible rows stay in place.
  const droppedBefore = useRef(dropped)
  useLayoutEffect(() => {
    ref.current?.scrollBy(0, (droppedBefore.current - dropped) * rowHeight)
    droppedBefore.current = dropped
  }, [dropped])
  return { ref, rowHeight, inView, report }
}

/** Moves the cursor from row to row. An open record panel follows it. */
export function useRowKeys(
  tail: TailControl,
  { first, rows }: Snapshot,
  { ref, rowHeight, inView }: ReturnType<typeof useScrolling>,
  open: string | undefined,
): void {
  const move = (step: number): void => {
    const { top, count } = inView()
    const records = rows.flatMap((row, index) =>
      'gap' in row ? [] : { position: positionText(row), index: first + index },
    )
    const current = records.findIndex(({ position }) => position === (open ?? tail.cursor))
    const next = current < 0 ? records.find(({ index }) => index >= top) : records[current + step]
    if (next === undefined) return
    const { position, index } = next
    if (index < top) ref.current?.scrollTo(0, index * rowHeight)
    else if (index >= top + count) ref.current?.scrollTo(0, (index - count + 1) * rowHeight)
    ref.current?.focus({ preventScroll: true })
    tail.change({ cursor: position })
    if (open !== undefined) setView({ at: position }, { replace: true })
  }
  const hasFocus = () => document.activeElement === ref.current
  useShortcut('j', 'Next record', () => move(1))
  useShortcut('k', 'Previous record', () => move(-1))
  useShortcut('ArrowDown', '', () => hasFocus() && move(1))
  useShortcut('ArrowUp', '', () => hasFocus() && move(-1))
  useShortcut('Enter', 'Open the record', () => tail.cursor !== undefined && setView({ at: tail.cursor }))
}
