import { join } from 'node:path'
import { removeDurably, renameDurably } from '../../../base/files.ts'
import { exists } from '../folder.ts'
import { damageOf, LevelKeyValue, type LevelOptions } from './level-key-value.ts'
import { findDamagedTables } from './level-tables.ts'
import { rewriteFlawed, verifyDatabase } from './verify-database.ts'
import { INDEX_WRITE_BUFFER_BYTES } from '../options.ts'
import { DamagedIndexError } from '../storage-errors.ts'

const CACHE_BYTES = 16 * 1024 * 1024

export interface LevelIndex {
  readonly database: LevelKeyValue
  /** Replaces the database with an empty one. */
  setAside(): Promise<void>
}

interface IndexOptions extends Pick<LevelOptions, 'syncsAll'> {
  readonly mustExist: boolean
  readonly warn: (sentence: string) => void
}

/**
 * Opens the index. The caller must hold the journal's lock. A damaged index is set aside with a warning and replaced
 * with an empty one. That includes a missing CURRENT file, for which LevelDB would silently delete the folder's
 * contents. All tables are verified first, because a corrupt table can hide a row or crash LevelDB. Rejects
 * on errors other than damage.
 */
export async function openLevelIndex(
  folder: string,
  { mustExist, warn, ...more }: IndexOptions,
): Promise<LevelIndex> {
  const replace = (reason: string) => {
    warn(`The index in ${folder} cannot be opened (${reason}); it is set aside and rebuilt from the journal.`)
    return setAside(folder)
  }
  if (await exists(join(folder, 'CURRENT'))) {
    const verified = await verifyDatabase(folder, findDamagedTables)
    await ('damage' in verified ? replace(verified.damage) : rewriteFlawed(verified, warn))
  } else if (mustExist) {
    warn(`The index in ${folder} is missing; it is rebuilt from the journal.`)
    await setAside(folder)
  }
  const options: LevelOptions = {
    ...more,
    writeBufferBytes: INDEX_WRITE_BUFFER_BYTES,
    cacheBytes: CACHE_BYTES,
    mayCreate: true,
    damaged: (reason) => new DamagedIndexError(`LevelDB cannot read it (${reason}).`),
  }
  const database = await LevelKeyValue.open(folder, options).catch(async (error: unknown) => {
    const reason = damageOf(error)
    if (reason === undefined) throw error
    await replace(reason)
    return await LevelKeyValue.open(folder, options)
  })
  return { database, setAside: () => database.reopen(() => setAside(folder)) }
}

/** Keeps the latest damaged index for inspection. Synod never reads it, so an operator may delete it. */
async function setAside(folder: string): Promise<void> {
  if (!(await exists(folder))) return
  const aside = `${folder}-damaged`
  await removeDurably(aside, { recursive: true })
  await renameDurably(folder, aside)
}
