import { useMemo, useState } from 'preact/hooks'
import type { Schemas } from '../api/types.ts'
import { Button, CopyButton, Segmented } from '../ui/controls.tsx'
import { countText, decimalText } from '../ui/format.ts'
import { setView } from '../ui/router.ts'
import { useShortcut } from '../ui/shortcuts.ts'
import { isOffset } from './address.ts'
import { FilterField } from './filter-field.tsx'
import { FromDialog, startText } from './from-dialog.tsx'
import type { TailControl } from './use-tail.ts'

interface ToolbarProps {
  topic: Schemas['Topic']
  tail: TailControl
  wantsColumns: boolean
}

export function Toolbar({ topic, tail, wantsColumns }: ToolbarProps) {
  const [isChoosing, setChoosing] = useState(false)
  const { query, snapshot } = tail
  const { receivedPerSecond = 0, foundPerSecond = 0 } = snapshot ?? {}
  const hasRate = tail.isLive && query.filter !== '' && receivedPerSecond > 0
  const partitions = useMemo(
    () => topic.partitions.map(({ partition }) => <option>{partition}</option>),
    [topic.partitions.length],
  )
  // An offset means nothing in another partition.
  const choosePartition = (partition: string) =>
    setView({ partition, ...(isOffset(query.from) && { from: 'earliest' }) })
  return (
    <div class="records-tools row">
      <LiveButton tail={tail} />
      <Button aria-haspopup="dialog" onClick={() => setChoosing(true)}>
        <span class="muted">From</span> {startText(query)}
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
      <FilterField
        note={
          hasRate
            ? `${decimalText(foundPerSecond)} of ${decimalText(receivedPerSecond)} per second match`
            : ''
        }
      />
      <div class="row wide-only">
        <Segmented
          label="Show values as"
          options={[
            ['columns', 'Columns'],
            ['json', 'JSON'],
          ]}
          value={wantsColumns ? 'columns' : 'json'}
          onChange={(view) => setView({ view })}
        />
        <CopyButton label="Copy link" icon="link" look="" text={() => location.href} shortcut="l" />
      </div>
      {isChoosing && <FromDialog topic={topic} query={query} onClose={() => setChoosing(false)} />}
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
    <Button look={`live-button${isRunning ? ' running' : ''}`} onClick={toggle}>
      <i />
      {isRunning ? 'Live' : isLive ? 'Held' : 'Go live'}
      <span class="grow muted">
        {isLive &&
          (isHeld
            ? `${countText(snapshot?.missed ?? 0)} new`
            : `${decimalText(snapshot?.receivedPerSecond)}/s`)}
      </span>
      <kbd aria-hidden="true">space</kbd>
    </Button>
  )
}
