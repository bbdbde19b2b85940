import type { RefObject } from 'preact'
import { useMemo } from 'preact/hooks'
import type { Schemas } from '../api/types.ts'
import type { View } from '../ui/links.ts'
import { setView, view } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { ProblemNote } from '../ui/states.tsx'
import { useWidth } from '../ui/use-width.ts'
import { columnsIn, positionIn, positionText, queryIn } from './address.ts'
import { columnNames, toggleColumn } from './columns-dialog.tsx'
import type { FieldActions } from './json-lines.tsx'
import { NoRows } from './no-rows.tsx'
import { Progress } from './progress.tsx'
import { RecordList } from './record-list.tsx'
import { RecordPanel } from './record-panel.tsx'
import { TimeBar } from './time-bar.tsx'
import { Toolbar } from './toolbar.tsx'
import { useTail, type TailControl } from './use-tail.ts'
import { termFor, termsOf } from './values/terms.ts'

/** The minimum list width, in pixels, for one line per record. A narrower list uses two lines. */
const ONE_LINE_WIDTH_MIN = 500

/** The Records tab of a topic. */
export function Records({ topic }: { topic: Schemas['Topic'] }) {
  const [ref, width] = useWidth()
  const isNarrow = width < ONE_LINE_WIDTH_MIN
  const columns = columnsIn(view.value)
  const tail = useTail(queryIn(topic, view.value), isNarrow && columns === 'automatic' ? [] : columns)
  const open = positionIn(view.value.get('at'))
  const closeRecord = (): void => {
    tail.change({ cursor: undefined })
    setView({ at: undefined, as: undefined })
    // Focus the list in the next frame, because on a phone it is hidden behind the record panel until then.
    requestAnimationFrame(() =>
      ref.current?.querySelector<HTMLElement>('[role=grid]')?.focus({ preventScroll: true }),
    )
  }
  useShortcut('Escape', 'Close the record, or stop the search', () => {
    if (open !== undefined) return closeRecord()
    tail.change({ cursor: undefined })
    if (tail.snapshot?.phase === 'reading') tail.stop()
  })
  const { snapshot, query } = tail
  // The number of offsets before the start of a live list. A partition whose `logStart` is unknown counts from 0.
  const older = topic.partitions
    .filter(({ partition }) => partition === (query.partition ?? partition))
    .reduce((count, { logStart = 0 }) => count - logStart, tail.isLive ? (snapshot?.startSum ?? 0) : 0)
  const actions = useFieldActions(tail, ref)
  return (
    <div class="records">
      <Toolbar topic={topic} tail={tail} />
      <TimeBar tail={tail} />
      <ProblemNote problem={snapshot?.problem} />
      <div class="records-panes panel">
        <div class="records-main" ref={ref}>
          {snapshot?.length ? (
            <RecordList
              key={tail.key}
              tail={tail}
              snapshot={snapshot}
              isNarrow={isNarrow}
              open={open && positionText(open)}
            />
          ) : (
            <div class="records-none">
              <NoRows tail={tail} isRestoring={topic.config.origin !== null} />
            </div>
          )}
          <Progress tail={tail} older={older} />
        </div>
        {open && (
          <RecordPanel
            key={positionText(open)}
            topic={topic}
            position={open}
            actions={actions}
            onClose={closeRecord}
          />
        )}
      </div>
    </div>
  )
}

function useFieldActions(tail: TailControl, list: RefObject<HTMLElement | null>): FieldActions {
  const names = columnNames(tail)
  const show = (change: View): void => {
    // On a phone, the record panel hides the list, so close it to show the new results.
    const isHidden = list.current !== null && getComputedStyle(list.current).visibility === 'hidden'
    setView({ ...change, ...(isHidden && { at: undefined }) })
  }
  return useMemo<FieldActions>(
    () => ({
      columns: names,
      onColumn: (path) => toggleColumn(names, path),
      onSearch: (filter) =>
        show({ filter, key: undefined, partition: undefined, from: undefined, to: undefined }),
      onFilter(path, value) {
        const terms = [...termsOf(tail.query.filter).map(({ source }) => source), termFor(path, value)]
        show({ filter: [...new Set(terms)].join(' ') })
      },
    }),
    [JSON.stringify(names), tail.query.filter],
  )
}
