import type { Command } from 'commander'
import type { GroupMode } from '../../services/groups/port/settings.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { checkSameTopic, parseOffsets, streamRecords } from '../client/records.ts'
import { retryFor } from '../client/patience.ts'
import { getTopic, resolveOffset, type PartitionJson, type TopicJson } from '../client/calls.ts'
import { memberOption, modeOption } from '../worker/group-worker.ts'
import { tailGroup } from '../worker/tail-group.ts'
import { wholeNumber, withClientOptions, type ClientOptions } from '../process/arguments.ts'
import { recordText } from '../process/text.ts'

export interface TailOptions extends ClientOptions {
  readonly from?: string
  readonly partition?: number
  readonly follow: boolean
  readonly group?: string
  readonly mode?: GroupMode
  readonly member?: string
}

export function addCommand(program: Command, output: Output): void {
  withClientOptions(
    program
      .command('tail')
      .description('print records as they arrive')
      .argument('<topic>')
      .option(
        '--from <position>',
        'earliest, latest, -N (the last N), an offset, 0@17,1@12 or time:2026-01-31T12:00:00Z',
      )
      .option('--partition <number>', 'only this partition', wholeNumber)
      .option('--follow', 'wait for more records', true)
      .option('--no-follow', 'stop at the current end of the topic')
      .option('--group <name>', 'share the records with this consumer group, and continue at its position')
      .addOption(modeOption())
      .addOption(memberOption()),
  ).action(async (topic: string, options: TailOptions) => {
    const { group, mode, member, partition, follow } = options
    if (group === undefined && (mode ?? member) !== undefined)
      throw new CommandError(EXIT.usage, `${mode === undefined ? '--member' : '--mode'} needs --group.`)
    if (group === undefined) return tail(topic, options, output, undefined)
    if (partition !== undefined || !follow)
      throw new CommandError(
        EXIT.usage,
        `--group cannot be combined with ${follow ? '--partition' : '--no-follow'}.`,
        {
          hint: 'A group assigns the partitions itself, and keeps waiting for new records.',
        },
      )
    return tailGroup(topic, { ...options, group })
  })
}

/** Prints each record once, in order within its partition. When following, a broken stream is resumed. */
export async function tail(
  name: string,
  options: TailOptions,
  output: Output,
  signal: AbortSignal | undefined,
): Promise<void> {
  const start = options.from ?? (options.follow ? 'latest' : 'earliest')
  const print = async (records: readonly { line: string }[]): Promise<void> => {
    for (const { line } of records) output.line(options.json === true ? line : recordText(line))
    await output.drained()
  }
  if (!options.follow) {
    for await (const records of streamRecords(name, { ...options, from: start, signal })) await print(records)
    return
  }
  const topic = await getTopic(options.url, name, { signal })
  const next = parseOffsets(start) ?? (await startOffsets(topic, start, options))
  // An open stream stays with its topic. A check before opening would miss a topic that is replaced in between.
  const onOpen = () => checkSameTopic(options.url, topic, 'Run the command again to read the new topic.')
  await retryFor(Infinity, output, async (onProgress) => {
    const from = next.size === 0 ? start : [...next].map((pair) => pair.join('@')).join(',')
    for await (const records of streamRecords(name, { ...options, from, signal, onOpen })) {
      for (const { partition, offset } of records) next.set(partition, offset + 1)
      await print(records)
      onProgress()
    }
    throw new CommandError(EXIT.tryAgain, 'The broker ended the stream.')
  })
}

/**
 * Resolves the start to one offset per partition. A relative position would move between reconnects, and a resumed
 * stream reads every unlisted partition from its earliest record.
 */
async function startOffsets(
  topic: TopicJson,
  start: string,
  options: TailOptions,
): Promise<Map<number, number>> {
  const offsets = new Map<number, number>()
  // 'earliest' needs no offsets. Neither does a plain offset, which is valid only for a single partition.
  if (!/^(latest$|-\d|time:|cursor:)/.test(start)) return offsets
  for (const each of topic.partitions) {
    const { partition } = each
    if (options.partition !== undefined && options.partition !== partition) continue
    const known = offsetFromEnd(each, start)
    offsets.set(partition, known ?? (await resolveOffset(options.url, topic.name, partition, { at: start })))
  }
  return offsets
}

/** Resolves `latest` and `-N` from the topic's description, which saves one request per partition. */
function offsetFromEnd({ highWatermark, logStart }: PartitionJson, start: string): number | undefined {
  const count = start === 'latest' ? 0 : Number(/^-(\d+)$/.exec(start)?.[1])
  if (Number.isNaN(count) || highWatermark === undefined || highWatermark === null) return undefined
  return Math.max(logStart ?? 0, highWatermark - count)
}
