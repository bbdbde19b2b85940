// What `list`, `verify` and `restore` do if their target holds archives instead of backups.
import { sh } from '../../../base/codec/shell-word.ts'
import { groupBy } from '../../../base/collections.ts'
import { withCommas } from '../../../base/display/words.ts'
import { bytesText } from '../../../base/sizes.ts'
import { timeText } from '../../../base/time/timestamp.ts'
import { listArchivedFiles, type ListedFile } from '../../backup/archive/files.ts'
import { archiveIdOf, archiveManifest } from '../../backup/archive/manifest.ts'
import { backupSummary, contentsOf, isTopicChosen, type BackupQuery } from '../../backup/catalog.ts'
import { backupIds, type Manifest, type SavedTopic } from '../../backup/format.ts'
import { verifyBackups } from '../../backup/verify.ts'
import { dataOf, type ClusterClient } from '../../client/cluster-client.ts'
import { CommandError, EXIT } from '../../process/errors.ts'
import { table } from '../../process/text.ts'
import { momentText } from '../access/shared.ts'
import type { BackupRun } from './run.ts'
import { integrityText } from './text.ts'

const LIMITS = [
  'An archive has no groups, schedules, webhooks or API keys, and no topic that had yet to upload a file.',
  'Each partition ends at its last upload, so its newest records are missing, and a transaction may be restored in part.',
  'Repeat the erasures that had not finished, and all trims, deletions and changes of topics since their last uploads.',
]

/** The archive that a restore into `cluster` reads. Undefined if the user means a backup. */
export async function chosenArchive(
  run: BackupRun,
  query: BackupQuery & { readonly allowGaps?: boolean },
  cluster: ClusterClient,
): Promise<Manifest | undefined> {
  const { target } = run.store
  const archives = await findArchives(run, query)
  // The new cluster may have the same target, where an interrupted restore has already given it files.
  if (archives.size > 1) archives.delete(archiveIdOf((await dataOf(cluster.api.GET('/v1/cluster'))).id))
  const [files] = archives.values()
  if (files === undefined) return undefined
  const listHint = sh`See them with: synod backup list ${target} --backup archive`
  if (archives.size > 1)
    throw new CommandError(EXIT.usage, `${target} holds archives of several clusters.`, {
      hint: `Choose one with --backup ID. ${listHint}`,
    })
  const unknown = query.topics?.find((pattern) => !files.some(({ topic }) => isTopicChosen(topic, [pattern])))
  if (unknown !== undefined)
    throw new CommandError(EXIT.refused, `${unknown} is not among the archived topics.`, { hint: listHint })
  const chosen = files.filter(({ topic }) => isTopicChosen(topic, query.topics))
  const archive = await describe(run, chosen, query.allowGaps)
  run.note(titleOf(archive))
  for (const sentence of LIMITS) run.warn(sentence)
  return archive
}

/** Returns false, and prints nothing, if the user means backups. */
export async function listArchives(run: BackupRun, query: BackupQuery): Promise<boolean> {
  const archives: Manifest[] = []
  for (const files of (await findArchives(run, query)).values()) archives.push(await describe(run, files))
  if (archives.length === 0) return false
  for (const { name, fromArchive } of archives.flatMap(({ topics }) => topics))
    if (fromArchive!.error !== undefined)
      run.warn(`${name} cannot be restored. ${fromArchive!.error.message}`)
  const header = ['topic', 'partitions', 'size', 'records', 'newest record']
  const texts = archives.map(
    (archive) => `${titleOf(archive)}\n\n${table(header, archive.topics.map(rowOf))}`,
  )
  run.print({ backups: archives.map(backupSummary), damaged: [] }, texts.join('\n\n'))
  return true
}

/** Returns false, and prints nothing, if the user means backups. */
export async function verifyArchives(run: BackupRun, query: BackupQuery): Promise<boolean> {
  const archives = await findArchives(run, query)
  if (archives.size === 0) return false
  const job = { store: run.store, codec: run.codec, reporter: run }
  const backups = await run.withProgress(
    verifyBackups(job, [...archives.keys()], (id) => describe(run, archives.get(id)!)),
  )
  run.print({ backups }, backups.map(integrityText).join('\n'))
  if (backups.every(({ damage }) => damage.length === 0)) return true
  throw new CommandError(EXIT.dataFolder, 'The archive is damaged.', {
    hint: 'A restore brings back the other topics, and says what to do about the damaged ones.',
  })
}

/** The files of each archive that the query can mean, by its id. Backups come first, because they have more. */
async function findArchives(
  { store }: BackupRun,
  { backup }: BackupQuery,
): Promise<Map<string, ListedFile[]>> {
  const isMeant = backup?.startsWith('archive') ?? (await backupIds(store)).length === 0
  const archives = groupBy(isMeant ? await listArchivedFiles(store) : [], ({ clusterId }) =>
    archiveIdOf(clusterId),
  )
  return new Map([...archives].filter(([id]) => id.startsWith(backup ?? '')))
}

function describe(run: BackupRun, files: readonly ListedFile[], allowsGaps = false): Promise<Manifest> {
  const { store, codec } = run
  return archiveManifest({ store, codec, allowsGaps, warn: (sentence) => run.warn(sentence) }, files)
}

function titleOf({ id, createdAt }: Manifest): string {
  return Date.parse(createdAt) === 0 ? id : `${id}, last written ${momentText(createdAt)}`
}

function rowOf(topic: SavedTopic): string[] {
  const { name, partitionCount, bytes, recordCount } = contentsOf(topic)
  if (topic.fromArchive!.error !== undefined) return [`${name} (damaged)`, '-', '-', '-', '-']
  const latestMs = topic.partitions
    .flatMap(({ blocks }) => blocks)
    .reduce((most, block) => Math.max(most, block.latestMs), 0)
  // A forged footer can contain an invalid timestamp.
  const newest = latestMs > 0 && latestMs < Date.UTC(9999) ? momentText(timeText(latestMs)) : '-'
  return [name, withCommas(partitionCount), bytesText(bytes), withCommas(recordCount), newest]
}
