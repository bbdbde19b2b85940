import { existsSync, readFileSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import type { Schemas } from 'synod-client/api'
import { openFileDurably, removeDurably, writeFileDurably } from '../../base/files.ts'
import { plural } from '../../base/display/words.ts'
import { checkSameHistory, getTopic, historyOf, fetchPartitionPage, resolveOffset } from '../client/calls.ts'
import type { ClusterClient } from '../client/cluster-client.ts'
import { withRetries } from '../client/retry.ts'
import { chosenSelection, type SelectionOptions } from '../client/selection.ts'
import { parseOffsets } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { recordProgressBar } from '../process/progress-bar.ts'

export interface ExportOptions extends SelectionOptions {
  readonly cluster: ClusterClient
  readonly json?: boolean
  readonly from: string
  readonly until: string
  readonly partition?: number
  readonly output?: string
  readonly resume?: boolean
  readonly local?: boolean
  readonly retryFor: number
}

/** A stream does not report the offsets that a selection skips. So that progress is saved, each one covers at most this many. */
const SELECTED_OFFSETS = 100_000

/** Exports a topic as JSON lines. Exit codes: `usage` if the file exists or options conflict, `refused` if records get trimmed. */
export async function exportTopic(name: string, options: ExportOptions, output: Output): Promise<void> {
  const { output: path, resume = false } = options
  const cluster = options.cluster.with({ retry: { forMs: options.retryFor, note: output.note } })
  if (path === undefined && resume) throw new CommandError(EXIT.usage, '--resume requires --output.')
  const saved = path !== undefined && resume ? readProgress(path) : undefined
  if (path !== undefined && resume && saved === undefined && existsSync(path))
    return output.note(`Nothing to do: ${path} is complete.`)
  const topic = await getTopic(cluster, name)
  if (saved !== undefined && (saved.topicId !== topic.id || saved.topic !== name))
    throw new CommandError(
      EXIT.refused,
      `${path} is an export of another topic, not of the current ${name}.`,
      { hint: 'Export into a new file.' },
    )
  const progress = saved ?? (await planExport(topic, { ...options, cluster }))
  const history = { id: progress.topicId, term: progress.term ?? progress.topicId }
  const ends = progress.ranges.map(({ partition, untilOffset }) => [partition, untilOffset] as const)
  if (saved !== undefined) await checkSameHistory(cluster, name, history, ends, 'Export into a new file.')
  let file: ExportFile | undefined
  if (path !== undefined)
    file = await (saved === undefined ? ExportFile.create(path, progress) : ExportFile.resume(path, saved))
  try {
    const checkHistory = () =>
      checkSameHistory(cluster, name, history, ends, 'The output may mix old and new records. Export again.')
    const recordCount = await copy(progress, file, options, output).catch(async (error: unknown) => {
      if (error instanceof CommandError && error.exitCode === EXIT.refused) await checkHistory()
      throw error
    })
    await checkHistory()
    if (file === undefined) return
    await file.finish()
    output.line(
      options.json === true
        ? JSON.stringify({ topic: name, file: path, recordCount })
        : `Wrote ${plural(recordCount, 'record')} of ${name} into ${path}.`,
    )
  } finally {
    await file?.close()
  }
}

/** Resolves both ends to offsets first, so that records appended later are not exported. */
async function planExport(topic: Schemas['Topic'], options: ExportOptions): Promise<ExportProgress> {
  const selection = chosenSelection(options)
  const offsetOf = async (partition: number, position: string, ifUnlisted: string): Promise<number> => {
    if (selection !== undefined && /^-\d/.test(position)) {
      // With a selection, -N means the last N matching records, so read a page to find the first of them.
      const page = await fetchPartitionPage(
        options.cluster,
        { topic: topic.name, partition },
        { from: position, limit: 1 },
        selection,
      )
      if (page.olderMayExist === true)
        throw new CommandError(
          EXIT.refused,
          `The broker stopped searching partition ${partition} before it had the last ${position.slice(1)} matches.`,
          {
            hint: `Name a time or an offset instead of ${position}.`,
          },
        )
      return page.lines[0]?.record.offset ?? page.nextOffset
    }
    const listed = parseOffsets(position)
    const at = listed === undefined ? position : ifUnlisted
    const query = { at, consistency: options.local === true ? 'local' : 'linearizable' } as const
    return listed?.get(partition) ?? resolveOffset(options.cluster, { topic: topic.name, partition }, query)
  }
  const ranges: ExportRange[] = []
  const all = topic.partitions.map(({ partition }) => partition)
  for (const partition of options.partition === undefined ? all : [options.partition]) {
    const nextOffset = await offsetOf(partition, options.from, 'earliest')
    const untilOffset = await offsetOf(partition, options.until, 'latest')
    // A stream would wait for an offset that does not exist yet.
    const end = options.until === 'latest' ? untilOffset : await offsetOf(partition, 'latest', 'latest')
    if (untilOffset > end)
      throw new CommandError(EXIT.tryAgain, `Partition ${partition} of ${topic.name} ends at ${end}.`, {
        hint: `It has no records up to offset ${untilOffset} yet. Choose a lower --until, or leave it out.`,
      })
    ranges.push({ partition, nextOffset, untilOffset: Math.max(nextOffset, untilOffset) })
  }
  return { topic: topic.name, topicId: topic.id, term: historyOf(topic).term, selection, ranges, bytes: 0 }
}

/** Writes one partition after another, resuming streams that break. Returns the number of records. */
async function copy(
  { topic, selection, ranges }: ExportProgress,
  file: ExportFile | undefined,
  options: ExportOptions,
  output: Output,
): Promise<number> {
  const total = ranges.reduce((sum, { nextOffset, untilOffset }) => sum + untilOffset - nextOffset, 0)
  const bar = file === undefined && process.stdout.isTTY ? undefined : recordProgressBar(total)
  let recordCount = 0
  let offsetCount = 0
  const advance = (range: ExportRange, nextOffset: number): void => {
    offsetCount += nextOffset - range.nextOffset
    range.nextOffset = nextOffset
    bar?.update(offsetCount, { recordCount })
  }
  const copyRange = async (range: ExportRange, onProgress: () => void): Promise<void> => {
    const { partition, nextOffset, untilOffset } = range
    const end = Math.min(untilOffset, selection === undefined ? Infinity : nextOffset + SELECTED_OFFSETS)
    // A cursor names the topic's history. With a bare offset, the stream would wait for a recreated topic to grow that long.
    const empty = { from: String(end), until: String(end), limit: 1 }
    const { cursor } = await fetchPartitionPage(options.cluster, { topic, partition }, empty, undefined)
    const read = { partition, from: String(nextOffset), until: `cursor:${cursor}` }
    for await (const records of options.cluster.stream(topic, { ...read, ...selection })) {
      const lines = records.map(({ line }) => line)
      if (file === undefined) for (const line of lines) output.line(line)
      await (file?.write(lines) ?? output.drained())
      recordCount += lines.length
      advance(range, records.at(-1)!.record.offset + 1)
      if (file?.isCheckpointDue === true) await file.checkpoint(ranges)
      onProgress()
    }
    advance(range, end)
    if (file?.isCheckpointDue === true) await file.checkpoint(ranges)
  }
  try {
    for (const range of ranges)
      while (range.nextOffset < range.untilOffset)
        await withRetries({ forMs: options.retryFor, note: output.note }, (onProgress) =>
          copyRange(range, onProgress),
        )
    return recordCount
  } catch (error) {
    await file?.checkpoint(ranges).catch(() => undefined)
    throw error
  } finally {
    bar?.stop()
  }
}

/** The records of one partition that are not exported yet. */
interface ExportRange {
  readonly partition: number
  nextOffset: number
  /** Exclusive. */
  readonly untilOffset: number
}

/** Stored next to the export file until the export is complete. */
interface ExportProgress {
  readonly topic: string
  /** Distinguishes a re-created topic with the same name. */
  readonly topicId: string
  /** The topic's term when the export began. Default: its first. */
  readonly term?: string
  readonly selection: SelectionOptions | undefined
  readonly ranges: readonly ExportRange[]
  /** The file size at the checkpoint. Resuming truncates the file to this size. */
  readonly bytes: number
}

/** After a crash, about this many bytes at most are exported again. */
const CHECKPOINT_BYTES = 16 * 1024 * 1024

function progressFile(file: string): string {
  return `${file}.progress`
}

/** The progress of an interrupted export, if there is one. Errors: `dataFolder` if it is unreadable. */
function readProgress(file: string): ExportProgress | undefined {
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
class ExportFile {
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

  /** Creates the export file, which must not exist. Its progress file is written first, as an export without one counts as complete. */
  static async create(path: string, progress: ExportProgress): Promise<ExportFile> {
    if (existsSync(path))
      throw new CommandError(EXIT.usage, `${path} already exists.`, {
        hint: 'Choose another file, or continue an interrupted export with --resume.',
      })
    try {
      await writeProgress(path, progress)
      return new ExportFile(path, progress, await openFileDurably(path, 'wx'))
    } catch (error) {
      throw unwritable(path, error)
    }
  }

  static async resume(path: string, progress: ExportProgress): Promise<ExportFile> {
    // The export may have been interrupted before it created the file.
    const handle = await openFileDurably(path, progress.bytes === 0 ? 'w' : 'r+').catch((error: unknown) => {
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
    const bytes = Buffer.from(lines.map((line) => `${line}\n`).join(''))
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
    await removeDurably(progressFile(this.#path))
  }

  close(): Promise<void> {
    return this.#handle.close()
  }
}

function writeProgress(path: string, progress: ExportProgress): Promise<void> {
  return writeFileDurably(progressFile(path), JSON.stringify(progress))
}

function unwritable(path: string, cause: unknown, hint?: string): CommandError {
  return new CommandError(EXIT.dataFolder, `${path} cannot be written: ${String(cause)}.`, { hint, cause })
}
