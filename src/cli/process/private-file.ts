import { rename, writeFile } from 'node:fs/promises'

/** Records may be confidential, so only their owner can read exports and backups. */
export const PRIVATE_FILE_MODE = 0o600

/** Writes and syncs `PATH.new`, and then renames it, so that a crash never leaves half a file at `path`. */
export async function replacePrivateFile(path: string, content: string | Uint8Array): Promise<void> {
  await writeFile(`${path}.new`, content, { flush: true, mode: PRIVATE_FILE_MODE })
  await rename(`${path}.new`, path)
}
