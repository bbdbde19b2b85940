import { GENERATED_NAME_PREFIX } from '../../src/services/schedules/port/name.ts'
import { may, whyRefused } from '../api/caller.ts'
import { draftOf } from '../records/produce/draft.ts'
import { openProduce } from '../records/produce/produce.tsx'
import { timingOfSchedule } from '../records/produce/timing.ts'
import { entryOf, rowOf } from '../records/tail/rows.ts'
import { Tokens } from '../records/tokens.tsx'
import { clusterNowMs } from '../ui/clock.ts'
import { Button } from '../ui/controls.tsx'
import { Remark } from '../ui/exact/exact-text.tsx'
import { durationText } from '../ui/format.ts'
import { secondText } from '../ui/time.ts'
import type { Scheduled } from './schedule-page.ts'

/** A schedule is shown as late only after this long. The list is a few seconds old, so one due more recently has probably fired. */
const LATE_MS = 10_000

export interface ScheduleChoice {
  action: 'run' | 'cancel'
  schedule: Scheduled
}

interface TableProps {
  topic: string
  items: readonly Scheduled[]
  canEdit: boolean
  onChoose: (choice: ScheduleChoice) => void
}

export function ScheduleTable({ items, ...rest }: TableProps) {
  return (
    <table class="schedule-table card-table">
      <thead>
        <tr>
          <th class="due">Due</th>
          <th class="name">Schedule</th>
          <th class="key">Key</th>
          <th>Value</th>
          <td class="action" />
        </tr>
      </thead>
      <tbody>
        {items.map((schedule) => (
          <Row key={schedule.name} schedule={schedule} {...rest} />
        ))}
      </tbody>
    </table>
  )
}

function Row({ schedule, topic, canEdit, onChoose }: Omit<TableProps, 'items'> & { schedule: Scheduled }) {
  const { name, at, cron, timeZone, owner, problem, record } = schedule
  const { key, cells } = rowOf(entryOf(record, [], []), undefined, [])
  const mayRead = may('read', { topic })
  const edit = () => openProduce({ ...draftOf(record), timing: timingOfSchedule(schedule) })
  const button = (text: string, onClick: () => void) => (
    <Button look="small" aria-label={`${text}: ${name}`} onClick={onClick}>
      {text}
    </Button>
  )
  return (
    <tr>
      <td class="due">
        {problem ? (
          <p class="trouble" title={problem}>
            stopped
          </p>
        ) : (
          <Due at={at} />
        )}
        <p class="small faint">{secondText(at)}</p>
      </td>
      <th scope="row" class="name">
        <p
          class={name.startsWith(GENERATED_NAME_PREFIX) ? 'clipped small faint mono' : 'clipped'}
          title={name}
        >
          {name}
        </p>
        <p class="small faint">{cron === undefined ? 'once' : [<code>{cron}</code>, ` ${timeZone}`]}</p>
        <p class="clipped small faint">owned by {owner}</p>
      </th>
      <td class="key">
        <p class="clipped mono">
          {key.length > 0 && <span class="faint phone-only">Key </span>}
          <Tokens tokens={key} />
        </p>
      </td>
      <td>
        <p class="clipped mono">
          {mayRead ? <Tokens tokens={cells[0]!} /> : <Remark>you may not read this topic</Remark>}
        </p>
      </td>
      <td class="action">
        {/* Without the right, hide the buttons: disabled ones in every row would clutter the list. */}
        {whyRefused('produce-keys', { topic }) === undefined && (
          <div class="row">
            {/* No Edit for a tombstone, which the form cannot express. A record that the user may not read looks the same. */}
            {canEdit && record.form && may('produce', { topic }) && button('Edit', edit)}
            {button('Run now', () => onChoose({ action: 'run', schedule }))}
            {button('Cancel', () => onChoose({ action: 'cancel', schedule }))}
          </div>
        )}
      </td>
    </tr>
  )
}

function Due({ at }: { at: string }) {
  const leftMs = Date.parse(at) - clusterNowMs()
  const span = durationText(Math.ceil(Math.abs(leftMs) / 1_000) * 1_000)
  if (leftMs < -LATE_MS) return <p class="attention">{span} late</p>
  return <p>{leftMs > 0 ? `in ${span}` : 'due now'}</p>
}
