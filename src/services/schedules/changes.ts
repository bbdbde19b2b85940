import { hash } from 'node:crypto'
import { alreadyExists, hasCode, ignoreExpected, overloaded, SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import { notLeader } from '../../replication/errors.ts'
import { matchesPattern, patternOfKey, type KeyPattern } from '../access/key-patterns.ts'
import { GENERATED_NAME_PREFIX } from './port/name.ts'
import {
  SCHEDULE_LIMITS,
  type PutSchedule,
  type ScheduleChange,
  type ScheduleTarget,
} from './port/schedules.ts'
import { costOf } from './schedule-table.ts'
import type { ShardLog } from './shard-log.ts'
import {
  endedAs,
  receiptId,
  recordIn,
  scheduleKey,
  type PendingSchedule,
  type ScheduleId,
  type StoredSchedule,
  type Versioned,
} from './stored-schedule.ts'

/** The limits of one append. A change writes up to two records. */
const BATCH = { count: 500, bytes: 2 * 1024 * 1024 }
const WAITING_MAX = 20_000

/** Decides how to change a schedule, given its latest record. It may look up other schedules, and throws a SynodError to refuse. */
export type ChangeRule = (
  before: Versioned<StoredSchedule> | undefined,
  shard: Pick<ShardLog, 'latest'>,
) => Decision | Promise<Decision>

interface Decision extends ScheduleChange {
  readonly write?: StoredSchedule
  /** When a put replaces a schedule: an extra record with the old put's request id, so that a late retry of that put is recognised. */
  readonly receipt?: StoredSchedule | undefined
}

interface Waiting {
  readonly id: ScheduleId
  readonly rule: ChangeRule
  readonly resolve: (change: ScheduleChange) => void
  readonly reject: (error: unknown) => void
}

/** Stores the changes requested for one shard. Changes that are waiting at the same time share an append. */
export class ScheduleChanges {
  readonly #shard: ShardLog
  readonly #changed: () => void
  #waiting: Waiting[] = []
  #postponedCount = 0
  #isRunning = false

  constructor(shard: ShardLog, changed: () => void) {
    this.#shard = shard
    this.#changed = changed
  }

  /** Errors: 'overloaded', 'too-many-schedules'. */
  submit(id: ScheduleId, rule: ChangeRule): Promise<ScheduleChange> {
    return new Promise((resolve, reject) => {
      if (this.#waiting.length + this.#postponedCount >= WAITING_MAX)
        throw overloaded('Too many changes of schedules are waiting.')
      this.#enqueue({ id, rule, resolve, reject })
    })
  }

  #enqueue(waiting: Waiting): void {
    this.#waiting.push(waiting)
    if (!this.#isRunning) void this.#run()
  }

  #retryAfter(firing: Promise<void>, waiting: Waiting): void {
    this.#postponedCount++
    void firing.then(() => {
      this.#postponedCount--
      this.#enqueue(waiting)
    })
  }

  async #run(): Promise<void> {
    this.#isRunning = true
    while (this.#waiting.length > 0) {
      // If the shard cannot be read, reject all queued changes, because they would only wait for the same error.
      await this.#shard
        .inTurn(() => this.#storeBatch())
        .catch((error: unknown) => this.#waiting.splice(0).forEach(({ reject }) => reject(error)))
      this.#changed()
    }
    this.#isRunning = false
  }

  async #storeBatch(): Promise<void> {
    const decided = await this.#decideBatch()
    const writes = [...decided.values()].flatMap(({ write, receipt }) => [receipt ?? [], write ?? []].flat())
    try {
      if (writes.length > 0) await this.#shard.write(writes)
    } catch (error) {
      // An offset mismatch means that another leader has written. Report lost leadership, so that the router asks that leader.
      for (const { reject } of decided.keys())
        reject(hasCode(error, 'offset-mismatch') ? notLeader(undefined) : error)
      return
    }
    for (const [{ resolve }, { outcome, dueMs, hastenedBytes }] of decided)
      resolve({ outcome, dueMs, hastenedBytes })
    if (writes.length > 0) await this.#shard.follow('leader').catch(ignoreExpected)
  }

  /** Evaluates the next batch of changes. A second change to the same schedule waits for a later batch, as it depends on the first. */
  async #decideBatch(): Promise<Map<Waiting, Decision>> {
    const shard = this.#shard
    const decided = new Map<Waiting, Decision>()
    const [keys, later] = [new Set<string>(), [] as Waiting[]]
    const added = { counts: new Map<GroupId, number>(), cost: 0 }
    let bytes = 0
    for (const waiting of this.#waiting.splice(0, BATCH.count)) {
      const key = scheduleKey(waiting.id)
      if (keys.has(key) || bytes >= BATCH.bytes) {
        later.push(waiting)
        continue
      }
      const firing = shard.firingOf(waiting.id)
      if (firing !== undefined) {
        this.#retryAfter(firing, waiting)
        continue
      }
      try {
        const before = await shard.latest(waiting.id)
        const decision = await waiting.rule(before, shard)
        const { write } = decision
        if (write?.state === 'pending') this.#checkQuota(write, before, added)
        if (write !== undefined) keys.add(key)
        for (const each of [before, write]) bytes += each?.state === 'pending' ? each.record.length : 0
        decided.set(waiting, decision)
      } catch (error) {
        waiting.reject(error)
      }
    }
    this.#waiting = [...later, ...this.#waiting]
    return decided
  }

  /** Checks that the shard has capacity for a change. `added` counts what the batch has added so far. */
  #checkQuota(
    schedule: PendingSchedule,
    before: StoredSchedule | undefined,
    added: { readonly counts: Map<GroupId, number>; cost: number },
  ): void {
    const { table } = this.#shard
    const { topic, group, caller } = schedule
    const replaced = before?.state === 'pending' ? before : undefined
    const count = (added.counts.get(topic) ?? 0) + (replaced === undefined ? 1 : 0)
    if (table.pendingCount(topic) + count > SCHEDULE_LIMITS.perTopic)
      throw new SynodError(
        'too-many-schedules',
        `The topic already has ${SCHEDULE_LIMITS.perTopic} schedules.`,
      )
    const isOwn = replaced?.group === group && replaced.caller === caller
    const cost = Math.max(0, costOf(schedule) - (isOwn ? costOf(replaced) : 0))
    if (cost > 0 && !table.fitsQuota(schedule, added.cost + cost))
      throw new SynodError(
        'too-many-schedules',
        'The caller has used up its share of the room for schedules.',
      )
    added.counts.set(topic, count)
    added.cost += cost
  }
}

