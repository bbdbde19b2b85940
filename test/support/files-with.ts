import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * Text to search a data folder for. It is random, so that neither compression nor the shared prefixes of LevelDB's keys could
 * hide it. Still assert that the search finds it before it is erased.
 */
export function marker(): string {
  return randomBytes(12).toString('hex')
}

/** The files below the folder that contain one of the texts. A running broker may move data meanwhile, so it then starts over. */
export function filesWith(folder: string, ...texts: readonly string[]): string[] {
  const list = () =>
    readdirSync(folder, { recursive: true, withFileTypes: true })
      // Closing a LOCK file would release the lock of a database in this process.
      .filter((entry) => entry.isFile() && entry.name !== 'LOCK')
      .map(({ parentPath, name }) => join(parentPath, name))
  for (;;) {
    try {
      return list().filter((path) => {
        const bytes = readFileSync(path)
        return texts.some((text) => bytes.includes(text))
      })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
}
