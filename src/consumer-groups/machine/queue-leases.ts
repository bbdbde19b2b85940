import { GROUP_LIMITS } from '../../types/group-settings.ts'
import type { LeaseCommand, LogRange, Run } from './commands.ts'
import { UNTRIED, type OpenRecord } from './open-records.ts'
import { available, inTurn, needsIsolation, unavailable, unreadCount } from './policy.ts'
import { appendToRuns } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import type { Delivery, Group, Partition } from './state.ts'
import type { Availability } from './views.ts'

/** Other groups make room in a full shard, which does not show as a change of the blocked group. */
const FULL_SHARD_POLL_MS = 1_000

/** A delivery while its records are chosen. */
interface Draft {
  readonly id: number
  readonly runs: Run[]
  remaining: number
  isIsolated: boolean
}

/** Chooses the records that a worker of a queue gets: first the retries that are due, then new records. */
export class QueueLeases {
  readonly #state: ShardState

  constructor(state: ShardState) {
    this.#state = state
  }

  availability(group: Group, logs: readonly LogRange[], at: number): Availability {
    let due = 0
    let retryAt = Infinity
    for (const partition of group.partitions) {
      const first = firstDueAt(partition)
      retryAt = Math.min(retryAt, first)
      if (first <= at) due += partition.records!.ready.countDue(at, GROUP_LIMITS.recordsPerDelivery - due)
    }
    let unread = 0
    let room = this.#state.room(group)
    for (const log of logs) {
      const partition = group.partitions[log.partition]
      const count = partition?.seekTo === undefined ? unreadCount(group, log) : 0
      unread += count
      // The lease will drop trimmed records, which may make room.
      if (count > 0 && partition?.records !== undefined && log.start > partition.start) room ||= 1
    }
    const count = due + Math.min(unread, room)
    if (count > 0) return available(count)
    if (unread === 0) return unavailable('no-records', retryAt)
    const isShardFull = group.open < group.config.openMax
    return unavailable('open-full', isShardFull ? Math.min(retryAt, at + FULL_SHARD_POLL_MS) : retryAt)
  }

  lease(group: Group, { request, limit, logs }: LeaseCommand): Delivery | undefined {
    const state = this.#state
    const draft: Draft = { id: state.serial + 1, runs: [], remaining: limit, isIsolated: false }
    this.#addRetries(draft, group)
    for (const log of inTurn(group, logs)) this.#addNew(draft, group.partitions[log.partition]!, log)
    const { runs, isIsolated } = draft
    if (runs.length === 0) return undefined
    const expiresAt = state.now + group.config.leaseMs
    return { kind: 'delivery', group, id: ++state.serial, request, runs, isIsolated, expiresAt }
  }

  #addRetries(draft: Draft, group: Group): void {
    const state = this.#state
    const candidates = group.partitions.filter((partition) => firstDueAt(partition) <= state.now)
    while (candidates.length > 0 && draft.remaining > 0) {
      const partition = candidates.reduce((a, b) => (firstDueAt(b) < firstDueAt(a) ? b : a))
      if (firstDueAt(partition) > state.now) return
      const offset = partition.records!.ready.first!
      const record = partition.records!.get(offset)!
      if (needsIsolation(group.config, record)) {
        // It stays first in line for the next lease.
        if (draft.runs.length > 0) return
        draft.isIsolated = true
        draft.remaining = 1
      }
      if (!add(draft, partition, offset)) return
      state.setRecord(partition, offset, leased(record, draft))
    }
  }

  #addNew(draft: Draft, partition: Partition, { end, keys }: LogRange): void {
    if (partition.seekTo !== undefined) return
    const state = this.#state
    const { group, next: first } = partition
    const stop = Math.min(end, first + state.room(group))
    const keyless = leased(UNTRIED, draft)
    let offset = first
    for (; offset < stop && draft.remaining > 0; offset++) {
      // The position may have moved since the coordinator read the keys.
      const key = group.config.order === 'key' ? keys?.hashes[offset - keys.from] : null
      if (key === undefined) break
      if (key !== null && partition.records?.isKeyBusy(key) === true)
        state.setRecord(partition, offset, { ...UNTRIED, time: state.now, key })
      else if (add(draft, partition, offset))
        state.setRecord(partition, offset, key === null ? keyless : { ...keyless, key })
      else break
    }
    if (offset === first) return
    partition.next = offset
    state.save(partition)
    state.passTurn(partition)
  }
}

function firstDueAt({ records, seekTo }: Partition): number {
  return (seekTo === undefined ? records?.ready.firstMs : undefined) ?? Infinity
}

function add(draft: Draft, partition: Partition, offset: number): boolean {
  const fits = appendToRuns(draft.runs, partition.index, offset, GROUP_LIMITS.runsPerDelivery)
  draft.remaining = fits ? draft.remaining - 1 : 0
  return fits
}

function leased(record: OpenRecord, { id }: Draft): OpenRecord {
  return {
    ...record,
    state: 'leased',
    delivery: id,
    isReturned: false,
    attempts: record.attempts + 1,
    time: 0,
  }
}
