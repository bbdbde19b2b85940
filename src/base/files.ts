// The one way to change files so that the change survives a power cut. The linter keeps other modules from writing files themselves.
import { mkdir, open, realpath, rename, rm, stat, writeFile, type FileHandle } from 'node:fs/promises'
import { dirname } from 'node:path'
import { codeOf } from './errors.ts'

/** Records may be confidential, so only their owner can read data files, exports and backups. */
const PRIVATE_FILE_MODE = 0o600
const PRIVATE_FOLDER_MODE = 0o700
/** Errors for a folder that this user may not list, or whose file system cannot sync folders. */
const CANNOT_SYNC_FOLDER = /^(?:EACCES|EPERM|EINVAL)$/

export interface DurableWriteOptions {
  /** By default, only the owner can read the file. */
  readonly mode?: number
  /** Also creates the folders on the path that are missing. */
  readonly createsFolder?: boolean
  /** The file is not replaced once `check` throws. `signal` interrupts the writing. */
  readonly limit?: { readonly signal: AbortSignal; check(): void }
}

/** The latest unfinished write of each path. Writes of one path take turns, because they share a temporary file. */
const writes = new Map<string, Promise<void>>()

/** Creates or replaces a file. A crash leaves the old content or the new one, and perhaps `PATH.new`. */
export function writeFileDurably(
  path: string,
  content: string | Uint8Array,
  options: DurableWriteOptions = {},
): Promise<void> {
  const run = () => replaceFile(path, content, options)
  const write = writes.get(path)?.then(run, run) ?? run()
  writes.set(path, write)
  return write.finally(() => {
    if (writes.get(path) === write) writes.delete(path)
  })
}

async function replaceFile(
  path: string,
  content: string | Uint8Array,
  { mode = PRIVATE_FILE_MODE, createsFolder = false, limit }: DurableWriteOptions,
): Promise<void> {
  const temporary = `${path}.new`
  if (createsFolder) await mkdir(dirname(path), { recursive: true, mode: PRIVATE_FOLDER_MODE })
  try {
    // A leftover file would keep its permissions.
    await rm(temporary, { force: true })
    limit?.check()
    await writeFile(temporary, content, { flush: true, flag: 'wx', mode, signal: limit?.signal })
    limit?.check()
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => {})
    throw error
  }
  await (createsFolder ? syncParents(path).catch(unlessMissing) : syncFolder(dirname(path)))
}

/** Opens a private file that is too large to write at once. Its name is durable, and the caller syncs what it writes. */
export async function openFileDurably(path: string, flags: 'w' | 'wx' | 'r+'): Promise<FileHandle> {
  const file = await open(path, flags, PRIVATE_FILE_MODE)
  try {
    await syncFolder(dirname(path))
    return file
  } catch (error) {
    await file.close()
    throw error
  }
}

/** Creates a folder and its parents, unless they exist. By default, only the owner can enter the new ones. */
export async function createFolderDurably(path: string, mode = PRIVATE_FOLDER_MODE): Promise<void> {
  await mkdir(path, { recursive: true, mode })
  await syncParents(path)
}

/** Moves a file or a folder within one file system. */
export async function renameDurably(from: string, to: string): Promise<void> {
  await rename(from, to)
  for (const folder of new Set([dirname(to), dirname(from)])) await syncFolder(folder)
}

/** Removes a file, or with `recursive` a folder and its contents. The path need not exist. */
export async function removeDurably(path: string, { recursive = false } = {}): Promise<void> {
  await rm(path, { recursive, force: true })
  await syncFolder(dirname(path)).catch(unlessMissing)
}

/** Makes the creation, renaming and removal of files in the folder durable. Use it after a library has changed the folder. */
export async function syncFolder(path: string): Promise<void> {
  let folder: FileHandle | undefined
  try {
    folder = await open(path, 'r')
    await folder.sync()
  } catch (error) {
    if (!CANNOT_SYNC_FOLDER.test(codeOf(error))) throw error
  } finally {
    await folder?.close()
  }
}

/** Syncs all folders above the path on its file system. Even one that existed may not be durable, if another process has just created it. */
async function syncParents(path: string): Promise<void> {
  const { dev } = await stat(path)
  for (let each = await realpath(path); each !== dirname(each); each = dirname(each)) {
    if ((await stat(dirname(each))).dev !== dev) return
    await syncFolder(dirname(each))
  }
}

/** Whether the error says that a file or folder does not exist. */
export function isGone(error: unknown): boolean {
  return codeOf(error) === 'ENOENT'
}

/** Rethrows any error other than that of a missing file. */
export function unlessMissing(error: unknown): undefined {
  if (!isGone(error)) throw error
}
