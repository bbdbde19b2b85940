import { SerialQueue } from '../../../base/time/serial-queue.ts'
import { decodeRecord } from '../journal/journal-record.ts'
import type { JournalWriter } from '../journal/journal-writer.ts'
import { EMPTY_RANGE, UNUSED_KEY, type KeyRange, type KeyValue, type WriteOperation } from '../key-value.ts'
import { recordKey } from '../keys.ts'
import type { StoreOptions } from '../options.ts'
import { DamagedStoreError } from '../storage-errors.ts'
import { BackgroundPace } from './background-pace.ts'

/** LevelDB rewrites whole tables of about this size. */
export const TABLE_BYTES = 2 * 1024 * 1024
/** Limits the range of one compaction, because closing the store waits for it. */
const RANGE_BYTES_MAX = 128 * 1024 * 1024
/** The tables of this many flushes are merged if together they are smaller than `bytesMax`. */
const SMALL_TABLES = { flushCount: 64, bytesMax: 16 * 1024 * 1024 }

/** A range of journal records. Both ends are included. */
export interface LsnRange {
  readonly fromLsn: number
  readonly toLsn: number
}

/** Makes LevelDB drop superseded values from its files (../LEVELDB.md), at a pace that leaves the disk to the writers. */
export class Reclaimer extends BackgroundPace {
  readonly #journal: KeyValue
  readonly #writer: JournalWriter
  readonly #nowMs: () => number
  readonly #turns = new SerialQueue()
  /** The ranges that were compacted only once. `confirm` compacts them again, because one compaction can miss a table. */
  #unconfirmed: LsnRange[] = []
  /** The flushes since the last look for small tables, and the LSN from which there may be such tables. */
  #flushCount = 0
  #unmergedLsn: number | undefined

  constructor(journal: KeyValue, writer: JournalWriter, options: Pick<StoreOptions, 'nowMs' | 'schedule'>) {
    super({ schedule: options.schedule, oldestPendingMs: () => writer.oldestPendingMs })
    this.#journal = journal
    this.#writer = writer
    this.#nowMs = options.nowMs
  }

  /** Runs steps of garbage collection and of purges one at a time, so neither blocks the other for long. Pause only inside a step. */
  inTurn<Result>(step: () => Promise<Result>): Promise<Result> {
    return this.#turns.run(async () => {
      const hasTables = this.#journal.isolatedBatch !== undefined
      if (hasTables && this.#flushCount >= SMALL_TABLES.flushCount && !this.isStopped)
        await this.#mergeSmallTables()
      return await step()
    })
  }

  /** Pauses for as long as the work took, so that writers have the disk at least half of the time. */
  async paced<Result>(work: () => Promise<Result>): Promise<Result> {
    const startedAtMs = this.#nowMs()
    const result = await work()
    await this.pause(this.#nowMs() - startedAtMs)
    return result
  }

  compact(database: KeyValue, range: KeyRange): Promise<void> {
    return this.paced(() => database.compact(range))
  }

  /** Overwrites or deletes old keys of the journal. */
  amend(operations: readonly WriteOperation[]): Promise<void> {
    return this.paced(async () => {
      // Appends continue during this flush, and then have to wait only for that of an almost empty buffer.
      await this.#compactJournal(EMPTY_RANGE)
      this.#flushCount++
      await this.#writer.amend(operations)
    })
  }

  /** Flushes the journal, which deletes the files that reads had kept. Throws if that or an earlier compaction has failed. */
  finish(): Promise<void> {
    return this.amend([{ type: 'del', key: UNUSED_KEY }])
  }

  async reclaim(range: LsnRange): Promise<void> {
    const syncCount = await this.paced(async () => {
      await this.#compactJournal(keysOf(range))
      return this.#writer.syncCount
    })
    // Any append that began after the compaction proves its success. The first one to end may have begun earlier.
    if (this.#writer.syncCount < syncCount + 2) await this.finish()
    this.confirmLater(range)
  }

  /** The approximate size on disk, including garbage. */
  bytesOf(fromLsn: number, toLsn: number): Promise<number> {
    return this.#journal.sizeOf(keysOf({ fromLsn, toLsn }))
  }

  confirmLater(range: LsnRange): void {
    this.#unconfirmed.push(range)
  }

  /**
   * Compacts the reclaimed ranges again. The first compaction misses a table that LevelDB moves to a lower level meanwhile.
   * If that has not happened, the second one rewrites nothing.
   */
  async confirm(): Promise<void> {
    for (const range of await this.join(this.#unconfirmed.splice(0)))
      if (!this.isStopped) await this.inTurn(() => this.paced(() => this.#compactJournal(keysOf(range))))
  }

  /** Joins ranges that lie close together, because every compaction costs a flush. */
  async join(ranges: readonly LsnRange[]): Promise<LsnRange[]> {
    const joined: LsnRange[] = []
    for (const range of ranges.toSorted((a, b) => a.fromLsn - b.fromLsn)) {
      if (this.isStopped) break
      const last = joined.at(-1)
      if (last !== undefined && range.toLsn <= last.toLsn) continue
      const isClose =
        last !== undefined &&
        (range.fromLsn <= last.toLsn || (await this.bytesOf(last.toLsn, range.fromLsn)) <= TABLE_BYTES) &&
        (await this.bytesOf(last.fromLsn, range.toLsn)) <= RANGE_BYTES_MAX
      if (isClose) joined[joined.length - 1] = { fromLsn: last.fromLsn, toLsn: range.toLsn }
      else joined.push(range)
    }
    return joined
  }

  #compactJournal(range: KeyRange): Promise<void> {
    this.#flushCount++
    this.#unmergedLsn ??= this.#writer.durableLsn
    return this.#journal.compact(range)
  }

  /** Each flush leaves a table, and LevelDB merges only tables that overlap. So this writes their first and last record once more. */
  async #mergeSmallTables(): Promise<void> {
    const range = { fromLsn: this.#unmergedLsn!, toLsn: this.#writer.durableLsn }
    const bytes = await this.bytesOf(range.fromLsn, range.toLsn)
    this.#flushCount = 0
    if (bytes >= TABLE_BYTES) this.#unmergedLsn = range.toLsn
    if (bytes > SMALL_TABLES.bytesMax) return
    const scan = (reverse: boolean) =>
      this.#journal.scan({ ...keysOf(range), reverse, countMax: 1 }).catch((error: unknown) => {
        // The scrub reports damage, which must not stop the collector.
        if (error instanceof DamagedStoreError) return []
        throw error
      })
    const ends = [...(await scan(false)), ...(await scan(true))]
    if (ends.length < 2 || ends.some(({ key, value }) => decodeRecord(key, value) === undefined)) return
    await this.amend(ends.map((pair) => ({ type: 'put', ...pair })))
    await this.paced(() => this.#compactJournal(keysOf(range)))
  }
}

function keysOf({ fromLsn, toLsn }: LsnRange): KeyRange {
  return { from: recordKey(fromLsn), below: recordKey(toLsn + 1) }
}
