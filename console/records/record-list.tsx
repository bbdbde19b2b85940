import { useRef } from 'preact/hooks'
import { plural } from '../../src/base/display/words.ts'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { shownLength } from '../ui/exact/signs.ts'
import { countText } from '../ui/format.ts'
import { setView } from '../ui/router.ts'
import { clockText, dayText, zoneName } from '../ui/time.ts'
import { positionText } from './address.ts'
import type { GapRow, RecordRow, Snapshot, TailQuery } from './tail/messages.ts'
import { Tokens } from './tokens.tsx'
import { useRowKeys, useScrolling } from './use-scrolling.ts'
import type { TailControl } from './use-tail.ts'
import type { Column } from './values/columns.ts'

const KEY_CHARACTERS_MAX = 24
/** Columns are not squeezed below this width. The list scrolls sideways instead. */
const COLUMN_CHARACTERS_MIN = 16
const BOTH_CLOCKS = ['stored', 'producer'] as const
const CLOCK_NAMES = { stored: 'Stored', producer: 'Producer’s time' }

interface Layout {
  /** The time columns to show: the append time, the producer's timestamp, or both. The list is ordered by the first. */
  readonly clocks: readonly TailQuery['clock'][]
  readonly columns: readonly Column[]
  readonly isNarrow: boolean
  readonly hasMs: boolean
  /** Whether partition and offset are shown. */
  readonly hasPlace: boolean
}

interface RecordListProps {
  tail: TailControl
  snapshot: Snapshot
  isNarrow: boolean
  /** The `partition:offset` of the record that is open in the detail panel. */
  open: string | undefined
}

/** A virtual list: it scrolls through all rows that the web worker has buffered, but renders only those near the viewport. */
export function RecordList({ tail, snapshot, isNarrow, open }: RecordListProps) {
  const { first, rows, columns, length } = snapshot
  const scrolling = useScrolling(tail, snapshot, isNarrow)
  const { ref, rowHeight } = scrolling
  const records = rows.filter((row): row is RecordRow => !('gap' in row))
  const selected = open ?? tail.cursor
  const pick = (position: string): void => {
    tail.change({ cursor: position })
    setView({ at: position })
  }
  useRowKeys(tail, snapshot, scrolling, open)
  const { clock } = tail.query
  // While the detail panel is open beside the list, show fewer columns to leave space for the values. The panel shows the rest.
  const isCompact = open !== undefined && !isNarrow
  const both = clock === 'stored' ? BOTH_CLOCKS : BOTH_CLOCKS.toReversed()
  const clocks = snapshot.hasTwoTimes && !isCompact ? both : [clock]
  const layout = {
    clocks,
    columns,
    isNarrow,
    hasMs: clocks.length === 1 && !isCompact,
    hasPlace: isNarrow ? clocks.length === 1 : !isCompact,
  }
  const template = useTemplate(records, layout)
  return (
    <div
      ref={ref}
      class={`record-list mono${isNarrow ? ' narrow' : ''}`}
      style={{
        '--row': `${rowHeight}px`,
        '--columns': template,
        '--lead': clocks.length + (layout.hasPlace ? 4 : 2),
      }}
      role="grid"
      aria-label="Records"
      aria-rowcount={length + 1}
      aria-activedescendant={
        records.some((row) => positionText(row) === selected) ? `record-${selected}` : undefined
      }
      tabIndex={0}
      onScroll={scrolling.report}
    >
      <Header layout={layout} />
      <div
        role="rowgroup"
        style={{ height: `${length * rowHeight}px`, paddingTop: `${first * rowHeight}px` }}
      >
        {/* Rows are keyed by index, not by record, so that a fast-moving list reuses its elements and only changes their text. */}
        {rows.map((row, index) =>
          'gap' in row ? (
            <Gap key={first + index} row={row} index={first + index} />
          ) : (
            <Row
              key={first + index}
              row={row}
              index={first + index}
              layout={layout}
              isSelected={positionText(row) === selected}
              onPick={pick}
            />
          ),
        )}
      </div>
    </div>
  )
}

