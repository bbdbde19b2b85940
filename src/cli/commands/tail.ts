import { Option, type Command } from 'commander'
import type { Schemas } from 'synod-client/api'
import type { BatchOptions, RecordLine } from 'synod-client'
import { codeOf } from '../../base/errors.ts'
import { escapeLineSeparators } from '../../base/json.ts'
import { isCompacted } from '../../base/topic-settings.ts'
import type { GroupMode } from '../../services/groups/port/settings.ts'
import {
  checkSameHistory,
  getTopic,
  historyOf,
  listTopicNames,
  readNewest,
  resolveOffset,
} from '../client/calls.ts'
import { dataOf, type ClusterClient } from '../client/cluster-client.ts'
import { explainFailure, isProblemWith } from '../client/errors.ts'
import { withRetries } from '../client/retry.ts'
import { chosenSelection, withSelectionOptions, type SelectionOptions } from '../client/selection.ts'
import { parseOffsets, parseWhole } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { recordText } from '../process/text.ts'
import { recordLine } from '../worker/command-input.ts'
import {
  memberOption,
  modeOption,
  runWorker,
  sessionClient,
  type GroupWorkerOptions,
} from '../worker/group-worker.ts'
import { WorkerOutput, WorkerStop } from '../worker/worker-output.ts'
import { withClientOptions, type ClientOptions } from './options.ts'

export interface TailOptions extends ClientOptions, SelectionOptions {
  readonly from?: string
  readonly newest?: number
  readonly partition?: number
  readonly follow: boolean
  readonly group?: string
  readonly mode?: GroupMode
  readonly member?: string
}

type Print = (records: readonly RecordLine[]) => Promise<void>

