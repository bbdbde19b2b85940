import { useState } from 'preact/hooks'
import type { Schemas } from '../api/types.ts'
import { Button, Field, Segmented } from '../ui/controls.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { countText } from '../ui/format.ts'
import { setView } from '../ui/router.ts'
import { inputTime, parseInputTime, shortTimeText, zoneName } from '../ui/time.ts'
import { isOffset, timeIn, timePosition } from './address.ts'
import type { TailQuery } from './tail/messages.ts'

const KINDS = [
  ['now', 'Now'],
  ['earliest', 'Earliest'],
  ['time', 'Time'],
  ['offset', 'Offset'],
] as const
const DEFAULT_AGE_MS = 15 * 60_000

export function startText({ from, to }: TailQuery): string {
  const [fromMs, toMs] = [timeIn(from), timeIn(to)]
  const start =
    fromMs === undefined
      ? isOffset(from)
        ? `offset ${countText(Number(from))}`
        : from
      : shortTimeText(fromMs)
  return `${start ?? 'now'}${toMs === undefined ? '' : ` to ${shortTimeText(toMs)}`}`
}

function kindOf({ from }: TailQuery): (typeof KINDS)[number][0] {
  if (from === undefined) return 'now'
  if (isOffset(from)) return 'offset'
  return timeIn(from) === undefined ? 'earliest' : 'time'
}

interface FieldsProps {
  topic: Schemas['Topic']
  query: TailQuery
}

/** Chooses where reading starts. Its time range is the keyboard's alternative to dragging in the time bar. */
export function FromDialog({ topic, query, onClose }: FieldsProps & { onClose: () => void }) {
  const [kind, setKind] = useState(kindOf(query))
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const data = new FormData(event.target as HTMLFormElement)
    const field = (name: string) => (data.get(name) as string | null) || undefined
    const time = (name: string) => field(name) && timePosition(parseInputTime(field(name)!))
    if (kind === 'offset')
      setView({ from: Number(field('offset')), partition: field('partition'), to: undefined })
    else setView({ from: kind === 'earliest' ? kind : time('from'), to: time('to') })
    onClose()
  }
  return (
    <Dialog label="Read from" class="from-dialog" onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <h2>Read from</h2>
        <div>
          <Segmented label="Start" options={KINDS} value={kind} onChange={setKind} />
        </div>
        {kind === 'now' && <p class="muted">Shows the latest records and each new one, newest first.</p>}
        {kind === 'earliest' && <p class="muted">Reads the whole topic, oldest first.</p>}
        {kind === 'time' && <TimeFields query={query} />}
        {kind === 'offset' && <OffsetFields topic={topic} query={query} />}
        <div class="row">
          <Button type="submit" look="primary">
            Read
          </Button>
          <Button onClick={onClose}>Cancel</Button>
        </div>
      </form>
    </Dialog>
  )
}

function TimeFields({ query }: { query: TailQuery }) {
  const [defaultMs] = useState(Date.now() - DEFAULT_AGE_MS)
  const time = { class: 'input', type: 'datetime-local', step: 1, max: '9999-12-31T00:00' } as const
  const secondsOf = (timeMs: number | undefined) =>
    timeMs === undefined ? '' : inputTime(timeMs).slice(0, 19)
  return (
    <div class="row">
      <Field label="From" hint={zoneName()}>
        <input {...time} name="from" required defaultValue={secondsOf(timeIn(query.from) ?? defaultMs)} />
      </Field>
      <Field label="Until" hint="optional">
        <input {...time} name="to" defaultValue={secondsOf(timeIn(query.to))} />
      </Field>
    </div>
  )
}

function OffsetFields({ topic, query }: FieldsProps) {
  const number = { class: 'input', type: 'number', min: 0, required: true } as const
  return (
    <div class="row">
      <Field label="Partition">
        <input
          {...number}
          name="partition"
          max={topic.partitions.length - 1}
          defaultValue={String(query.partition ?? 0)}
        />
      </Field>
      <Field label="Offset">
        <input {...number} name="offset" defaultValue={isOffset(query.from) ? query.from : '0'} />
      </Field>
    </div>
  )
}
