import { SerialQueue } from '../../../base/time/serial-queue.ts'
import type { KeyRange, KeyValue } from '../key-value.ts'
import { FLOOR_KEY, recordKey } from '../keys.ts'
import { BackgroundPace, type BackgroundPaceOptions } from './background-pace.ts'

/** LevelDB rewrites whole tables of about this size. */
export const TABLE_BYTES = 2 * 1024 * 1024
/** Limits the range of one compaction, because closing the store waits for it. */
const RANGE_BYTES_MAX = 128 * 1024 * 1024

/** A range of journal records. Both ends are included. */
export interface LsnRange {
  readonly fromLsn: number
  readonly toLsn: number
}

/** Makes LevelDB drop superseded values from its files (../LEVELDB.md), at a pace that leaves the disk to the writers. */
export class Reclaimer extends BackgroundPace {
  readonly #journal: KeyValue
  readonly #nowMs: () => number
  readonly #turns = new SerialQueue()
  /** The ranges that were compacted only once. `confirm` compacts them again, because one compaction can miss a table. */
  #unconfirmed: LsnRange[] = []

  constructor(journal: KeyValue, options: BackgroundPaceOptions & { readonly nowMs: () => number }) {
    super(options)
    this.#journal = journal
    this.#nowMs = options.nowMs
  }

  /** Runs steps of garbage collection and of purges one at a time, so neither blocks the other for long. Pause only inside a step. */
  inTurn<Result>(step: () => Promise<Result>): Promise<Result> {
    return this.#turns.run(step)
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

  /** Writes the database's buffer to a table, and deletes its log and the files that are no longer read. */
  flush(database: KeyValue): Promise<void> {
    return this.compact(database, { from: FLOOR_KEY, below: FLOOR_KEY })
  }

  /**
   * Runs `write`, which deletes or overwrites journal records, and repeats it if a read may have overlapped. During a read, LevelDB may put
   * the old and the new value into a table of the lowest level, and only another write makes it rewrite that table.
   */
  async supersede(write: () => Promise<void>): Promise<void> {
    await write()
    if ((await this.#journal.outlastReads?.()) === true) await write()
  }

  async reclaim(range: LsnRange): Promise<void> {
    await this.compact(this.#journal, keysOf(range))
    this.confirmLater(range)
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
      if (!this.isStopped) await this.inTurn(() => this.compact(this.#journal, keysOf(range)))
  }

  /** Joins ranges that lie close together, because every compaction costs a flush. */
  async join(ranges: readonly LsnRange[]): Promise<LsnRange[]> {
    const bytesOf = (fromLsn: number, toLsn: number) => this.#journal.sizeOf(keysOf({ fromLsn, toLsn }))
    const joined: LsnRange[] = []
    for (const range of ranges.toSorted((a, b) => a.fromLsn - b.fromLsn)) {
      if (this.isStopped) break
      const last = joined.at(-1)
      if (last !== undefined && range.toLsn <= last.toLsn) continue
      const isClose =
        last !== undefined &&
        (range.fromLsn <= last.toLsn || (await bytesOf(last.toLsn, range.fromLsn)) <= TABLE_BYTES) &&
        (await bytesOf(last.fromLsn, range.toLsn)) <= RANGE_BYTES_MAX
      if (isClose) joined[joined.length - 1] = { fromLsn: last.fromLsn, toLsn: range.toLsn }
      else joined.push(range)
    }
    return joined
  }
}

function keysOf({ fromLsn, toLsn }: LsnRange): KeyRange {
  return { from: recordKey(fromLsn), below: recordKey(toLsn + 1) }
}
