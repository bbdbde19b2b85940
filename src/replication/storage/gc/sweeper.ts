import type { GroupId } from '../../../base/ids.ts'
import type { GarbageCollector } from './collector.ts'
import { scanPages, type KeyValue } from '../key-value.ts'
import { deletedKey, groupNumberOf, groupRange, INDEX_TAG } from '../keys.ts'
import type { LogIndex } from '../index/log-index.ts'
import { encodeDeleted, readPartRow, readRun, runBytes, type DeletedRow } from '../index/rows.ts'
import { freeTrimmed, type Budget } from './trimmer.ts'

/** Compacting a group's index ranges pays off from this many rows (about 1 MiB). */
const COMPACTED_ROW_COUNT_MIN = 4_096
/** Rows freed per row written. Greater than one, so that a backlog shrinks under load. */
const FREED_PER_WRITTEN = 2
/** How far the rows freed per step can grow, as a multiple of the minimum. Too many buffered deletes would block the journal. */
const STEP_GROWTH_MAX = 32
/** Rows read per database call, so that the writer never stalls. */
const PAGE_COUNT_MAX = 1_000
/** How many groups are cleaned up at once. Each mostly waits for the database: one by one, a hundred groups took seconds. */
const CONCURRENT_SWEEPS = 16

interface UnfreedGroup {
  readonly row: DeletedRow
  /** How many index rows of the deleted group were found since startup. */
  rowCount: number
}

/**
 * Frees the index rows of deleted groups and trimmed logs in small steps, and marks their journal records as garbage.
 */
export class Sweeper {
  readonly #index: LogIndex
  readonly #collector: GarbageCollector
  readonly #stepCountMin: number
  /** Deleted groups that may still have rows. */
  readonly #unfreed: Map<GroupId, UnfreedGroup>
  /** The groups that `sweepAll` still waits for. */
  #awaited = new Set<GroupId>()

  /** `stepCountMin` is the number of rows that a step may free even if none were written. */
  constructor(
    index: LogIndex,
    collector: GarbageCollector,
    start: { readonly unfreed: ReadonlyMap<GroupId, DeletedRow>; readonly stepCountMin: number },
  ) {
    this.#index = index
    this.#collector = collector
    this.#stepCountMin = start.stepCountMin
    this.#unfreed = new Map(Array.from(start.unfreed, ([group, row]) => [group, { row, rowCount: 0 }]))
  }

  addDeleted(group: GroupId, row: DeletedRow): void {
    this.#unfreed.set(group, { row, rowCount: 1 })
  }

  /**
   * Frees a bounded number of rows. Call it between index batches, with the number of rows that the last batch wrote.
   * Deleted groups and trimmed logs share the budget equally. An unfinished group moves to the end of its queue.
   */
  async step(base: KeyValue, writtenCount: number): Promise<void> {
    this.#collector.startWhenDue()
    const countMax = Math.min(
      Math.max(writtenCount * FREED_PER_WRITTEN, this.#stepCountMin),
      this.#stepCountMin * STEP_GROWTH_MAX,
    )
    const deletedMax = this.#index.trimmed.size === 0 ? countMax : Math.ceil(countMax / 2)
    const budget = { left: deletedMax, pageCount: PAGE_COUNT_MAX }
    await sweepEach([...this.#unfreed.keys()], budget, (group) => this.#freeDeleted(base, group, budget))
    budget.left += countMax - deletedMax
    await sweepEach([...this.#index.trimmed], budget, (group) => this.#freeTrimmed(base, group, budget))
  }

  /** Frees all dead rows of these trimmed groups and of all deleted ones. `step` must write the index and call `Sweeper.step`. */
  async sweepAll(trimmed: readonly GroupId[], step: () => Promise<void>): Promise<void> {
    for (const group of trimmed) this.#index.trimmed.add(group)
    this.#awaited = new Set([...trimmed, ...this.#unfreed.keys()])
    while (this.#awaited.size > 0) await step()
  }

  async #freeDeleted(base: KeyValue, group: GroupId, budget: Budget): Promise<void> {
    const unfreed = this.#unfreed.get(group)
    if (unfreed === undefined) return
    const isDone = await this.#freeRows(base, group, unfreed, budget)
    this.#unfreed.delete(group)
    if (!isDone) {
      this.#unfreed.set(group, unfreed)
      return
    }
    this.#awaited.delete(group)
    if (unfreed.rowCount === 0) this.#markFreed(group, unfreed.row)
    if (unfreed.rowCount >= COMPACTED_ROW_COUNT_MIN) this.#collector.addFreedGroup(group)
  }

  async #freeTrimmed(base: KeyValue, group: GroupId, budget: Budget): Promise<void> {
    const { trimmed, groups } = this.#index
    // Take the group off the queue before sweeping it, so that a trim during the sweep queues it again.
    trimmed.delete(group)
    const log = groups.get(group)
    if (log !== undefined && !(await freeTrimmed(base, this.#index, log, budget))) trimmed.add(group)
    else if (!this.#unfreed.has(group)) this.#awaited.delete(group)
    // Count at least one row per group against the budget, even if none was freed, so that a sweep over many groups stays short.
    budget.left--
  }

  async stop(): Promise<void> {
    await this.#collector.stop()
  }

  /** Deletes a deleted group's index rows, as far as the budget allows. Returns true if none are left. */
  async #freeRows(base: KeyValue, group: GroupId, unfreed: UnfreedGroup, budget: Budget): Promise<boolean> {
    const { pending } = this.#index
    const { RUN, REPAIRED, LOCATION, MACHINE, CHECKPOINT } = INDEX_TAG
    for (const tag of [RUN, REPAIRED, LOCATION, MACHINE, CHECKPOINT]) {
      for await (const page of scanPages(base, { ...groupRange(tag, group), countMax: budget.pageCount })) {
        const rows = page.slice(0, Math.max(0, budget.left))
        budget.left -= rows.length
        unfreed.rowCount += rows.length
        pending.addOperations(rows.map(({ key }) => ({ type: 'del', key })))
        for (const { key, value } of rows) {
          const run = tag === RUN || tag === REPAIRED ? readRun(key, groupNumberOf(key), value) : undefined
          if (run !== undefined) pending.addGarbage(run.lsn, runBytes(run))
          const part = tag === CHECKPOINT ? readPartRow(key, value) : undefined
          if (part !== undefined) pending.addGarbage(part.lsn, part.byteLength)
        }
        if (rows.length < page.length) return false
      }
    }
    return true
  }

  /**
   * Marks a deleted group as fully cleaned up, so later startups skip it. Called only if a startup found none of its index rows, which
   * proves their removal durable. Its deletion never leaves the journal, or an index rebuild could revive it from a leftover record.
   */
  #markFreed(group: GroupId, row: DeletedRow): void {
    const key = deletedKey(group)
    this.#index.pending.addOperations([
      { type: 'put', key, value: encodeDeleted(key, { ...row, isFreed: true }) },
    ])
  }
}

/** Sweeps several groups at a time until the budget is spent. The page size divides the remaining budget among them. */
async function sweepEach(
  groups: readonly GroupId[],
  budget: Budget,
  sweep: (group: GroupId) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < groups.length && budget.left > 0; at += CONCURRENT_SWEEPS) {
    const some = groups.slice(at, at + CONCURRENT_SWEEPS)
    budget.pageCount = Math.min(PAGE_COUNT_MAX, Math.ceil(budget.left / some.length))
    await Promise.all(some.map(sweep))
  }
}
