import { existsSync, readFileSync } from 'node:fs'
import { open, rename, rm, writeFile, type FileHandle } from 'node:fs/promises'
import { CommandError, EXIT } from '../process/errors.ts'

/** The records of one partition that are not exported yet. */
export interface ExportRange {
  readonly partition: number
  nextOffset: number
  /** Exclusive. */
  readonly untilOffset: number
}

/** Stored next to the export file until the export is complete. */
export interface ExportProgress {
  readonly topic: string
  /** Distinguishes a re-created topic with the same name. */
  readonly topicId: string
  readonly ranges: readonly ExportRange[]
  /** The file size at the checkpoint. Resuming truncates the file to this size. */
  readonly bytes: number
}

/** After a crash, about this many bytes at most are exported again. */
const CHECKPOINT_BYTES = 16 * 1024 * 1024
/** Records may be confidential, so only their owner can read the files. */
const PRIVATE = 0o600

function progressFile(file: string): string {
  return `${file}.progress`
}

/** The progress of an interrupted export, if there is one. Errors: `dataFolder` if it is unreadable. */
export function readProgress(file: string): ExportProgress | undefined {
  const path = progressFile(file)
  if (!existsSync(path)) return undefined
  try {
    const progress = JSON.parse(readFileSync(path, 'utf8')) as ExportProgress
    if (Array.isArray(progress.ranges) && Number.isSafeInteger(progress.bytes)) return progress
  } catch {
    // Reported below, like any other invalid content.
  }
  throw new CommandError(EXIT.dataFolder, `${path} is not a valid progress file.`, {
    hint: `Remove it and ${file}, and export again.`,
  })
}

/** An export file that can be resumed after a crash at any moment. */
export class ExportFile {
  readonly #path: string
  readonly #handle: FileHandle
  #saved: ExportProgress
  #bytes: number

  private constructor(path: string, saved: ExportProgress, handle: FileHandle) {
    this.#path = path
    this.#handle = handle
    this.#saved = saved
    this.#bytes = saved.bytes
  }

  /** Never overwrites a file. Saves the progress first, because a file without progress counts as complete. */
  static async create(path: string, progress: ExportProgress): Promise<ExportFile> {
    if (existsSync(path))
      throw new CommandError(EXIT.usage, `${path} already exists.`, {
        hint: 'Choose another file, or continue an interrupted export with --resume.',
      })
    try {
      await writeProgress(path, progress)
      return new ExportFile(path, progress, await open(path, 'wx', PRIVATE))
    } catch (error) {
      throw unwritable(path, error)
    }
  }

  static async resume(path: string, progress: ExportProgress): Promise<ExportFile> {
    // The export may have been interrupted before it created the file.
    const handle = await open(path, progress.bytes === 0 ? 'w' : 'r+', PRIVATE).catch((error: unknown) => {
      throw unwritable(path, error, `Remove ${progressFile(path)} to export it again.`)
    })
    const { size } = await handle.stat()
    if (size < progress.bytes) {
      await handle.close()
      throw new CommandError(
        EXIT.dataFolder,
        `${path} is shorter than it was when the export was interrupted.`,
        { hint: `Remove it and ${progressFile(path)}, and export again.` },
      )
    }
    await handle.truncate(progress.bytes)
    return new ExportFile(path, progress, handle)
  }

  async write(lines: readonly string[]): Promise<void> {
    const bytes = Buffer.from(`${lines.join('\n')}\n`)
    // A write may be partial.
    for (let at = 0; at < bytes.length;) {
      const { bytesWritten } = await this.#handle.write(bytes, at, bytes.length - at, this.#bytes + at)
      at += bytesWritten
    }
    // Count only complete writes, so that a checkpoint after a failed write excludes its partial lines.
    this.#bytes += bytes.length
  }

  get isCheckpointDue(): boolean {
    return this.#bytes - this.#saved.bytes >= CHECKPOINT_BYTES
  }

  /** Syncs the file and saves the remaining ranges. */
  async checkpoint(ranges: readonly ExportRange[]): Promise<void> {
    await this.#handle.datasync()
    this.#saved = { ...this.#saved, ranges, bytes: this.#bytes }
    await writeProgress(this.#path, this.#saved)
  }

  async finish(): Promise<void> {
    await this.#handle.datasync()
    await rm(progressFile(this.#path), { force: true })
  }

  close(): Promise<void> {
    return this.#handle.close()
  }
}

/** Replaces the progress file atomically. */
async function writeProgress(path: string, progress: ExportProgress): Promise<void> {
  const draft = `${progressFile(path)}.new`
  await writeFile(draft, JSON.stringify(progress), { flush: true, mode: PRIVATE })
  await rename(draft, progressFile(path))
}

function unwritable(path: string, cause: unknown, hint?: string): CommandError {
  return new CommandError(EXIT.dataFolder, `${path} cannot be written: ${String(cause)}.`, { hint, cause })
}
