import { chmod, readdir, readFile, stat, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { createFolderDurably, isGone } from '../../base/files.ts'
import { messageOf } from '../../base/errors.ts'
import { DataFolderError } from './storage-errors.ts'

/** The permissions of the group and of all other users. */
const OTHERS = 0o077
const STICKY = 0o1000

/** Creates the folder if it does not exist, and closes it to other users. Throws DataFolderError on failure. */
export async function makeFolder(path: string): Promise<void> {
  try {
    await createFolderDurably(path)
    await makePrivate(path)
  } catch (error) {
    throw new DataFolderError(`The data folder ${path} cannot be created (${messageOf(error)}).`, {
      cause: error,
    })
  }
}

/**
 * Closes a database to other users, even if the data folder belongs to another user, as a mounted volume often does.
 * The mode of its folder also covers the files that LevelDB creates later.
 */
export async function makeDatabasePrivate(path: string): Promise<void> {
  await makePrivate(path)
  for (const name of await readdir(path).catch(() => [])) await makePrivate(join(path, name))
}

/** Removes other users' access, except from a shared folder such as /tmp. Ignores errors, because some volumes have no modes. */
async function makePrivate(path: string): Promise<void> {
  const mode = (await stat(path).catch(() => undefined))?.mode ?? 0
  if ((mode & OTHERS) !== 0 && (mode & STICKY) === 0) await chmod(path, mode & ~OTHERS).catch(() => {})
}

export async function exists(path: string): Promise<boolean> {
  try {
    await stat(path)
    return true
  } catch (error) {
    if (isGone(error)) return false
    throw error
  }
}

/** Returns undefined if the file does not exist. Throws DataFolderError if it exists but cannot be read. */
export async function readBytes(path: string): Promise<Buffer | undefined> {
  try {
    return await readFile(path)
  } catch (error) {
    if (isGone(error)) return undefined
    throw unreadable(path, error)
  }
}

export async function readText(path: string): Promise<string | undefined> {
  return (await readBytes(path))?.toString()
}

/** A missing folder counts as empty. Throws DataFolderError if it cannot be read. */
export async function namesIn(folder: string): Promise<readonly string[]> {
  try {
    return await readdir(folder)
  } catch (error) {
    if (isGone(error)) return []
    throw unreadable(folder, error)
  }
}

/** The error for a file that cannot be read. An I/O error may be transient, so the file counts as neither missing nor damaged. */
export function unreadable(path: string, cause: unknown): DataFolderError {
  return new DataFolderError(
    `${path} cannot be read (${messageOf(cause)}); nothing was changed, so start the broker again when its disk can be read.`,
    { cause },
  )
}

export interface DiskSpace {
  readonly freeBytes: number
  /** Absent for a store in memory. */
  readonly sizeBytes?: number
  /** The disk counts as full when less than this is free. Absent for a store in memory. */
  readonly reserveBytes?: number
  /** Whether the disk is too full to take writes. */
  readonly full: boolean
}

const MEBIBYTE = 1024 * 1024

/**
 * LevelDB loses acknowledged writes on a full disk, so the disk counts as full once less than this share is free. The
 * lower bound leaves a small disk room for its next compaction. The upper bound avoids waste on a large disk.
 */
const FULL_SHARE = 1 / 20
const FULL_BYTES_MIN = 512 * MEBIBYTE
const FULL_BYTES_MAX = 10 * 1024 * MEBIBYTE
/**
 * Hysteresis: a full disk needs this multiple of the threshold to recover, because compactions make free space vary.
 */
const RECOVERY_FACTOR = 1.2

function reserveOf(totalBytes: number): number {
  return Math.min(Math.max(totalBytes * FULL_SHARE, FULL_BYTES_MIN), FULL_BYTES_MAX)
}

export function isFull(freeBytes: number, totalBytes: number, wasFull: boolean): boolean {
  const bound = reserveOf(totalBytes)
  return freeBytes < (wasFull ? bound * RECOVERY_FACTOR : bound)
}

/** Returns a function that measures the free space on the folder's disk. */
export function spaceOf(folder: string): () => Promise<DiskSpace> {
  let full = false
  return async () => {
    const { bavail, blocks, bsize } = await statfs(folder)
    const freeBytes = bavail * bsize
    const sizeBytes = blocks * bsize
    full = isFull(freeBytes, sizeBytes, full)
    return { freeBytes, sizeBytes, reserveBytes: reserveOf(sizeBytes), full }
  }
}
