import { join } from 'node:path'
import { makeFolder, readText } from '../storage/folder.ts'
import { parseIdentity } from '../storage/identity.ts'
import { LevelLogStore, type LevelStoreOptions } from '../storage/leveldb/level-log-store.ts'
import { NotesOnDisk } from '../storage/notes.ts'
import { setStoreAside } from '../storage/recovery/set-aside.ts'
import { DamagedStoreError } from '../storage/storage-errors.ts'

export interface OpenStoreOptions extends LevelStoreOptions {
  /** Others hold the data too. A broker alone has nobody to get it from: its damaged store is never replaced. */
  readonly hasPeers: boolean
  /** Whether the cluster works without this store. `clusterId` is undefined when the store does not say. */
  canBeRebuilt(clusterId: string | undefined): Promise<boolean>
  warn(sentence: string): void
}

/**
 * Opens a broker's store. One that is damaged as a whole, or that an earlier start found to be, is set aside, and an empty one
 * takes its place: it has no vote, and asks for one. That happens only while the cluster works without it, because the same
 * damage may have hit every broker. Errors: as `openLevelStore`.
 */
export async function openBrokerStore(folder: string, options: OpenStoreOptions): Promise<LevelLogStore> {
  const { hasPeers, canBeRebuilt, warn, ...storeOptions } = options
  await makeFolder(folder)
  const present = parseIdentity((await readText(join(folder, 'store.json'))) ?? '')
  let damage = hasPeers ? await fencedReason(folder, present?.storeId) : undefined
  try {
    if (damage === undefined) return await LevelLogStore.open(folder, storeOptions)
  } catch (error) {
    if (!(error instanceof DamagedStoreError) || !hasPeers) throw error
    damage = error.message
  }
  if (!(await canBeRebuilt(present?.clusterId)))
    throw new DamagedStoreError(
      `${damage} The store was left in place, because no seed has a working majority to rebuild it from. Start the other brokers first; if they report the same, restore the missing files or a backup.`,
    )
  warn(`${damage} The store is set aside as ${await replace(folder, present?.storeId ?? 'unknown')}.`)
  return LevelLogStore.open(folder, storeOptions)
}

/**
 * Makes room for a new store, and returns where the old one is. The note keeps the new one from ever founding a cluster: all
 * stores of one may have been damaged at once. It comes first, because after a crash nothing else may tell of the old one.
 */
async function replace(folder: string, storeId: string): Promise<string> {
  await new NotesOnDisk(folder).write('replaces', { storeId })
  return join(folder, await setStoreAside(folder, storeId))
}

async function fencedReason(folder: string, present: string | undefined): Promise<string | undefined> {
  const { storeId, reason } = ((await new NotesOnDisk(folder).read('fenced')) ?? {}) as Record<
    string,
    unknown
  >
  return storeId !== undefined && storeId === (present ?? storeId) ? String(reason) : undefined
}
