import { readdir, readFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { createFolderDurably, removeDurably, renameDurably, writeFileDurably } from '../../../base/files.ts'
import { exists } from '../folder.ts'
import { FENCED_FILE } from '../notes.ts'
import { DataFolderError } from '../storage-errors.ts'

const PREFIX = 'damaged-'
/** The subfolder with the journal's damaged log files, as they were found. */
export const DAMAGED_LOGS = `${PREFIX}logs`
/** The files that move with a damaged store, besides the journal and store.json. Some, like the fence marker, prove it unusable. */
const OTHER_FILES = [
  'index',
  'index-damaged',
  'keys',
  'clean.json',
  'short-runs.json',
  'doubt.json',
  'diverged.json',
  DAMAGED_LOGS,
  FENCED_FILE,
]

/**
 * Moves an unusable store into a subfolder of the data folder and returns the subfolder's name. Deletes nothing. The file
 * with the positions of other brokers' stores stays where it is. Safe to repeat after a crash.
 */
export async function setStoreAside(folder: string, storeId: string): Promise<string> {
  const name = PREFIX + storeId
  const target = join(folder, name)
  await createFolderDurably(target)
  // After a crash at any step, the next startup must see that a store was here, and must not open it. So move the journal first and
  // store.json last: even an empty store.json makes a missing journal count as damage.
  if (!(await exists(join(folder, 'store.json')))) await writeFileDurably(join(folder, 'store.json'), '')
  for (const part of ['journal', ...OTHER_FILES, 'store.json']) {
    if (await exists(join(folder, part)))
      await renameDurably(join(folder, part), await freePath(join(target, part)))
  }
  return name
}

/** Copies a damaged log file of the journal to where LevelDB does not delete it, and returns that path. */
export async function keepDamagedLog(folder: string, path: string): Promise<string> {
  const copy = await freePath(join(folder, DAMAGED_LOGS, basename(path)))
  await writeFileDurably(copy, await readFile(path), { createsFolder: true })
  return copy
}

/**
 * Deletes a damaged index that was kept for inspection. Throws DataFolderError if a damaged store or log was kept, because that may hold the
 * only copy of some data.
 */
export async function clearSetAside(folder: string): Promise<void> {
  await removeDurably(join(folder, 'index-damaged'), { recursive: true })
  const store = (await readdir(folder)).find((name) => name.startsWith(PREFIX))
  if (store === undefined) return
  throw new DataFolderError(
    `It has set a damaged store aside, which may hold the records. Delete the subfolder ${store} if you no longer need it.`,
  )
}

async function freePath(path: string): Promise<string> {
  let free = path
  for (let count = 2; await exists(free); count++) free = `${path}-${count}`
  return free
}
