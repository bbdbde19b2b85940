import { SCHEDULE_NAME } from '../../../src/services/schedules/port/name.ts'
import { Field, Segmented, TextField } from '../../ui/controls.tsx'
import { inputTime, parseInputTime, zoneName } from '../../ui/time.ts'
import type { Timing } from './timing.ts'

const KINDS = [
  ['now', 'Now'],
  ['delay', 'Later'],
  ['at', 'At a time'],
  ['cron', 'Repeatedly'],
] as const
const NAME_HINT = 'A name has up to 200 letters, digits and _ . : @ -, and begins with a letter or a digit.'

/** Whether the scheduling fields are complete enough to send. The broker validates the rest, and explains any mistake. */
export function isComplete({ kind, name, delay, atMs }: Timing): boolean {
  if (kind === 'now') return true
  // A recurring schedule needs a name. Otherwise each submit would add another schedule that never ends.
  if (name === '' ? kind === 'cron' : !SCHEDULE_NAME.test(name)) return false
  return kind === 'delay' ? delay !== '' : kind === 'cron' || !Number.isNaN(atMs)
}

export function TimingFields({ timing, onChange }: { timing: Timing; onChange: (timing: Timing) => void }) {
  const { kind, name, atMs } = timing
  // Do not offer "Now" when editing a schedule: it would append a copy of the record, and leave the schedule unchanged.
  const kinds = timing.kept ? KINDS.slice(1) : KINDS
  const edit = (change: Partial<Timing>) => onChange({ ...timing, ...change })
  return (
    <>
      <div class="field">
        <span>Deliver</span>
        <div>
          <Segmented label="Deliver" options={kinds} value={kind} onChange={(next) => edit({ kind: next })} />
        </div>
      </div>
      {kind !== 'now' && (
        <div class="timing-fields">
          {kind === 'delay' && (
            <TextField
              label="Delay"
              hint="Such as 30s, 1h30m or 7d."
              placeholder="10m"
              value={timing.delay}
              onChange={(delay) => edit({ delay })}
            />
          )}
          {kind === 'at' && (
            <Field label="Time" hint={zoneName(atMs || undefined)}>
              <input
                class="input"
                type="datetime-local"
                step={1}
                max="9999-12-31T00:00"
                defaultValue={Number.isNaN(atMs) ? '' : inputTime(atMs).slice(0, 19)}
                onInput={(event) => edit({ atMs: parseInputTime(event.currentTarget.value) })}
              />
            </Field>
          )}
          {kind === 'cron' && <CronFields timing={timing} edit={edit} />}
          <TextField
            label="Name"
            hint="It replaces a schedule of this name."
            placeholder={kind === 'cron' ? 'Required' : 'Optional'}
            mistake={name !== '' && !SCHEDULE_NAME.test(name) && NAME_HINT}
            value={name}
            onChange={(text) => edit({ name: text })}
          />
        </div>
      )}
    </>
  )
}

function CronFields({ timing, edit }: { timing: Timing; edit: (change: Partial<Timing>) => void }) {
  const text = { class: 'input mono', autocomplete: 'off', autocapitalize: 'off', spellcheck: false } as const
  return (
    <div class="cron-fields">
      <Field label="Cron" hint="minute hour day month weekday">
        <input {...text} value={timing.cron} onInput={(event) => edit({ cron: event.currentTarget.value })} />
      </Field>
      <Field label="Time zone">
        <input
          {...text}
          list="time-zones"
          value={timing.timeZone}
          onInput={(event) => edit({ timeZone: event.currentTarget.value.trim() })}
        />
      </Field>
      <datalist id="time-zones">
        {Intl.supportedValuesOf('timeZone').map((zone) => (
          <option value={zone} />
        ))}
      </datalist>
    </div>
  )
}
