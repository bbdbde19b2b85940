import { GROUP_LIMITS, limitsKeys, type GroupConfig } from '../port/settings.ts'
import { forgetPassed } from './cancellations.ts'
import type { LeaseCommand, LogRange } from './commands.ts'
import type { KeyBacklogs } from './key-backlogs.ts'
import { UNTRIED, type OpenRecord } from './open-records.ts'
import { available, heldForMs, inTurn, needsIsolation, unavailable, unreadCount } from './policy.ts'
import { appendToRuns, lowerBound, type GrowingRun } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import type { Delivery, ConsumerGroup, GroupPartition } from './state.ts'
import type { Availability } from './views.ts'

/** How often a group rechecks while its shard is at the limit of unfinished records. No event reports that other groups freed some. */
const FULL_SHARD_POLL_MS = 1_000
/** The rate limiter lets a group catch up on this much unused time, because workers do not fetch at exact moments. */
const RATE_SLACK_MS = 100
/**
 * A tolerance for the rate limiter, so that floating-point error does not reject an attempt that is due exactly now. It is a share of
 * the interval between attempts, or of a millisecond if that is shorter.
 */
const ROUNDING = 0.01

/** A delivery under construction, while the lease is still choosing its records. */
interface Draft {
  readonly id: number
  readonly runs: GrowingRun[]
  remaining: number
  count: number
  isIsolated: boolean
  hasNew: boolean
}

/** Chooses the records that a worker of a queue gets: retries that are due, and new records. */
export class QueueLeases {
  readonly #state: ShardState
  readonly #backlogs: KeyBacklogs

  constructor(state: ShardState, backlogs: KeyBacklogs) {
    this.#state = state
    this.#backlogs = backlogs
  }

  availability(
    group: ConsumerGroup,
    logs: readonly LogRange[],
    at: number,
    only?: readonly number[],
  ): Availability {
    let due = 0
    let retryAt = Infinity
    for (const partition of partitionsAmong(group, only)) {
      const first = firstDueAt(partition)
      retryAt = Math.min(retryAt, first)
      if (first <= at) due += partition.records!.ready.countDue(at, GROUP_LIMITS.recordsPerDelivery - due)
    }
    let unread = 0
    let fresh = 0
    for (const log of logs) {
      const partition = group.partitions[log.partition]
      const count = partition?.seekTo === undefined ? unreadCount(group, log) : 0
      unread += count
      if (count === 0) continue
      // A partition at its limit of unfinished records normally offers no new ones. If its log was trimmed, report one anyway: that
      // triggers a lease command, which drops the trimmed records and so may free capacity.
      const mayGainHeadroom = partition?.records !== undefined && log.start > partition.start
      fresh += Math.min(count, this.#state.headroomForNew(group, partition) || Number(mayGainHeadroom))
    }
    const count = due + Math.min(fresh, this.#state.headroom(group) || 1)
    const allowed = allowedCount(group, at)
    if (count > 0 && allowed > 0) return available(Math.min(count, allowed))
    const allowedAt = Math.max(group.rateAt, group.holdEndsAt ?? 0)
    if (count > 0) return unavailable('limited', allowedAt > at ? Math.ceil(allowedAt) : Infinity)
    if (unread === 0) return unavailable('no-records', retryAt)
    const isShardFull = this.#state.isLimitedByShard(group)
    return unavailable('open-full', isShardFull ? Math.min(retryAt, at + FULL_SHARD_POLL_MS) : retryAt)
  }

  lease(
    group: ConsumerGroup,
    { request, worker, limit, partitions, logs }: LeaseCommand,
  ): Delivery | undefined {
    const state = this.#state
    const { now } = state
    const wanted = Math.min(limit, allowedCount(group, now))
    const draft: Draft = {
      id: state.serial + 1,
      runs: [],
      remaining: wanted,
      count: 0,
      isIsolated: false,
      hasNew: false,
    }
    if (group.hasPriorities) this.#fillByPriority(draft, group, logs, partitions)
    else this.#fill(draft, group, logs, partitions)
    const { runs, count, isIsolated, hasNew } = draft
    if (count === 0) return undefined
    // If retries filled this lease, start the next with new records. Otherwise failing records could occupy all workers.
    const isNewFirst = !hasNew && draft.remaining === 0
    if (isNewFirst !== group.isNewFirst || group.config.ratePerSecond !== null) state.save(group)
    group.isNewFirst = isNewFirst
    if (group.config.ratePerSecond !== null)
      group.rateAt = rateStartAt(group, now) + count * intervalMs(group)
    return state.newDelivery(group, { id: ++state.serial, request, runs, isIsolated, worker })
  }

  #fill(
    draft: Draft,
    group: ConsumerGroup,
    logs: readonly LogRange[],
    only: readonly number[] | undefined,
  ): void {
    if (!group.isNewFirst) this.#addRetries(draft, group, only)
    const before = draft.count
    for (const log of inTurn(group, logs)) this.#addNew(draft, group.partitions[log.partition]!, log)
    draft.hasNew ||= draft.count > before
    if (group.isNewFirst) this.#addRetries(draft, group, only)
  }

  #fillByPriority(
    draft: Draft,
    group: ConsumerGroup,
    logs: readonly LogRange[],
    only: readonly number[] | undefined,
  ): void {
    for (const partition of group.partitions) {
      const { index } = partition
      if (only?.includes(index) === false) continue
      this.#fill(
        draft,
        group,
        logs.filter((log) => log.partition === index),
        [index],
      )
      // A retry that is still due needs a lease of its own, and less urgent records must not start before it.
      if (draft.remaining === 0 || firstDueAt(partition) <= this.#state.now) return
    }
  }

