import { text as readText } from 'node:stream/consumers'
import type { Command } from 'commander'
import { sh } from '../../base/codec/shell-word.ts'
import type { Schemas } from 'synod-client/api'
import { itemSources, memberSources } from '../../base/codec/json-syntax.ts'
import { scheduleFilterText } from '../../base/display/schedule-filter.ts'
import { plural } from '../../base/display/words.ts'
import { checkedSegment } from '../client/calls.ts'
import { dataOf, given } from '../client/cluster-client.ts'
import { withHint } from '../client/errors.ts'
import {
  distanceText,
  dueText,
  schedulePath,
  storeSchedule,
  wholeSeconds,
  type DueOptions,
} from '../client/schedules.ts'
import { parseWhole, retryForOption } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { printable, table } from '../process/text.ts'
import { withClientOptions, type ClientOptions } from './options.ts'
import { inputRecordJson, withDueOptions, type ProduceOptions } from './records/produce.ts'

const PATH = '/v1/topics/{topic}/schedules/{schedule}'
const CELL_LENGTH = 40

interface ListOptions extends ClientOptions {
  readonly limit: number
  readonly prefix?: string
  readonly keyPrefix?: string
  readonly recurring?: true
}

type Path = ReturnType<typeof schedulePath>

export function addSchedule(program: Command, output: Output): void {
  const schedule = program
    .command('schedule')
    .description('put, list, show, move, run and cancel records for later')
  const named = <Options extends ClientOptions>(
    name: string,
    description: string,
    action: (path: Path, options: Options, output: Output, value?: string) => Promise<void>,
  ) =>
    withClientOptions(
      schedule.command(name).description(description).argument('<topic>').argument('<name>'),
    ).action(async function (this: Command) {
      const [topic, scheduleName, value] = this.args as [string, string, string?]
      await action(schedulePath(topic, scheduleName), this.opts<Options>(), output, value).catch(
        (error: unknown) => {
          throw withHint(error, {
            'schedule-not-found': sh`To see the schedules: synod schedule list ${topic}`,
          })
        },
      )
    })

  withDueOptions(named('set', 'create or replace a schedule', put))
    .argument('[value]', 'JSON or text (default: all of standard input)')
    .option('--cron <expression>', "append it at each of these times, such as '0 9 * * MON' or @daily")
    .option('--time-zone <name>', 'the time zone of --cron, such as Europe/Berlin (default: UTC)')
    .option('--key <key>', 'the key of the record')
    .option('--partition <number>', 'the partition of the record', parseWhole)
    .option('--priority <number>', 'in a topic with priorities: 0 is the most urgent', parseWhole)
    .option('--text', 'store the value as text, even if it is valid JSON')
    .addOption(retryForOption())
  withClientOptions(
    schedule.command('list').description('list the schedules of a topic by due time').argument('<topic>'),
  )
    .option('--prefix <text>', 'only those whose name begins with this')
    .option('--key-prefix <text>', 'only those whose record has a key that begins with this')
    .option('--recurring', 'only those with a cron expression')
    .option('--limit <count>', 'show at most this many', parseWhole, 100)
    .action((topic: string, options: ListOptions) => list(topic, options, output))
  named('show', 'show a schedule with its record', show)
  withDueOptions(named('move', 'change when a schedule is due, and keep its record', move))
  named('run', 'make a schedule due now', run)
  named('cancel', 'cancel a schedule; exits with 1 if that is too late', cancel)
}

async function put(path: Path, options: ProduceOptions, output: Output, value?: string): Promise<void> {
  if ((options.delay ?? options.at ?? options.cron) === undefined)
    throw new CommandError(EXIT.usage, 'The schedule has no time.', {
      hint: "Add --delay 10m, --at 2030-01-31T09:00:00Z or --cron '0 9 * * MON'.",
    })
  if (value === undefined && process.stdin.isTTY) output.note('Type the value. Press Ctrl-D to finish.')
  const text = value ?? (await readText(process.stdin))
  if (value === undefined && text === '')
    throw new CommandError(EXIT.usage, 'The schedule has no value.', {
      hint: sh`Add one. To change only the time: synod schedule move ${path.topic} ${path.schedule} --delay 2h`,
    })
  const record = inputRecordJson(text, 1, options)
  const cluster = options.cluster.with({ retry: { forMs: options.retryFor, note: output.note } })
  const { receipt, line } = await storeSchedule(cluster, path, record, options)
  output.line(options.json === true ? JSON.stringify(receipt) : line)
}

