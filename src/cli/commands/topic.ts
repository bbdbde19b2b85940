import { InvalidArgumentError, type Command } from 'commander'
import type { Schemas } from 'synod-client/api'
import { sh } from '../../base/codec/shell-word.ts'
import {
  byArchiveProblem,
  hasArchive,
  isFarBehind,
  partitionsText,
} from '../../base/display/archive-state.ts'
import { plural } from '../../base/display/words.ts'
import { bytesText } from '../../base/sizes.ts'
import { durationText, roughDurationText } from '../../base/time/duration.ts'
import { DEFAULT_TOPIC_CONFIG, hasKeyIndex, type TopicConfig } from '../../base/topic-settings.ts'
import { createOnly, getTopic, listTopicNames } from '../client/calls.ts'
import { dataOf, given } from '../client/cluster-client.ts'
import { withSelectionOptions } from '../client/selection.ts'
import { collectValues, parseWhole, retryForOption, setting } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { printable, settingsText, table } from '../process/text.ts'
import { exportTopic, type ExportOptions } from '../transfer/export.ts'
import { importTopic, type ImportOptions } from '../transfer/import.ts'
import {
  checkTopicChange,
  checkTrim,
  unconfirmedErasure,
  unconfirmedTopicDeletion,
} from '../client/deletions.ts'
import { addTopicFiles } from './archive.ts'
import { waitFor } from './operation.ts'
import { withClientOptions, type ClientOptions } from './options.ts'

interface CreateOptions extends ClientOptions {
  readonly partitions?: number
  readonly replicationFactor?: number
  readonly set?: Readonly<Record<string, unknown>>
}

interface ConfirmedOptions extends ClientOptions {
  readonly yes?: boolean
}

interface TrimOptions extends ConfirmedOptions {
  readonly partition: number
  readonly before: number
}

interface EraseOptions extends ConfirmedOptions {
  readonly key?: string[]
  readonly removed?: boolean
  readonly base64?: boolean
  readonly wait: boolean
}

const TOPIC = '/v1/topics/{topic}'
const ARCHIVE_SETTINGS = ['localRetentionMs', 'localRetentionBytes', 'archiveWithinMs'] as const

export function addTopic(program: Command, output: Output): void {
  const topic = program
    .command('topic')
    .description('list, create, show, change, trim, erase, export, import and delete topics')

  withClientOptions(topic.command('list').description('list topics'))
    .option('--prefix <prefix>', 'only names with this prefix', '')
    .action((options: ClientOptions & { prefix: string }) => list(options, output))
  withClientOptions(topic.command('create').description('create a topic').argument('<name>'))
    .option('--partitions <count>', 'number of partitions', parseWhole)
    .option('--replication-factor <count>', 'copies of each partition', parseWhole)
    .option('--set <name=value>', 'a topic setting, such as schema=@order.json; can be repeated', setting)
    .addHelpText('after', settingsHelp)
    .action((name: string, options: CreateOptions) => create(name, options, output))
  withClientOptions(
    topic.command('show').description('show a topic and its partitions').argument('<name>'),
  ).action((name: string, options: ClientOptions) => show(name, options, output))
  withClientOptions(topic.command('set').description('change the settings of a topic').argument('<name>'))
    .argument(
      '<settings...>',
      'each as name=value, such as retentionBytes=10GiB, retentionMs=null, partitions=6 or schema=@order.json',
      setting,
    )
    .option('--yes', 'confirm a change that deletes records')
    .addHelpText('after', settingsHelp)
    .action((name: string, config: object, options: ConfirmedOptions) => set(name, config, options, output))
  withClientOptions(
    topic
      .command('trim')
      .description('delete the oldest records of a partition')
      .argument('<name>')
      .requiredOption('--partition <number>', 'partition number', parseWhole)
      .requiredOption('--before <offset>', 'first offset to keep', offset)
      .option('--yes', 'confirm the deletion'),
  ).action((name: string, options: TrimOptions) => trim(name, options, output))
  withClientOptions(
    topic
      .command('erase')
      .description('erase the records of some keys from all disks, and wait until they are gone')
      .argument('<name>')
      .argument('[keys...]', 'the keys of the records'),
  )
    .option('--key <key>', 'a key, as for tail; can be repeated', collectValues)
    .option('--removed', 'no keys: erase only what was trimmed, or deleted with the topic')
    .option('--base64', 'the keys are in base64')
    .option('--no-wait', 'only start the operation')
    .option('--yes', 'confirm the erasure')
    .action((name: string, keys: string[], options: EraseOptions) => erase(name, keys, options, output))
  addTopicFiles(topic, output)
  addExport(topic, output)
  addImport(topic, output)
  withClientOptions(
    topic.command('delete').description('delete a topic with all its records').argument('<name>'),
  )
    .option('--yes', 'confirm the deletion')
    .action((name: string, options: ConfirmedOptions) => remove(name, options, output))
}

