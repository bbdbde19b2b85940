// `synod archive`, and `synod topic files`.
import { InvalidArgumentError, Option, type Command } from 'commander'
import { pages, type Schemas } from 'synod-client/api'
import { sh } from '../../base/codec/shell-word.ts'
import { duckdbQuery, sparkQuery } from '../../base/display/archive-query.ts'
import { plural, withCommas } from '../../base/display/words.ts'
import { ARCHIVE_CONFLICT } from '../../base/display/archive-state.ts'
import { bytesText } from '../../base/sizes.ts'
import { getTopic } from '../client/calls.ts'
import { dataOf, given, type ClusterClient } from '../client/cluster-client.ts'
import { variable } from '../client/credentials.ts'
import { confirmationNeeded } from '../client/deletions.ts'
import { parseWhole } from '../process/arguments.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import type { Output } from '../process/output.ts'
import { printable, table } from '../process/text.ts'
import { rebuildArchive, TRANSFER_TIMEOUT_MS, type RebuildOptions } from './archive-rebuild.ts'
import { withAdminOptions, withClientOptions, type ClientOptions } from './options.ts'

interface FilesOptions extends ClientOptions {
  readonly partition?: number
  readonly addresses?: boolean
  readonly query?: 'duckdb' | 'spark'
  readonly verify?: boolean
  readonly repair?: string
  readonly yes?: boolean
}

type ArchiveFile = Schemas['ArchiveFile']
type FileList = Awaited<ReturnType<typeof listFiles>>

/** The end of a file's address. */
const FILE_PATH = /(?:^|\/)partition=(\d{1,5})\/(.+)$/s

const FILES_HELP = `
Count the archived records with DuckDB:
  synod topic files orders --query | duckdb

A broker explains the columns at /docs/archive.`

export function addArchive(program: Command, output: Output): void {
  const archive = program
    .command('archive')
    .description('show or rebuild the archive, or pause its deletions')
  withAdminOptions(archive.command('show').description('show how each broker sees the archive')).action(
    async ({ cluster, json }: ClientOptions) => {
      const found = await dataOf(cluster.api.GET('/v1/archive'))
      output.line(json === true ? JSON.stringify(found) : archiveText(found))
    },
  )
  const setPaused =
    (deletionsPaused: boolean) =>
    async ({ cluster, json }: ClientOptions) => {
      const found = await dataOf(cluster.api.PATCH('/v1/archive', { body: { deletionsPaused } }))
      output.line(json === true ? JSON.stringify(found) : deletionsText(found))
    }
  withAdminOptions(
    archive.command('pause').description('delete no files; uploads and reads go on, and erasures wait'),
  ).action(setPaused(true))
  withAdminOptions(
    archive.command('resume').description('delete files again; no other cluster may still use them'),
  ).action(setPaused(false))
  withAdminOptions(
    archive.command('rebuild').description('get the archive going again after its files were lost'),
  )
    .option('--give-up', 'also give up the records that were only in those files')
    .option('--yes', 'confirm the change')
    .action((options: RebuildOptions) => rebuildArchive(options, output))
}

function deletionsText({ deletionsPaused, conflict }: Schemas['Archive']): string {
  if (conflict === true) return `${ARCHIVE_CONFLICT.message}\n${ARCHIVE_CONFLICT.hint}`
  return deletionsPaused
    ? 'Deletions are paused, so expired files stay and erasures wait. If no other cluster uses these files: synod archive resume'
    : 'Brokers delete the files that their topics no longer need.'
}

function archiveText(archive: Schemas['Archive']): string {
  const { brokers, inUse, deletionsPaused, deletedTopicCount } = archive
  const rows = brokers.map(({ id, target, problem }) => [
    id,
    target ?? (problem === undefined ? 'none' : '?'),
  ])
  const start = brokers.every(({ target }) => target !== undefined)
    ? 'To give a topic one: synod topic set TOPIC archive=true'
    : 'First start all brokers with the same --archive-target.'
  const sentences = [
    ...brokers.map(({ id, problem }) => problem && `Broker ${id}: ${problem}`),
    brokers.some(({ keepsVersions }) => keepsVersions) &&
      'The bucket keeps earlier versions of files, and so erased and expired records.',
    deletedTopicCount > 0 && `${plural(deletedTopicCount, 'deleted topic')} may still have files.`,
    !inUse && `No topic has an archive. ${start}`,
    (inUse || deletionsPaused) && deletionsText(archive),
  ]
  return `${table(['broker', 'target'], rows)}\n\n${printable(sentences.filter(Boolean).join('\n'))}`
}

