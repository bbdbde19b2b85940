import { ignoreExpected } from '../../../base/errors.ts'
import type { Timer } from '../../../base/time/clock.ts'
import { GROUP_LIMITS, leaseSettingsOf, limitsKeys } from '../port/settings.ts'
import type { TopicRanges } from '../consumed/topic-ranges.ts'
import type { LogRange } from '../machine/commands.ts'
import { lowerBound } from '../machine/runs.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import type { Availability } from '../machine/views.ts'
import { RETRY, type Granted, type LeaseRequest, type FetchOutcome } from './fetch-protocol.ts'
import type { ShardLeadership } from './leadership.ts'
import { urgentPartitions, usableLogs, withinReach, withKeys } from './lease-logs.ts'
import { CALL_SCAN_BYTES, type Lookahead } from './lookahead.ts'
import type { Alarm } from '../../../replication/shards/shard-time.ts'
import { recordTrims, type Removals } from './removals.ts'

/** If keys are limited, how long to wait before trying to lease again after reading the new records' keys from the log has failed. */
const UNREADABLE_PAUSE_MS = 250
/** If keys are limited, how often a fetch searches further records for a key that is not busy, before it yields to other fetches. */
const KEY_SEARCHES_MAX = 8
/** The fewest records per fetch when a large backlog is split among workers. Smaller deliveries would only mean more log writes. */
const BACKLOG_SHARE_MIN = 100

/** The helpers that find offsets without a record: `lookahead` checks undelivered offsets, `removals` delayed and parked records. */
export interface LogReaders {
  readonly lookahead: Lookahead
  readonly removals: Removals
}

interface Waiter {
  readonly timer: Timer
  resolve(outcome: FetchOutcome): void
}

/** A fetch request waiting in the queue. Retries with the same request id join this entry instead of queuing again. */
interface QueuedFetch extends LeaseRequest {
  readonly waiters: Set<Waiter>
}

/**
 * Proposes the leases of one group, and keeps the fetches that wait for records in the order of their arrival. It
 * proposes only as many leases as there are records for, so a new record wakes one worker. Fetches that want only some partitions
 * have a queue for each such set. If two queues propose a lease for the same record, one lease finds nothing.
 */
export class FetchQueue {
  readonly ranges: TopicRanges
  readonly #leadership: ShardLeadership
  readonly #readers: LogReaders
  readonly #group: ConsumerGroup
  readonly #partitions: readonly number[] | undefined
  readonly #queue = new Map<string, QueuedFetch>()
  /** Lease commands that are not applied yet, by request. */
  readonly #leasing = new Map<string, Promise<Granted | undefined>>()
  readonly #alarm: Alarm
  /** The total number of records that the pending lease commands ask for. */
  #reserved = 0
  #waiterCount = 0
  #pausedUntilAt = 0
  #isTrimming = false
  #isWoken = false

  constructor(
    leadership: ShardLeadership,
    readers: LogReaders,
    group: ConsumerGroup,
    partitions?: readonly number[],
  ) {
    this.#readers = readers
    this.#partitions = partitions
    this.ranges = leadership.host.ends.of(group.topicId)
    this.#leadership = leadership
    this.#group = group
    this.#alarm = leadership.alarm(this.wake)
  }

  get waiterCount(): number {
    return this.#waiterCount
  }

  get isIdle(): boolean {
    return this.#waiterCount === 0 && this.#leasing.size === 0
  }

  has(request: string): boolean {
    return this.#queue.has(request) || this.#leasing.has(request)
  }

  /** Whether a lease for this request is proposed or granted. */
  isServed(request: string): boolean {
    return this.#leasing.has(request) || this.#group.deliveries.has(request)
  }

