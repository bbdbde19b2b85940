import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { sh } from '../base/codec/shell-word.ts'
import { makeFolder, readText } from '../replication/storage/folder.ts'
import { parseIdentity } from '../replication/storage/identity.ts'
import type { JournaledStore } from '../replication/storage/journaled-store.ts'
import { openLevelStore, type LevelStoreOptions } from '../replication/storage/leveldb/level-log-store.ts'
import type { LogStore, StoreIdentity } from '../replication/storage/log-store.ts'
import { NotesOnDisk } from '../replication/storage/notes.ts'
import { setStoreAside } from '../replication/storage/recovery/set-aside.ts'
import { DamagedStoreError, DataFolderError } from '../replication/storage/storage-errors.ts'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Hello, PeerAddress } from '../replication/transport/transport.ts'
import { respondingBrokers } from './recovery/peer-probe.ts'

export interface OpenStoreOptions extends LevelStoreOptions {
  /** Whether there are other brokers to rebuild from. If not, a damaged store is never replaced. */
  readonly hasPeers: boolean
  /** The cluster that the store must belong to, from the setting `clusterId`. */
  readonly expectedClusterId?: string | undefined
  /** Set if the broker starts only for an unsafe recovery. */
  readonly recovery?: Pick<WorkingClusterOptions, 'seeds' | 'askHello'>
  /** Whether the cluster works without this store. `clusterId` is undefined if the store's identity is unreadable. */
  canBeRebuilt(clusterId: string | undefined): Promise<boolean>
  warn(sentence: string): void
}

/**
 * Opens a broker's store. A store that is unusable or fenced is set aside and replaced by an empty one, which cannot
 * vote until the controller admits it. That happens only if the cluster works without this broker, because the same
 * damage may have hit every broker. Errors: `DataFolderError` if the folder does not
 * hold the expected cluster.
 */
export async function openBrokerStore(folder: string, options: OpenStoreOptions): Promise<JournaledStore> {
  await makeFolder(folder)
  const present = parseIdentity((await readText(join(folder, 'store.json'))) ?? '')
  await checkSalvaged(folder, present?.clusterId ?? '', options)
  // Checked before the store is opened, so that a wrong folder is neither formatted nor set aside.
  if (present !== undefined || !existsSync(join(folder, 'journal')))
    checkCluster(folder, present?.clusterId ?? '', options)
  const store = await openOrReplace(folder, present, options)
  try {
    // Check again now that the store is open: if store.json was missing, only the journal has the cluster id.
    checkCluster(folder, store.identity.clusterId, options)
  } catch (error) {
    await store.close()
    throw error
  }
  return store
}

/** Throws DamagedStoreError if a recovered store may have lost confirmed writes, and the broker has no peer that could hold them. */
export function requireWitness(store: LogStore, peers: () => readonly PeerAddress[]): void {
  if ((store.doubt === 'damaged' || store.hasLostWrites) && peers().length === 0)
    throw new DamagedStoreError(
      'The end of the journal is unreadable, and may have held acknowledged records.',
    )
}

/**
 * Keeps a salvaged store away from its former peers, because its logs differ from theirs. It may run only for an unsafe recovery,
 * and only while none of them responds. Throws DataFolderError, or 'would-lose-quorum' if a peer may only be paused.
 */
async function checkSalvaged(
  folder: string,
  clusterId: string,
  { recovery }: OpenStoreOptions,
): Promise<void> {
  const notes = new NotesOnDisk(folder)
  if (!(await notes.has('salvaged'))) return
  const subject = `The data folder ${folder} was salvaged, and cannot rejoin the other brokers of its cluster.`
  if (recovery === undefined)
    throw new DataFolderError(
      `${subject} Stop them all, and run \`synod unsafe-recover\` with this broker's settings.`,
    )
  const { seeds, askHello } = recovery
  const peers = ((await notes.read('salvaged')) ?? []) as PeerAddress[]
  const responding = await respondingBrokers([...peers, ...seeds], clusterId, askHello, () => sleep(RETRY_MS))
  const [running] = responding.keys()
  if (running !== undefined)
    throw new DataFolderError(`${subject} Broker ${running} is running: stop it first.`)
}

/** Adds the last resort to the message of a damaged store that no peer can replace. */
export function withSalvageAdvice(folder: string, damage: string): DamagedStoreError {
  const command = sh`synod salvage ${folder} --to ${`${resolve(folder)}-salvaged`}`
  return new DamagedStoreError(`${damage} To save what is intact and see what is lost, run: ${command}`)
}