export function addTopicFiles(topic: Command, output: Output): void {
  const modes = ['addresses', 'query', 'verify', 'repair']
  const mode = (flags: string, description: string, ...conflicts: string[]) => {
    const option = new Option(flags, description)
    return option.conflicts([...modes.filter((name) => name !== option.name()), ...conflicts])
  }
  withClientOptions(
    topic.command('files').description('list, query, verify or repair the files of its archive'),
  )
    .argument('<name>')
    .option('--partition <number>', 'only this partition', parseWhole)
    .addOption(mode('--addresses', 'print only the address of each file', 'json'))
    .addOption(
      mode('--query [engine]', 'print a query over these files', 'json')
        .choices(['duckdb', 'spark'])
        .argParser(engine)
        .preset('duckdb'),
    )
    .addOption(mode('--verify', 'have the brokers download and check each file, and look for unknown ones'))
    .addOption(
      mode('--repair <file>', 'give up a damaged or unknown file that --verify has found', 'partition'),
    )
    .option('--yes', 'confirm the repair')
    .addHelpText('after', FILES_HELP)
    .action((name: string, options: FilesOptions) =>
      options.repair === undefined
        ? showFiles(name, options, output)
        : repair(name, options.repair, options, output),
    )
}

function engine(text: string): string {
  if (text === 'duckdb' || text === 'spark') return text
  throw new InvalidArgumentError("Choose duckdb or spark. The topic's name goes before --query.")
}

async function listFiles(
  cluster: ClusterClient,
  topic: string,
  wanted: { partition?: number; verify?: boolean },
) {
  const { api } = wanted.verify === true ? cluster.with({ tryMs: TRANSFER_TIMEOUT_MS }) : cluster
  const load = (page: object) => {
    const query = { ...page, ...wanted, limit: 1_000 }
    return dataOf(api.GET('/v1/topics/{topic}/files', { params: { path: { topic }, query } }))
  }
  const found: Schemas['ArchiveFileList'][] = []
  for await (const page of pages(load)) found.push(page)
  return {
    location: found[0]!.location,
    files: found.flatMap(({ items }) => items),
    unknownFiles: wanted.verify === true ? found.flatMap((page) => page.unknownFiles ?? []) : undefined,
  }
}

async function showFiles(name: string, options: FilesOptions, output: Output): Promise<void> {
  const { cluster, partition, verify, query } = options
  const list = await listFiles(cluster, name, given({ partition, verify }))
  const { location = '', files } = list
  if (verify === true) return reportFaults(name, list, options, output)
  if (options.json === true) return output.line(JSON.stringify(list))
  if (files.length === 0) {
    const sentence = `${partition === undefined ? name : `Partition ${partition} of ${name}`} has no archived files.`
    const hint = (await getTopic(cluster, name)).config.archive
      ? 'Records wait for up to archiveWithinMs before they are archived.'
      : sh`To give it an archive: synod topic set ${name} archive=true`
    if (query !== undefined) throw new CommandError(EXIT.refused, sentence, { hint })
    return output.note(`${sentence} ${hint}`)
  }
  if (options.addresses === true) return output.line(files.map(({ address }) => address).join('\n'))
  if (query === 'duckdb') return output.line(duckdbQuery(name, files, s3Endpoint()))
  if (query === 'spark') return output.line(sparkQuery(name, location, files, s3Endpoint()))
  const rows = files.map((file) => [
    pathOf(file),
    offsetsText(file),
    withCommas(file.recordCount),
    bytesText(file.sizeBytes),
    file.lastAppendedAt?.replace(/\.\d+/, '') ?? '',
  ])
  output.line(table(['file', 'offsets', 'records', 'size', 'appended until'], rows))
  const sum = (field: 'recordCount' | 'sizeBytes') => files.reduce((total, file) => total + file[field], 0)
  output.line(
    `\n${plural(files.length, 'file')} with ${plural(sum('recordCount'), 'record')} and ${bytesText(sum('sizeBytes'))}, in ${location}`,
  )
  for (const file of files)
    if (file.trimmedBelow !== undefined)
      output.line(
        `The first file of partition ${file.partition} still holds trimmed records below offset ${file.trimmedBelow}.`,
      )
  output.line(sh`For a query to paste into DuckDB: synod topic files ${name} --query`)
}

