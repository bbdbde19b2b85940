import { SerialQueue } from '../../../base/time/serial-queue.ts'
import { sharedRun } from '../../../base/time/shared-run.ts'
import { firstSlotOf, type GroupLog } from '../index/group-log.ts'
import type { IndexFlusher } from '../index/index-flusher.ts'
import type { LogIndex } from '../index/log-index.ts'
import type { JournalWriter } from '../journal/journal-writer.ts'
import { EMPTY_RANGE, operationBytes, type KeyValue, type WriteOperation } from '../key-value.ts'
import { INDEX_TAG, numberOf, recordKey, tagRange } from '../keys.ts'
import type { StoreOptions } from '../options.ts'
import { DamagedStoreError, storeStopped } from '../storage-errors.ts'
import { BackgroundPace } from './background-pace.ts'
import type { GarbageCollector } from './collector.ts'
import { TABLE_BYTES, type LsnRange, type Reclaimer } from './reclaimer.ts'
import { markLeaks } from './leaks.ts'
import { blanked, findPartialRuns, type PartialRun } from './partial-runs.ts'
import type { Sweeper } from './sweeper.ts'

/**
 * The average rate at which automatic purges may rewrite live data, by their cause. Retention trims all the time, and the neighbours of
 * its records soon expire too.
 */
const BYTES_PER_MS = { deletion: 1024, trim: 128 } as const
type Cause = keyof typeof BYTES_PER_MS
/** The longest pause between automatic purges, even if that exceeds the rate above. */
const REST_MS_MAX = 24 * 3_600_000
/** The longest pause between two requested purges. Normally the pause is three times as long as the last purge took. */
const REQUEST_REST_MS_MAX = 60_000
/** Appends wait while one batch writes about this much. */
const BLANKED_BYTES_MAX = 512 * 1024
const SCAN_PAGE = { countMax: 1_024, bytesMax: 4 * 1024 * 1024 }

export interface PurgerParts extends Pick<StoreOptions, 'nowMs' | 'schedule'> {
  readonly journal: KeyValue
  readonly index: LogIndex
  readonly writer: JournalWriter
  readonly flusher: IndexFlusher
  readonly sweeper: Sweeper
  readonly collector: GarbageCollector
  readonly reclaimer: Reclaimer
  readonly delayMs: number
  /** A purge has failed, and the store is not closing. */
  readonly onFailed: (error: unknown) => void
}

/** Removes all dead entries from the files, however few they are: soon after a deletion or a trim, and on request (DESIGN.md#purging). */
export class Purger {
  readonly #parts: PurgerParts
  readonly #rest: BackgroundPace
  /** The log start up to which each group has been purged. */
  readonly #purgedTo = new WeakMap<GroupLog, number>()
  readonly #turns = new SerialQueue()
  /** The times of the oldest deletion and trim that no purge has started to handle. */
  readonly #noticedAtMs = new Map<Cause, number>()
  /** When the earliest timer fires. Later ones may be left over, and do no harm. */
  #timerAtMs = Infinity
  #isRunning = false
  #lastRewrite = { atMs: 0, bytes: 0 }
  #nextRequestMs = 0

  constructor(parts: PurgerParts) {
    this.#parts = parts
    this.#rest = new BackgroundPace({ schedule: parts.schedule, oldestPendingMs: () => 0 })
  }

