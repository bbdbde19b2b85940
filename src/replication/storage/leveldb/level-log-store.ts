import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { writeFileDurably } from '../../../base/files.ts'
import { storeId } from '../../../base/ids.ts'
import { exists, makeDatabasePrivate, makeFolder, readText, spaceOf } from '../folder.ts'
import { formatIdentity, parseIdentity, type IdentityFile } from '../identity.ts'
import { JournaledStore } from '../journaled-store.ts'
import type { StoreIdentity } from '../log-store.ts'
import { NotesOnDisk, raiseDoubt } from '../notes.ts'
import type { StoreFiles, StoreOptions } from '../options.ts'
import { clearSetAside, keepDamagedLog } from '../recovery/set-aside.ts'
import { DamagedStoreError, DataFolderError, indexDamageOf } from '../storage-errors.ts'
import { CrashLoopGuard, isCorruption } from './crash-loop-guard.ts'
import { LevelDerivedDatabase } from './level-derived.ts'
import { openLevelIndex } from './level-index.ts'
import { LevelKeyValue, rejectIfLocked, type LevelOptions } from './level-key-value.ts'
import { doubtOfLogs } from './level-log-file.ts'
import { findMalformedTables } from './level-tables.ts'
import { rewriteFlawed, verifyDatabase } from './verify-database.ts'

const MEBIBYTE = 1024 * 1024
const JOURNAL = {
  /** Writes stall while a full buffer is flushed to a table, so a small buffer keeps stalls short. */
  writeBufferBytes: 4 * MEBIBYTE,
  cacheBytes: 8 * MEBIBYTE,
  isSequential: true,
  damaged: (reason: string) => new DamagedStoreError(`LevelDB cannot read the journal (${reason}).`),
}
type Supplied = 'randomStoreId' | 'nowMs' | 'schedule' | 'space'
/** The clock, timers, randomness and disk space default to those of the system. */
export type LevelStoreOptions = Omit<StoreOptions, Supplied> & Partial<Pick<StoreOptions, Supplied>>

/**
 * Opens the store in the folder, or formats a new one. `journal/` and `index/` are LevelDB databases, and `store.json` says
 * whose they are. Throws DataFolderError if the folder is in use, is inaccessible, or belongs to another broker.
 * Throws DamagedStoreError if its contents are corrupt or inconsistent.
 */
export async function openLevelStore(folder: string, options: LevelStoreOptions): Promise<JournaledStore> {
  const notes = new NotesOnDisk(folder)
  const guard = new CrashLoopGuard(notes)
  const files = await openFiles(folder, options, notes, guard)
  try {
    return await JournaledStore.open(files, {
      randomStoreId: () => storeId(randomBytes(16).toString('hex')),
      nowMs: () => performance.now(),
      schedule: (run, delayMs) => void setTimeout(run, delayMs).unref(),
      space: spaceOf(folder),
      ...options,
      onFailure: (error) => void guard.failed(error).then(() => options.onFailure(failureOf(folder, error))),
    })
  } catch (error) {
    await files.journal.close()
    await files.index.close()
    if (error instanceof DamagedStoreError)
      throw new DamagedStoreError(`${folder}: ${error.message}`, { cause: error })
    if (error instanceof DataFolderError)
      throw new DataFolderError(`${folder}: ${error.message}`, { cause: error })
    throw error
  }
}

