import { firstSlotOf, type GroupLog } from '../index/group-log.ts'
import { readRun, type EntryRun } from '../index/rows.ts'
import { decodeRecord } from '../journal/journal-record.ts'
import { scanPages, type KeyValue } from '../key-value.ts'
import { groupNumberOf, groupRange, INDEX_TAG, recordKey } from '../keys.ts'
import { DamagedIndexError } from '../storage-errors.ts'

const PAGE_COUNT = 64

/** A journal record that must stay although some of its entries are dead, because the log was trimmed in the middle of it. */
export interface PartialRun {
  readonly lsn: number
  /** The slots that may still be read. There may be none. */
  readonly firstLive: number
  readonly lastLive: number
}

/** Finds a group's partly trimmed journal records. Call it after the rows below `firstSlot` were freed. Throws DamagedIndexError. */
export async function findPartialRuns(
  base: KeyValue,
  log: GroupLog,
  firstSlot: number,
): Promise<PartialRun[]> {
  const { group } = log
  const runs: EntryRun[] = []
  const range = { ...groupRange(INDEX_TAG.RUN, group), countMax: PAGE_COUNT }
  for await (const page of scanPages(base, range)) {
    for (const { key, value } of page) {
      const run = readRun(key, groupNumberOf(key), value)
      if (run === undefined) throw new DamagedIndexError(`An index row of group ${group} is damaged.`)
      runs.push(run)
    }
    if (runs.at(-1)!.first >= firstSlot) break
  }
  return runs.flatMap(({ first, lsn }, at) => {
    if (first >= firstSlot) return []
    const next = runs[at + 1]
    const replacedFrom = next !== undefined && next.lsn > lsn ? next.first : Infinity
    return { lsn, firstLive: firstSlotOf(log), lastLive: Math.min(log.lastSlot, replacedFrom - 1) }
  })
}

/**
 * The record with zeros for the bodies of its dead entries, or undefined if it is damaged. The header stays valid,
 * because it has a checksum of its own.
 */
export function blanked({ lsn, firstLive, lastLive }: PartialRun, value: Uint8Array): Buffer | undefined {
  const copy = Buffer.from(value)
  const record = decodeRecord(recordKey(lsn), copy)
  if (record?.kind !== 'persist') return undefined
  for (const { slot, bodyAt, bodyLength } of record.entries)
    if (slot < firstLive || slot > lastLive) copy.fill(0, bodyAt, bodyAt + bodyLength)
  return copy
}
