import { Option, type Command } from 'commander'
import type { RecordLine } from 'synod-client'
import { codeOf } from '../../../base/errors.ts'
import { escapeLineSeparators } from '../../../base/json.ts'
import type { GroupMode } from '../../../services/groups/port/settings.ts'
import { listTopicNames, readNewest } from '../../client/calls.ts'
import { dataOf } from '../../client/cluster-client.ts'
import { explainFailure, isAuthFailure, isProblemWith } from '../../client/errors.ts'
import { chosenSelection, withSelectionOptions, type SelectionOptions } from '../../client/selection.ts'
import { parseWhole } from '../../process/arguments.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import type { Output } from '../../process/output.ts'
import { recordText } from '../../process/text.ts'
import { recordLine } from '../../worker/command-input.ts'
import {
  memberOption,
  modeOption,
  runWorker,
  sessionClient,
  type GroupWorkerOptions,
} from '../../worker/group-worker.ts'
import { WorkerOutput, WorkerStop } from '../../worker/worker-output.ts'
import { withClientOptions, type ClientOptions } from '../options.ts'

export interface TailOptions extends ClientOptions, SelectionOptions {
  readonly from?: string
  readonly until?: string
  readonly newest?: number
  readonly partition?: number
  readonly group?: string
  readonly mode?: GroupMode
  readonly member?: string
}

const BATCH_RECORDS = 5_000

type Print = (records: readonly RecordLine[]) => Promise<void>

export function addTail(program: Command, output: Output): void {
  withClientOptions(
    withSelectionOptions(program.command('tail'))
      .description('print records as they arrive, until the topic is closed')
      .argument('<topic>', "a name, or a pattern such as 'orders-*'")
      .option(
        '--from <position>',
        'earliest, latest, -N (the last N of each partition), an offset, 0@17,1@12 or 2026-01-31T12:00:00Z',
      )
      .option(
        '--until <position>',
        'stop before this position, such as latest, or tombstone with one --key; --from then defaults to earliest',
      )
      .addOption(
        new Option('--newest <count>', 'print the newest records of the whole topic, and stop')
          .argParser(parseWhole)
          .conflicts(['from', 'until', 'partition', 'group']),
      )
      .option('--partition <number>', 'only this partition', parseWhole)
      .option('--group <name>', 'share the records with this consumer group, and continue at its position')
      .addOption(modeOption())
      .addOption(memberOption()),
  ).action(async (topic: string, options: TailOptions) => {
    const { group, mode, member, partition, until } = options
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
    if (partition !== undefined || until !== undefined)
      throw new CommandError(
        EXIT.usage,
        `--group cannot be combined with ${until === undefined ? '--partition' : '--until'}.`,
        {
          hint: 'A group assigns the partitions itself, and keeps waiting for new records.',
        },
      )
    return tailGroup(topic, { ...options, group })
  })
}

/** Prints each record once, in order within its partition. A broken connection is resumed at any broker. */
export async function tail(name: string, options: TailOptions, output: Output): Promise<void> {
  const { cluster, until, partition, from = until === undefined ? 'latest' : 'earliest' } = options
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
  // Fail early if no broker responds. A subscription would retry a wrong address forever.
  await dataOf(cluster.api.GET('/v1/whoami'))
  const follow = async (topic: string, cursor?: string): Promise<void> => {
    const key = cluster.credentials.key()
    const client = sessionClient([...new Set([cluster.url, ...cluster.urls])], cluster.credentials, output)
    const onOpen = (_url: string, start: string): void => void (cursor ??= start)
    const read = { from, cursor, until, partition, onOpen, ...selection, limit: BATCH_RECORDS, waitMs: 0 }
    try {
      for await (const batch of client.subscribeBatches(topic, read)) {
        await print(
          batch.records.map((record, index) => ({
            record,
            line: recordLine(record, batch.rawValues[index]),
          })),
        )
        cursor = batch.cursor
      }
    } catch (error) {
      const failure = explainFailure(error)
      // Continue if SYNOD_API_KEY_FILE now holds new credentials. With --until, a new subscription could find another end.
      if (until === undefined && isAuthFailure(failure) && cluster.credentials.key() !== key)
        return follow(topic, cursor)
      throw failure
    }
  }
  if (!isPattern) {
    await follow(name)
    if (until === undefined) output.note(`The topic ${name} is closed, so no more records will come.`)
    return
  }
  const listing = listTopicNames(cluster, name.slice(0, -1))
  const topics = await (until === undefined ? listing.catch(() => undefined) : listing)
  if (topics?.length === 0)
    output.note(
      `No topic that you may list matches '${name}'${until === undefined ? ' yet. Waiting for one' : ''}.`,
    )
  if (until === undefined) return follow(name)
  for (const topic of topics!)
    await follow(topic).catch((error: unknown) => {
      // Skip a matching topic that the caller may not read, or that was deleted after it was listed.
      if (!isProblemWith(error, 'forbidden', 'topic-not-found')) throw error
      output.note(`Skipped ${topic}. ${error.message}`)
    })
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
