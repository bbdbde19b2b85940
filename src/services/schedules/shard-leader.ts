import { asBuffer } from '../../base/codec/bytes.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import { keyHash, type KeyHash } from '../log/port/key-hash.ts'
import { cancelRule, moveRule, pendingOf, putRule, ScheduleChanges } from './changes.ts'
import { agreedNowMs, firstDueMs } from './due-times.ts'
import { dropSchedules } from './firing.ts'
import type {
  DueTime,
  PutSchedule,
  Schedule,
  ScheduleChange,
  SchedulePage,
  ScheduleQuery,
  ScheduleTarget,
} from './port/schedules.ts'
import { Scheduler, type SchedulerParts } from './scheduler.ts'
import { endedAs, recordIn, type PendingSchedule, type ScheduleId } from './stored-schedule.ts'

const PAGE_BYTES_MAX = 1024 * 1024

/** What every call names. */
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
    const dueMs = firstDueMs(request, this.parts.node.time.agreed())
    return this.#changes.submit(request, putRule(request, dueMs, request.holder))
  }

  cancel(request: Asked & ScheduleTarget): Promise<ScheduleChange> {
    return this.#changes.submit(request, cancelRule(request))
  }

  move(request: Asked & ScheduleTarget & DueTime): Promise<ScheduleChange> {
    const time = this.parts.node.time.agreed()
    return this.#changes.submit(request, moveRule(request, firstDueMs(request, time), agreedNowMs(time)))
  }

  async get(request: Asked & ScheduleId): Promise<Schedule> {
    const { shard } = this.parts
    await shard.refresh()
    const offset = shard.table.offsetOf(request)
    const [stored] = offset === undefined ? [] : await shard.read([offset], Infinity, request.holder)
    // It was replaced during the read.
    if (stored === undefined && shard.table.offsetOf(request) !== offset) return this.get(request)
    return scheduleOf(pendingOf(stored, { name: request.name, keys: undefined }))
  }

  async list({ topic, from, limit, holder }: Asked & ScheduleQuery): Promise<SchedulePage> {
    const { shard } = this.parts
    await shard.refresh()
    const status = { total: shard.table.pendingCount(topic), problem: this.scheduler.problemOf(topic) }
    const places = shard.table.places(topic, from, limit + 1)
    const offsets = places.slice(0, limit).map(([, offset]) => offset)
    const found = await shard.read(offsets, PAGE_BYTES_MAX, holder)
    const items = found.filter((stored) => stored?.state === 'pending').map(scheduleOf)
    return { items, next: places[found.length], ...status }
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
}

function scheduleOf({ name, dueMs, recurrence, record }: PendingSchedule): Schedule {
  return { name, dueMs, recurrence, record: asBuffer(record).toString('base64') }
}
