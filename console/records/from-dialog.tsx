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

/** Chooses where reading starts. Its time range is the keyboard's alternative to dragging in the time bar. */
export function FromDialog({
  topic,
  query,
  onClose,
}: {
  topic: Schemas['Topic']
  query: TailQuery
  onClose: () => void
}) {
  const [fromMs, toMs] = [timeIn(query.from), timeIn(query.to)]
  const [kind, setKind] = useState<(typeof KINDS)[number][0]>(
    query.from === undefined
      ? 'now'
      : fromMs !== undefined
        ? 'time'
        : isOffset(query.from)
          ? 'offset'
          : 'earliest',
  )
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
  const secondsOf = (timeMs: number | undefined) =>
    timeMs === undefined ? '' : inputTime(timeMs).slice(0, 19)
  const [defaultMs] = useState(Date.now() - DEFAULT_AGE_MS)
  return (
    <Dialog label="Read from" class="from-dialog" onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <h2>Read from</h2>
        <div>
          <Segmented label="Start" options={KINDS} value={kind} onChange={setKind} />
        </div>
        {kind === 'now' && <p class="muted">Shows the latest records and each new one, newest first.</p>}
        {kind === 'earliest' && <p class="muted">Reads the whole topic, oldest first.</p>}
        {kind === 'time' && (
          <div class="row">
            <Field label="From" hint={zoneName()}>
              <input
                class="input"
                name="from"
                type="datetime-local"
                step="1"
                max="9999-12-31T00:00"
                required
                defaultValue={secondsOf(fromMs ?? defaultMs)}
              />
            </Field>
            <Field label="Until" hint="optional">
              <input
                class="input"
                name="to"
                type="datetime-local"
                step="1"
                max="9999-12-31T00:00"
                defaultValue={secondsOf(toMs)}
              />
            </Field>
          </div>
        )}
        {kind === 'offset' && (
          <div class="row">
            <Field label="Partition">
              <input
                class="input"
                name="partition"
                type="number"
                min="0"
                max={topic.partitions.length - 1}
                required
                defaultValue={String(query.partition ?? 0)}
              />
            </Field>
            <Field label="Offset">
              <input
                class="input"
                name="offset"
                type="number"
                min="0"
                required
                defaultValue={isOffset(query.from) ? query.from : '0'}
              />
            </Field>
          </div>
        )}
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