export function addTail(program: Command, output: Output): void {
  withClientOptions(
    withSelectionOptions(program.command('tail'))
      .description('print records as they arrive')
      .argument('<topic>', "a name, or a pattern such as 'orders-*'")
      .option(
        '--from <position>',
        'earliest, latest, -N (the last N of each partition), an offset, 0@17,1@12 or 2026-01-31T12:00:00Z',
      )
      .addOption(
        new Option('--newest <count>', 'print the newest records of the whole topic, and stop')
          .argParser(parseWhole)
          .conflicts(['from', 'partition', 'group']),
      )
      .option('--partition <number>', 'only this partition', parseWhole)
      .option('--follow', 'wait for more records', true)
      .option('--no-follow', 'stop at the current end of the topic')
      .option('--group <name>', 'share the records with this consumer group, and continue at its position')
      .addOption(modeOption())
      .addOption(memberOption()),
  ).action(async (topic: string, options: TailOptions) => {
    const { group, mode, member, partition, follow } = options
    if (group === undefined && (mode ?? member) !== undefined)
      throw new CommandError(EXIT.usage, `${mode === undefined ? '--member' : '--mode'} needs --group.`)
    if (group === undefined) return tail(topic, options, output)
    if (topic.includes('*') || chosenSelection(options) !== undefined)
      throw new CommandError(
        EXIT.usage,
        '--group cannot be combined with a pattern, --key, --key-prefix or --filter.',
        {
          hint: 'A group has one topic, and gets its selection when it is created.',
        },
      )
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

/** Prints each record once, in order within its partition. When following, a broken stream is resumed at any broker. */
export async function tail(name: string, options: TailOptions, output: Output): Promise<void> {
  const { cluster, follow, partition } = options
  const start = options.from ?? (follow ? 'latest' : 'earliest')
  const selection = chosenSelection(options)
  const isPattern = name.includes('*')
  const print: Print = async (records) => {
    for (const { record, line } of records)
      output.line(options.json === true ? line : `${isPattern ? `${record.topic} ` : ''}${recordText(line)}`)
    await output.drained()
  }
  if (isPattern && !/^[\w.-]*\*$/.test(name))
    throw new CommandError(EXIT.usage, `'${name}' is not a pattern of topics.`, {
      hint: "A pattern has one * at its end, such as 'orders-*'.",
    })
  if (options.newest !== undefined) {
    if (isPattern) throw new CommandError(EXIT.usage, '--newest cannot be combined with a pattern.')
    return print(await readNewest(cluster, name, options.newest, selection))
  }
  if (isPattern && (await listTopicNames(cluster, name.slice(0, -1)).catch(() => undefined))?.length === 0)
    output.note(`No topic that you may list matches '${name}'${follow ? ' yet. Waiting for one' : ''}.`)
  const read = { from: start, partition, ...selection }
  if (!follow) {
    for (const topic of isPattern ? await listTopicNames(cluster, name.slice(0, -1)) : [name])
      try {
        for await (const records of cluster.stream(topic, read)) await print(records)
      } catch (error) {
        // With a topic pattern, skip a matching topic that the caller may not read, or that was deleted after it was listed.
        if (!isPattern || !isProblemWith(error, 'forbidden', 'topic-not-found')) throw error
        output.note(`Skipped ${topic}. ${error.message}`)
      }
    return
  }
  if (isPattern || selection !== undefined) return subscribe(name, read, cluster, output, print)
  const topic = await getTopic(cluster, name).catch(unlessForbidden)
  const next =
    topic && (parseOffsets(start) ?? (await startOffsets(topic, start, options).catch(unlessForbidden)))
  // Fall back to a subscription: a caller restricted to some record keys may read the topic, but not its description or offsets.
  if (topic === undefined || next === undefined) return subscribe(name, read, cluster, output, print)
  // Check that the topic was not replaced each time a stream has opened. A check before opening could miss a replacement in between.
  let history = historyOf(topic)
  const onOpen = async () => {
    const hint = 'Run the command again to read the present records.'
    history = historyOf(await checkSameHistory(cluster, name, history, next, hint))
  }
  await withRetries({ forMs: Infinity, note: output.note }, async (onProgress) => {
    const from = next.size === 0 ? start : [...next].map((pair) => pair.join('@')).join(',')
    for await (const records of cluster.stream(name, { from, partition, follow, onOpen })) {
      for (const { record } of records) next.set(record.partition, record.offset + 1)
      await print(records)
      onProgress()
    }
  })
}

function unlessForbidden(error: unknown): undefined {
  if (!isProblemWith(error, 'forbidden')) throw error
  return undefined
}

/** Follows over a WebSocket session. Unlike an HTTP stream, it covers many topics, and its cursor moves past filtered-out records. */
async function subscribe(
  name: string,
  read: Omit<BatchOptions, 'urls' | 'topic'>,
  cluster: ClusterClient,
  output: Output,
  print: Print,
): Promise<void> {
  // Fail early if no broker responds. The subscription itself would retry a wrong address forever.
  await dataOf(cluster.api.GET('/v1/whoami'))
  const client = sessionClient(cluster.urls, cluster.credentials, output)
  try {
    for await (const { records, rawValues } of client.subscribeBatches(name, { ...read, waitMs: 0 }))
      await print(records.map((record, index) => ({ record, line: recordLine(record, rawValues[index]) })))
  } catch (error) {
    throw explainFailure(error)
  }
}

/**
 * Resolves the start to one offset per partition. A relative position would move between reconnects, and a resumed
 * stream reads every unlisted partition from its earliest record.
 */
async function startOffsets(
  topic: Schemas['Topic'],
  start: string,
  options: TailOptions,
): Promise<Map<number, number>> {
  const offsets = new Map<number, number>()
  // 'earliest' needs no offsets. Neither does a plain offset, which is valid only for a single partition.
  if (!/^(latest$|-\d|time:|cursor:)/.test(start)) return offsets
  for (const each of topic.partitions) {
    const { partition } = each
    if (options.partition !== undefined && options.partition !== partition) continue
    // For `-N`, subtracting from the end offset is wrong if the topic is compacted, or if the caller may read only some keys. So ask the
    // broker for compacted topics, and always for the first partition, since that request detects such a caller.
    const mustAsk = start !== 'latest' && (offsets.size === 0 || isCompacted(topic.config))
    const known = mustAsk ? undefined : offsetFromEnd(each, start)
    offsets.set(
      partition,
      known ?? (await resolveOffset(options.cluster, { topic: topic.name, partition }, { at: start })),
    )
  }
  return offsets
}

/** Resolves `latest` and `-N` from the topic's description, which saves one request per partition. */
function offsetFromEnd({ highWatermark, logStart }: Schemas['Partition'], start: string): number | undefined {
  const count = start === 'latest' ? 0 : Number(/^-(\d+)$/.exec(start)?.[1])
  if (Number.isNaN(count) || highWatermark === undefined) return undefined
  return Math.max(logStart ?? 0, highWatermark - count)
}

/** Prints this process's share of a group's records, and acknowledges each one after it has been written. */
async function tailGroup(topic: string, options: GroupWorkerOptions): Promise<void> {
  const stop = new WorkerStop()
  const output = new WorkerOutput(stop)
  stop.listen()
  await runWorker(topic, { ...options, signal: stop.signal }, output, async (records) => {
    for (const record of records) {
      const line = recordLine(record, record.rawValue())
      const isWritten = await output.out.write(
        `${escapeLineSeparators(options.json === true ? line : recordText(line))}\n`,
      )
      if (!isWritten) record.release({ delayMs: 0 })
    }
  })
  await output.close()
  // `synod tail … | head` is not an error.
  if (stop.trouble !== undefined && codeOf(stop.trouble.cause) !== 'EPIPE') throw stop.trouble
}
