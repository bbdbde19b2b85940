import { SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Holder } from '../../base/pools/holder.ts'
import { yieldTurn, type Clock } from '../../base/time/clock.ts'
import { SerialQueue } from '../../base/time/serial-queue.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import type { Topic } from '../../base/topic.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { readableEnd, type ReadResult } from '../log/port/log.ts'
import type { CommittedBatch } from '../log/port/record.ts'
import type { TransactionRef } from '../log/port/transaction.ts'
import { CHANGES_PER_PAGE } from './port/schedules.ts'
import { ScheduleTable } from './schedule-table.ts'
import {
  scheduleDraft,
  schedulesOf,
  type ScheduleId,
  type StoredSchedule,
  type Versioned,
} from './stored-schedule.ts'

const PAGE = { recordsMax: CHANGES_PER_PAGE, bytesMax: 1024 * 1024 }
/** How long a read of the shard waits for an open transaction to end. That normally takes milliseconds. */
const OPEN_TRANSACTION_MS = 2_000
/** The longest that due schedules stay locked while they fire. A slower attempt is stuck, and must not block cancellations. */
const CLAIM_MS = 1_000

/** A lock on the due schedules whose records are being appended. Changes to them wait until it is released. */
interface Claim {
  /** In the order of their due times. */
  readonly offsets: ReadonlySet<number>
  readonly released: Promise<void>
  readonly release: () => void
}

export interface ShardParts {
  readonly log: PartitionLog
  readonly clock: Clock
  /** The internal topic. */
  readonly topic: Topic
  readonly partition: number
  /** Aborted with a 'no-leader' error when the leadership that this object belongs to ends. */
  readonly signal: AbortSignal
}

/**
 * One partition of `_synod.schedules`, as its leader sees it. The in-memory index (`table`) changes only by reading the log, and each write
 * requires the log to end where that reading stopped. So a late write, or one of a deposed leader, stores nothing.
 */
export class ShardLog {
  readonly table = new ScheduleTable()
  readonly #parts: ShardParts
  readonly #turns = new SerialQueue()
  readonly #claims = new Map<GroupId, Claim>()
  #end = 0

  constructor(parts: ShardParts) {
    this.#parts = parts
  }

  /** The in-memory index (`table`) reflects all records below this offset. */
  get end(): number {
    return this.#end
  }

