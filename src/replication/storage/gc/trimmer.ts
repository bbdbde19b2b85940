import type { GroupLog } from '../index/group-log.ts'
import { scanPages, type KeyValue, type WriteOperation } from '../key-value.ts'
import { groupNumberOf, groupRange, INDEX_TAG, locationKey, runKey } from '../keys.ts'
import type { LogIndex } from '../index/log-index.ts'
import { locationsEnd, readLocationRow } from '../index/location-rows.ts'
import { readPartRow, readRun, runBytes } from '../index/rows.ts'

/** Checkpoint parts examined per group and step. A group has at most four checkpoints. */
const PART_PAGE_COUNT = 1_024

/** Rows that the current sweeper step may still free. Concurrent sweeps share one budget. */
export interface Budget {
  left: number
  pageCount: number
}

/**
 * Frees a group's index rows below the log start, and those of checkpoints that it no longer keeps. Marks their journal records as garbage.
 * Returns false if the budget ran out first. Must not run while an index batch is being written.
 */
export async function freeTrimmed(
  base: KeyValue,
  index: LogIndex,
  log: GroupLog,
  budget: Budget,
): Promise<boolean> {
  const operations: WriteOperation[] = []
  await freeParts(base, index, log, operations)
  budget.left -= operations.length
  const areRunsDone = await freeRuns(base, index, log, { operations, budget })
  const areLocationsDone = await freeLocations(base, log, { operations, budget })
  if (operations.length > 0) {
    index.pending.addOperations(operations)
    index.pending.of(log).isHeadChanged = true
  }
  return areRunsDone && areLocationsDone
}

interface Sweep {
  readonly operations: WriteOperation[]
  readonly budget: Budget
}

/** Frees the parts of checkpoints that the group's saved state does not list, except newer parts, whose checkpoint is being written. */
async function freeParts(
  base: KeyValue,
  index: LogIndex,
  log: GroupLog,
  operations: WriteOperation[],
): Promise<void> {
  const { state, stateLsn, group } = log
  if (state === undefined) return
  const named = new Set([state.logStart.slot, ...state.checkpoints.map(({ slot }) => slot)].map(Number))
  const range = { ...groupRange(INDEX_TAG.CHECKPOINT, group), countMax: PART_PAGE_COUNT }
  for (const { key, value } of await base.scan(range)) {
    if (named.has(groupNumberOf(key))) continue
    const part = readPartRow(key, value)
    if (part !== undefined && part.lsn > stateLsn) continue
    operations.push({ type: 'del', key })
    if (part !== undefined) index.pending.addGarbage(part.lsn, part.byteLength)
  }
}

/** Frees the index rows of trimmed entries, unless their journal record also holds the group's current ballots and configuration. */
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

async function freeLocations(base: KeyValue, log: GroupLog, { operations, budget }: Sweep): Promise<boolean> {
  const firstOffset = log.state?.logStart.offset ?? 0
  if (firstOffset === 0) return true
  const range = {
    from: locationKey(log.group, 0),
    below: locationKey(log.group, firstOffset),
    countMax: budget.pageCount,
  }
  for await (const page of scanPages(base, range)) {
    for (const { key, value } of page) {
      // Keep an index row if some of the batches that it locates are not trimmed yet. Only the last row of the scan can be such a row.
      if (locationsEnd(readLocationRow(key, value) ?? []) > firstOffset) continue
      if (budget.left <= 0) return false
      budget.left--
      operations.push({ type: 'del', key })
    }
  }
  return true
}
