import { join } from 'node:path'
import { removeDurably, renameDurably } from '../../../base/files.ts'
import { exists } from '../folder.ts'
import { damageOf, LevelKeyValue, type LevelOptions } from './level-key-value.ts'
import { findDamagedTables } from './level-tables.ts'
import { INDEX_WRITE_BUFFER_BYTES } from '../options.ts'
import { DamagedIndexError } from '../storage-errors.ts'

const CACHE_BYTES = 16 * 1024 * 1024
/** Suffix that hides a table from LevelDB. */
const UNREADABLE = '.unreadable'

export interface LevelIndex {
  readonly database: LevelKeyValue
  /** Replaces the database with an empty one. */
  setAside(): Promise<void>
}

/**
 * Opens the index. The caller must hold the journal's lock. A damaged index is set aside with a warning and replaced
 * with an empty one. That includes a missing CURRENT file, for which LevelDB would silently delete the folder's
 * contents. All tables are verified first, because a corrupt table can hide a row or crash LevelDB. Rejects
 * on errors other than damage.
 */
export async function openLevelIndex(
  folder: string,
  options: { readonly mustExist: boolean; readonly warn: (sentence: string) => void },
): Promise<LevelIndex> {
  if (options.mustExist && !(await exists(join(folder, 'CURRENT')))) {
    options.warn(`The index in ${folder} is missing; it is rebuilt from the journal.`)
    await setAside(folder)
  }
  const unreadable = await hideDamagedTables(folder)
  const database = await openOrReplace(folder, unreadable, options.warn)
  // Delete the damaged tables. LevelDB opened without them, so they were unfinished leftovers of a crash.
  for (const table of unreadable) await removeDurably(join(folder, table + UNREADABLE))
  return { database, setAside: () => database.reopen(() => setAside(folder)) }
}

async function openOrReplace(
  folder: string,
  unreadable: readonly string[],
  warn: (sentence: string) => void,
): Promise<LevelKeyValue> {
  const options: LevelOptions = {
    writeBufferBytes: INDEX_WRITE_BUFFER_BYTES,
    cacheBytes: CACHE_BYTES,
    mayCreate: true,
    damaged: (reason) => new DamagedIndexError(`LevelDB cannot read it (${reason}).`),
  }
  try {
    return await LevelKeyValue.open(folder, options)
  } catch (error) {
    const reason = damageOf(error)
    if (reason === undefined) throw error
    const tables = unreadable.length === 0 ? '' : `; damaged tables: ${unreadable.join(', ')}`
    warn(
      `The index in ${folder} cannot be opened (${reason}${tables}); it is set aside and rebuilt from the journal.`,
    )
    await setAside(folder)
    return await LevelKeyValue.open(folder, options)
  }
}

/** Renames damaged tables. LevelDB then refuses to open if it needs one, and ignores unfinished or obsolete ones. */
async function hideDamagedTables(folder: string): Promise<readonly string[]> {
  if (!(await exists(folder))) return []
  const tables = await findDamagedTables(folder)
  for (const table of tables) await renameDurably(join(folder, table), join(folder, table + UNREADABLE))
  return tables
}

/** Keeps the latest damaged index for inspection. Synod never reads it, so an operator may delete it. */
async function setAside(folder: string): Promise<void> {
  if (!(await exists(folder))) return
  const aside = `${folder}-damaged`
  await removeDurably(aside, { recursive: true })
  await renameDurably(folder, aside)
}
