import { mkdir, readdir, readFile, rm, rmdir, stat } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { syncFolder, replacePrivateFile } from '../../../base/files.ts'
import { codeOf, messageOf } from '../../../base/errors.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { FILE_BYTES_MAX, type BackupStore, type StoredFile } from './store.ts'

export class FolderStore implements BackupStore {
  readonly target: string

  constructor(target: string) {
    this.target = target
  }

  put(name: string, bytes: Uint8Array): Promise<void> {
    return this.#explained('written', async () => {
      const path = resolve(this.target, name)
      const created = await mkdir(dirname(path), { recursive: true, mode: 0o700 })
      await replacePrivateFile(path, bytes)
      // After a power failure, a file exists only if each folder on its path was synced.
      for (let each = path; each !== dirname(created ?? path); each = dirname(each))
        await syncFolder(dirname(each))
    })
  }

  get(name: string): Promise<Buffer | undefined> {
    return this.#explained('read', async () => {
      const path = join(this.target, name)
      const stats = await stat(path).catch(unlessMissing)
      // Reading a link to a device or a pipe would never end.
      if (stats !== undefined && (!stats.isFile() || stats.size > FILE_BYTES_MAX))
        throw new Error(`${name} is too large, or not a regular file`)
      return readFile(path).catch(unlessMissing)
    })
  }

  list(folder: string): Promise<StoredFile[]> {
    return this.#explained('read', () => this.#filesBelow(folder))
  }

  remove(name: string): Promise<void> {
    return this.#explained('written', async () => {
      await rm(join(this.target, name), { force: true })
      // Remove a backup's block folder together with its last block.
      if (dirname(name).includes('/')) await rmdir(join(this.target, dirname(name))).catch(() => undefined)
    })
  }

  /** Lists files recursively, and skips any that a concurrent backup deletes meanwhile. */
  async #filesBelow(folder: string): Promise<StoredFile[]> {
    const files: StoredFile[][] = []
    for (const entry of (await readdir(join(this.target, folder)).catch(unlessMissing)) ?? []) {
      const name = `${folder}/${entry}`
      const stats = await stat(join(this.target, name)).catch(unlessMissing)
      if (stats?.isDirectory() === true) files.push(await this.#filesBelow(name))
      else if (stats !== undefined) files.push([{ name, bytes: stats.size, modifiedMs: stats.mtimeMs }])
    }
    return files.flat()
  }

  #explained<Result>(verb: 'read' | 'written', work: () => Promise<Result>): Promise<Result> {
    return work().catch((cause: unknown) => {
      throw new CommandError(EXIT.dataFolder, `${this.target} cannot be ${verb}: ${messageOf(cause)}.`, {
        hint: 'The target must be a folder that this user may use, with enough free space.',
        cause,
      })
    })
  }
}

function unlessMissing(error: unknown): undefined {
  if (codeOf(error) !== 'ENOENT') throw error
}