  #addRetries(draft: Draft, group: ConsumerGroup, only: readonly number[] | undefined): void {
    const state = this.#state
    const candidates = partitionsAmong(group, only).filter((partition) => firstDueAt(partition) <= state.now)
    while (candidates.length > 0 && draft.remaining > 0) {
      const partition = candidates.reduce((a, b) => (firstDueAt(b) < firstDueAt(a) ? b : a))
      if (firstDueAt(partition) > state.now) return
      const offset = partition.records!.ready.first!
      const record = partition.records!.get(offset)!
      if (needsIsolation(group.config, record)) {
        // This record must be leased alone. If the delivery already has records, leave it first in line for the next lease.
        if (draft.runs.length > 0) return
        draft.isIsolated = true
        draft.remaining = 1
      }
      if (!add(draft, partition, offset)) return
      state.setRecord(partition, offset, running(record, draft))
    }
  }

  #addNew(draft: Draft, partition: GroupPartition, { end, sparse, keys }: LogRange): void {
    const state = this.#state
    const { group, next: first } = partition
    // Add nothing if a seek is pending, or has moved the position back since the coordinator listed the offsets.
    if (partition.seekTo !== undefined || first < (sparse?.from ?? 0)) return
    const keyless = running(UNTRIED, draft)
    let index = sparse === undefined ? first - (keys?.from ?? 0) : lowerBound(sparse.offsets, first)
    let offset = sparse === undefined ? first : (sparse.offsets[index] ?? end)
    // `headroom` is how many more unfinished records are allowed. Each iteration adds at most one, so it is recomputed only at 0.
    for (let headroom = 0; offset < end && draft.remaining > 0; headroom--) {
      if (headroom <= 0) headroom = state.headroomForNew(group, partition)
      if (headroom <= 0) break
      const key = limitsKeys(group.config) ? keys?.hashes[index] : null
      if (key === undefined) break
      if (partition.cancellations?.has(offset)) this.#backlogs.passCancelled(partition, offset)
      else if (key !== null && this.#backlogs.isBusy(partition, key))
        this.#backlogs.enqueue(partition, offset, key)
      else if (add(draft, partition, offset))
        state.setRecord(partition, offset, key === null ? keyless : { ...keyless, key })
      else break
      index++
      offset = sparse === undefined ? offset + 1 : (sparse.offsets[index] ?? end)
    }
    if (offset <= first) return
    if (sparse !== undefined)
      group.counters.skipped += offset - first - (index - lowerBound(sparse.offsets, first))
    partition.next = offset
    if (sparse !== undefined) forgetPassed(state, partition)
    state.save(partition)
    state.passTurn(partition)
  }
}

function partitionsAmong({ partitions }: ConsumerGroup, only: readonly number[] | undefined) {
  return only?.flatMap((index) => partitions[index] ?? []) ?? partitions
}

/** How many more records `maxConcurrency`, `ratePerSecond` and a hold allow. */
function allowedCount(group: ConsumerGroup, at: number): number {
  if (heldForMs(group, at) !== undefined) return 0
  const { maxConcurrency, ratePerSecond } = group.config
  const free = maxConcurrency === null ? Infinity : maxConcurrency - group.running
  const due =
    ratePerSecond === null
      ? Infinity
      : Math.floor(
          (at - rateStartAt(group, at)) / intervalMs(group) + ROUNDING / Math.max(1, intervalMs(group)),
        ) + 1
  return Math.max(0, Math.min(free, due))
}

/** When the next attempt may begin under new settings: one new interval after the last attempt, however long the old interval was. */
export function rateAtWith(group: ConsumerGroup, config: GroupConfig): number {
  if (group.rateAt === 0 || config.ratePerSecond === null) return 0
  return group.rateAt + (intervalMs({ config }) - intervalMs(group))
}

function intervalMs({ config }: Pick<ConsumerGroup, 'config'>): number {
  return 1_000 / config.ratePerSecond!
}

/**
 * When the rate limit allows the next attempt. That may be up to `RATE_SLACK_MS` in the past, so that a group can make up for unused time.
 * This allowance is rounded down to whole intervals between attempts, so a low rate gets none and stays exact.
 */
function rateStartAt(group: ConsumerGroup, at: number): number {
  return Math.max(group.rateAt, at - RATE_SLACK_MS + (RATE_SLACK_MS % intervalMs(group)))
}

function firstDueAt({ records, seekTo }: GroupPartition): number {
  return (seekTo === undefined ? records?.ready.firstMs : undefined) ?? Infinity
}

function add(draft: Draft, partition: GroupPartition, offset: number): boolean {
  const fits = appendToRuns(draft.runs, partition.index, offset, GROUP_LIMITS.runsPerDelivery)
  draft.remaining = fits ? draft.remaining - 1 : 0
  draft.count += Number(fits)
  return fits
}

function running(record: OpenRecord, { id }: Draft): OpenRecord {
  return {
    ...record,
    state: 'running',
    delivery: id,
    isReturned: false,
    attempts: record.attempts + 1,
    time: 0,
  }
}
