import { hash } from 'node:crypto'
import type { GroupId } from '../../base/ids.ts'
import { ownerName, Room, type Owner } from '../transactions/machine/room.ts'
import { SCHEDULE_LIMITS, type SchedulePlace } from './port/schedules.ts'
import { SortedRows } from './sorted-rows.ts'
import type { PendingSchedule, ScheduleId, StoredSchedule, Versioned } from './stored-schedule.ts'

/** A small schedule still takes memory here, and a recurring one makes the cluster work for ever. */
const COST = { bytesMin: 1_024, recurringFactor: 16 }
/** A row has the owner's number and the cost in one number. */
const COST_RANGE = 2 ** 28
/** While a shard remembers more ends than this, each topic keeps only its latest few. */
const CROWDED = { endedCount: 300_000, endedPerTopic: 1_000 }
const HAS_ENDED = -1

type NameRow = readonly [hashHigh: number, hashLow: number, dueMs: number, offset: number, charge: number]
type EndRow = readonly [forgetAtMs: number, offset: number, hashHigh: number, hashLow: number]

interface TopicRows {
  readonly byName: SortedRows<NameRow>
  readonly byDue: SortedRows<SchedulePlace>
  readonly ends: SortedRows<EndRow>
}

/** Where the latest record of each schedule of a shard is. It holds neither names nor records. */
export class ScheduleTable {
  readonly #topics = new Map<GroupId, TopicRows>()
  readonly #room = new Room(SCHEDULE_LIMITS.roomBytes)
  readonly #owners: Owner[] = []
  readonly #ownerNumbers = new Map<string, number>()
  #endedCount = 0

  topics(): Iterable<GroupId> {
    return this.#topics.keys()
  }

  pendingCount(topic: GroupId): number {
    return this.#topics.get(topic)?.byDue.size ?? 0
  }

  /** Infinity if the topic has no pending schedule. */
  nextDueMs(topic: GroupId): number {
    return this.#topics.get(topic)?.byDue.first?.[0] ?? Infinity
  }

  /** The pending schedules of a topic, in order. */
  places(topic: GroupId, [dueMs, offset]: SchedulePlace, limit: number): SchedulePlace[] {
    return this.#topics.get(topic)?.byDue.from(dueMs, offset, limit) ?? []
  }

  /** The offsets of the first schedules that are due by this time. */
  dueOffsets(topic: GroupId, untilMs: number, limit: number): number[] {
    const places = this.places(topic, [0, 0], limit)
    return places.filter(([dueMs]) => dueMs <= untilMs).map(([, offset]) => offset)
  }

  /** Of a schedule that is pending, or whose end is remembered. */
  offsetOf({ topic, name }: ScheduleId): number | undefined {
    return this.#topics.get(topic)?.byName.get(...nameHash(name))?.[3]
  }

  /** Whether the owner of the schedule may take this many more bytes. */
  hasRoom(schedule: PendingSchedule, bytes: number): boolean {
    return this.#room.fits(ownerOf(schedule), bytes)
  }

  /** Takes the records in the order of the log. `nowMs` is monotonic, so no wrong clock can make it forget an end early. */
  apply(stored: Versioned<StoredSchedule>, nowMs: number): void {
    const { topic, dueMs, offset } = stored
    let rows = this.#topics.get(topic)
    if (rows === undefined) {
      rows = { byName: new SortedRows(5), byDue: new SortedRows(2), ends: new SortedRows(4) }
      this.#topics.set(topic, rows)
    }
    const key = nameHash(stored.name)
    const before = rows.byName.get(...key)
    if (before !== undefined) this.#remove(rows, before)
    if (stored.state === 'pending') {
      const [owner, cost] = [ownerOf(stored), costOf(stored)]
      this.#room.add(owner, cost)
      rows.byDue.add([dueMs, offset])
      return rows.byName.add([...key, dueMs, offset, this.#numberOf(owner) * COST_RANGE + cost])
    }
    rows.byName.add([...key, HAS_ENDED, offset, 0])
    rows.ends.add([nowMs + SCHEDULE_LIMITS.endedMs, offset, ...key])
    const { endedPerTopic } = ++this.#endedCount > CROWDED.endedCount ? CROWDED : SCHEDULE_LIMITS
    if (rows.ends.size > endedPerTopic) this.#forgetOldest(rows)
  }

  forgetOldEnds(nowMs: number): void {
    for (const [topic, rows] of this.#topics) {
      while ((rows.ends.first?.[0] ?? Infinity) <= nowMs) this.#forgetOldest(rows)
      if (rows.byName.size + rows.ends.size === 0) this.#topics.delete(topic)
    }
  }

  #remove({ byName, byDue }: TopicRows, [high, low, dueMs, offset, charge]: NameRow): void {
    byName.delete(high, low)
    if (dueMs === HAS_ENDED) return
    byDue.delete(dueMs, offset)
    this.#room.add(this.#owners[Math.floor(charge / COST_RANGE)]!, -(charge % COST_RANGE))
  }

  #forgetOldest({ byName, ends }: TopicRows): void {
    const [forgetAtMs, offset, high, low] = ends.first!
    ends.delete(forgetAtMs, offset)
    this.#endedCount--
    // The name may have been used again.
    if (byName.get(high, low)?.[3] === offset) byName.delete(high, low)
  }

  #numberOf(owner: Owner): number {
    const name = ownerName(owner)
    if (!this.#ownerNumbers.has(name)) this.#ownerNumbers.set(name, this.#owners.push(owner) - 1)
    return this.#ownerNumbers.get(name)!
  }
}

/** The bytes of room that a schedule takes. */
export function costOf({ record, recurrence }: PendingSchedule): number {
  return Math.max(COST.bytesMin, record.length) * (recurrence === undefined ? 1 : COST.recurringFactor)
}

function ownerOf({ group, caller }: PendingSchedule): Owner {
  return [group, String(caller)]
}

/** 104 bits, so that no caller finds a name with the hash of someone else's. */
function nameHash(name: string): [number, number] {
  const hex = hash('sha256', name)
  return [Number.parseInt(hex.slice(0, 13), 16), Number.parseInt(hex.slice(13, 26), 16)]
}