  /** Schedules an automatic purge. Call it when a group was deleted or trimmed, and at startup if one may have been. */
  notice(cause: Cause): void {
    if (this.#noticedAtMs.has(cause)) return
    this.#noticedAtMs.set(cause, this.#parts.nowMs())
    this.#startWhenDue()
  }

  /** Resolves when no file holds the entries that were deleted, trimmed or replaced before the call. Concurrent calls share the work. */
  readonly purge = sharedRun(async () => {
    const { nowMs, collector } = this.#parts
    await this.#rest.pause(this.#nextRequestMs - nowMs())
    const startedAtMs = nowMs()
    do await this.#inTurn(() => this.#run(true))
    while (collector.mayHaveLeaks)
    this.#nextRequestMs = nowMs() + Math.min(3 * (nowMs() - startedAtMs), REQUEST_REST_MS_MAX)
  })

  /** Stops purging. Resolves when the current step is finished. */
  async stop(): Promise<void> {
    this.#rest.stop()
    this.#parts.reclaimer.stop()
    await this.#turns.run(async () => {})
  }

  #startWhenDue(): void {
    const { nowMs, schedule, reclaimer } = this.#parts
    const dueAtMs = this.#dueAtMs()
    if (dueAtMs >= this.#timerAtMs || this.#isRunning || reclaimer.isStopped) return
    const waitMs = Math.ceil(dueAtMs - nowMs())
    if (waitMs > 0) {
      this.#timerAtMs = dueAtMs
      schedule(() => {
        if (this.#timerAtMs === dueAtMs) this.#timerAtMs = Infinity
        this.#startWhenDue()
      }, waitMs)
      return
    }
    this.#isRunning = true
    const again = (): void => {
      this.#isRunning = false
      this.#startWhenDue()
    }
    // A requested purge may have done the work before this one has its turn.
    this.#inTurn(async () => (this.#dueAtMs() > nowMs() ? undefined : this.#run(false))).then(again, again)
  }

  /** Infinity if there is nothing to purge. */
  #dueAtMs(): number {
    const { atMs, bytes } = this.#lastRewrite
    const times = Array.from(this.#noticedAtMs, ([cause, noticedAtMs]) =>
      Math.max(noticedAtMs + this.#parts.delayMs, atMs + Math.min(bytes / BYTES_PER_MS[cause], REST_MS_MAX)),
    )
    return Math.min(...times)
  }

  async #inTurn(run: () => Promise<void>): Promise<void> {
    try {
      await this.#turns.run(run)
    } catch (error) {
      if (!this.#parts.reclaimer.isStopped) this.#parts.onFailed(error)
      throw error
    }
  }

  async #run(findsLeaks: boolean): Promise<void> {
    const { index, writer, sweeper, collector, reclaimer, nowMs } = this.#parts
    this.#checkRunning()
    // Wait for the queued writes. `drained` ends the wait if the writer fails and drops its callbacks.
    await Promise.race([new Promise<void>((resolve) => writer.afterPending(resolve)), writer.drained()])
    this.#noticedAtMs.clear()
    const trimmed = Array.from(index.groups.values(), (log) => ({ log, firstSlot: firstSlotOf(log) })).filter(
      ({ log, firstSlot }) => firstSlot > (this.#purgedTo.get(log) ?? 1),
    )
    await this.#flushIndex()
    await sweeper.sweepAll(
      trimmed.map(({ log }) => log.group),
      () => this.#flushIndex(),
    )
    await this.#flushIndex()
    if (findsLeaks && collector.mayHaveLeaks) await this.#findLeaks()
    const partialRuns: PartialRun[] = []
    for (const { log, firstSlot } of trimmed) {
      this.#checkRunning()
      partialRuns.push(...(await findPartialRuns(index.base, log, firstSlot)))
    }
    // Flush again: a trim during this purge may have turned a partly trimmed journal record into garbage.
    await this.#flushIndex()
    const estimate = (await collector.freeAll()) + partialRuns.length * TABLE_BYTES
    this.#lastRewrite = {
      atMs: nowMs(),
      bytes: Math.min(estimate, await reclaimer.bytesOf(0, index.recordedLsn)),
    }
    const damaged: number[] = []
    for (const range of await reclaimer.join(partialRuns.map(({ lsn }) => ({ fromLsn: lsn, toLsn: lsn }))))
      damaged.push(...(await reclaimer.inTurn(() => this.#blank(range, partialRuns))))
    await reclaimer.confirm()
    await reclaimer.inTurn(() => this.#dropOldFiles())
    this.#checkRunning()
    if (damaged.length > 0)
      throw new DamagedStoreError(
        `Journal record ${damaged[0]} is damaged, and may hold trimmed records. Drain the broker, so that its replicas are deleted.`,
      )
    for (const { log, firstSlot } of trimmed) this.#purgedTo.set(log, firstSlot)
  }

  async #flushIndex(): Promise<void> {
    this.#checkRunning()
    await this.#parts.flusher.flushNow()
  }

  /** Scans the journal for garbage that the index misses. Also recompacts ranges with deleted records, in case a crash prevented it. */
  async #findLeaks(): Promise<void> {
    const { journal, index, collector, reclaimer } = this.#parts
    const below = recordKey(index.recordedLsn + 1)
    await this.#flushIndex()
    const scanFrom = async (fromLsn: number) => {
      const page = await journal.scan({ from: recordKey(fromLsn), below, ...SCAN_PAGE })
      if (page.length === 0) return Infinity
      await markLeaks(index, page)
      const toLsn = numberOf(page.at(-1)!.key)
      if (page.length <= toLsn - fromLsn) reclaimer.confirmLater({ fromLsn, toLsn })
      return toLsn + 1
    }
    for (let fromLsn = 1; fromLsn !== Infinity;) {
      this.#checkRunning()
      const from = fromLsn
      fromLsn = await reclaimer.inTurn(() => reclaimer.paced(() => scanFrom(from)))
    }
    collector.mayHaveLeaks = false
  }

  /**
   * Zeroes the dead entries in journal records that must stay, and returns the LSNs of damaged records. It never overlaps with the garbage
   * collector, or it could write back a record that was just deleted.
   */
  async #blank(range: LsnRange, partialRuns: readonly PartialRun[]): Promise<number[]> {
    const { journal, reclaimer } = this.#parts
    const damaged: number[] = []
    const puts: WriteOperation[] = []
    const inRange = partialRuns.filter(({ lsn }) => lsn >= range.fromLsn && lsn <= range.toLsn)
    for (const partial of inRange.toSorted((a, b) => a.lsn - b.lsn)) {
      this.#checkRunning()
      const key = recordKey(partial.lsn)
      const old = await journal.get(key)
      if (old === undefined) continue
      const value = blanked(partial, old)
      if (value === undefined) damaged.push(partial.lsn)
      else if (!value.equals(old)) puts.push({ type: 'put', key, value })
      if (operationBytes(puts) >= BLANKED_BYTES_MAX) await reclaimer.amend(puts.splice(0))
    }
    if (puts.length > 0) await reclaimer.amend(puts)
    // Even unchanged records are compacted: they may have been zeroed just before a crash.
    await reclaimer.reclaim(range)
    return damaged
  }

  /**
   * Removes deleted state machine rows from the files, because they hold names that clients chose. A freshly flushed LevelDB table may hold
   * both a row and its deletion. To make LevelDB rewrite such tables, this deletes and compacts a dummy key within their range.
   */
  async #dropOldFiles(): Promise<void> {
    const { journal, index, reclaimer } = this.#parts
    const { from: unused } = tagRange(INDEX_TAG.HEAD, INDEX_TAG.HEAD)
    await index.base.outlastReads?.()
    await index.settle()
    await index.base.batch([{ type: 'del', key: unused }], { sync: false })
    await reclaimer.compact(index.base, { from: unused, below: unused })
    await reclaimer.compact(index.base, tagRange(INDEX_TAG.MACHINE, INDEX_TAG.MACHINE + 1))
    await index.base.outlastReads?.()
    await reclaimer.compact(index.base, EMPTY_RANGE)
    await journal.outlastReads?.()
    await reclaimer.finish()
  }

  #checkRunning(): void {
    if (this.#parts.reclaimer.isStopped) throw storeStopped()
  }
}
