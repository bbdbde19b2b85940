import { itemSources, memberSources } from '../../src/base/codec/json-syntax.ts'
import type { Schemas } from '../api/types.ts'
import type { Received } from '../records/tail/messages.ts'
import { received } from '../records/tail/pages.ts'

export type Scheduled = Schemas['Schedule'] & {
  /** Its place in the log means nothing. Without the right to read, it looks like a tombstone. */
  readonly record: Received
}

/** Takes each record from the text of the response, because parsing would round long ids. */
export function schedulesOf(text: string): Omit<Schemas['ScheduleList'], 'items'> & { items: Scheduled[] } {
  const list = JSON.parse(text) as Schemas['ScheduleList']
  const sources = itemSources(memberSources(text).get('items')!)
  const items = list.items.map((item, index) => {
    const placed = { ...item, topic: '', partition: 0, offset: 0, timestamp: item.at } as Schemas['Record']
    return { ...item, record: received(placed, sources[index]!) }
  })
  return { ...list, items }
}
