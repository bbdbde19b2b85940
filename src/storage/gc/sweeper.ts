import type { GroupId } from '../../types/ids.ts'
import type { Collector } from './collector.ts'
import { scanPages, type KeyValue } from '../key-value.ts'
import { deletedKey, groupNumberOf, groupRange, INDEX_TAG } from '../keys.ts'
import type { LogIndex } from '../index/log-index.ts'
import { encodeDeleted, readPart, readRun, runBytes, type DeletedRow } from '../index/rows.ts'
import { freeTrimmed, type Budget } from './trimmer.ts'

/** Rows that are worth a compaction of the group's ranges in the index: about a mebibyte. */
const COMPACTED_ROW_COUNT_MIN = 4_096
/** Rows freed for each one that was written. Above one, so that what has piled up goes while new ones come. */
const FREED_PER_WRITTEN = 2
/** A step is so much larger than the smallest at most: its deletes wait in memory, and the journal waits when that is too much. */
const STEP_GROWTH_MAX = 32
/** Rows that a look reads in one go, so that the writer never stalls. */
const PAGE_COUNT_MAX = 1_000
/** A look waits for the database again and again, and does little itself: one by one a hundred of them took seconds. */
const LOOKS_AT_ONCE = 16

interface UnfreedGroup {
  readonly row: DeletedRow
  /** Rows found since the start. */
  rowCount: number
}

/** Frees what deleted groups and trimmed logs left in the index, a little after each index batch; what they left in the journal becomes garbage. */
export class Sweeper {
  readonly #index: LogIndex
  readonly #collector: Collector
  readonly #stepCountMin: number
  /** Groups whose rows are still to be freed. At most as many as were ever deleted; each goes once its rows are gone. */
  readonly #unfreed: Map<GroupId, UnfreedGroup>

  /** `stepCountMin`: rows that a step may free however few were written. */
  constructor(
    index: LogIndex,
    collector: Collector,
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
   * One bounded step; called after an index batch that wrote so many rows, and while none is being written. Deleted groups and
   * trimmed logs have half of it each when both wait, and a group that is not finished lets the others go first next time.
   */
  async step(base: KeyValue, writtenCount: number): Promise<void> {
    this.#collector.startWhenDue()
    const countMax = Math.min(
      Math.max(writtenCount * FREED_PER_WRITTEN, this.#stepCountMin),
      this.#stepCountMin * STEP_GROWTH_MAX,
    )
    const deletedMax = this.#index.trimmed.size === 0 ? countMax : Math.ceil(countMax / 2)
    const budget = { left: deletedMax, pageCount: PAGE_COUNT_MAX }
    await lookAtEach([...this.#unfreed.keys()], budget, (group) => this.#freeDeleted(base, group, budget))
    budget.left += countMax - deletedMax
    await lookAtEach([...this.#index.trimmed], budget, (group) => this.#freeTrimmed(base, group, budget))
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
    if (unfreed.rowCount === 0) this.#markFreed(group, unfreed.row)
    if (unfreed.rowCount >= COMPACTED_ROW_COUNT_MIN) this.#collector.addFreedGroup(group)
  }

  async #freeTrimmed(base: KeyValue, group: GroupId, budget: Budget): Promise<void> {
    const { trimmed, groups } = this.#index
    // Before the look: a log that is trimmed once more meanwhile is looked at again.
    trimmed.delete(group)
    const log = groups.get(group)
    if (log !== undefined && !(await freeTrimmed(base, this.#index, log, budget))) trimmed.add(group)
    // A look costs as much as a row, so that many groups do not make a long step.
    budget.left--
  }

  async stop(): Promise<void> {
    await this.#collector.stop()
  }

  /** Returns whether nothing of the group is left. */
  async #freeRows(base: KeyValue, group: GroupId, unfreed: UnfreedGroup, budget: Budget): Promise<boolean> {
    const { pending } = this.#index
    const { RUN, REPAIRED, MARK, MACHINE, CHECKPOINT } = INDEX_TAG
    for (const tag of [RUN, REPAIRED, MARK, MACHINE, CHECKPOINT]) {
      for await (const page of scanPages(base, { ...groupRange(tag, group), countMax: budget.pageCount })) {
        const rows = page.slice(0, Math.max(0, budget.left))
        budget.left -= rows.length
        unfreed.rowCount += rows.length
        pending.addOperations(rows.map(({ key }) => ({ type: 'del', key })))
        for (const { key, value } of rows) {
          const run = tag === RUN || tag === REPAIRED ? readRun(key, groupNumberOf(key), value) : undefined
          if (run !== undefined) pending.addGarbage(run.lsn, runBytes(run))
          const part = tag === CHECKPOINT ? readPart(key, value) : undefined
          if (part !== undefined) pending.addGarbage(part.lsn, part.byteLength)
        }
        if (rows.length < page.length) return false
      }
    }
    return true
  }

  /**
   * A start found no row of the group, and what a start finds no power cut takes back: later starts need not look again.
   * The deletion's own journal record stays for good (36 bytes): were it gone, a forgotten older key could raise the group.
   */
  #markFreed(group: GroupId, row: DeletedRow): void {
    const key = deletedKey(group)
    this.#index.pending.addOperations([
      { type: 'put', key, value: encodeDeleted(key, { ...row, isFreed: true }) },
    ])
  }
}

/** Looks at some groups at a time, until the step may free no more. The first page of each is its share of what is left. */
async function lookAtEach(
  groups: readonly GroupId[],
  budget: Budget,
  look: (group: GroupId) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < groups.length && budget.left > 0; at += LOOKS_AT_ONCE) {
    const some = groups.slice(at, at + LOOKS_AT_ONCE)
    budget.pageCount = Math.min(PAGE_COUNT_MAX, Math.ceil(budget.left / some.length))
    await Promise.all(some.map(look))
  }
}
