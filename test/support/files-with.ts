import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { constants, inflateRawSync } from 'node:zlib'

const GZIP = { magic: Buffer.from('1f8b0800', 'hex'), headerBytes: 10 }

/**
 * Text to search a data folder for. It is random, so that neither compression nor the shared prefixes of LevelDB's keys could
 * hide it. Still assert that the search finds it before it is erased.
 */
export function marker(): string {
  return randomBytes(12).toString('hex')
}

/** Whether the bytes contain one of the texts, either as it is or inside a gzip stream, as in a packed batch. */
export function hasText(bytes: Buffer, ...texts: readonly string[]): boolean {
  if (texts.some((text) => bytes.includes(text))) return true
  for (let at = bytes.indexOf(GZIP.magic); at >= 0; at = bytes.indexOf(GZIP.magic, at + 1))
    try {
      const inflated = inflateRawSync(bytes.subarray(at + GZIP.headerBytes), {
        finishFlush: constants.Z_SYNC_FLUSH,
      })
      if (texts.some((text) => inflated.includes(text))) return true
    } catch {
      // Other data can look like the beginning of a stream.
    }
  return false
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
      return list().filter((path) => hasText(readFileSync(path), ...texts))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }
}
