import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isGone, unreadable } from '../folder.ts'

/** Files that LevelDB reads completely when it opens a database. */
const READ_AT_OPEN = /^(?:CURRENT|MANIFEST-\d+|\d+\.log)$/
const PART_BYTES = 256 * 1024

/**
 * Loads the database's logs into the page cache. Call it before opening the database: LevelDB treats an I/O error as
 * the end of a log, and silently deletes the unread rest. Throws DataFolderError if a file cannot be read completely.
 */
export async function preloadLogs(folder: string): Promise<void> {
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
    // A file disappears if another broker is using the folder. LevelDB will report the held lock.
    if (!isGone(error)) throw unreadable(path, error)
  }
}
