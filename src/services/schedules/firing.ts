import { ignoreExpected, SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import { defaultPriority, hasKeyIndex } from '../../base/topic-settings.ts'
import type { Topic } from '../../base/topic.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { requireWritableTopic } from '../log/port/log.ts'
import { hashPartition } from '../log/port/partitioner.ts'
import type { ScheduledRecord } from './port/scheduled-record.ts'
import {
  TRANSACTION_LIMITS,
  type SingleTransaction,
  type Transactions,
} from '../transactions/port/transactions.ts'
import { nextTurn } from './port/cron.ts'
import type { OwnerChecks } from './owner-checks.ts'
import type { ShardLog } from './shard-log.ts'
import {
  endedAs,
  recordIn,
  type PendingSchedule,
  type StoredSchedule,
  type Versioned,
} from './stored-schedule.ts'

export const FIRING_COUNT_MAX = 1_000
const BYTES_MAX = 1024 * 1024
/** The most cron expressions evaluated per firing. Finding the next turn of one takes up to a millisecond. */
const EXPRESSIONS_MAX = 25
const PLAIN = { idempotency: undefined, expectedOffset: undefined, acks: 'majority' } as const

export interface FiringParts {
  readonly shard: ShardLog
  /** The Paxos group of this shard of `_synod.schedules`. */
  readonly group: GroupId
  readonly log: PartitionLog
  readonly transactions: Transactions
  readonly owners: OwnerChecks
  /** The caller identity under which this shard's transactions run. It is the same whichever broker leads the shard. */
  readonly holder: Holder
}

export interface FiringRequest {
  readonly topic: Topic
  /** A lower bound of the current time, in epoch milliseconds. */
  readonly nowMs: number
  readonly countMax: number
  /** The last attempt failed. */
  readonly isRetry: boolean
}

/** Aborts a slow attempt to append due records, because a caller has changed one of their schedules. This is not a fault. */
export const SCHEDULE_CHANGED = new SynodError('overloaded', 'A schedule changed while it was due.')

/** The schedules that fire together, their records by partition, and what becomes of each schedule. */
interface Plan {
  readonly due: Versioned<PendingSchedule>[]
  readonly parts: Map<number, ScheduledRecord[]>
  readonly next: StoredSchedule[]
}

/**
 * Appends the first due records of one topic, and ends or advances their schedules, in one transaction. Returns their due times. Error:
 * `SCHEDULE_CHANGED`. After any error, the shard's log shows whether the schedules have fired.
 */
export async function fire(parts: FiringParts, request: FiringRequest): Promise<number[]> {
  const { topic, nowMs, countMax } = request
  requireWritableTopic(topic, true)
  const claim = await parts.shard.claim(topic.partitions[0]!.group, nowMs, countMax)
  try {
    const schedules = await pendingAt(parts.shard, [...claim.offsets])
    if (schedules.length === 0) throw SCHEDULE_CHANGED
    const plan = planOf(parts, request, schedules)
    return plan.due.length === 0 ? [] : await carryOut(parts, request, plan)
  } finally {
    claim.release()
  }
}

async function carryOut(parts: FiringParts, request: FiringRequest, plan: Plan): Promise<number[]> {
  const { shard, log, transactions, holder } = parts
  const { topic } = request
  const partitions = [...plan.parts.keys()]
  // On a retry, first check that the partitions respond. Transactions on a dead one would pile up at the coordinator until it is back.
  if (request.isRetry)
    for (const partition of partitions)
      await log.resolve(topic, partition, { kind: 'end' }, { consistency: 'linearizable' })
  const participants = [parts.group, ...partitions.map((partition) => topic.partitions[partition]!.group)]
  const begun = (await transactions.begin({
    idempotency: undefined,
    participants,
    holder,
  })) as SingleTransaction
  const { transaction } = begun
  let committed: Promise<void> | undefined
  try {
    // Write to the topic first. An open transaction in the shard holds up all its topics, so that part must be short.
    await Promise.all(
      [...plan.parts].map(([partition, records]) =>
        log.append({ topic, partition, records, transaction, ...PLAIN }),
      ),
    )
    await shard.inTurn(async () => {
      if (!isUnchanged(shard, plan.due)) throw SCHEDULE_CHANGED
      await shard.write(plan.next, transaction)
      committed = begun.commit('')
      committed.catch(ignoreExpected)
      await shard.follow('leader')
    })
  } catch (error) {
    if (committed === undefined) await begun.abort()
    throw error
  }
  await committed
  return plan.due.map(({ dueMs }) => dueMs)
}

/** Cancels the next batch of a deleted topic's schedules. */
export function dropSchedules(shard: ShardLog, topic: GroupId): Promise<void> {
  return shard.inTurn(async () => {
    const schedules = await pendingAt(
      shard,
      shard.table.positions(topic, [0, 0], FIRING_COUNT_MAX).map(([, offset]) => offset),
    )
    if (schedules.length > 0) await shard.write(schedules.map((schedule) => endedAs('cancelled', schedule)))
    await shard.follow('leader')
  })
}

function isUnchanged({ table }: ShardLog, schedules: readonly Versioned<PendingSchedule>[]): boolean {
  return schedules.every((schedule) => table.offsetOf(schedule) === schedule.offset)
}

async function pendingAt(shard: ShardLog, offsets: readonly number[]) {
  return (await shard.read(offsets, BYTES_MAX)).filter((stored) => stored?.state === 'pending')
}

function planOf(
  { shard, owners }: FiringParts,
  { topic, nowMs }: FiringRequest,
  schedules: readonly Versioned<PendingSchedule>[],
): Plan {
  const plan: Plan = { due: [], parts: new Map(), next: [] }
  const turns = new Map<string, number | undefined>()
  // Send all records without a key to the same partition, so that they stay in order.
  const anyPartition = nowMs % topic.partitions.length
  for (const schedule of schedules) {
    if (turns.size >= EXPRESSIONS_MAX || plan.parts.size + 1 >= TRANSACTION_LIMITS.singleParticipants) break
    const record = recordIn(schedule)
    if (!owners.admit(shard.table, topic, schedule, record)) continue
    const partition = partitionOf(topic, record) ?? anyPartition
    if (!plan.parts.has(partition)) plan.parts.set(partition, [])
    plan.parts.get(partition)!.push(record)
    plan.due.push(schedule)
    const { recurrence } = schedule
    const expression = recurrence && `${recurrence.timeZone} ${recurrence.cron}`
    // Compute the next cron time from now, not from the old due time, so that occurrences missed during an outage are skipped.
    if (expression !== undefined && !turns.has(expression))
      turns.set(expression, nextTurn(recurrence!, nowMs))
    const dueMs = expression === undefined ? undefined : turns.get(expression)
    plan.next.push(dueMs === undefined ? endedAs('appended', schedule) : { ...schedule, dueMs })
  }
  return plan
}

/** Chooses the partition when the record is due, as the topic may have gained partitions or a key index. Undefined means any. */
function partitionOf({ config, partitions }: Topic, { key, partition }: ScheduledRecord): number | undefined {
  if (config.priorities !== null) return partition ?? defaultPriority(config)
  if (key === undefined || (partition !== undefined && !hasKeyIndex(config))) return partition
  return hashPartition(config.partitioner, key, partitions.length)
}