  /** Runs the task exclusively, with a table that has every confirmed change. Errors: 'no-leader', 'no-quorum'. */
  inTurn<Result>(task: () => Promise<Result>): Promise<Result> {
    return this.#turns.run(async () => {
      await this.follow('linearizable')
      return task()
    })
  }

  readonly refresh = sharedRun(() => this.inTurn(() => Promise.resolve()))

  /**
   * Reads log records that the in-memory index lacks, and returns whether there were any. A deposed leader's write, or one with an unknown
   * outcome, can reach the log at any later time. Without this check, an idle leader would never notice it.
   */
  async followUnseen(): Promise<boolean> {
    const { log, topic, partition, signal } = this.#parts
    const bounds = { fromOffset: this.#end, recordsMax: 1, bytesMax: 1, waitMs: 0, signal }
    const { highWatermark } = await log.read({ topic, partition, ...bounds })
    return this.#turns.run(async () => highWatermark > this.#end && this.follow('leader').then(() => true))
  }

  /**
   * Picks the first due schedules of a topic and locks them, after any change that is being stored. Without the lock, each change to one of
   * them would abort the transaction that fires them, so one caller could hold up the whole topic.
   */
  claim(topic: GroupId, untilMs: number, countMax: number): Promise<Claim> {
    return this.#turns.run(async () => {
      let release!: () => void
      const ended = new Promise<void>((resolve) => (release = resolve))
      const timer = this.#parts.clock.later(release, CLAIM_MS)
      const released = ended.then(() => {
        timer.cancel()
        if (this.#claims.get(topic) === claim) this.#claims.delete(topic)
      })
      const claim = { offsets: new Set(this.table.dueOffsets(topic, untilMs, countMax)), released, release }
      this.#claims.set(topic, claim)
      return claim
    })
  }

  /** If the schedule is locked because it is firing, returns a promise that resolves when the lock is released. */
  firingOf(id: ScheduleId): Promise<void> | undefined {
    const claim = this.#claims.get(id.topic)
    return claim?.offsets.has(this.table.offsetOf(id) ?? -1) === true ? claim.released : undefined
  }

  /** The latest record of a schedule. Call it only inside `inTurn`. */
  async latest(id: ScheduleId): Promise<Versioned<StoredSchedule> | undefined> {
    const offset = this.table.offsetOf(id)
    return offset === undefined ? undefined : (await this.read([offset], Infinity))[0]
  }

  /** Appends records to the shard. Call it only inside `inTurn`. */
  async write(schedules: readonly StoredSchedule[], transaction?: TransactionRef): Promise<void> {
    const { log, topic, partition } = this.#parts
    const records = schedules.map(scheduleDraft)
    const options = { expectedOffset: this.#end, idempotency: undefined, acks: 'majority' } as const
    await log.append({ topic, partition, records, transaction, ...options })
  }

  /** Call it only inside `inTurn`. Reads to the end of the log, and so waits for the outcome of open transactions. */
  async follow(consistency: 'leader' | 'linearizable'): Promise<void> {
    const { clock, signal } = this.#parts
    for (let waitMs = 0; ; waitMs = OPEN_TRANSACTION_MS) {
      const from = this.#end
      const read = await this.#page(from, waitMs, waitMs === 0 ? consistency : 'leader')
      // Stop if the leadership has ended: after a long pause, compaction may have removed tombstones that this index never saw.
      signal.throwIfAborted()
      const nowMs = clock.nowMs()
      for (const stored of schedulesIn(read, from)) this.table.apply(stored, nowMs)
      this.#end = read.nextOffset
      if (this.#end >= readableEnd(read, true)) return
      if (waitMs > 0 && this.#end === from)
        throw new SynodError('no-quorum', 'The schedules wait for the coordinator of a transaction.')
      // Loading a million schedules must not keep heartbeats and produces waiting.
      if (this.#end > from) await yieldTurn(clock)
    }
  }

  /** The records at these offsets, until their size reaches `bytesMax`. Undefined for one that was replaced and compacted meanwhile. */
  async read(offsets: readonly number[], bytesMax: number, holder?: Holder) {
    const { log, topic, partition } = this.#parts
    const found: (Versioned<StoredSchedule> | undefined)[] = []
    let batch: CommittedBatch | undefined
    let bytes = 0
    while (found.length < offsets.length) {
      const offset = offsets[found.length]!
      if (batch === undefined || offset < batch.baseOffset || offset >= batch.endOffset) {
        const loaded = await log.batchAt(topic, partition, offset, holder)
        batch = typeof loaded === 'number' ? undefined : loaded
      }
      for (const stored of runAt(batch, offsets, found.length)) {
        found.push(stored)
        bytes += stored?.state === 'pending' ? stored.record.length : 0
        if (bytes >= bytesMax) return found
      }
    }
    return found
  }

  /** One page of the log from an offset below `end`, including the records that later ones have replaced. */
  async scan(from: number) {
    const read = await this.#page(from, 0, 'leader')
    return { schedules: [...schedulesIn(read, from)], next: read.nextOffset }
  }

  #page(fromOffset: number, waitMs: number, consistency: 'leader' | 'linearizable'): Promise<ReadResult> {
    const { log, topic, partition } = this.#parts
    return log.read({
      topic,
      partition,
      fromOffset,
      ...PAGE,
      waitMs,
      freshness: { consistency },
      signal: undefined,
    })
  }
}

function* schedulesIn({ batches }: ReadResult, from: number): Generator<Versioned<StoredSchedule>> {
  for (const batch of batches) yield* schedulesOf(batch, batch.indexAt(from), batch.recordCount)
}

/** Decodes `offsets[at]`, `offsets[at + 1]` and so on, while they are adjacent in the batch. `[undefined]` if the first is missing. */
function runAt(batch: CommittedBatch | undefined, offsets: readonly number[], at: number) {
  if (batch === undefined) return [undefined]
  const first = batch.indexAt(offsets[at]!)
  let end = first
  while (end < batch.recordCount && batch.offsetOf(end) === offsets[at + end - first]) end++
  return end === first ? [undefined] : schedulesOf(batch, first, end)
}