function settingsHelp(): string {
  return `\nThe settings and their defaults (a broker explains them at /docs, under Topics):\n${settingsText(DEFAULT_TOPIC_CONFIG)}`
}

function offset(text: string): number {
  if (!/^\d{1,16}$/.test(text) || !Number.isSafeInteger(Number(text)))
    throw new InvalidArgumentError(`'${text}' is not an offset.`)
  return Number(text)
}

async function list(options: ClientOptions & { prefix: string }, output: Output): Promise<void> {
  const names = await listTopicNames(options.cluster, options.prefix)
  if (options.json === true) output.line(JSON.stringify({ topics: names }))
  else for (const name of names) output.line(name)
}

async function create(name: string, options: CreateOptions, output: Output): Promise<void> {
  const { partitions, replicationFactor, set: config } = options
  const body = given({ partitions, replicationFactor, config })
  const { data, response } = await createOnly((headers) =>
    options.cluster.api.PUT(TOPIC, { params: { path: { topic: name } }, headers, body }),
  )
  const topic = data!
  noteUnusedSettings(config ?? {}, topic, output)
  if (options.json === true) output.line(JSON.stringify(topic))
  else {
    const what = response.status === 201 ? `Created ${topic.name}` : `${topic.name} already exists`
    output.line(`${what} with ${plural(topic.partitions.length, 'partition')}.`)
  }
}

function noteUnusedSettings(changed: object, { config }: Schemas['Topic'], output: Output): void {
  const unused = ARCHIVE_SETTINGS.find(
    (name) => name in changed && config[name] !== DEFAULT_TOPIC_CONFIG[name],
  )
  if (unused !== undefined && !config.archive) output.note(`${unused} has no effect without archive=true.`)
}

async function show(name: string, options: ClientOptions, output: Output): Promise<void> {
  const topic = await getTopic(options.cluster, name)
  if (options.json === true) return output.line(JSON.stringify(topic))
  output.line(`${topic.name}  id ${topic.id}  created ${topic.createdAt}`)
  if (topic.isClosedForSwitch === true)
    output.line(
      'The topic is closed for a switch to another cluster, whatever its settings say. See: synod doctor',
    )
  const isArchived = hasArchive(topic)
  const rows = topic.partitions.map((each) => [
    String(each.partition),
    each.leader ?? 'none',
    each.replicas.join(','),
    each.inSync?.join(',') ?? '?',
    `${each.logStart ?? '?'}`,
    `${each.highWatermark ?? '?'}`,
    each.sizeBytes === undefined ? '?' : bytesText(each.sizeBytes),
    ...(isArchived ? archiveCells(each) : []),
  ])
  const sizes = isArchived ? ['on disk', 'archived', 'files', 'backlog'] : ['size']
  output.line(
    table(['partition', 'leader', 'replicas', 'in sync', 'log start', 'high watermark', ...sizes], rows),
  )
  if (topic.commonLeader !== undefined)
    output.line(
      `The load is light, so the leaders gather at broker ${topic.commonLeader}. They spread out when it rises.`,
    )
  for (const [reason, partitions] of byArchiveProblem(topic.partitions))
    output.line(`The archive of ${partitionsText(partitions)} has a problem. ${reason}`)
  if (topic.partitions.some(({ hasGaps }) => hasGaps))
    output.line(
      'Compaction, erasure or transactions may have left gaps, so there can be fewer records than offsets.',
    )
  for (const { problem } of topic.partitions) if (problem !== undefined) output.line(problem)
  const held = topic.partitions.flatMap(({ partition, heldBack }) =>
    heldBack ? { partition, ...heldBack } : [],
  )
  for (const { partition, transaction, since, count } of held)
    output.line(
      `Transaction ${transaction} has held back the last ${plural(count, 'record')} of partition ${partition} for ${durationText(Math.max(0, Date.now() - Date.parse(since)))}.`,
    )
  if (held.length > 0)
    output.line(
      sh`Readers, retention and compaction wait for that. See: synod transaction list ${topic.name}`,
    )
  const { schema, ...others } = topic.config
  output.line(`\n${settingsText(schema === null ? topic.config : others)}`)
  if (hasKeyIndex(topic.config) && !topic.config.keyIndex)
    output.line('\nThe topic has a key index despite keyIndex=false, because it is compacted.')
  if (schema !== null)
    output.line(
      `\nThe values of new records must match this schema:\n${printable(JSON.stringify(schema, null, 2))}`,
    )
}

