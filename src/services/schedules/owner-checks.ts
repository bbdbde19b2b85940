import type { Timers } from '../../base/time/clock.ts'
import type { Topic } from '../../base/topic.ts'
import { patternOfKey } from '../access/key-patterns.ts'
import { ownerMeter, type Meter } from '../access/limits/meter.ts'
import { UsageTable } from '../access/limits/usage.ts'
import { whyStopped, type Owner, type Owners } from '../access/owner.ts'
import { permits } from '../access/requirements.ts'
import type { Hold } from './held-schedules.ts'
import type { ScheduleTable } from './schedule-table.ts'
import { recordIn, type PendingSchedule, type Versioned } from './stored-schedule.ts'

const RATE = 'produceBytesPerSecond'
/** Bounds the work of releasing a topic's held-back schedules: the queues examined plus the schedules released in one check. */
const RELEASE_STEPS_MAX = 10_000

type Blocker = Omit<Hold, 'owner'>

/** Applies the present rights and limits of owners to their schedules (DESIGN.md#owners). A broker has one, for all its shards. */
export class OwnerChecks {
  readonly #owners: Owners
  readonly #usage: UsageTable

  constructor(owners: Owners, clock: Timers) {
    this.#owners = owners
    this.#usage = new UsageTable(clock)
  }

  /** Explains which right the schedule's owner lacks to append its record, if any. Rate limits are not considered. */
  whyStopped(topic: string, schedule: PendingSchedule): string | undefined {
    const found = this.#check(topic, schedule.owner, recordIn(schedule))
    return 'problem' in found ? found.problem : undefined
  }

  /** Whether the owner's rights and rate limit let a due schedule fire. If so, it counts against that limit; if not, it is set aside. */
  admit(
    table: ScheduleTable,
    topic: Topic,
    schedule: Versioned<PendingSchedule>,
    record: Hold['record'],
  ): boolean {
    const { owner } = schedule
    const found = this.#check(topic.name, owner, record)
    const blocker = 'problem' in found ? found : (table.holdBefore(schedule) ?? limitOf(found))
    if (blocker !== undefined) table.hold(schedule, { ...blocker, owner })
    else if (!('problem' in found)) found.pay(RATE, schedule.record.length)
    return blocker === undefined
  }

  /** Releases the held schedules of a topic, as far as their owners' rights and limits allow. */
  release(table: ScheduleTable, { name, partitions }: Topic): void {
    const allowance = (hold: Hold) => {
      const found = this.#check(name, hold.owner, hold.record)
      const blocker = 'problem' in found ? found : limitOf(found)
      if (blocker !== undefined) [hold.problem, hold.isStopped] = [blocker.problem, blocker.isStopped]
      return 'problem' in found ? 0 : (found.left(RATE) ?? Infinity)
    }
    table.release(partitions[0]!.group, allowance, RELEASE_STEPS_MAX)
  }

  #check(topic: string, ownerJson: string, record: Hold['record']): Meter | Blocker {
    const owner = JSON.parse(ownerJson) as Owner
    const rights = this.#owners.rightsOf(owner)
    const problem = whyStopped(owner, rights, 'produce-keys', { topic })
    if (typeof rights === 'string' || problem !== undefined)
      return { problem: problem!, isStopped: true, record: undefined }
    const isAllowed =
      record === undefined ||
      permits(rights.grants, 'produce', { topic }) ||
      (record.key !== undefined &&
        permits(rights.grants, 'produce-keys', { topic, keys: [patternOfKey(record.key)] }))
    if (isAllowed) return ownerMeter(this.#usage, owner, rights)
    // Callers that may not read the topic get this text too, so it does not name the key.
    const text = `Its owner ${owner.id} may no longer produce a record with its key.`
    return { problem: text, isStopped: true, record: { key: record.key && Buffer.from(record.key) } }
  }
}

function limitOf(meter: Meter): Blocker | undefined {
  if (meter.waitMs(RATE) === 0) return undefined
  const { id, limits } = meter.principal
  const problem = `Its owner ${id} has reached its limit of ${limits[RATE]} produced bytes per second.`
  return { problem, isStopped: false, record: undefined }
}
