import { useState } from 'preact/hooks'
import type { Schemas } from '../api/types.ts'
import { Button, Field, Segmented } from '../ui/controls.tsx'
import { Dialog } from '../ui/dialog.tsx'
import type { View } from '../ui/links.ts'
import { setView } from '../ui/router.ts'
import { inputTime, parseInputTime, zoneName } from '../ui/time.ts'
import { isOffset, timePosition } from './address.ts'
import { usualRanges } from './range.ts'
import { timeIn, type TailQuery } from './tail/messages.ts'

const KINDS = [
  ['now', 'Now'],
  ['earliest', 'Earliest'],
  ['time', 'Time'],
  ['offset', 'Offset'],
] as const
const CLOCKS = [
  ['stored', 'When stored'],
  ['producer', 'Producer’s time'],
] as const
const DEFAULT_AGE_MS = 15 * 60_000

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
  const [clock, setClock] = useState(query.clock)
  const read = (range: View): void => {
    setView({ ...range, clock: clock === 'producer' ? clock : undefined })
    onClose()
  }
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    const data = new FormData(event.target as HTMLFormElement)
    const field = (name: string) => (data.get(name) as string | null) || undefined
    const time = (name: string) => field(name) && timePosition(parseInputTime(field(name)!))
    if (kind === 'offset')
      read({ from: Number(field('offset')), partition: field('partition'), to: undefined })
    else read({ from: kind === 'earliest' ? kind : time('from'), to: time('to') })
  }
  return (
    <Dialog label="Read from" class="from-dialog" onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <h2>Read from</h2>
        <div class="row">
          {usualRanges(Date.now()).map(([name, fromMs, toMs]) => (
            <Button onClick={() => read({ from: timePosition(fromMs), to: toMs && timePosition(toMs) })}>
              {name}
            </Button>
          ))}
        </div>
        <div>
          <Segmented label="Start" options={KINDS} value={kind} onChange={setKind} />
        </div>
        {kind === 'now' && <p class="muted">Shows the latest records and each new one, newest first.</p>}
        {kind === 'earliest' && <p class="muted">Starts with the oldest record that is still stored.</p>}
        {kind === 'time' && (
          <>
            <TimeFields query={query} />
            <div>
              <Segmented label="Kind of time" options={CLOCKS} value={clock} onChange={setClock} />
            </div>
            <p class="small muted">
              {clock === 'stored'
                ? 'The time at which a broker stored the record. A producer can give it another time.'
                : 'The timestamp that the producer set. It has no index, so every record has to be read.'}
            </p>
          </>
        )}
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
