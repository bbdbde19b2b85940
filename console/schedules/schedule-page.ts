import { itemSources, memberSources } from '../../src/base/codec/json-syntax.ts'
import { scheduleFilterText, type ScheduleSearch } from '../../src/base/display/schedule-filter.ts'
import { plural, withCommas } from '../../src/base/display/words.ts'
import type { Schemas } from '../api/types.ts'
import type { Received } from '../records/tail/messages.ts'
import { received } from '../records/tail/pages.ts'

export type Scheduled = Schemas['Schedule'] & {
  /** The scheduled record, with a dummy partition and offset. If the user may not read the topic, it looks like a tombstone. */
  readonly record: Received
}

/** The sentence above a page, as its bold start and its rest. `isWhole`: there is no other page. `gaveUp`: the search ended early. */
export function foundText(
  filter: ScheduleSearch,
  { count, total, scanned }: Record<'count' | 'total' | 'scanned', number>,
  isWhole: boolean,
  gaveUp: boolean,
): [string, string] {
  if (Object.keys(filter).length === 0) return [plural(total, 'schedule'), ', by due time.']
  const found = `${count || 'No'} ${scheduleFilterText(filter, count)}`
  if (gaveUp) return [found, ` among ${withCommas(scanned)} of ${withCommas(total)}. Next searches on.`]
  return [found, isWhole ? `, of ${withCommas(total)} in all.` : ' on this page.']
}

/** Parses a list of schedules. JSON values are cut from the response text, because parsing would round long numeric ids. */
export function schedulesOf(text: string): Omit<Schemas['ScheduleList'], 'items'> & { items: Scheduled[] } {
  const list = JSON.parse(text) as Schemas['ScheduleList']
  const sources = itemSources(memberSources(text).get('items')!)
  const items = list.items.map((item, index) => {
    const placed = {
      ...item,
      topic: '',
      partition: 0,
      offset: 0,
      timestamp: item.at,
    } as Schemas['StoredRecord']
    return { ...item, record: received(placed, sources[index]!) }
  })
  return { ...list, items }
}
