import { useMemo, useState } from 'preact/hooks'
import type { Schemas } from '../api/types.ts'
import { Button, CopyButton } from '../ui/controls.tsx'
import { countText, decimalText } from '../ui/format.ts'
import { Icon } from '../ui/icon.tsx'
import { setView } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { isOffset } from './address.ts'
import { columnNames, ColumnsDialog } from './columns-dialog.tsx'
import { ExportDialog } from './export-dialog.tsx'
import { FilterField } from './filter-field.tsx'
import { FromDialog } from './from-dialog.tsx'
import { rangeText } from './range.ts'
import type { TailControl } from './use-tail.ts'
import { timeIn } from './tail/messages.ts'

interface ToolbarProps {
  topic: Schemas['Topic']
  tail: TailControl
}

export function Toolbar({ topic, tail }: ToolbarProps) {
  const [dialog, setDialog] = useState<'from' | 'columns' | 'export'>()
  const close = () => setDialog(undefined)
  const { query } = tail
  const partitions = useMemo(
    () => topic.partitions.map(({ partition }) => <option>{partition}</option>),
    [topic.partitions.length],
  )
  // Changing the partition resets a start offset to `earliest`, because the offset means nothing in another partition.
  const choosePartition = (partition: string) =>
    setView({ partition, ...(isOffset(query.from) && { from: 'earliest' }) })
  return (
    <div class="records-tools row">
      <LiveButton tail={tail} />
      <Button look="from-button" aria-haspopup="dialog" onClick={() => setDialog('from')}>
        <span class="muted">From</span> {rangeText(query)}
        {timeIn(query.from) !== undefined && (
          <span class="muted">{query.clock === 'producer' ? 'producer’s time' : 'stored'}</span>
        )}
      </Button>
      {topic.partitions.length > 1 && (
        <label class="button">
          <span class="muted">Partition</span>
          <select
            value={query.partition ?? ''}
            onChange={(event) => choosePartition(event.currentTarget.value)}
          >
            <option value="">all</option>
            {partitions}
          </select>
        </label>
      )}
      <label class="input key-field" title="Only the records with exactly this key">
        <span class="muted">Key</span>
        <input
          class="mono"
          placeholder="any"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          key={query.key}
          defaultValue={query.key}
          onChange={(event) => setView({ key: event.currentTarget.value })}
        />
      </label>
      <div class="records-search">
        <FilterField />
        <Button aria-haspopup="dialog" look="may-shrink" title="Columns" onClick={() => setDialog('columns')}>
          <Icon name="columns" size={14} />
          Columns
        </Button>
        <Button aria-haspopup="dialog" look="may-shrink" title="Export" onClick={() => setDialog('export')}>
          <Icon name="download" size={14} />
          Export
        </Button>
        <CopyButton
          label="Copy link"
          icon="link"
          look="wide-only icon-only"
          text={() => location.href}
          shortcut="l"
        />
      </div>
      {dialog === 'from' && <FromDialog topic={topic} query={query} onClose={close} />}
      {dialog === 'columns' && <ColumnsDialog tail={tail} onClose={close} />}
      {dialog === 'export' && <ExportDialog query={query} columns={columnNames(tail)} onClose={close} />}
    </div>
  )
}

function LiveButton({ tail }: { tail: TailControl }) {
  const { isLive, isHeld, snapshot } = tail
  const isRunning = isLive && !isHeld
  const toggle = (): void => {
    if (isLive) tail.change({ isStopped: !isHeld, isScrolled: false, cursor: undefined, first: 0 })
    else setView({ from: undefined, to: undefined })
  }
  useShortcut('space', 'Hold the rows, or go live', toggle)
  return (
    <Button look={`live-button${isRunning ? ' running' : isLive ? ' held' : ''}`} onClick={toggle}>
      <i />
      {isRunning ? 'Live' : isLive ? 'Held' : 'Go live'}
      <span class="grow muted">
        {isLive &&
          (isHeld ? `${countText(snapshot?.missed ?? 0)} new` : `${decimalText(snapshot?.perSecond)}/s`)}
      </span>
      <kbd aria-hidden="true">space</kbd>
    </Button>
  )
}
