import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { CommandError, EXIT } from '../process/errors.ts'
import { countText, type Output } from '../process/output.ts'
import { recordProgressBar } from '../process/progress-bar.ts'
import { checkSameTopic, parseOffsets, streamRecords } from '../client/records.ts'
import { retryFor } from '../client/patience.ts'
import { getTopic, resolveOffset, type TopicJson } from '../client/calls.ts'
import { ExportFile, readProgress, type ExportRange } from './export-file.ts'
import {
  retrySecondsOption,
  wholeNumber,
  withClientOptions,
  type ClientOptions,
} from '../process/arguments.ts'

export interface ExportOptions extends ClientOptions {
  readonly from: string
  readonly until: string
  readonly partition?: number
  readonly output?: string
  readonly resume?: boolean
  readonly local?: boolean
  readonly retrySeconds: number
}

export function addExport(topic: Command, output: Output): void {
  withClientOptions(
    topic
      .command('export')
      .description('write the records of a topic, one JSON object per line')
      .argument('<name>'),
  )
    .option(
      '--from <position>',
      'earliest, an offset, 0@17,1@12, -N or time:2026-01-31T12:00:00Z',
      'earliest',
    )
    .option('--until <position>', 'stop before this position; same forms as --from', 'latest')
    .option('--partition <number>', 'only this partition', wholeNumber)
    .option('-o, --output <file>', 'file to create (default: standard output)')
    .option('--resume', 'resume an interrupted export into a file')
    .option('--local', 'export what one broker has; works without a majority')
    .addOption(retrySecondsOption())
    .action((name: string, options: ExportOptions) => exportTopic(name, options, output))
}

/** Errors: `usage` if the file exists or the options conflict, `refused` if records are trimmed during the export. */
export async function exportTopic(name: string, options: ExportOptions, output: Output): Promise<void> {
  const { url, output: path, resume = false, retrySeconds } = options
  if (path === undefined && resume) throw new CommandError(EXIT.usage, '--resume requires --output.')
  const saved = path !== undefined && resume ? readProgress(path) : undefined
  if (path !== undefined && resume && saved === undefined && existsSync(path))
    return output.note(`Nothing to do: ${path} is complete.`)
  const topic = await retryFor(retrySeconds, output, () => getTopic(url, name))
  if (saved !== undefined && (saved.topicId !== topic.id || saved.topic !== name))
    throw new CommandError(
      EXIT.refused,
      `${path} is an export of another topic, not of the current ${name}.`,
      { hint: 'Export into a new file.' },
    )
  const ranges = saved?.ranges ?? (await resolveRanges(topic, options, output))
  let file: ExportFile | undefined
  if (path !== undefined)
    file =
      saved === undefined
        ? await ExportFile.create(path, { topic: name, topicId: topic.id, ranges, bytes: 0 })
        : await ExportFile.resume(path, saved)
  try {
    const recordCount = await copy(name, ranges, file, options, output)
    const hint = 'The output may mix records of both topics. Export again.'
    await retryFor(retrySeconds, output, () => checkSameTopic(url, topic, hint))
    if (file === undefined) return
    await file.finish()
    output.line(
      options.json === true
        ? JSON.stringify({ topic: name, file: path, recordCount })
        : `Wrote ${countText(recordCount, 'record')} of ${name} into ${path}.`,
    )
  } finally {
    await file?.close()
  }
}

/** Resolves both ends to offsets first, so that records appended later are not exported. */
async function resolveRanges(
  topic: TopicJson,
  options: ExportOptions,
  output: Output,
): Promise<ExportRange[]> {
  const offsetOf = async (partition: number, position: string, ifUnlisted: string): Promise<number> => {
    const listed = parseOffsets(position)
    const query = { at: listed === undefined ? position : ifUnlisted, linearizable: String(!options.local) }
    const resolve = () => resolveOffset(options.url, topic.name, partition, query)
    return listed?.get(partition) ?? (await retryFor(options.retrySeconds, output, resolve))
  }
  const ranges: ExportRange[] = []
  const all = topic.partitions.map(({ partition }) => partition)
  for (const partition of options.partition === undefined ? all : [options.partition]) {
    const nextOffset = await offsetOf(partition, options.from, 'earliest')
    const untilOffset = await offsetOf(partition, options.until, 'latest')
    ranges.push({ partition, nextOffset, untilOffset: Math.max(nextOffset, untilOffset) })
  }
  return ranges
}

/** Writes one partition after another, resuming streams that break or end early. Returns the number of records. */
async function copy(
  name: string,
  ranges: readonly ExportRange[],
  file: ExportFile | undefined,
  options: ExportOptions,
  output: Output,
): Promise<number> {
  const total = ranges.reduce((sum, { nextOffset, untilOffset }) => sum + untilOffset - nextOffset, 0)
  const bar = file === undefined && process.stdout.isTTY ? undefined : recordProgressBar(total)
  let recordCount = 0
  const copyRange = async (range: ExportRange, onProgress: () => void): Promise<void> => {
    const { partition, untilOffset } = range
    if (range.nextOffset >= untilOffset) return
    const request = { url: options.url, from: String(range.nextOffset), follow: false, partition }
    for await (const records of streamRecords(name, request)) {
      const lines = records.slice(0, untilOffset - range.nextOffset).map(({ offset, line }, index) => {
        if (offset === range.nextOffset + index) return line
        throw new CommandError(EXIT.internal, `Expected offset ${range.nextOffset + index}, got ${offset}.`)
      })
      if (file === undefined) for (const line of lines) output.line(line)
      await (file?.write(lines) ?? output.drained())
      range.nextOffset += lines.length
      recordCount += lines.length
      bar?.update(recordCount, { recordCount })
      if (file?.isCheckpointDue === true) await file.checkpoint(ranges)
      if (range.nextOffset >= untilOffset) return
      onProgress()
    }
    throw new CommandError(EXIT.tryAgain, `Partition ${partition} of ${name} ends at ${range.nextOffset}.`, {
      hint: `This broker has not caught up to offset ${untilOffset}. Try another broker with --url.`,
    })
  }
  try {
    for (const range of ranges)
      await retryFor(options.retrySeconds, output, (onProgress) => copyRange(range, onProgress))
    return recordCount
  } catch (error) {
    await file?.checkpoint(ranges).catch(() => undefined)
    throw error
  } finally {
    bar?.stop()
  }
}
