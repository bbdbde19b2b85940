import { hash } from 'node:crypto'
import { addToSum } from '../../base/collections.ts'
import type { GroupId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { accountName, Quota, type Account } from '../transactions/machine/quota.ts'
import { HeldSchedules, type Hold } from './held-schedules.ts'
import { SCHEDULE_LIMITS, type DuePosition } from './port/schedules.ts'
import { SortedRows } from './sorted-rows.ts'
import type { PendingSchedule, ScheduleId, StoredSchedule, Versioned } from './stored-schedule.ts'

/** A schedule's quota cost has a minimum, as even a small one takes memory, and a factor if it recurs and so causes endless work. */
const COST = { bytesMin: 1_024, recurringFactor: 16 }
/** Each index row packs two values as `accountNumber * COST_RANGE + cost`. A schedule's quota cost is always below this. */
const COST_RANGE = 2 ** 28
/** While a shard remembers over `endedCount` fired or cancelled schedules, each topic keeps only the latest `endedPerTopic` of them. */
const CROWDED = { endedCount: 300_000, endedPerTopic: 1_000 }
const HAS_ENDED = -1

type NameRow = readonly [hashHigh: number, hashLow: number, dueMs: number, offset: number, charge: number]
type EndRow = readonly [forgetAtMs: number, offset: number, hashHigh: number, hashLow: number]

/**
 * The indexes of one topic. Each pending schedule in `byName` is in either `byDue` or `held`, and counts once
 * in `counts`. Each ended one is in `ends`, where its row stays even if the name is reused.
 */
interface TopicRows {
  readonly byName: SortedRows<NameRow>
  /** The pending schedules by due time, except those held back by their owner's rights or rate limit. */
  readonly byDue: SortedRows<DuePosition>
  readonly held: HeldSchedules
  /** The recurring schedules again, held back or not, so that listing them does not read all others. */
  readonly recurring: SortedRows<DuePosition>
  /** The number of pending schedules for each `Owner.group`. */
  readonly counts: Map<string, number>
  readonly ends: SortedRows<EndRow>
}

/** Where the latest record of each schedule of a shard is. It holds neither names nor records. */
export class ScheduleTable {
  readonly #topics = new Map<GroupId, TopicRows>()
  readonly #quota = new Quota(SCHEDULE_LIMITS.quotaBytes)
  readonly #accounts: Account[] = []
  readonly #accountNumbers = new Map<string, number>()
  #endedCount = 0

  topics(): Iterable<GroupId> {
    return this.#topics.keys()
  }

  pendingCount(topic: GroupId): number {
    const rows = this.#topics.get(topic)
    return rows === undefined ? 0 : rows.byDue.size + rows.held.size
  }

  /** The number of pending schedules of the topic whose `Owner.group` is `group`. */
  ownedCount(topic: GroupId, group: string): number {
    return this.#topics.get(topic)?.counts.get(group) ?? 0
  }

  /** The topic's earliest due time, ignoring schedules held back by their owner's rights or rate limit. Infinity if there is none. */
  nextDueMs(topic: GroupId): number {
    return this.#topics.get(topic)?.byDue.first?.[0] ?? Infinity
  }

  /** The pending schedules of a topic, in order. */
  positions(topic: GroupId, [dueMs, offset]: DuePosition, limit: number): DuePosition[] {
    const rows = this.#topics.get(topic)
    if (rows === undefined) return []
    const both = [...rows.byDue.from(dueMs, offset, limit), ...rows.held.positions([dueMs, offset], limit)]
    return both.sort((a, b) => a[0] - b[0] || a[1] - b[1]).slice(0, limit)
  }

  /** Like `positions`, for the recurring schedules only. */
  recurringPositions(topic: GroupId, [dueMs, offset]: DuePosition, limit: number): DuePosition[] {
    return this.#topics.get(topic)?.recurring.from(dueMs, offset, limit) ?? []
  }

  /** The offsets of the first schedules that are due by this time, except those held back by their owner's rights or rate limit. */
  dueOffsets(topic: GroupId, untilMs: number, limit: number): number[] {
    const positions = this.#topics.get(topic)?.byDue.from(0, 0, limit) ?? []
    return positions.filter(([dueMs]) => dueMs <= untilMs).map(([, offset]) => offset)
  }

  /** Keeps a due schedule out of `dueOffsets` until it is released or changed. */
  hold({ topic, dueMs, offset, record }: Versioned<PendingSchedule>, hold: Hold): void {
    const rows = this.#topics.get(topic)
    if (rows?.byDue.get(dueMs, offset) === undefined) return
    rows.byDue.delete(dueMs, offset)
    rows.held.add([dueMs, offset], record.length, hold)
  }

  holds(topic: GroupId): Iterable<Hold> {
    return this.#topics.get(topic)?.held.holds() ?? []
  }

  /** If an earlier schedule of the same owner is held back, returns why. The given schedule must then wait behind it. */
  holdBefore({ topic, owner, dueMs, offset }: Versioned<PendingSchedule>): Hold | undefined {
    return this.#topics.get(topic)?.held.holdBefore(owner, [dueMs, offset])
  }

  /** Lets held-back schedules fire again: up to `allowance` bytes from each owner's queue, in at most `stepsMax` steps. */
  release(topic: GroupId, allowance: (hold: Hold) => number, stepsMax: number): void {
    const rows = this.#topics.get(topic)
    for (const position of rows?.held.release(allowance, stepsMax) ?? []) rows!.byDue.add(position)
  }

  /** The offset of a schedule's latest record, if the schedule is pending or has ended recently. */
  offsetOf({ topic, name }: ScheduleId): number | undefined {
    return this.#topics.get(topic)?.byName.get(...nameHash(name))?.[3]
  }

  /** Whether this many more bytes fit into the storage quota of the schedule's owner. */
  fitsQuota(schedule: PendingSchedule, bytes: number): boolean {
    return this.#quota.fits(accountOf(schedule), bytes)
  }

  /** Call it with the records in log order. `nowMs` is monotonic, so a wrong wall clock cannot expire an ended schedule early. */
  apply(stored: Versioned<StoredSchedule>, nowMs: number): void {
    const { topic, dueMs, offset } = stored
    let rows = this.#topics.get(topic)
    if (rows === undefined) {
      rows = {
        byName: new SortedRows(5),
        byDue: new SortedRows(2),
        held: new HeldSchedules(),
        recurring: new SortedRows(2),
        counts: new Map(),
        ends: new SortedRows(4),
      }
      this.#topics.set(topic, rows)
    }
    const key = nameHash(stored.name)
    const before = rows.byName.get(...key)
    if (before !== undefined) this.#remove(rows, before)
    if (stored.state === 'pending') {
      const [account, cost] = [accountOf(stored), costOf(stored)]
      this.#quota.add(account, cost)
      rows.byDue.add([dueMs, offset])
      if (stored.recurrence !== undefined) rows.recurring.add([dueMs, offset])
      addToSum(rows.counts, stored.group, 1)
      return rows.byName.add([...key, dueMs, offset, this.#numberOf(account) * COST_RANGE + cost])
    }
    rows.byName.add([...key, HAS_ENDED, offset, 0])
    rows.ends.add([nowMs + SCHEDULE_LIMITS.endedMs, offset, ...key])
    const { endedPerTopic } = ++this.#endedCount > CROWDED.endedCount ? CROWDED : SCHEDULE_LIMITS
    if (rows.ends.size > endedPerTopic) this.#forgetOldest(rows)
  }

  forgetOldEnds(nowMs: number): void {
    for (const [topic, rows] of this.#topics) {
      while ((rows.ends.first?.[0] ?? Infinity) <= nowMs) this.#forgetOldest(rows)
      if (rows.byName.size + rows.ends.size > 0) continue
      invariant(rows.byDue.size + rows.held.size === 0, 'Each pending schedule is indexed by its name.')
      this.#topics.delete(topic)
    }
  }

  #remove(rows: TopicRows, [high, low, dueMs, offset, charge]: NameRow): void {
    rows.byName.delete(high, low)
    if (dueMs === HAS_ENDED) return
    if (!rows.held.delete(dueMs, offset)) rows.byDue.delete(dueMs, offset)
    if (rows.recurring.get(dueMs, offset) !== undefined) rows.recurring.delete(dueMs, offset)
    const account = this.#accounts[Math.floor(charge / COST_RANGE)]!
    this.#quota.add(account, -(charge % COST_RANGE))
    addToSum(rows.counts, account[0], -1)
  }

  #forgetOldest({ byName, ends }: TopicRows): void {
    const [forgetAtMs, offset, high, low] = ends.first!
    ends.delete(forgetAtMs, offset)
    this.#endedCount--
    // Delete the entry only if it still refers to the ended schedule, because a new schedule may have reused the name.
    if (byName.get(high, low)?.[3] === offset) byName.delete(high, low)
  }

  #numberOf(account: Account): number {
    const name = accountName(account)
    if (!this.#accountNumbers.has(name)) this.#accountNumbers.set(name, this.#accounts.push(account) - 1)
    return this.#accountNumbers.get(name)!
  }
}

/** The bytes of capacity that a schedule is charged. */
export function costOf({ record, owner, recurrence }: PendingSchedule): number {
  return (
    Math.max(COST.bytesMin, record.length + owner.length) *
    (recurrence === undefined ? 1 : COST.recurringFactor)
  )
}

function accountOf({ group, caller }: PendingSchedule): Account {
  return [group, String(caller)]
}

/** A 104-bit hash, so that no caller can find a name that collides with another caller's. */
function nameHash(name: string): [number, number] {
  const hex = hash('sha256', name)
  return [Number.parseInt(hex.slice(0, 13), 16), Number.parseInt(hex.slice(13, 26), 16)]
}
