import { useRef } from 'preact/hooks'
import { countText, plural } from '../ui/format.ts'
import { setView } from '../ui/router.ts'
import { clockText, zoneName } from '../ui/time.ts'
import { positionText } from './address.ts'
import type { GapRow, RecordRow, Snapshot } from './tail/messages.ts'
import { Tokens } from './tokens.tsx'
import { useRowKeys, useScrolling } from './use-scrolling.ts'
import type { TailControl } from './use-tail.ts'
import type { Column } from './values/columns.ts'

const KEY_CHARACTERS_MAX = 24

interface RecordListProps {
  tail: TailControl
  snapshot: Snapshot
  isNarrow: boolean
  /** The position of the record in the panel. */
  open: string | undefined
}

/** Scrolls through the worker's whole ring, but renders only the rows near the visible ones. */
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
  const template = useTemplate(records, columns)
  return (
    <div
      ref={ref}
      class={`record-list mono${isNarrow ? ' narrow' : ''}`}
      style={{ '--row': `${rowHeight}px`, '--columns': template }}
      role="grid"
      aria-label="Records"
      aria-rowcount={length + 1}
      aria-activedescendant={
        records.some((row) => positionText(row) === selected) ? `record-${selected}` : undefined
      }
      tabIndex={0}
      onScroll={scrolling.report}
    >
      <Header columns={columns} isHidden={isNarrow} />
      <div
        role="rowgroup"
        style={{ height: `${length * rowHeight}px`, paddingTop: `${first * rowHeight}px` }}
      >
        {/* The keys are places, not records, so that a fast tail only changes the texts of its elements. */}
        {rows.map((row, index) =>
          'gap' in row ? (
            <Gap key={first + index} row={row} index={first + index} />
          ) : (
            <Row
              key={first + index}
              row={row}
              index={first + index}
              columns={columns}
              isSelected={positionText(row) === selected}
              onPick={pick}
            />
          ),
        )}
      </div>
    </div>
  )
}

/** The widths of the columns. They only grow, so that the table keeps still. */
function useTemplate(records: readonly RecordRow[], columns: readonly Column[]): string {
  const widths = useRef({ offset: 6, key: 4 }).current
  for (const { offset, key } of records) {
    widths.offset = Math.max(widths.offset, countText(offset).length)
    widths.key = Math.max(widths.key, key.map(({ text }) => text).join('').length)
  }
  const values = columns.map(({ characters }) => `minmax(${Math.min(characters, 6)}ch, ${characters + 4}fr)`)
  // On a wide screen, an empty last column keeps the others close together.
  const roomy = columns.reduce((sum, { characters }) => sum + characters + 10, 44)
  const rest = columns.length === 0 ? 'minmax(0, 1fr)' : `${values.join(' ')} max(0px, 100% - ${roomy}ch)`
  return `12ch 3ch ${widths.offset}ch ${Math.min(KEY_CHARACTERS_MAX, widths.key) + 2}ch ${rest}`
}

function Header({ columns, isHidden }: { columns: readonly Column[]; isHidden: boolean }) {
  return (
    <div class={isHidden ? 'visually-hidden' : 'record-row record-header'} role="row" aria-rowindex={1}>
      <span role="columnheader">Time, {zoneName()}</span>
      <span role="columnheader" class="number" title="Partition" aria-label="Partition">
        P
      </span>
      <span role="columnheader" class="number">
        Offset
      </span>
      <span role="columnheader">Key</span>
      {columns.length === 0 && <span role="columnheader">Value</span>}
      {columns.map(({ name, isNumeric }) => (
        <span role="columnheader" class={isNumeric ? 'mono number' : 'mono'}>
          {name || '""'}
        </span>
      ))}
    </div>
  )
}

interface RowProps {
  row: RecordRow
  index: number
  columns: readonly Column[]
  isSelected: boolean
  onPick: (position: string) => void
}

function Row({ row, index, columns, isSelected, onPick }: RowProps) {
  const position = positionText(row)
  // In a live list, the row would be gone before the button is released.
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
      <span role="gridcell" class="faint">
        {clockText(row.timeMs)}
      </span>
      <span role="gridcell" class="number">
        {row.partition}
      </span>
      <span role="gridcell" class="number">
        {countText(row.offset)}
      </span>
      <span role="gridcell">
        <Tokens tokens={row.key} />
      </span>
      {row.cells.map((cell, column) => (
        <span role="gridcell" class={!row.hasColumns ? 'whole' : columns[column]?.isNumeric ? 'number' : ''}>
          <Tokens tokens={cell} />
        </span>
      ))}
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
