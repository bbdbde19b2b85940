import { constants } from 'node:fs'
import { open, readdir, rmdir, stat, unlink } from 'node:fs/promises'
import { dirname, join, posix, resolve } from 'node:path'
import { inParts } from '../collections.ts'
import { codeOf, messageOf } from '../errors.ts'
import { removeDurably, unlessMissing, writeFileDurably } from '../files.ts'
import { FILE_BYTES_MAX, StoreError, type ByteRange, type ObjectStore, type StoredFile } from './store.ts'
import { withTimeLimit, type TimeLimit } from './time-limit.ts'

/** Node has four threads for files. A folder that hangs keeps those that it has, and LevelDB needs the others. */
const RUNNING_MAX = 2
/** How often a `put` creates its folder, which a concurrent `remove` may find empty and delete. */
const FOLDER_ATTEMPTS = 10
const STATS_PER_OPERATION = 256
const TEMPORARY = /^(?:ESTALE|ETIMEDOUT|EAGAIN|EMFILE|ENFILE)$/
const FULL_HINT = 'The folder is full. Free some space there.'
const HINTS: Readonly<Record<string, string>> = {
  ENOSPC: FULL_HINT,
  EDQUOT: FULL_HINT,
  EROFS: 'The folder is read-only. Mount it for writing.',
}

/** It makes one system call at a time. */
interface Operation {
  /** The file that it changes, if any. */
  readonly changed: string | undefined
  start(): void
}

/** A store in a folder, which may be on a network file system. Only this user can read its files. */
export class FolderStore implements ObjectStore {
  readonly target: string
  readonly #root: string
  /** An operation stays here after its time limit, until its system call returns. */
  readonly #running = new Set<Operation>()
  readonly #waiting = new Set<Operation>()

  constructor(target: string) {
    this.target = target
    this.#root = resolve(target)
  }

  put(name: string, bytes: Uint8Array, timeoutMs?: number): Promise<void> {
    return this.#run(name, timeoutMs, async (limit) => {
      const path = join(this.#root, name)
      for (let attempt = 1; ; attempt++) {
        try {
          return await writeFileDurably(path, bytes, { createsFolder: true, limit })
        } catch (error) {
          if (codeOf(error) !== 'ENOENT' || attempt === FOLDER_ATTEMPTS) throw error
        }
      }
    })
  }

  get(name: string, range?: ByteRange, timeoutMs?: number): Promise<Buffer | undefined> {
    return this.#run(undefined, timeoutMs, async () => {
      // Opening a pipe would otherwise wait for a writer.
      const flags = constants.O_RDONLY | constants.O_NONBLOCK
      const file = await open(join(this.#root, name), flags).catch(unlessMissing)
      if (file === undefined) return undefined
      try {
        const stats = await file.stat()
        const { position, bytes: wanted } = range ?? { position: 0, bytes: Infinity }
        const size = Math.max(0, Math.min(wanted, stats.size - position))
        if (!stats.isFile() || size > FILE_BYTES_MAX)
          throw new Error(`${name} is too large, or not a regular file`)
        const bytes = Buffer.allocUnsafe(size)
        for (let at = 0; at < size;) {
          const { bytesRead } = await file.read(bytes, at, size - at, position + at)
          if (bytesRead === 0) return bytes.subarray(0, at)
          at += bytesRead
        }
        return bytes
      } finally {
        await file.close()
      }
    })
  }

  /** Skips files that are deleted meanwhile. A long list takes many operations, so that reads need not wait for its end. */
  async list(folder: string): Promise<StoredFile[]> {
    const files: StoredFile[] = []
    const folders = [folder]
    for (const parent of folders) {
      const read = () => readdir(join(this.#root, parent)).catch(unlessMissing)
      for (const entries of inParts((await this.#run(undefined, undefined, read)) ?? [], STATS_PER_OPERATION))
        await this.#run(undefined, undefined, async () => {
          for (const entry of entries) {
            const name = posix.join(parent, entry)
            // The target may be the root of a file system, where only root can read this folder.
            if (name === 'lost+found') continue
            const stats = await stat(join(this.#root, name)).catch(unlessMissing)
            if (stats?.isDirectory() === true) folders.push(name)
            else if (stats !== undefined) files.push({ name, bytes: stats.size, modifiedMs: stats.mtimeMs })
          }
        })
    }
    return files
  }

  /** Also removes the folders below the target that become empty. */
  remove(name: string): Promise<void> {
    return this.#run(name, undefined, async (limit) => {
      const path = join(this.#root, name)
      await unlink(`${path}.new`).catch(unlessMissing)
      limit.check()
      // An erased record must not return after a power failure.
      await removeDurably(path)
      try {
        for (let each = dirname(path); each.length > this.#root.length; each = dirname(each))
          await rmdir(each).catch(unlessMissing)
      } catch {
        // The folder still has files.
      }
    })
  }

  /** Snapshots of the file system are invisible from here. */
  async keepsVersions(): Promise<boolean> {
    return false
  }

  #run<Result>(
    changed: string | undefined,
    timeoutMs: number | undefined,
    work: (limit: TimeLimit) => Promise<Result>,
  ): Promise<Result> {
    return withTimeLimit(this.target, timeoutMs, async (limit) => {
      const operation = await this.#turn(changed, limit.signal)
      try {
        limit.check()
        return await work(limit)
      } catch (cause) {
        const message = `${this.target} cannot be ${changed === undefined ? 'read' : 'written'}: ${messageOf(cause)}.`
        if (TEMPORARY.test(codeOf(cause))) throw new StoreError('temporary', message, { cause })
        const hint = HINTS[codeOf(cause)] ?? 'The target must be a folder that this user may use.'
        throw new StoreError('refused', message, { hint, cause })
      } finally {
        this.#running.delete(operation)
        this.#startWaiting()
      }
    })
  }

  #turn(changed: string | undefined, signal: AbortSignal): Promise<Operation> {
    return new Promise((start, reject) => {
      const operation: Operation = { changed, start: () => start(operation) }
      signal.addEventListener('abort', () => void (this.#waiting.delete(operation) && reject(signal.reason)))
      this.#waiting.add(operation)
      this.#startWaiting()
    })
  }

  #startWaiting(): void {
    for (const operation of this.#waiting) {
      if (this.#running.size === RUNNING_MAX) return
      // A retry must not share its temporary file with an attempt that still hangs.
      const { changed } = operation
      if (changed !== undefined && [...this.#running].some((other) => other.changed === changed)) continue
      this.#waiting.delete(operation)
      this.#running.add(operation)
      operation.start()
    }
  }
}