async function openFiles(
  folder: string,
  options: Pick<StoreOptions, 'onWarning'>,
  notes: NotesOnDisk,
  guard: CrashLoopGuard,
): Promise<StoreFiles> {
  const identity = new IdentityFileOnDisk(join(folder, 'store.json'))
  const hasFile = (await readText(join(folder, 'store.json'))) !== undefined
  const journalFolder = join(folder, 'journal')
  const hasJournal = await exists(journalFolder)
  if (hasFile && !hasJournal) {
    throw new DamagedStoreError(`${folder}: the journal is missing, although store.json exists.`)
  }
  const indexFolder = join(folder, 'index')
  // The store already exists if there is a store.json, or an index beside the journal. LevelDB must then not create an empty journal.
  const isFormatted = hasFile || (hasJournal && (await exists(indexFolder)))
  const warn = (sentence: string) => options.onWarning?.(sentence)
  await makeFolder(folder)
  if (isFormatted) await prepareJournal(folder, notes, warn, { checksKeys: await guard.begin() })
  const journal = await openDatabase(folder, journalFolder, {
    ...JOURNAL,
    mayCreate: !isFormatted,
    onClosed: () => guard.end(),
  })
  guard.endLater()
  try {
    // The index is synced so that it proves after a power cut how far the journal had come (rule J2 in ../DESIGN.md).
    const index = await openLevelIndex(indexFolder, { mustExist: isFormatted, syncsAll: true, warn })
    for (const database of [journalFolder, indexFolder]) await makeDatabasePrivate(database)
    const keys = new LevelDerivedDatabase(join(folder, 'keys'), warn)
    return {
      journal,
      index: index.database,
      keys,
      identity,
      notes,
      setIndexAside: () => index.setAside(),
      clearSetAside: () => clearSetAside(folder),
    }
  } catch (error) {
    await journal.close()
    if (error instanceof DataFolderError) throw error
    throw new DataFolderError(`The data folder ${folder} cannot be read (${String(error)}).`, {
      cause: error,
    })
  }
}

/** Makes it safe for LevelDB to open the journal. The evidence of a loss becomes durable before the file that shows it is replaced. */
async function prepareJournal(
  folder: string,
  notes: NotesOnDisk,
  warn: (sentence: string) => void,
  { checksKeys }: { readonly checksKeys: boolean },
): Promise<void> {
  const journal = await verifyDatabase(join(folder, 'journal'), checksKeys ? findMalformedTables : undefined)
  if ('damage' in journal)
    throw new DamagedStoreError(`The journal in ${folder} cannot be opened (${journal.damage}).`)
  const doubt = doubtOfLogs(journal.logs)
  if (doubt !== undefined) await raiseDoubt(notes, doubt)
  for (const { path, damagedAfter } of journal.logs) {
    if (damagedAfter === undefined) continue
    const copy = await keepDamagedLog(folder, path)
    warn(
      `A part of ${path} is damaged. The broker skips that part, and keeps the file as ${copy}. See docs/guides/damage.md.`,
    )
  }
  await rewriteFlawed(journal, warn)
}

/** LevelDB's errors only name a file. This adds what they mean for the broker. */
function failureOf(folder: string, error: Error): Error {
  if (indexDamageOf(error) !== undefined) {
    return new DataFolderError(
      `The index in ${folder} is damaged, and is rebuilt at the next start (${error.message}).`,
      { cause: error },
    )
  }
  const isFromLevel = 'code' in error && String(error.code).startsWith('LEVEL_')
  if (!isFromLevel) return error
  if (isCorruption(error))
    return new DataFolderError(
      `A file in the data folder ${folder} is damaged (${error.message}). Start the broker again: it then checks its files, and says what to do.`,
      { cause: error },
    )
  return new DataFolderError(`The data folder ${folder} cannot be written (${error.message}).`, {
    cause: error,
  })
}

/** Errors on opening that indicate corrupt files. I/O and permission errors may be transient. */
const CORRUPTION = /Corruption|No such file|does not exist/

/** Opens the journal database. Never runs LevelDB's repair, which brings deleted keys back and drops others. */
async function openDatabase(folder: string, path: string, settings: LevelOptions): Promise<LevelKeyValue> {
  try {
    return await LevelKeyValue.open(path, settings)
  } catch (error) {
    rejectIfLocked(path, error)
    const reason =
      error instanceof Error && error.cause instanceof Error ? error.cause.message : String(error)
    const sentence = `The journal in ${folder} cannot be opened (${reason}).`
    // Corruption is permanent, so the Paxos promises in this journal are lost (docs/explanation/protocol-disks.md#lost-writes).
    if (CORRUPTION.test(reason)) throw new DamagedStoreError(sentence, { cause: error })
    throw new DataFolderError(sentence, { cause: error })
  }
}

/** The file store.json. */
class IdentityFileOnDisk implements IdentityFile {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  async read(): Promise<StoreIdentity | undefined> {
    const text = await readText(this.#path)
    if (text === undefined) return undefined
    const identity = parseIdentity(text)
    if (identity === undefined)
      throw new DamagedStoreError(`${this.#path} cannot be read as a store's identity.`)
    return identity
  }

  async write(identity: StoreIdentity): Promise<void> {
    await writeFileDurably(this.#path, `${formatIdentity(identity)}\n`)
  }
}