/** The CSS grid template of the columns. Widths only grow, so that the table does not jitter. */
function useTemplate(records: readonly RecordRow[], { clocks, columns, hasMs, hasPlace }: Layout): string {
  const widths = useRef({ offset: 6, key: 3, stored: 6, producer: 6 }).current
  for (const row of records) {
    widths.offset = Math.max(widths.offset, countText(row.offset).length)
    widths.key = Math.max(widths.key, shownLength(row.key.map(({ text }) => text).join('')))
    for (const clock of clocks) widths[clock] = Math.max(widths[clock], dayText(row[`${clock}Ms`]).length)
  }
  const lead = [
    ...clocks.map((clock, index) =>
      Math.max(widths[clock] + (hasMs ? 13 : 9), index === 0 && clock === 'producer' ? 20 : 0),
    ),
    ...(hasPlace ? [3, widths.offset] : []),
    Math.min(KEY_CHARACTERS_MAX, widths.key) + 2,
  ]
  const values = columns.map(
    ({ characters }) => `minmax(${Math.min(characters + 2, COLUMN_CHARACTERS_MIN)}ch, ${characters + 2}fr)`,
  )
  // On a wide screen, an empty last column keeps the others close together.
  const roomy = [...lead, ...columns.map(({ characters }) => characters + 6)].reduce(
    (sum, each) => sum + each + 3,
    0,
  )
  const rest = columns.length === 0 ? 'minmax(0, 1fr)' : `${values.join(' ')} max(0px, 100% - ${roomy}ch)`
  return `${lead.join('ch ')}ch ${rest}`
}

function Header({ layout: { clocks, columns, isNarrow, hasPlace } }: { layout: Layout }) {
  return (
    <div class={isNarrow ? 'visually-hidden' : 'record-row record-header'} role="row" aria-rowindex={1}>
      {clocks.map((clock, index) => (
        <span role="columnheader">
          {index === 0 ? (
            `${CLOCK_NAMES[clock]}, ${zoneName()}`
          ) : (
            <button
              type="button"
              title="Use this time for the order and for ranges"
              onClick={() => setView({ clock: clock === 'producer' ? clock : undefined })}
            >
              {CLOCK_NAMES[clock]}
            </button>
          )}
        </span>
      ))}
      {hasPlace && (
        <>
          <span role="columnheader" class="number" title="Partition" aria-label="Partition">
            P
          </span>
          <span role="columnheader" class="number">
            Offset
          </span>
        </>
      )}
      <span role="columnheader">Key</span>
      {columns.length === 0 && <span role="columnheader">Value</span>}
      {columns.map(({ name, isNumeric }) => (
        <span role="columnheader" class={isNumeric ? 'mono number' : 'mono'} title={name}>
          <ExactText text={name} />
        </span>
      ))}
    </div>
  )
}

interface RowProps {
  row: RecordRow
  index: number
  layout: Layout
  isSelected: boolean
  onPick: (position: string) => void
}

function Row({ row, index, layout, isSelected, onPick }: RowProps) {
  const { clocks, columns, isNarrow, hasMs, hasPlace } = layout
  const position = positionText(row)
  // Select on mouse down, not on click: in a live list, the row would be gone before the button is released.
  const pick = (event: MouseEvent) => event.button === 0 && onPick(position)
  return (
    <div
      id={`record-${position}`}
      class="record-row"
      role="row"
      aria-rowindex={index + 2}
      aria-selected={isSelected}
      onMouseDown={pick}
    >
      {clocks.map((clock, index) => (
        <span role="gridcell" class="time faint">
          {isNarrow && index > 0 && `${clock} `}
          {`${dayText(row[`${clock}Ms`])} ${clockText(row[`${clock}Ms`]).slice(0, hasMs ? 12 : 8)}`}
        </span>
      ))}
      {hasPlace && (
        <>
          <span role="gridcell" class="number faint place">
            {row.partition}
          </span>
          <span role="gridcell" class="number faint place">
            {countText(row.offset)}
          </span>
        </>
      )}
      <span role="gridcell" class="key">
        <Tokens tokens={row.key} />
      </span>
      {isNarrow && row.hasColumns ? (
        <span role="gridcell" class="whole">
          {row.cells.map((cell) => (
            <span class="part">
              <Tokens tokens={cell} />
            </span>
          ))}
        </span>
      ) : (
        row.cells.map((cell, column) => (
          <span
            role="gridcell"
            class={!row.hasColumns ? 'whole' : columns[column]?.isNumeric ? 'number' : ''}
          >
            <Tokens tokens={cell} />
          </span>
        ))
      )}
    </div>
  )
}

function Gap({ row: { gap, count }, index }: { row: GapRow; index: number }) {
  return (
    <div class="record-gap small" role="row" aria-rowindex={index + 2}>
      <span role="gridcell">
        {gap === 'skipped'
          ? `Skipped ${plural(count, 'record')} to stay live. Nothing is lost.`
          : `${plural(count, 'record')} left the topic before this page could read them.`}
      </span>
    </div>
  )
}
