import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isGone, unreadable } from '../folder.ts'

/** What LevelDB reads to its end when it opens a database. */
const READ_AT_OPEN = /^(?:CURRENT|MANIFEST-\d+|\d+\.log)$/
const PART_BYTES = 256 * 1024

/**
 * Reads what LevelDB reads when it opens the database in this folder; to be called before that. LevelDB takes an error of the
 * disk for the end of a log, says nothing, and deletes the log with all that it did not read. After this its own reading comes
 * from the system's cache. Throws DataFolderError when a file cannot be read to its end.
 */
export async function readLogs(folder: string): Promise<void> {
  const part = Buffer.allocUnsafe(PART_BYTES)
  for (const name of await namesIn(folder))
    if (READ_AT_OPEN.test(name)) await readToEnd(join(folder, name), part)
}

async function namesIn(folder: string): Promise<readonly string[]> {
  try {
    return await readdir(folder)
  } catch (error) {
    if (isGone(error)) return []
    throw unreadable(folder, error)
  }
}

async function readToEnd(path: string, part: Buffer): Promise<void> {
  try {
    const file = await open(path, 'r')
    try {
      for (let count = 1; count > 0;) count = (await file.read(part)).bytesRead
    } finally {
      await file.close()
    }
  } catch (error) {
    // Another broker that uses the folder has deleted it, and LevelDB will tell of that one.
    if (!isGone(error)) throw unreadable(path, error)
  }
}