  availability(): Availability {
    const { machine, time } = this.#leadership
    return machine.availability(this.#group, this.#logs(), time.atMs(), this.#partitions)
  }

  /** Scans past gaps for a record to lease, within a byte and time limit. Undefined if the group is paused or its logs have no gaps. */
  lookAhead(): Promise<void> | undefined {
    return this.#lookahead === undefined || this.#group.paused ? undefined : this.#catchUp()
  }

  async #catchUp(): Promise<void> {
    const { lookahead, removals } = this.#readers
    await lookahead.catchUp(this.#group, CALL_SCAN_BYTES, () => this.availability().records > 0)
    if (this.availability().why === 'open-full') await removals.freeCapacity(this.#group)
  }

  #logs(): readonly LogRange[] {
    const only = this.#partitions
    const all = this.ranges.known()
    const known =
      only === undefined
        ? all
        : all.filter(({ partition }) => only[lowerBound(only, partition)] === partition)
    return this.#lookahead?.leasable(this.#group, known) ?? known
  }

  /** The helper that scans past gaps. Undefined if it is not needed, because the group has no selection and its logs have no gaps. */
  get #lookahead(): Lookahead | undefined {
    return this.#group.selection !== undefined || this.ranges.hasGaps ? this.#readers.lookahead : undefined
  }

  /** Whether records remain after the leases that are already proposed. */
  hasSpare({ records, deliveries } = this.availability()): boolean {
    return deliveries > this.#leasing.size && (this.#group.mode === 'ordered' || records > this.#reserved)
  }

  empty(): FetchOutcome {
    return { kind: 'empty', why: this.availability().why ?? 'no-records' }
  }

