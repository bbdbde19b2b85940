import { itemSources, memberSources } from '../../src/base/codec/json-syntax.ts'
import type { Schemas } from '../api/types.ts'
import type { Received } from '../records/tail/messages.ts'
import { received } from '../records/tail/pages.ts'

export type Scheduled = Schemas['Schedule'] & {
  /** The scheduled record, with a dummy partition and offset. If the user may not read the topic, it looks like a tombstone. */
  readonly record: Received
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