export function putRule(
  request: ScheduleId & PutSchedule,
  askedMs: number,
  nowMs: number,
  holder: Holder,
): ChangeRule {
  const { topic, name, requestId, fingerprint, recurrence } = request
  // Quotas are kept per caller, identified here by a one-byte hash. That bounds the number of quota accounts, although a JWT issuer can
  // have any number of callers, and it keeps callers' network addresses out of the log.
  const owner = {
    group: request.owner.group,
    caller: hash('sha256', holder.caller, 'buffer')[0]!,
    owner: JSON.stringify(request.owner),
  }
  return async (before, shard) => {
    const findEarlier = () => (before?.requestId === requestId ? before : shard.latest(receiptId(request)))
    const earlier = requestId === '' ? undefined : await findEarlier()
    if (earlier?.fingerprint === fingerprint) return { outcome: 'duplicate', dueMs: earlier.dueMs }
    if (earlier !== undefined)
      throw new SynodError(
        'idempotency-key-reused',
        'This Idempotency-Key was already used for a different request.',
      )
    if (request.isRetryOnly === true) throw scheduleNotFound(name)
    if (request.onlyCreates === true && before?.state === 'pending') throw alreadyExists('schedule', name)
    const record = Buffer.from(request.record, 'base64')
    const ids = { topic, name, requestId, fingerprint }
    const dueMs =
      before?.state === 'pending' && keepsTurn(before, request, askedMs, nowMs) ? before.dueMs : askedMs
    return {
      outcome: before?.state === 'pending' ? 'replaced' : 'created',
      dueMs,
      write: { state: 'pending', ...ids, dueMs, ...owner, recurrence, record },
      // Remember the replaced request's id, so that a late retry of it is seen as a duplicate and cannot undo this change.
      receipt: before?.requestId ? { ...endedAs('cancelled', before), ...receiptId(before) } : undefined,
    }
  }
}

/**
 * Whether a put that replaces a recurring schedule keeps the old next due time. Applications often put their schedules again at each start.
 * That must neither drop an occurrence that is already due, nor undo a manual change of the next due time.
 */
function keepsTurn(before: PendingSchedule, request: PutSchedule, askedMs: number, nowMs: number): boolean {
  const { recurrence, atMs, delayMs } = request
  if (before.recurrence === undefined || recurrence === undefined) return false
  if (before.dueMs <= Math.min(nowMs, askedMs)) return true
  const isSame =
    before.recurrence.cron === recurrence.cron && before.recurrence.timeZone === recurrence.timeZone
  return isSame && atMs === undefined && delayMs === undefined
}

export function cancelRule(target: ScheduleTarget): ChangeRule {
  return (before) => {
    const schedule = reachable(before, target)
    const { state, dueMs } = schedule
    if (state === 'pending') return { outcome: 'cancelled', dueMs, write: endedAs('cancelled', schedule) }
    return { outcome: state === 'appended' ? 'too-late' : 'cancelled', dueMs }
  }
}

export function moveRule(target: ScheduleTarget, dueMs: number, nowMs: number): ChangeRule {
  return (before) => {
    const schedule = pendingOf(before, target)
    // A schedule that is already due keeps its position in the firing order.
    if (Math.max(schedule.dueMs, dueMs) <= nowMs) return { outcome: 'moved', dueMs: schedule.dueMs }
    return { outcome: 'moved', dueMs, write: { ...schedule, dueMs } }
  }
}

/** Returns the schedule if it is still pending and the caller may access it. Error: 'schedule-not-found'. */
export function pendingOf(stored: StoredSchedule | undefined, target: ScheduleTarget): PendingSchedule {
  const schedule = reachable(stored, target)
  if (schedule.state === 'pending') return schedule
  throw new SynodError(
    'schedule-not-found',
    schedule.state === 'appended'
      ? `The record of schedule '${target.name}' has already been appended.`
      : `Schedule '${target.name}' was cancelled.`,
  )
}

/** Returns the schedule if it exists and the caller may access its record key. Error: 'schedule-not-found'. */
function reachable(stored: StoredSchedule | undefined, { name, keys }: ScheduleTarget): StoredSchedule {
  if (stored !== undefined && (keys === undefined || belongsTo(stored, keys))) return stored
  throw scheduleNotFound(name)
}

export function scheduleNotFound(name: string): SynodError {
  return new SynodError('schedule-not-found', `The topic has no schedule '${name}'.`)
}

function belongsTo(stored: StoredSchedule, keys: readonly KeyPattern[]): boolean {
  // A caller that is limited to certain record keys cannot be checked against an ended schedule, which stores no key (so that erasures can
  // skip it). Allow access only if the schedule has a generated name, which other callers cannot guess.
  if (stored.state !== 'pending') return stored.name.startsWith(GENERATED_NAME_PREFIX)
  const { key } = recordIn(stored)
  return key !== undefined && keys.some((pattern) => matchesPattern(pattern, patternOfKey(key)))
}