  /** Proposes a lease now. Waiting fetches with the same request id receive the same lease. */
  lease(wanted: LeaseRequest): Promise<Granted | undefined> {
    const { request, limit } = wanted
    let leasing = this.#leasing.get(request)
    if (leasing !== undefined) return leasing
    leasing = this.#propose(wanted).finally(() => {
      this.#leasing.delete(request)
      this.#reserved -= limit
      this.wake()
    })
    this.#leasing.set(request, leasing)
    this.#reserved += limit
    return leasing
  }

  /** Calls `resolve` once, unless the returned function withdraws the fetch first. */
  wait({ request, worker, limit }: LeaseRequest, waitMs: number, resolve: Waiter['resolve']): () => void {
    const queued = this.#queue.get(request) ?? { request, worker, limit, waiters: new Set() }
    const timeOut = async () => {
      await this.#leasing.get(request)?.catch(ignoreExpected)
      if (this.#remove(queued, waiter)) resolve(this.empty())
    }
    const waiter = { resolve, timer: this.#leadership.clock.later(() => void timeOut(), waitMs) }
    this.#queue.set(request, queued)
    queued.waiters.add(waiter)
    this.#waiterCount++
    this.wake()
    return () => this.#remove(queued, waiter)
  }

  /** Ends all attempts of a request, and releases the records that were leased for it. */
  async release(request: string): Promise<void> {
    this.#resolve(request, RETRY)
    await this.#leasing.get(request)?.catch(ignoreExpected)
    const delivery = this.#group.deliveries.get(request)
    if (delivery === undefined) return
    const { group, id, runs } = delivery
    const rest = { as: 'released' } as const
    await this.#leadership.submit({ kind: 'settle', group: group.id, delivery: id, runs, rest })
  }

  /** Removes trimmed records from the group's state in the background, so that no lease hands them out again. */
  recordTrims(): void {
    const trimming = this.#isTrimming
      ? undefined
      : recordTrims(this.#leadership, this.#group, this.ranges.known())
    if (trimming === undefined) return
    this.#isTrimming = true
    void trimming.catch(ignoreExpected).then(() => (this.#isTrimming = false))
  }

  /** Schedules serving the waiting fetches. Several calls before that runs are handled together. */
  readonly wake = (): void => {
    if (this.#isWoken || this.#waiterCount === 0) return
    this.#isWoken = true
    this.#leadership.clock.soon(() => {
      this.#isWoken = false
      if (this.#group.isDeleted) for (const request of this.#queue.keys()) this.#resolve(request, RETRY)
      if (this.#waiterCount > 0) this.#serve()
    })
  }

  #serve(): void {
    const at = this.#leadership.time.atMs()
    const available = this.availability()
    if (available.records > 0 && at < this.#pausedUntilAt) return this.#alarm.setIn(this.#pausedUntilAt - at)
    this.recordTrims()
    const share = this.#share(available)
    let needsRecords = false
    for (const queued of this.#queue.values()) {
      if (this.#leasing.has(queued.request)) continue
      needsRecords = !this.hasSpare(available)
      if (needsRecords) break
      const { request, worker, limit } = queued
      this.lease({ request, worker, limit: Math.min(limit, share) }).catch((error: unknown) => {
        ignoreExpected(error)
        this.#resolve(request, RETRY)
      })
    }
    if (available.why === 'paused' || available.why === 'owned-by-members') this.ranges.unwatch(this.wake)
    else if (needsRecords) {
      this.ranges.watch(this.wake)
      this.#lookahead?.readOn(this.#group, this.wake)
    }
    if (available.retryAt === undefined) this.#alarm.clear()
    else this.#alarm.setIn(available.retryAt - at)
  }

  /** The most records that each waiting fetch gets. Without this cap, one worker could take a whole burst while others stay idle. */
  #share({ records }: Availability): number {
    if (this.#group.mode === 'ordered') return Infinity
    const share = Math.ceil((records - this.#reserved) / Math.max(1, this.#queue.size - this.#leasing.size))
    return Math.max(share, records < GROUP_LIMITS.recordsPerDelivery ? 1 : BACKLOG_SHARE_MIN)
  }

  async #propose({ request, worker, limit }: LeaseRequest): Promise<Granted | undefined> {
    const leadership = this.#leadership
    const group = this.#group
    if (group.hasPriorities) await this.#findUrgent()
    const isKeyed = limitsKeys(group.config)
    // Keep scanning for new records. Otherwise retries of failing records could satisfy every fetch, and new ones would never be found.
    this.#lookahead?.readOn(group, this.wake)
    for (let search = 1, keyCount = this.#reserved + 2 * limit; ; search++, keyCount *= 8) {
      const before = isKeyed ? this.#positionSum() : 0
      const demand = { leases: this.#leasing.size, records: this.#reserved + limit }
      const usable = usableLogs(leadership, group, this.#logs(), demand)
      const logs = isKeyed
        ? await withKeys(leadership, group, usable, keyCount)
        : usable.map((log) => withinReach(log, demand))
      if (logs.length === 0 && usable.length > 0) {
        this.#pausedUntilAt = leadership.time.atMs() + UNREADABLE_PAUSE_MS
        void this.ranges.refreshIfStale()
      }
      const toClockMs = leadership.time.toClockMs()
      const result = await leadership.submit({
        kind: 'lease',
        group: group.id,
        request,
        worker,
        limit,
        partitions: group.hasPriorities
          ? urgentPartitions(leadership, group, logs, this.#partitions)
          : this.#partitions,
        logs,
      })
      if (!('why' in result)) {
        const endsMs = result.expiresAt + toClockMs
        const granted: Granted = { kind: 'granted', endsMs, terms: leaseSettingsOf(group.config), ...result }
        this.#resolve(request, granted)
        return granted
      }
      // Try again if the lease only found records that must wait for an earlier one with their key. Later records may have other keys.
      const hasSkipped = isKeyed && this.#positionSum() > before
      if (hasSkipped) await (group.hasPriorities ? this.#findUrgent() : this.lookAhead())
      if (!hasSkipped || search === KEY_SEARCHES_MAX || this.availability().records === 0) return undefined
    }
  }

  /** Learns of all records that have their receipt. While there is a backlog nothing watches the logs, so an urgent one would be missed. */
  async #findUrgent(): Promise<void> {
    await this.ranges.refresh()
    await this.#lookahead?.look(this.#group, CALL_SCAN_BYTES, () => false)
  }

  #positionSum(): number {
    return this.#group.partitions.reduce((sum, { next }) => sum + next, 0)
  }

  #resolve(request: string, outcome: FetchOutcome): void {
    const queued = this.#queue.get(request)
    for (const waiter of queued?.waiters ?? []) if (this.#remove(queued!, waiter)) waiter.resolve(outcome)
  }

  #remove(queued: QueuedFetch, waiter: Waiter): boolean {
    if (!queued.waiters.delete(waiter)) return false
    waiter.timer.cancel()
    if (queued.waiters.size === 0) this.#queue.delete(queued.request)
    if (--this.#waiterCount === 0) {
      this.ranges.unwatch(this.wake)
      this.#alarm.clear()
    }
    return true
  }
}