function archiveCells(partition: Schemas['Partition']): string[] {
  if (partition.archive === undefined) return ['?', '?', '?']
  const { archivedBytes, fileCount, backlogBytes, backlogMs } = partition.archive
  const age = backlogMs
    ? `, ${roughDurationText(backlogMs)} old${isFarBehind(partition) ? ' (overdue)' : ''}`
    : ''
  return [
    bytesText(archivedBytes),
    String(fileCount),
    backlogBytes === 0 ? 'none' : bytesText(backlogBytes) + age,
  ]
}

async function set(
  name: string,
  { partitions, ...config }: Partial<TopicConfig> & { readonly partitions?: number },
  options: ConfirmedOptions,
  output: Output,
): Promise<void> {
  if (options.yes !== true) await checkTopicChange(options.cluster, name, config)
  const params = { path: { topic: name } }
  const growth = partitions === undefined ? {} : { partitions }
  const topic = await dataOf(options.cluster.api.PATCH(TOPIC, { params, body: { ...growth, config } }))
  noteUnusedSettings(config, topic, output)
  const changed = Object.entries(topic.config).filter(([field]) => field in config)
  output.line(
    options.json === true
      ? JSON.stringify(topic)
      : `Changed ${name}: ${settingsText({ ...growth, ...Object.fromEntries(changed) })}`,
  )
}

async function trim(name: string, options: TrimOptions, output: Output): Promise<void> {
  const { partition, before: beforeOffset } = options
  if (options.yes !== true) await checkTrim(options.cluster, name, { partition, beforeOffset })
  const params = { path: { topic: name, partition } }
  const answer = await dataOf(
    options.cluster.api.POST(`${TOPIC}/partitions/{partition}/trim`, { params, body: { beforeOffset } }),
  )
  output.line(
    options.json === true
      ? JSON.stringify(answer)
      : `Partition ${partition} of ${name} begins at offset ${answer.logStart}.`,
  )
}

async function erase(name: string, words: string[], options: EraseOptions, output: Output): Promise<void> {
  const keys = [...words, ...(options.key ?? [])]
  // Reject empty and missing keys, which usually come from an unset variable in a script.
  if (keys.includes(''))
    throw new CommandError(EXIT.usage, 'A key is empty, so nothing was erased.', {
      hint: 'If records really have the empty key, use POST /v1/topics/{topic}/erase.',
    })
  if (keys.length === 0 && options.removed !== true)
    throw new CommandError(EXIT.usage, 'No key is given, so nothing was erased.', {
      hint: sh`Name the keys. To erase only what was trimmed or deleted: synod topic erase ${name} --removed`,
    })
  if (keys.length > 0 && options.yes !== true)
    throw await unconfirmedErasure(
      options.cluster,
      name,
      options.base64 === true ? { keyBase64: keys } : { key: keys },
    )
  const params = { path: { topic: name } }
  const body = options.base64 === true ? { keysBase64: keys } : { keys }
  await waitFor(await dataOf(options.cluster.api.POST(`${TOPIC}/erase`, { params, body })), options, output)
}

async function remove(name: string, options: ConfirmedOptions, output: Output): Promise<void> {
  if (options.yes !== true) throw await unconfirmedTopicDeletion(options.cluster, name)
  await options.cluster.api.DELETE(TOPIC, { params: { path: { topic: name } } })
  output.line(options.json === true ? JSON.stringify({ deleted: name }) : `Deleted ${name}.`)
}

function addExport(topic: Command, output: Output): void {
  withClientOptions(
    withSelectionOptions(
      topic
        .command('export')
        .description('write the records of a topic, one JSON object per line')
        .argument('<name>'),
    ),
  )
    .option('--from <position>', 'earliest, an offset, 0@17,1@12, -N or 2026-01-31T12:00:00Z', 'earliest')
    .option('--until <position>', 'stop before this position; same forms as --from', 'latest')
    .option('--partition <number>', 'only this partition', parseWhole)
    .option('-o, --output <file>', 'file to create (default: standard output)')
    .option('--resume', 'resume an interrupted export into a file')
    .option('--local', 'export what one broker has; works without a majority')
    .addOption(retryForOption())
    .action((name: string, options: ExportOptions) => exportTopic(name, options, output))
}

function addImport(topic: Command, output: Output): void {
  withClientOptions(
    topic
      .command('import')
      .description('store the records of an export; repeating an import creates no duplicates')
      .argument('<name>')
      .argument('[file]', 'file written by topic export (default: standard input)'),
  )
    .option('--id <id>', 'identifies the import when it is repeated (default: a hash of the file)')
    .option('--repartition', 'choose partitions by key and ignore those in the file')
    .addOption(retryForOption())
    .action((name: string, file: string | undefined, options: ImportOptions) =>
      importTopic(name, file, options, output),
    )
}
