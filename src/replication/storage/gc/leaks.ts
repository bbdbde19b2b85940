import { firstSlotOf } from '../index/group-log.ts'
import { runAtOrBelow } from '../index/index-resolve.ts'
import type { LogIndex } from '../index/log-index.ts'
import { readDeleted, readRun } from '../index/rows.ts'
import { decodeRecord, type PersistRecord, type RowsRecord } from '../journal/journal-record.ts'
import type { Pair } from '../key-value.ts'
import { deletedKey, garbageKey, numberOf, runKey } from '../keys.ts'

/**
 * Marks journal records as garbage if they are superseded but the index does not say so, as happens after a power failure. A missing index
 * row is no proof, so a record is marked only if a later journal record supersedes it (rule J3 in ../DESIGN.md).
 */
export async function markLeaks(index: LogIndex, page: readonly Pair[]): Promise<void> {
  const records = page.flatMap(({ key, value }) => {
    const record = decodeRecord(key, value)
    const hasData = record?.kind === 'rows' || (record?.kind === 'persist' && record.entries.length > 0)
    return hasData ? { lsn: numberOf(key), record, bytes: value.length } : []
  })
  const runKeys = records.map(({ record }) => runKey(record.group, firstOf(record)))
  const runs = await index.base.getMany(runKeys)
  const garbage = await index.base.getMany(records.map(({ lsn }) => garbageKey(lsn)))
  for (const [at, { lsn, record, bytes }] of records.entries()) {
    const run = runs[at] && readRun(runKeys[at]!, firstOf(record), runs[at])
    if (run?.lsn === lsn || garbage[at] !== undefined) continue
    if (await isSuperseded(index, lsn, record)) index.pending.addGarbage(lsn, bytes)
  }
}

function firstOf(record: PersistRecord | RowsRecord): number {
  return record.kind === 'rows' ? record.slot : record.entries[0]!.slot
}

async function isSuperseded(
  index: LogIndex,
  lsn: number,
  record: PersistRecord | RowsRecord,
): Promise<boolean> {
  const log = index.groups.get(record.group)
  if (log === undefined) {
    const key = deletedKey(record.group)
    const row = await index.base.get(key)
    return row !== undefined && (readDeleted(key, row)?.lsn ?? 0) > lsn
  }
  // Every truncation and trim writes the group's `StateRecord`, so only records older than the latest one can be superseded.
  if (lsn >= log.stateLsn) return false
  if (record.kind === 'rows') return record.slot < firstSlotOf(log)
  const first = Math.max(firstOf(record), firstSlotOf(log))
  if (first > Math.min(log.lastSlot, record.entries.at(-1)!.slot)) return true
  return ((await runAtOrBelow(index.base, record.group, first))?.lsn ?? 0) > lsn
}
