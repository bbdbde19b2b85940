import { sh } from '../../base/codec/shell-word.ts'
import { asBuffer } from '../../base/codec/bytes.ts'
import { SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { Owner } from '../access/owner.ts'
import { keyHash, type KeyHash } from '../log/port/key-hash.ts'
import { cancelRule, moveRule, pendingOf, putRule, ScheduleChanges } from './changes.ts'
import { readDuePage, scheduleTest } from './due-list.ts'
import { agreedNowMs, firstDueMs } from './due-times.ts'
import { dropSchedules } from './firing.ts'
import {
  CHANGES_DUE_MS,
  type DueTime,
  type OwnedSchedules,
  type PutSchedule,
  type Schedule,
  type ScheduleChange,
  type SchedulePage,
  type ScheduleQuery,
  type ScheduleTarget,
} from './port/schedules.ts'
import { Scheduler, type SchedulerParts } from './scheduler.ts'
import {
  endedAs,
  recordIn,
  type PendingSchedule,
  type ScheduleId,
  type StoredSchedule,
} from './stored-schedule.ts'

/** The fields that all calls have in common. */
interface Asked {
  readonly topic: GroupId
  readonly holder: Holder
}

interface EraseStep {
  readonly topic: GroupId | undefined
  readonly clusterId: string
  readonly keyHashes: readonly KeyHash[]
  readonly from: number
}

interface TransferStep {
  readonly group: string
  readonly to: Owner
  readonly from: number
}

/** One period in which this broker leads a shard. Its methods serve the calls of `Schedules`. */
export class ShardLeader {
  readonly scheduler: Scheduler
  readonly parts: SchedulerParts
  readonly #changes: ScheduleChanges

  constructor(parts: SchedulerParts) {
    this.parts = parts
    this.scheduler = new Scheduler(parts)
    this.#changes = new ScheduleChanges(parts.shard, () => this.scheduler.wake())
  }

  put(request: Asked & PutSchedule): Promise<ScheduleChange> {
    const time = this.parts.node.time.agreed()
    const rule = putRule(request, firstDueMs(request, time), agreedNowMs(time), request.holder)
    return this.#changes.submit(request, rule)
  }

  cancel(request: Asked & ScheduleTarget): Promise<ScheduleChange> {
    return this.#changes.submit(request, cancelRule(request))
  }

  move(request: Asked & ScheduleTarget & DueTime): Promise<ScheduleChange> {
    const time = this.parts.node.time.agreed()
    const rule = moveRule(request, firstDueMs(request, time), agreedNowMs(time))
    return this.#changes.submit(request, async (before, shard) => {
      const [decision, schedule] = [await rule(before, shard), pendingOf(before, request)]
      if (decision.dueMs > schedule.dueMs) return decision
      const problem = this.#whyStopped(schedule)
      if (problem === undefined)
        return { ...decision, hastenedBytes: decision.write && schedule.record.length }
      throw new SynodError('forbidden', `Schedule '${schedule.name}' is stopped. ${problem}`, {
        hint: sh`Put the schedule again to become its owner. An administrator can also run: synod api-key take-over KEY ${schedule.group}`,
      })
    })
  }

  async get(request: Asked & ScheduleId): Promise<Schedule> {
    const { shard } = this.parts
    await shard.refresh()
    const offset = shard.table.offsetOf(request)
    const [stored] = offset === undefined ? [] : await shard.read([offset], Infinity, request.holder)
    // Start over if the record is gone because the schedule was replaced during the read.
    if (stored === undefined && shard.table.offsetOf(request) !== offset) return this.get(request)
    return this.#scheduleOf(pendingOf(stored, { name: request.name, keys: undefined }))
  }

  async list(query: Asked & ScheduleQuery): Promise<SchedulePage> {
    const { topic, from, isComplete } = query
    const { shard, node } = this.parts
    await shard.refresh()
    const status = {
      total: shard.table.pendingCount(topic),
      problem: this.scheduler.problemOf(topic, { withLimits: true }),
    }
    const [dueMs, fromOffset, since = shard.end] = from
    if (dueMs === CHANGES_DUE_MS) return { ...(await this.#changedFrom(fromOffset, query)), ...status }
    const { items, next, searched } = await readDuePage(shard, node.clock, query)
    const page = { items: items.map((each) => this.#scheduleOf(each)), searched, ...status }
    if (isComplete !== true) return { ...page, next }
    if (next !== undefined) return { ...page, next: [next[0], next[1], since] }
    return { ...page, next: since < shard.end ? [CHANGES_DUE_MS, since] : undefined }
  }

  /** Lists the schedules changed from this offset on. Every change appends a record, so reading to the log end finds them all. */
  async #changedFrom(
    from: number,
    query: Asked & ScheduleQuery,
  ): Promise<Pick<SchedulePage, 'items' | 'next'>> {
    const { topic, limit } = query
    const { shard } = this.parts
    if (from >= shard.end) return { items: [] }
    const page = await shard.scan(from)
    const current = page.schedules
      .filter((stored) => stored.state === 'pending')
      .filter((stored) => stored.topic === topic && shard.table.offsetOf(stored) === stored.offset)
      .filter(scheduleTest(query))
    const next = current[limit]?.offset ?? page.next
    return {
      items: current.slice(0, limit).map((each) => this.#scheduleOf(each)),
      next: next < shard.end ? [CHANGES_DUE_MS, next] : undefined,
    }
  }

  /**
   * Does a bounded part of an erasure, and says where the next call continues. A schedule that changes meanwhile moves to the end
   * of the log, where the scan finds it.
   */
  async erase({ topic, clusterId, keyHashes, from }: EraseStep): Promise<{ next: number; isDone: boolean }> {
    const { shard, node, catchUp } = this.parts
    await Promise.all([shard.refresh(), from === 0 && catchUp()])
    const { table } = shard
    const deleted = [...table.topics()].find(
      (each) => table.pendingCount(each) > 0 && node.metadata.groupStatus(each) === 'deleted',
    )
    if (deleted !== undefined)
      return dropSchedules(shard, deleted).then(() => ({ next: from, isDone: false }))
    const isDone = topic === undefined || table.pendingCount(topic) === 0 || from >= shard.end
    if (isDone) return { next: shard.end, isDone }
    const { schedules, next } = await shard.scan(from)
    const hashes = new Set(keyHashes)
    const erased = schedules.filter((stored) => {
      const key = stored.topic === topic && stored.state === 'pending' ? recordIn(stored).key : undefined
      return key !== undefined && hashes.has(keyHash(clusterId, key))
    })
    const cancel = ({ offset, dueMs, ...id }: (typeof erased)[number]) =>
      this.#changes.submit(id, (before) => {
        const isSame = before?.state === 'pending' && before.offset === offset
        return { outcome: 'cancelled', dueMs, ...(isSame && { write: endedAs('cancelled', before) }) }
      })
    await Promise.all(erased.map(cancel))
    return { next, isDone: false }
  }

  async ownedBy({ group }: { readonly group: string }): Promise<OwnedSchedules[]> {
    const { shard, node, catchUp } = this.parts
    await Promise.all([shard.refresh(), catchUp()])
    return [...shard.table.topics()].flatMap((id) => {
      const [topic, count] = [node.metadata.partition(id)?.topic.name, shard.table.ownedCount(id, group)]
      return topic === undefined || count === 0 ? [] : { topic, count }
    })
  }

  /** Gives one page of schedules to a new owner, and returns the offset at which the next call continues. */
  async transfer({ group, to, from }: TransferStep): Promise<{ next: number; isDone: boolean }> {
    const { shard } = this.parts
    await shard.refresh()
    const ownsAny = [...shard.table.topics()].some((topic) => shard.table.ownedCount(topic, group) > 0)
    if (!ownsAny || group === to.group || from >= shard.end) return { next: shard.end, isDone: true }
    const { schedules, next } = await shard.scan(from)
    const isOwned = (stored: StoredSchedule | undefined): stored is PendingSchedule =>
      stored?.state === 'pending' && stored.group === group
    const successor = { group: to.group, caller: 0, owner: JSON.stringify(to) }
    const handOver = ({ topic, name, dueMs }: StoredSchedule) =>
      this.#changes.submit({ topic, name }, (before) => ({
        outcome: 'replaced',
        dueMs,
        ...(isOwned(before) && { write: { ...before, ...successor } }),
      }))
    const current = schedules.filter((each) => isOwned(each) && shard.table.offsetOf(each) === each.offset)
    await Promise.all(current.map(handOver))
    return { next, isDone: false }
  }

  #scheduleOf(schedule: PendingSchedule): Schedule {
    const { name, dueMs, recurrence, owner, record } = schedule
    const status = { owner: (JSON.parse(owner) as Owner).id, problem: this.#whyStopped(schedule) }
    return { name, dueMs, recurrence, ...status, record: asBuffer(record).toString('base64') }
  }

  #whyStopped(schedule: PendingSchedule): string | undefined {
    const { node, owners } = this.parts
    const topic = node.metadata.partition(schedule.topic)?.topic
    return topic && owners.whyStopped(topic.name, schedule)
  }
}
