import { join } from 'node:path'
import { createFolderDurably, removeDurably, writeFileDurably } from '../../../base/files.ts'
import type { GroupId } from '../../../base/ids.ts'
import { namesIn, readBytes } from '../folder.ts'
import { readRun, runEntry } from '../index/rows.ts'
import type { JournalRecord } from '../journal/journal-record.ts'
import type { KeyValue, WriteOperation } from '../key-value.ts'
import { repairedKey, runKey } from '../keys.ts'
import { openLevelIndex } from '../leveldb/level-index.ts'
import { requireUnlocked } from '../leveldb/level-key-value.ts'
import { DAMAGED_LOGS } from '../recovery/set-aside.ts'
import { readIndex } from '../recovery/stored-index.ts'
import { carveLog, carveTable } from './carve.ts'
import { GroupRemains, type SalvageDatabases } from './group-remains.ts'

export interface StoreRemains {
  /** The replicas that were not deleted. */
  readonly groups: ReadonlyMap<GroupId, GroupRemains>
  /** Whether the index has survived. Without it, nothing shows how far the logs reached. */
  readonly hasIndex: boolean
}

/**
 * Collects all that is intact in a damaged store, and passes it to `use`. LevelDB never opens the store, so none of its data changes.
 * The folder `scratch` needs as much space as the store, and is deleted afterwards. Throws DataFolderError if a broker uses the store, or a
 * file cannot be read.
 */
export async function withStoreRemains<Result>(
  folder: string,
  scratch: string,
  use: (remains: StoreRemains) => Promise<Result>,
): Promise<Result> {
  await requireUnlocked(join(folder, 'journal'))
  await createFolderDurably(join(scratch, 'index'))
  for (const name of await namesIn(join(folder, 'index')))
    await writeFileDurably(join(scratch, 'index', name), (await readBytes(join(folder, 'index', name)))!)
  const open = async (name: string, mustExist: boolean) =>
    (await openLevelIndex(join(scratch, name), { mustExist, warn: () => {} })).database
  const databases = { index: await open('index', true), found: await open('found', false) }
  try {
    return await use(await collect(folder, databases))
  } finally {
    await databases.index.close()
    await databases.found.close()
    await removeDurably(scratch, { recursive: true })
  }
}

async function collect(folder: string, databases: SalvageDatabases): Promise<StoreRemains> {
  const incarnations = new Map<GroupId, GroupRemains>()
  const remainsOf = (number: GroupId): GroupRemains => {
    if (!incarnations.has(number)) incarnations.set(number, new GroupRemains(number, databases))
    return incarnations.get(number)!
  }
  const { heads, applied, deleted, trusted } = await readIndex(databases.index, 0)
  for (const [number, head] of heads) remainsOf(number).addHead(head)
  for (const [number, row] of applied) if (row.number <= trusted.number) remainsOf(number).applied = row

  const ended = new Set(deleted.keys())
  // The journal's own files come last, and so prevail: the LSN of an unreadable last write is used again.
  for (const path of [
    ...(await dataFiles(join(folder, DAMAGED_LOGS))),
    ...(await dataFiles(join(folder, 'journal'))),
  ]) {
    const carved = (path.endsWith('.ldb') ? carveTable : carveLog)((await readBytes(path))!)
    const writes: WriteOperation[][] = []
    for (const { lsn, record, mayBeForged } of carved) {
      if (mayBeForged === true && heads.size > 0 && !(await isIndexed(databases.index, lsn, record))) continue
      if (record.kind === 'deletion') ended.add(record.group)
      else if (record.kind !== 'start') writes.push(remainsOf(record.group).addRecord(lsn, record))
    }
    await databases.found.batch(writes.flat(), { sync: false })
  }
  const living = [...incarnations].filter(([number]) => !ended.has(number)).sort(([a], [b]) => a - b)
  return { groups: new Map(living.map(([, remains]) => [remains.group, remains])), hasIndex: heads.size > 0 }
}

/** Whether the index has the record's entries at this LSN. A record without entries is not needed, because the index has its effect. */
async function isIndexed(index: KeyValue, lsn: number, record: JournalRecord): Promise<boolean> {
  if (record.kind !== 'persist' || record.entries.length === 0) return false
  const { slot, chain } = record.entries[0]!
  const key = (record.isRepair ? repairedKey : runKey)(record.group, slot)
  const value = await index.get(key)
  const run = value && readRun(key, slot, value)
  return run?.lsn === lsn && runEntry(run, slot).chain === chain
}

async function dataFiles(folder: string): Promise<string[]> {
  return (await namesIn(folder))
    .filter((name) => /^\d+\.(?:ldb|log)/.test(name))
    .map((name) => join(folder, name))
}