/** The S3 server of the user's variables. The brokers may reach it under another name. */
function s3Endpoint(): URL | undefined {
  const url = variable('AWS_ENDPOINT_URL_S3') ?? variable('AWS_ENDPOINT_URL') ?? ''
  return URL.canParse(url) ? new URL(url) : undefined
}

function pathOf({ partition, name }: Pick<ArchiveFile, 'partition' | 'name'>): string {
  return `partition=${partition}/${name}`
}

function offsetsText({ firstOffset, nextOffset }: ArchiveFile): string {
  return `${firstOffset} to ${nextOffset - 1}`
}

/** Fails with exit code `refused` if a file is damaged or unknown. */
function reportFaults(name: string, list: FileList, { json }: FilesOptions, output: Output): void {
  const { files, unknownFiles = [], location } = list
  const damaged = files.filter(({ fault }) => fault !== undefined)
  const lines = [
    ...damaged.map((file) => `${pathOf(file)}, with the offsets ${offsetsText(file)}, ${file.fault}.`),
    ...unknownFiles.map((file) => `${pathOf(file)} is unknown to the log.`),
  ]
  const intact = `Checked ${plural(files.length, 'file')}. None is damaged, missing or unknown.`
  output.line(json === true ? JSON.stringify(list) : printable(lines.join('\n') || intact))
  const first = damaged[0] ?? unknownFiles[0]
  if (first === undefined) return
  const counts = [
    damaged.length > 0 && plural(damaged.length, 'damaged file'),
    unknownFiles.length > 0 && plural(unknownFiles.length, 'unknown file'),
  ]
  const hints = [
    damaged.some(({ fault }) => fault === 'is missing') &&
      'If the archive was moved, check first that the brokers use its new place: synod archive show',
    damaged.length > 0 && `If you have a copy of a damaged file, put it back into ${location}`,
    unknownFiles.length > 0 &&
      'An unknown file may hold records that a recovery has lost, or belong to a copy of this cluster.',
    damaged.filter(({ fault }) => fault === 'is missing').length > 1 &&
      'To deal with all missing files: synod archive rebuild',
    sh`To give a file up: synod topic files ${name} --repair ${pathOf(first)}`,
  ]
  throw new CommandError(
    EXIT.refused,
    `The archive of ${name} has ${counts.filter(Boolean).join(' and ')}.`,
    {
      hint: hints.filter(Boolean).join('\n'),
    },
  )
}

async function repair(topic: string, file: string, options: FilesOptions, output: Output): Promise<void> {
  const { cluster } = options
  const [, number, name] = FILE_PATH.exec(file) ?? []
  if (name === undefined)
    throw new CommandError(EXIT.usage, `'${file}' does not end in partition=N/NAME.`, {
      hint: sh`This lists the files that need a repair: synod topic files ${topic} --verify`,
    })
  const partition = Number(number)
  const path = pathOf({ partition, name })
  if (options.yes !== true) {
    const listed = (await listFiles(cluster, topic, { partition })).files.find((each) => each.name === name)
    throw await confirmationNeeded(cluster, `give up ${path} of ${topic}`, [
      listed === undefined
        ? 'The log does not list this file, so it is deleted, which takes up to a minute. It may be the only copy of records that a recovery has lost.'
        : `This deletes up to ${plural(listed.recordCount, 'record')}, at the offsets ${offsetsText(listed)}. Those that the file or the disks still have are kept.`,
    ])
  }
  const repaired = await dataOf(
    cluster
      .with({ tryMs: TRANSFER_TIMEOUT_MS })
      .api.POST('/v1/topics/{topic}/partitions/{partition}/repair', {
        params: { path: { topic, partition } },
        body: { name },
      }),
  )
  const { wasUnknown, lostCount } = repaired
  const loss = lostCount === 0 ? 'No record is lost.' : `Readers now skip ${plural(lostCount, 'offset')}.`
  const sentence = wasUnknown ? `Deleted ${path}.` : `Replaced ${path}. ${loss}`
  output.line(options.json === true ? JSON.stringify(repaired) : printable(sentence))
}