async function list(
  topic: string,
  { cluster, json, limit, prefix, keyPrefix, recurring }: ListOptions,
  output: Output,
) {
  const filter = { prefix, keyPrefix, recurring }
  const sources: string[] = []
  let page: Schemas['ScheduleList'] | undefined
  do {
    const query = given({
      ...filter,
      pageToken: page?.nextPageToken,
      limit: Math.min(1_000, limit - sources.length),
    })
    const params = { path: { topic: checkedSegment(topic) }, query }
    const text = await dataOf(cluster.api.GET('/v1/topics/{topic}/schedules', { params, parseAs: 'text' }))
    page = JSON.parse(text) as Schemas['ScheduleList']
    sources.push(...itemSources(memberSources(text).get('items')!))
  } while (page.nextPageToken !== undefined && sources.length < limit)
  if (json === true) sources.forEach((source) => output.line(source))
  else if (page.total === 0) output.line(`Topic ${topic} has no schedules.`)
  else if (sources.length === 0) output.line(`Topic ${topic} has no ${scheduleFilterText(filter, 0)}.`)
  else output.line(table(['NAME', 'DUE', '', 'REPEATS', 'OWNER', 'KEY', 'VALUE'], sources.map(rowOf)))
  if (page.nextPageToken !== undefined)
    output.note(
      (prefix ?? keyPrefix ?? recurring) === undefined
        ? `These are the first ${sources.length} of ${plural(page.total, 'schedule')}. --limit shows more.`
        : 'Later schedules may match too. --limit shows more.',
    )
  if (page.problem !== undefined)
    output.note(`Due schedules are waiting. ${printable(page.problem.replace(/^[a-z-]+: /, ''))}`)
}

function rowOf(source: string): string[] {
  const { name, at, repeats, owner, stopped, key, value } = textsOf(source)
  const cell = (text = '-') => {
    const line = printable(text.slice(0, 2 * CELL_LENGTH)).replaceAll(/\s+/g, ' ')
    return line.length > CELL_LENGTH ? `${line.slice(0, CELL_LENGTH - 1)}…` : line
  }
  return [
    name,
    wholeSeconds(at),
    stopped === undefined ? distanceText(at) : 'stopped',
    repeats ?? '-',
    cell(owner),
    cell(key),
    cell(value),
  ]
}

/** A schedule's fields as text. A JSON value keeps its source, as parsing rounds long numbers. It is absent without the grant `read`. */
function textsOf(source: string) {
  const { name, at, cron, timeZone, headers, partition, owner, problem, ...record } = JSON.parse(
    source,
  ) as Schemas['Schedule']
  const binary = (base64: string | undefined) => base64 && `base64:${base64}`
  return {
    name,
    at,
    repeats: cron && `${cron} (${timeZone})`,
    owner,
    stopped: problem,
    partition: partition?.toString(),
    key: record.key ?? binary(record.keyBase64),
    headers: headers && JSON.stringify(headers),
    value: record.text ?? binary(record.base64) ?? memberSources(source).get('value'),
  }
}

async function show(path: Path, { cluster, json }: ClientOptions, output: Output): Promise<void> {
  const source = await dataOf(cluster.api.GET(PATH, { params: { path }, parseAs: 'text' }))
  if (json === true) return output.line(source)
  const { name, at, ...rest } = textsOf(source)
  output.line(`Schedule ${name} of ${path.topic} is due ${dueText(at)}.`)
  for (const [label, text] of Object.entries(rest))
    if (text !== undefined) output.line(`${label.padEnd(10)} ${printable(text)}`)
}

async function move(path: Path, { cluster, json, delay, at }: ClientOptions & DueOptions, output: Output) {
  if ((delay ?? at) === undefined)
    throw new CommandError(EXIT.usage, 'The new time is missing.', {
      hint: 'Add --delay 2h or --at 2030-01-31T09:00:00Z.',
    })
  const receipt = await dataOf(cluster.api.PATCH(PATH, { params: { path }, body: given({ delay, at }) }))
  const line = `Schedule ${path.schedule} of ${path.topic} is now due ${dueText(receipt.at)}.`
  output.line(json === true ? JSON.stringify(receipt) : line)
}

async function run(path: Path, { cluster, json }: ClientOptions, output: Output): Promise<void> {
  const receipt = await dataOf(cluster.api.POST(`${PATH}/run`, { params: { path } }))
  output.line(
    json === true ? JSON.stringify(receipt) : `Schedule ${path.schedule} of ${path.topic} is due now.`,
  )
}

async function cancel(path: Path, { cluster, json }: ClientOptions, output: Output): Promise<void> {
  const ended = await dataOf(cluster.api.DELETE(PATH, { params: { path } }))
  if (json === true) output.line(JSON.stringify(ended))
  if (ended.outcome === 'too-late')
    throw new CommandError(
      EXIT.refused,
      `It is too late: the record of schedule ${path.schedule} has been appended.`,
    )
  if (json !== true) output.line(`Cancelled schedule ${path.schedule} of ${path.topic}.`)
}