/**
 * A value that differs between a data folder and its copies: the journal directory's creation time, or its inode if the file system records
 * none. It uses a directory, because a repair can replace any file.
 */
export async function folderStamp(folder: string): Promise<string> {
  const { birthtimeNs, ino } = await stat(join(folder, 'journal'), { bigint: true })
  return String(birthtimeNs > 0n ? birthtimeNs : ino)
}

function checkCluster(
  folder: string,
  found: string,
  { expectedClusterId: expected, hasPeers }: OpenStoreOptions,
): void {
  if (expected === undefined || found === expected) return
  if (found !== '')
    throw new DataFolderError(
      `The data folder ${folder} belongs to cluster ${found}, but the setting clusterId is ${expected}. Mount the right volume, or correct dataFolder or clusterId.`,
    )
  if (!hasPeers)
    throw new DataFolderError(
      `The data folder ${folder} holds no data of cluster ${expected} (the setting clusterId), and there is no seed to copy it from. Mount the volume, or restore a backup. To give up the data and form a new cluster, remove clusterId.`,
    )
}

async function openOrReplace(
  folder: string,
  present: StoreIdentity | undefined,
  options: OpenStoreOptions,
): Promise<JournaledStore> {
  const { hasPeers, expectedClusterId, canBeRebuilt, warn, ...storeOptions } = options
  let damage = hasPeers ? await fencedReason(folder, present?.storeId) : undefined
  try {
    if (damage === undefined) return await openLevelStore(folder, storeOptions)
  } catch (error) {
    if (!(error instanceof DamagedStoreError)) throw error
    if (!hasPeers) throw withSalvageAdvice(folder, error.message)
    damage = error.message
  }
  if (!(await canBeRebuilt(expectedClusterId ?? present?.clusterId)))
    throw new DamagedStoreError(
      `${damage} The store was left in place, because no seed has a working majority to rebuild it from. Start the other brokers first; if they report the same, restore the missing files or a backup, or see \`synod salvage --help\`.`,
    )
  warn(`${damage} The store is set aside as ${await replace(folder, present?.storeId ?? 'unknown')}.`)
  return openLevelStore(folder, storeOptions)
}

/**
 * Moves the damaged store aside, and returns its new path. It first saves a note, `replaces`, which forbids the new, empty store to
 * bootstrap a cluster, even after a crash. Otherwise brokers whose stores were all damaged at once would form a new, empty cluster.
 */
async function replace(folder: string, storeId: string): Promise<string> {
  await new NotesOnDisk(folder).write('replaces', { storeId })
  return join(folder, await setStoreAside(folder, storeId))
}

async function fencedReason(folder: string, present: string | undefined): Promise<string | undefined> {
  const notes = new NotesOnDisk(folder)
  if (!(await notes.has('fenced'))) return undefined
  const note = (await notes.read('fenced')) as { storeId: string; reason: string } | undefined
  if (note === undefined) return 'The store was fenced, and the file that says why is damaged.'
  return note.storeId === (present ?? note.storeId) ? note.reason : undefined
}

/** How long to wait for a working cluster before giving up on a damaged store. Brokers started together elect a controller by then. */
const WAIT_MS = 20_000
const RETRY_MS = 200

export interface WorkingClusterOptions {
  readonly seeds: readonly PeerAddress[]
  /** The cluster to look for. If undefined or empty, any cluster matches. */
  readonly clusterId: string | undefined
  askHello(address: PeerAddress): Promise<Hello>
  warn(sentence: string): void
}

/** Waits until a seed reports a controller, which shows that the cluster works without this broker's damaged store. */
export async function findWorkingCluster(options: WorkingClusterOptions, waitMs = WAIT_MS): Promise<boolean> {
  if (await isWorking(options)) return true
  options.warn(
    'The store of this broker is damaged. Waiting for a majority of the other brokers before replacing it.',
  )
  const deadlineMs = performance.now() + waitMs
  while (performance.now() < deadlineMs) {
    await sleep(RETRY_MS)
    if (await isWorking(options)) return true
  }
  return false
}

async function isWorking({ seeds, clusterId = '', askHello }: WorkingClusterOptions): Promise<boolean> {
  const answers = await Promise.all(seeds.map((seed) => askHello(seed).catch(() => undefined)))
  return answers.some(
    (hello) => hello?.hasController === true && (clusterId === '' || hello.clusterId === clusterId),
  )
}
