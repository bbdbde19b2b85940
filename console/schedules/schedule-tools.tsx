import type { ScheduleSearch } from '../../src/base/display/schedule-filter.ts'
import { may } from '../api/caller.ts'
import { Segmented } from '../ui/controls.tsx'
import { setView, view } from '../ui/router.ts'
import { PrefixField } from '../ui/prefix-field.tsx'

/** The filters of the view, as the API takes them. Those that are off are absent. */
export function scheduleFilter(): ScheduleSearch {
  const [prefix, keyPrefix] = [view.value.get('name')?.trim(), view.value.get('prefix')]
  return {
    ...(prefix && { prefix }),
    ...(keyPrefix && { keyPrefix }),
    ...(view.value.has('recurring') && { recurring: true }),
  }
}

export function ScheduleTools({ topic }: { topic: string }) {
  return (
    <div class="topic-tools row">
      <PrefixField name="name" label="Name prefix" />
      {may('read', { topic }) && <PrefixField name="prefix" label="Key prefix" />}
      <Segmented
        label="Kind"
        options={[
          [false, 'All'],
          [true, 'Recurring'],
        ]}
        value={view.value.has('recurring')}
        onChange={(isOn) => setView({ recurring: isOn ? 'yes' : undefined }, { replace: true })}
      />
    </div>
  )
}
