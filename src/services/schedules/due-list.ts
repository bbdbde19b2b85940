import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import { yieldTurn, type Clock } from '../../base/time/clock.ts'
import { matcherOf, SCAN_LIMITS } from '../log/port/selection.ts'
import {
  SCHEDULE_LIMITS,
  type DuePosition,
  type ScheduleFilter,
  type ScheduleQuery,
} from './port/schedules.ts'
import type { ShardLog } from './shard-log.ts'
import { recordIn, type PendingSchedule } from './stored-schedule.ts'

const PAGE_BYTES_MAX = 1024 * 1024
/** A search checks its bounds, and lets other work run, after this many schedules. */
const SEARCH_STEP = 250

export function scheduleTest({ prefix = '', keyPrefix, recurringOnly }: ScheduleFilter) {
  const matcher = keyPrefix ? matcherOf({ keyPrefixes: [keyPrefix] }) : undefined
  return (schedule: PendingSchedule): boolean => {
    if (!schedule.name.startsWith(prefix) || (recurringOnly && schedule.recurrence === undefined))
      return false
    if (matcher === undefined) return true
    const { key } = recordIn(schedule)
    return key !== undefined && matcher.matchesKey(Buffer.from(key))
  }
}

/**
 * Reads one page of a topic's schedules by due time. The table has neither names nor keys, so a search for them reads the records. It
 * stops at the bounds of any other scan, and `next` continues it.
 */
export async function readDuePage(
  shard: ShardLog,
  clock: Clock,
  query: ScheduleQuery & { readonly topic: GroupId; readonly holder: Holder },
) {
  const { topic, limit, holder, prefix, keyPrefix, recurringOnly } = query
  const [matches, isSearch] = [scheduleTest(query), Boolean(prefix || keyPrefix)]
  const step = isSearch ? Math.min(SEARCH_STEP, SCHEDULE_LIMITS.searchedPerPage) : limit
  const deadlineMs = clock.nowMs() + SCAN_LIMITS.ms
  const items: PendingSchedule[] = []
  const searched = { count: 0, bytes: 0 }
  let itemBytes = 0
  const isFull = () => items.length === limit || itemBytes >= PAGE_BYTES_MAX
  const isSpent = () =>
    searched.count >= SCHEDULE_LIMITS.searchedPerPage ||
    searched.bytes >= SCAN_LIMITS.bytes ||
    clock.nowMs() >= deadlineMs
  for (let from: DuePosition = [query.from[0], query.from[1]]; ;) {
    const positions = shard.table[recurringOnly ? 'recurringPositions' : 'positions'](topic, from, step + 1)
    const offsets = positions.slice(0, step).map(([, offset]) => offset)
    let taken = 0
    for (const stored of await shard.read(offsets, PAGE_BYTES_MAX, holder)) {
      if (isFull()) break
      taken++
      if (stored?.state !== 'pending') continue
      if (matches(stored)) {
        items.push(stored)
        itemBytes += stored.record.length
      }
      searched.bytes += stored.record.length + stored.owner.length + SCAN_LIMITS.recordBytesMin
    }
    searched.count += taken
    const next = positions[taken]
    if (next === undefined || !isSearch || isFull() || isSpent())
      return { items, next, searched: isSearch ? searched : undefined }
    from = next
    await yieldTurn(clock)
  }
}
