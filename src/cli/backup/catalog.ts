// Lists the backups of a target, and picks the one that the user asked for.
import { sh } from '../../base/codec/shell-word.ts'
import type { ObjectStore } from '../../base/object-store/store.ts'
import { matchesPattern } from '../../services/access/key-patterns.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { namesText, printable } from '../process/text.ts'
import {
  backupIds,
  blocksOf,
  countFrom,
  DamagedBackupError,
  manifestFile,
  readManifest,
  totalOf,
  type Manifest,
  type OmittedTopic,
  type SavedTopic,
} from './format.ts'

export interface TopicContents {
  readonly name: string
  readonly partitionCount: number
  readonly recordCount: number
  /** The number of consumer groups, including the group of each webhook. */
  readonly groupCount: number
  readonly scheduleCount: number
  readonly webhookCount: number
  /** The total size of the backup's files, including those that other backups share. */
  readonly bytes: number
}

/** A backup's manifest without its lists of data files, so that many summaries fit into memory. */
export interface BackupSummary extends Pick<
  Manifest,
  'id' | 'createdAt' | 'cluster' | 'selection' | 'omitted' | 'repeated'
> {
  readonly topics: readonly TopicContents[]
  readonly keys: readonly { readonly id: string; readonly name: string }[]
  readonly issuers: readonly string[]
}

export interface Catalog {
  /** The oldest first. */
  readonly backups: readonly BackupSummary[]
  /** The ids of the backups whose manifest is damaged. */
  readonly damaged: readonly string[]
}

export interface BackupQuery {
  /** An id or its beginning, such as a date; or `yesterday`. */
  readonly backup?: string | undefined
  readonly until?: string | undefined
  readonly topics?: readonly string[] | undefined
}

const DAY_MS = 86_400_000

export function isTopicChosen(name: string, patterns: readonly string[] | undefined): boolean {
  return patterns?.some((pattern) => matchesPattern(pattern, name)) ?? true
}

export function contentsOf(topic: SavedTopic): TopicContents {
  const { name, partitions, lists } = topic
  return {
    name,
    partitionCount: partitions.length,
    recordCount: partitions
      .flatMap(({ start, blocks }) => blocks.map((block) => countFrom(block, start)))
      .reduce((a, b) => a + b, 0),
    groupCount: totalOf(lists.groups, 'count'),
    scheduleCount: totalOf(lists.schedules, 'count'),
    webhookCount: totalOf(lists.webhooks, 'count'),
    bytes: totalOf(blocksOf(topic), 'bytes'),
  }
}

export function backupSummary({ topics, keys, issuers, ...head }: Manifest): BackupSummary {
  return {
    ...head,
    topics: topics.map(contentsOf),
    keys: keys.map(({ id, name }) => ({ id, name })),
    issuers: issuers.map(({ name }) => name),
  }
}

/** Summarizes the backups of a target, keeping only one manifest in memory at a time. */
export async function readCatalog(
  store: ObjectStore,
  onEach?: (manifest: Manifest) => void,
): Promise<Catalog> {
  const backups: BackupSummary[] = []
  const damaged: string[] = []
  for (const id of await backupIds(store)) {
    const manifest = await readManifest(store, id).catch((error: unknown) => {
      if (!(error instanceof DamagedBackupError)) throw error
      damaged.push(id)
    })
    if (manifest === undefined) continue
    onEach?.(manifest)
    backups.push(backupSummary(manifest))
  }
  return { backups: backups.toSorted((a, b) => Date.parse(a.createdAt) - Date.parse(b.createdAt)), damaged }
}

/** The message that all commands print about the topics that a backup could not save. */
export function omissionText(omitted: readonly OmittedTopic[]): string {
  return [
    ...omitted.map(({ name, reason }) =>
      printable(`${name} is NOT in the backup. ${reason}`.replaceAll('\n', ' ')),
    ),
    `The other topics may have acks and parts of transactions whose records were in ${namesText(omitted.map(({ name }) => name))}.`,
  ].join('\n')
}

export function noBackupError({ target }: ObjectStore): CommandError {
  return new CommandError(EXIT.refused, `${target} holds no backup.`, {
    hint: sh`To take one, run: synod backup create ${target}`,
  })
}

/**
 * The newest backup that matches the request. With `until`, it is the first one after that time, because later ones may have lost more to
 * retention, compaction and deletion. Errors: `refused` if none fits, `usage` if the backups come from several clusters,
 * DamagedBackupError.
 */
export async function chooseBackup(
  store: ObjectStore,
  catalog: Catalog,
  query: BackupQuery,
): Promise<Manifest> {
  const { backup = '', until, topics: patterns } = query
  if (catalog.backups.length + catalog.damaged.length === 0) throw noBackupError(store)
  const start = backup === 'yesterday' ? new Date(Date.now() - DAY_MS).toISOString().slice(0, 10) : backup
  const named = catalog.backups.filter(({ id }) => id.startsWith(start))
  const fitting = named.filter(({ topics, selection }) =>
    patterns === undefined
      ? selection === undefined || named.every((each) => each.selection !== undefined)
      : patterns.every((pattern) => topics.some(({ name }) => matchesPattern(pattern, name))),
  )
  const chosen = fitting.find(({ createdAt }) => until !== undefined && createdAt >= until) ?? fitting.at(-1)
  const listHint = sh`See them with: synod backup list ${store.target}`
  // Fail if a newer matching backup is damaged, because it may be the one that the user means.
  const damaged = catalog.damaged.findLast((id) => id.startsWith(start) && id > (chosen?.id ?? ''))
  if (damaged !== undefined)
    throw new CommandError(EXIT.dataFolder, `${manifestFile(damaged)} is damaged.`, {
      hint: `Choose another backup with --backup ID. ${listHint}`,
    })
  if (chosen === undefined) {
    const which = start === '' ? '' : ` ${/^[\d-]{10}$/.test(start) ? 'of' : 'with the id'} ${start}`
    const topics = named.length === 0 ? '' : ` that has ${patterns?.join(' and ')}`
    throw new CommandError(EXIT.refused, `${store.target} holds no backup${which}${topics}.`, {
      hint: listHint,
    })
  }
  if (fitting.some(({ cluster }) => cluster.id !== chosen.cluster.id))
    throw new CommandError(EXIT.usage, `${store.target} holds backups of several clusters.`, {
      hint: `Choose one with --backup ID. ${listHint}`,
    })
  const manifest = await readManifest(store, chosen.id)
  if (manifest === undefined) throw new DamagedBackupError(manifestFile(chosen.id), 'was just deleted')
  return manifest
}
