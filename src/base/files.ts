import { renameSync, rmSync, writeFileSync } from 'node:fs'
import { open, rename, writeFile } from 'node:fs/promises'

/** Records may be confidential, so only their owner can read data files, exports and backups. */
export const PRIVATE_FILE_MODE = 0o600

/** Writes and syncs `PATH.new`, and then renames it, so that a crash never leaves half a file at `path`. */
export async function replacePrivateFile(path: string, content: string | Uint8Array): Promise<void> {
  await writeFile(`${path}.new`, content, { flush: true, mode: PRIVATE_FILE_MODE })
  await rename(`${path}.new`, path)
}

/** Makes the creation, renaming and removal of files in the folder durable. */
export async function syncFolder(path: string): Promise<void> {
  const folder = await open(path, 'r')
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}

/** Replaces a file by renaming a new one over it, because overwriting it would keep its old permissions. */
export function replaceFileSync(path: string, text: string, mode: number): void {
  rmSync(`${path}.new`, { force: true })
  writeFileSync(`${path}.new`, text, { mode, flag: 'wx' })
  renameSync(`${path}.new`, path)
}
