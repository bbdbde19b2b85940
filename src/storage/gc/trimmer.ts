import type { GroupLog } from '../group-log.ts'
import { newestCheckpoint } from '../group-log.ts'
import { scanPages, type KeyValue, type Operation } from '../key-value.ts'
import { groupNumberOf, groupRange, INDEX_TAG, markKey, runKey } from '../keys.ts'
import type { LogIndex } from '../index/log-index.ts'
import { marksEnd, readMarkRow } from '../index/mark-rows.ts'
import { readPart, readRun, runBytes } from '../index/rows.ts'

/** Parts of a group's checkpoints looked at in one step; there are four checkpoints at most. */
const PART_PAGE_COUNT = 1_024

/** Rows that a step of the sweeper may still free. Looks that are under way together take from the same, a page at a time. */
export interface Budget {
  left: number
  pageCount: number
}

/**
 * Frees what a group has below its log's start: runs, offset marks, rows of checkpoints that the state record names no more.
 * Their journal keys become garbage, for the state record that cuts the log supersedes them (J3). Returns whether that was
 * all; it is not when the budget was used up before. To be called while no index batch is being written.
 */
export async function freeTrimmed(
  base: KeyValue,
  index: LogIndex,
  log: GroupLog,
  budget: Budget,
): Promise<boolean> {
  const operations: Operation[] = []
  await freeParts(base, index, log, operations)
  budget.left -= operations.length
  const areRunsDone = await freeRuns(base, index, log, { operations, budget })
  const areMarksDone = await freeMarks(base, log, { operations, budget })
  if (operations.length > 0) {
    index.pending.addOperations(operations)
    index.pending.of(log).isHeadChanged = true
  }
  return areRunsDone && areMarksDone
}

interface Sweep {
  readonly operations: Operation[]
  readonly budget: Budget
}

/** A part above the newest checkpoint waits for the state record that will name it. */
async function freeParts(
  base: KeyValue,
  index: LogIndex,
  log: GroupLog,
  operations: Operation[],
): Promise<void> {
  const { state, group } = log
  if (state === undefined) return
  const named = new Set([state.logStart.slot, ...state.checkpoints.map(({ slot }) => slot)].map(Number))
  const newest = newestCheckpoint(state)
  const range = { ...groupRange(INDEX_TAG.CHECKPOINT, group), countMax: PART_PAGE_COUNT }
  for (const { key, value } of await base.scan(range)) {
    const slot = groupNumberOf(key)
    if (named.has(slot) || slot > newest) continue
    const part = readPart(key, value)
    operations.push({ type: 'del', key })
    if (part !== undefined) index.pending.addGarbage(part.lsn, part.byteLength)
  }
}

/** A run that shares its journal value with the state record in force stays until another record replaces that. */
async function freeRuns(
  base: KeyValue,
  index: LogIndex,
  log: GroupLog,
  { operations, budget }: Sweep,
): Promise<boolean> {
  const firstSlot = log.state?.logStart.slot ?? 1
  if (firstSlot === 1) return true
  const range = {
    from: runKey(log.group, 0),
    below: runKey(log.group, firstSlot),
    countMax: budget.pageCount,
  }
  for await (const page of scanPages(base, range)) {
    for (const { key, value } of page) {
      const run = readRun(key, groupNumberOf(key), value)
      if (run === undefined || run.last >= firstSlot || run.lsn === log.stateLsn) continue
      if (budget.left <= 0) return false
      budget.left--
      operations.push({ type: 'del', key })
      const bytes = runBytes(run)
      index.pending.addGarbage(run.lsn, bytes)
      log.bytes = Math.max(0, log.bytes - bytes)
    }
  }
  return true
}

async function freeMarks(base: KeyValue, log: GroupLog, { operations, budget }: Sweep): Promise<boolean> {
  const firstOffset = log.state?.logStart.offset ?? 0
  if (firstOffset === 0) return true
  const range = {
    from: markKey(log.group, 0),
    below: markKey(log.group, firstOffset),
    countMax: budget.pageCount,
  }
  for await (const page of scanPages(base, range)) {
    for (const { key, value } of page) {
      // The last row may reach beyond.
      if (marksEnd(readMarkRow(key, value) ?? []) > firstOffset) continue
      if (budget.left <= 0) return false
      budget.left--
      operations.push({ type: 'del', key })
    }
  }
  return true
}
